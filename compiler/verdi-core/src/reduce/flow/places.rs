//! A union-find over the places of values (Steensgaard, "Points-to analysis in almost linear time", 1996).
//!
//! A place gets its parts when code first uses them. So two values of one type share nothing until they meet,
//! and recursive types need no special care.

use crate::{ColdSort, Part, Value};
use cranelift_entity::{PrimaryMap, entity_impl};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

/// A variable, a use of a constant, or a part of another place. One place of each class stands for the class.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::reduce) struct Place(u32);
entity_impl!(Place, "place");

/// What is known of a place. Once it has a parent, the other fields mean nothing.
#[derive(Default)]
struct Class {
    parent: Option<Place>,
    rank: u32,
    parts: BTreeMap<Part, Place>,
}

#[derive(Default)]
pub(in crate::reduce) struct Places {
    classes: PrimaryMap<Place, Class>,
    pins: Vec<Place>,
}

impl Places {
    pub(in crate::reduce) fn fresh(&mut self) -> Place {
        self.classes.push(Class::default())
    }

    pub(super) fn count(&self) -> usize {
        self.classes.len()
    }

    /// The place that stands for the class of a place.
    pub(in crate::reduce) fn class(&self, mut place: Place) -> Place {
        while let Some(parent) = self.classes[place].parent {
            place = parent;
        }
        place
    }

    /// A part of a place, which is added if it is new.
    pub(in crate::reduce) fn part(&mut self, place: Place, part: Part) -> Place {
        let class = self.class(place);
        if let Some(known) = self.classes[class].parts.get(&part) {
            return *known;
        }

        let new = self.fresh();
        self.classes[class].parts.insert(part, new);
        new
    }

    /// A part that a place is known to have.
    pub(in crate::reduce) fn existing_part(&self, place: Place, part: Part) -> Place {
        self.classes[self.class(place)].parts[&part]
    }

    /// A part of a place, if any code reaches it.
    pub(in crate::reduce) fn find_part(&self, place: Place, part: Part) -> Option<Place> {
        self.classes[self.class(place)].parts.get(&part).copied()
    }

    /// The parts of a class, with their classes.
    pub(in crate::reduce) fn parts(&self, class: Place) -> impl Iterator<Item = (Part, Place)> {
        self.classes[class].parts.iter().map(move |(part, place)| (*part, self.class(*place)))
    }

    /// Unifies two places, and their parts.
    pub(in crate::reduce) fn join(&mut self, a: Place, b: Place) {
        let mut todo = vec![[a, b]];
        while let Some(pair) = todo.pop() {
            let mut pair = pair.map(|place| self.class(place));
            pair.cold_sort_by_key(|class| self.classes[*class].rank);
            let [child, parent] = pair;
            if child == parent {
                continue;
            }

            let merged = std::mem::take(&mut self.classes[child]);
            self.classes[child].parent = Some(parent);

            let class = &mut self.classes[parent];
            class.rank = class.rank.max(merged.rank + 1);
            for (part, place) in merged.parts {
                todo.push([*class.parts.entry(part).or_insert(place), place]);
            }
        }
    }

    /// Unifies a part of `whole` with `place`.
    pub(in crate::reduce) fn join_part(&mut self, whole: Place, part: Part, place: Place) {
        let inner = self.part(whole, part);
        self.join(inner, place);
    }

    /// Records that the exact values of all ints and strings in a place matter.
    pub(in crate::reduce) fn pin(&mut self, place: Place) {
        self.pins.push(place);
    }

    pub(in crate::reduce) fn pin_part(&mut self, whole: Place, part: Part) {
        let inner = self.part(whole, part);
        self.pin(inner);
    }

    /// A value at a place, with `replace(class, leaf)` for each *leaf*: an int, a string, or another value
    /// whose class has no parts. A part that its class lacks stays as it is, because no code reaches it.
    pub(in crate::reduce) fn map_leaves(
        &self,
        place: Place,
        value: &Value,
        replace: &mut dyn FnMut(Place, &Value) -> Value,
    ) -> Value {
        let class = self.class(place);
        let parts = &self.classes[class].parts;
        if parts.is_empty() {
            return replace(class, value);
        }

        let mut inner = |part: Part, value: &Value| match parts.get(&part) {
            Some(place) => self.map_leaves(*place, value, replace),
            None => value.clone(),
        };
        match value {
            Value::List(items) => Value::list(items.iter().map(|item| inner(Part::Items, item)).collect()),
            Value::Set(items) => Value::set(items.iter().map(|item| inner(Part::Keys, item)).collect()),
            Value::Map(entries) => {
                let entries =
                    entries.iter().map(|(key, item)| (inner(Part::Keys, key), inner(Part::Items, item)));
                Value::map(entries.collect())
            }
            Value::Data(tag, fields) => {
                let fields = (0..).zip(fields.iter()).map(|(at, field)| inner(Part::Field(*tag, at), field));
                Value::data(*tag, fields.collect())
            }
            Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => {
                replace(class, value)
            }
        }
    }

    /// Calls `visit` for each [leaf](Self::map_leaves) of a value.
    pub(in crate::reduce) fn visit_leaves(
        &self,
        place: Place,
        value: &Value,
        mut visit: impl FnMut(Place, &Value),
    ) {
        self.map_leaves(place, value, &mut |class, leaf| {
            visit(class, leaf);
            leaf.clone()
        });
    }

    pub(in crate::reduce) fn pins(&self) -> &[Place] {
        &self.pins
    }

    /// The classes inside the pinned places.
    pub(in crate::reduce) fn pinned(&self) -> BTreeSet<Place> {
        self.first_holders(self.pins.iter().copied()).into_keys().collect()
    }

    /// The classes in some holders at any depth, each with the position of the first holder that has it.
    pub(in crate::reduce) fn first_holders(
        &self,
        holders: impl Iterator<Item = Place>,
    ) -> BTreeMap<Place, usize> {
        let mut found = BTreeMap::new();
        for (position, holder) in holders.enumerate() {
            let mut todo = vec![self.class(holder)];
            while let Some(class) = todo.pop() {
                if let Entry::Vacant(entry) = found.entry(class) {
                    entry.insert(position);
                    todo.extend(self.parts(class).map(|(_, inner)| inner));
                }
            }
        }
        found
    }
}
