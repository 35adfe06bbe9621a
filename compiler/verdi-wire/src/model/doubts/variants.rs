//! Values that a real node might have in place of the model's. Each differs from that in one part.

use std::collections::BTreeSet;
use verdi_core::{Ctor, Program, Ty, TyId, Value, is_hidden};
use verdi_lines::term::Term;

/// The most numbers, and the most strings, that are borrowed from a run.
const ATOMS_MAX: usize = 8;

/// A distance that crosses the thresholds of small models.
const FAR: i64 = 1000;

/// The deepest nesting of a value that is made up.
const SAMPLE_DEPTH: usize = 4;

pub(super) struct Variants<'p> {
    program: &'p Program,
    /// The numbers and strings of the run. An equation is most likely to hold for one of them.
    numbers: BTreeSet<i64>,
    strings: BTreeSet<Value>,
}

impl<'p> Variants<'p> {
    pub(super) fn new(program: &'p Program) -> Self {
        Self { program, numbers: BTreeSet::from([0, 1]), strings: BTreeSet::from([Value::text("other")]) }
    }

    /// Collects the numbers and strings in a value of the run.
    pub(super) fn learn(&mut self, value: &Value) {
        match value {
            Value::Int(number) if self.numbers.len() < ATOMS_MAX => _ = self.numbers.insert(*number),
            Value::Str(_) if self.strings.len() < ATOMS_MAX => _ = self.strings.insert(value.clone()),
            Value::List(items) | Value::Set(items) => items.iter().for_each(|item| self.learn(item)),
            Value::Map(entries) => {
                for (key, item) in entries.iter() {
                    self.learn(key);
                    self.learn(item);
                }
            }
            Value::Data(_, fields) => fields.iter().for_each(|field| self.learn(field)),
            _ => {}
        }
    }

    /// The variants of a value. They may repeat, and include the value itself.
    pub(super) fn of(&self, ty: TyId, value: &Value) -> Vec<Value> {
        match (self.program.types.get(ty), value) {
            (_, Value::Bool(it)) => vec![Value::Bool(!*it)],
            (_, Value::Int(own)) => {
                let near = |other: i64| [other, own.saturating_add(other), own.saturating_sub(other)];
                self.numbers.iter().copied().chain([FAR]).flat_map(near).map(Value::Int).collect()
            }
            (_, Value::Str(_)) => self.strings.iter().cloned().chain([Value::text("")]).collect(),
            // The type does not say which other kinds the code can cope with.
            (_, Value::Node(node)) => {
                self.program.kind_of(*node).nodes.iter().map(|it| Value::Node(it.as_u32())).collect()
            }
            (Ty::List(item), Value::List(items)) => {
                self.of_items(*item, items).into_iter().map(Value::list).collect()
            }
            (Ty::Set(item), Value::Set(items)) => {
                self.of_items(*item, items).into_iter().map(Value::set).collect()
            }
            (Ty::Map(key, item), Value::Map(entries)) => self.of_entries(*key, *item, entries),
            (Ty::Data(id), Value::Data(own, _)) if !self.is_opaque(ty, value) => {
                let ctors = (0_u32..).zip(&self.program.types.data(*id).ctors).filter(|(tag, _)| tag != own);
                let others = ctors.filter_map(|(tag, ctor)| self.sample_of_ctor(tag, ctor, SAMPLE_DEPTH));
                others.chain(self.of_fields(ty, value)).collect()
            }
            _ => Vec::new(),
        }
    }

    /// The variants of a value that keep its constructor.
    pub(super) fn of_fields(&self, ty: TyId, value: &Value) -> Vec<Value> {
        let Some((_, data)) = self.program.types.as_data(ty) else { return Vec::new() };
        let mut found = Vec::new();
        for (at, (label, field)) in data.ctors[value.tag() as usize].fields.iter().enumerate() {
            if !is_hidden(label) {
                let variants = self.of(*field, &value.fields()[at]).into_iter();
                found.extend(variants.map(|it| Value::data(value.tag(), replaced(value.fields(), at, it))));
            }
        }
        found
    }

    /// Whether a value has no counterpart in the program, such as the handle of a transaction.
    fn is_opaque(&self, ty: TyId, value: &Value) -> bool {
        let term = Term::of(self.program, ty, value);
        self.program.is_ticket(ty) || self.program.types.is_time(ty) || term.transactions() == [&term]
    }

    fn of_items(&self, ty: TyId, items: &[Value]) -> Vec<Vec<Value>> {
        let mut found: Vec<Vec<Value>> = Vec::new();
        for (at, item) in items.iter().enumerate() {
            found.push([&items[..at], &items[at + 1..]].concat());
            found.extend(self.of(ty, item).into_iter().map(|it| replaced(items, at, it)));
        }
        found.extend(
            self.samples(ty).into_iter().map(|new| items.iter().cloned().chain([new]).collect::<Vec<_>>()),
        );
        found
    }

    fn of_entries(&self, key_ty: TyId, ty: TyId, entries: &[(Value, Value)]) -> Vec<Value> {
        let mut found: Vec<Vec<(Value, Value)>> = Vec::new();
        for (at, (key, item)) in entries.iter().enumerate() {
            found.push([&entries[..at], &entries[at + 1..]].concat());
            found.extend(self.of(ty, item).into_iter().map(|it| replaced(entries, at, (key.clone(), it))));
        }

        for key in self.samples(key_ty) {
            if entries.iter().all(|(known, _)| *known != key)
                && let Some(item) = self.sample(ty, SAMPLE_DEPTH)
            {
                found.push(entries.iter().cloned().chain([(key, item)]).collect());
            }
        }
        found.into_iter().map(Value::map).collect()
    }

    /// Values to add to a collection.
    fn samples(&self, ty: TyId) -> Vec<Value> {
        let Some(first) = self.sample(ty, SAMPLE_DEPTH) else { return Vec::new() };
        let is_atom = matches!(first, Value::Bool(_) | Value::Int(_) | Value::Str(_));
        let mut all = if is_atom { self.of(ty, &first) } else { Vec::new() };
        all.push(first);
        all
    }

    fn sample(&self, ty: TyId, depth: usize) -> Option<Value> {
        match self.program.types.get(ty) {
            Ty::Bool => Some(Value::Bool(true)),
            Ty::Int => Some(Value::Int(1)),
            Ty::Str => Some(Value::text("")),
            Ty::Node | Ty::Caller => None,
            Ty::List(_) => Some(Value::list(Vec::new())),
            Ty::Set(_) => Some(Value::set(Vec::new())),
            Ty::Map(..) => Some(Value::map(Vec::new())),
            Ty::Data(id) => {
                let depth = depth.checked_sub(1)?;
                let mut ctors = (0_u32..).zip(&self.program.types.data(*id).ctors);
                ctors.find_map(|(tag, ctor)| self.sample_of_ctor(tag, ctor, depth))
            }
        }
    }

    fn sample_of_ctor(&self, tag: u32, ctor: &Ctor, depth: usize) -> Option<Value> {
        let fields: Option<Vec<Value>> = ctor.fields.iter().map(|(_, ty)| self.sample(*ty, depth)).collect();
        Some(Value::data(tag, fields?))
    }
}

fn replaced<T: Clone>(items: &[T], at: usize, item: T) -> Vec<T> {
    let mut items = items.to_vec();
    items[at] = item;
    items
}
