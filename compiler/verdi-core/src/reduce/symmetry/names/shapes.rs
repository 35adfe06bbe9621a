//! Shapes: types in which each occurrence of `int` or `string` is a variable. Shapes between which values
//! flow are unified, as in type inference.

use super::Numbering;
use crate::{ColdSort, DataRole, Program, SpecialTypes, Ty, TyId, Types, Value};
use cranelift_entity::{PrimaryMap, entity_impl};
use std::collections::{BTreeMap, BTreeSet};

/// Beyond so many shapes, further values of one type share a shape. That only finds fewer names.
const SHAPES_MAX: usize = 1 << 18;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ShapeId(u32);
entity_impl!(ShapeId, "shape");

struct Shape {
    ty: TyId,
    /// A shape for each of [`Types::parts`].
    parts: Vec<ShapeId>,
    /// Its parent and the size of its tree in the union-find forest.
    parent: ShapeId,
    size: usize,
}

/// The shapes of a program, and what its code requires of their ints.
pub(super) struct Shapes {
    types: Types,
    all: PrimaryMap<ShapeId, Shape>,
    /// The types that have one shape and keep their ids: those that the machine knows, recursive ones, and
    /// those without ints and strings.
    nominal: BTreeSet<TyId>,
    shared: BTreeMap<TyId, ShapeId>,
    /// The shapes whose ints must remain numbers, at any depth.
    pinned: Vec<ShapeId>,
    /// The results of `index`.
    sources: Vec<(ShapeId, Numbering)>,
    shifts: Vec<Shift>,
    /// The ints that are positions in constant lists.
    positions: Vec<ShapeId>,
    /// The roots that are pinned, shifted or used as positions. [`Self::solve`] finds them.
    computed: BTreeSet<ShapeId>,
    /// The names, by their roots. [`Self::solve`] finds them.
    numberings: BTreeMap<ShapeId, Numbering>,
}

/// `to = from + by`.
#[derive(Clone, Copy)]
pub(super) struct Shift {
    pub(super) from: ShapeId,
    pub(super) to: ShapeId,
    pub(super) by: i64,
}

impl Shapes {
    pub(super) fn new(program: &Program) -> Self {
        let types = &program.types;
        let SpecialTypes { message, input, output, packet, invocation, event, .. } = program.special;
        let is_nominal = |ty: &TyId| {
            [message, input, output, packet, invocation, event].contains(ty)
                || types.is_time(*ty)
                || !types.contains(*ty, |part| matches!(types.get(part), Ty::Int | Ty::Str))
                || types
                    .as_data(*ty)
                    .is_some_and(|(id, data)| data.role != DataRole::Plain || types.is_recursive(id))
        };
        Self {
            types: types.clone(),
            all: PrimaryMap::new(),
            nominal: types.all().filter(is_nominal).collect(),
            shared: BTreeMap::new(),
            pinned: Vec::new(),
            sources: Vec::new(),
            shifts: Vec::new(),
            positions: Vec::new(),
            computed: BTreeSet::new(),
            numberings: BTreeMap::new(),
        }
    }

    /// The shape for one more value of a type.
    pub(super) fn instantiate(&mut self, ty: TyId) -> ShapeId {
        if let Some(shape) = self.shared.get(&ty) {
            return *shape;
        }

        let shape = self.all.next_key();
        self.all.push(Shape { ty, parts: Vec::new(), parent: shape, size: 1 });
        if self.nominal.contains(&ty) || self.all.len() > SHAPES_MAX {
            self.shared.insert(ty, shape);
        }
        let parts = self.types.parts(ty).into_iter().map(|part| self.instantiate(part)).collect();
        self.all[shape].parts = parts;
        shape
    }

    pub(super) fn ty(&self, shape: ShapeId) -> TyId {
        self.all[shape].ty
    }

    pub(super) fn parts(&self, shape: ShapeId) -> &[ShapeId] {
        &self.all[shape].parts
    }

    /// The shape of a field of a constructor.
    pub(super) fn field(&self, shape: ShapeId, tag: u32, field: usize) -> ShapeId {
        let ctors = self.types.as_data(self.ty(shape)).into_iter().flat_map(|(_, data)| &data.ctors);
        let earlier: usize = ctors.take(tag as usize).map(|ctor| ctor.fields.len()).sum();
        self.parts(shape)[earlier + field]
    }

    /// The shapes of the types that keep their ids.
    pub(super) fn nominal(&self) -> impl Iterator<Item = ShapeId> {
        self.nominal.iter().filter_map(|ty| self.shared.get(ty).copied())
    }

    pub(super) fn root(&self, mut shape: ShapeId) -> ShapeId {
        while self.all[shape].parent != shape {
            shape = self.all[shape].parent;
        }
        shape
    }

    /// Unifies two shapes of one type.
    pub(super) fn unify(&mut self, one: ShapeId, other: ShapeId) {
        let mut todo = vec![[one, other]];
        while let Some(pair) = todo.pop() {
            let mut roots = pair.map(|shape| self.root(shape));
            roots.cold_sort_by_key(|root| self.all[*root].size);
            let [small, large] = roots;
            if small != large {
                let size = self.all[small].size;
                self.all[small].parent = large;
                self.all[large].size += size;
                todo.extend(self.parts(small).iter().zip(self.parts(large)).map(|(a, b)| [*a, *b]));
            }
        }
    }

    /// Requires that all ints of a shape remain numbers.
    pub(super) fn pin(&mut self, shape: ShapeId) {
        self.pinned.push(shape);
    }

    pub(super) fn add_source(&mut self, shape: ShapeId, numbering: Numbering) {
        self.sources.push((shape, numbering));
    }

    pub(super) fn add_shift(&mut self, shift: Shift) {
        self.shifts.push(shift);
    }

    pub(super) fn add_position(&mut self, shape: ShapeId) {
        self.positions.push(shape);
    }

    /// Finds the names, after all unifications.
    pub(super) fn solve(&mut self) {
        let mut neighbours: BTreeMap<ShapeId, Vec<(ShapeId, i64)>> = BTreeMap::new();
        for &Shift { from, to, by } in &self.shifts {
            neighbours.entry(self.root(from)).or_default().push((self.root(to), by));
            neighbours.entry(self.root(to)).or_default().push((self.root(from), -by));
        }
        let shifted = |root: ShapeId| neighbours.get(&root).into_iter().flatten().copied();

        // An int with two numberings mixes kinds or offsets, or is a counter.
        let mut todo = std::mem::take(&mut self.sources);
        while let Some((shape, numbering)) = todo.pop() {
            let root = self.root(shape);
            match self.numberings.get(&root).cloned() {
                Some(known) if known != numbering => self.pin(root),
                Some(_) => {}
                None => {
                    self.numberings.insert(root, numbering.clone());
                    let offset = numbering.offset;
                    todo.extend(
                        shifted(root)
                            .map(|(to, by)| (to, Numbering { offset: offset + by, ..numbering.clone() })),
                    );
                }
            }
        }

        // Both sides of a shift are names, or neither is.
        let mut pinned = std::mem::take(&mut self.pinned);
        let mut seen: BTreeSet<ShapeId> = BTreeSet::new();
        while let Some(shape) = pinned.pop() {
            let root = self.root(shape);
            if seen.insert(root) {
                self.numberings.remove(&root);
                pinned.extend(self.parts(root).iter().copied().chain(shifted(root).map(|(to, _)| to)));
            }
        }

        seen.extend(neighbours.keys());
        seen.extend(self.positions.iter().map(|shape| self.root(*shape)));
        self.computed = seen;
    }

    /// Whether the values of a root all come from constants, and are only copied and compared.
    pub(super) fn is_opaque(&self, root: ShapeId) -> bool {
        !self.computed.contains(&root) && !self.numberings.contains_key(&root)
    }

    /// Turns an [opaque](Self::is_opaque) root into a name.
    pub(super) fn add_name(&mut self, root: ShapeId, numbering: Numbering) {
        self.numberings.insert(root, numbering);
    }

    pub(super) fn has_names(&self) -> bool {
        !self.numberings.is_empty()
    }

    /// The numbering of a shape, if it is a name.
    pub(super) fn numbering(&self, shape: ShapeId) -> Option<&Numbering> {
        self.numberings.get(&self.root(shape))
    }

    /// Whether two shapes of one type encode each value in the same way.
    pub(super) fn encode_alike(&self, one: ShapeId, other: ShapeId) -> bool {
        self.root(one) == self.root(other)
            || self.numbering(one) == self.numbering(other)
                && self.parts(one).iter().zip(self.parts(other)).all(|(a, b)| self.encode_alike(*a, *b))
    }

    /// Encodes or decodes all names in a value.
    pub(super) fn convert(
        &self,
        shape: ShapeId,
        value: &Value,
        name: impl Fn(&Numbering, &Value) -> Value,
    ) -> Value {
        self.map_leaves(shape, value, &mut |root, leaf| {
            self.numbering(root).map_or_else(|| leaf.clone(), |numbering| name(numbering, leaf))
        })
    }

    /// Replaces each int and string in a value. `replace` also gets the root of its shape.
    pub(super) fn map_leaves(
        &self,
        shape: ShapeId,
        value: &Value,
        replace: &mut dyn FnMut(ShapeId, &Value) -> Value,
    ) -> Value {
        let mut part = |at: usize, value: &Value| self.map_leaves(self.parts(shape)[at], value, replace);
        match self.types.get(self.ty(shape)) {
            Ty::Int | Ty::Str => replace(self.root(shape), value),
            Ty::Bool | Ty::Node | Ty::Caller => value.clone(),
            Ty::List(_) => Value::list(value.as_list().iter().map(|item| part(0, item)).collect()),
            Ty::Set(_) => Value::set(value.as_set().iter().map(|item| part(0, item)).collect()),
            Ty::Map(..) => {
                Value::map(value.as_map().iter().map(|(key, item)| (part(0, key), part(1, item))).collect())
            }
            Ty::Data(_) => {
                let tag = value.tag();
                let fields = value.fields().iter().enumerate();
                let fields =
                    fields.map(|(at, field)| self.map_leaves(self.field(shape, tag, at), field, replace));
                Value::data(tag, fields.collect())
            }
        }
    }
}
