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
pub(super) struct Place(u32);
entity_impl!(Place, "place");

/// What is known of a place. Once it has a parent, the other fields mean nothing.
#[derive(Default)]
struct Class {
    parent: Option<Place>,
    rank: u32,
    parts: BTreeMap<Part, Place>,
    floor: i64,
}

#[derive(Default)]
pub(super) struct Places {
    classes: PrimaryMap<Place, Class>,
    pins: Vec<Place>,
}

impl Places {
    pub(super) fn fresh(&mut self) -> Place {
        self.classes.push(Class::default())
    }

    /// The place that stands for the class of a place.
    pub(super) fn class(&self, mut place: Place) -> Place {
        while let Some(parent) = self.classes[place].parent {
            place = parent;
        }
        place
    }

    /// A part of a place, which is added if it is new.
    pub(super) fn part(&mut self, place: Place, part: Part) -> Place {
        let class = self.class(place);
        if let Some(known) = self.classes[class].parts.get(&part) {
            return *known;
        }

        let new = self.fresh();
        self.classes[class].parts.insert(part, new);
        new
    }

    /// The parts of a class, with their classes.
    pub(super) fn parts(&self, class: Place) -> impl Iterator<Item = (Part, Place)> {
        self.classes[class].parts.iter().map(move |(part, place)| (*part, self.class(*place)))
    }

    /// Unifies two places, and their parts.
    pub(super) fn join(&mut self, a: Place, b: Place) {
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
            class.floor = class.floor.max(merged.floor);
            for (part, place) in merged.parts {
                todo.push([*class.parts.entry(part).or_insert(place), place]);
            }
        }
    }

    /// Unifies a part of `whole` with `place`.
    pub(super) fn join_part(&mut self, whole: Place, part: Part, place: Place) {
        let inner = self.part(whole, part);
        self.join(inner, place);
    }

    /// Records that the exact values of all ints in a place matter.
    pub(super) fn pin(&mut self, place: Place) {
        self.pins.push(place);
    }

    pub(super) fn pin_part(&mut self, whole: Place, part: Part) {
        let inner = self.part(whole, part);
        self.pin(inner);
    }

    /// Records that a place can hold a constant. Renumbering does not reach the code, so it must fix the
    /// constant's ints.
    pub(super) fn add_constant(&mut self, place: Place, value: &Value) {
        let parts: Vec<(Part, &Value)> = match value {
            Value::Int(number) => {
                let class = self.class(place);
                self.classes[class].floor = self.floor(class).max(*number);
                return;
            }
            Value::Bool(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => return,
            Value::List(items) => items.iter().map(|item| (Part::Items, item)).collect(),
            Value::Set(items) => items.iter().map(|item| (Part::Keys, item)).collect(),
            Value::Map(entries) => {
                entries.iter().flat_map(|(key, item)| [(Part::Keys, key), (Part::Items, item)]).collect()
            }
            Value::Data(tag, fields) => (0..).map(|at| Part::Field(*tag, at)).zip(fields.iter()).collect(),
        };

        for (part, value) in parts {
            let inner = self.part(place, part);
            self.add_constant(inner, value);
        }
    }

    /// The greatest constant of a class, or 0 if that is greater.
    pub(super) fn floor(&self, class: Place) -> i64 {
        self.classes[class].floor
    }

    /// The classes inside the pinned places.
    pub(super) fn pinned(&self) -> BTreeSet<Place> {
        self.first_holders(self.pins.iter().copied()).into_keys().collect()
    }

    /// The classes in some holders at any depth, each with the position of the first holder that has it.
    pub(super) fn first_holders(&self, holders: impl Iterator<Item = Place>) -> BTreeMap<Place, usize> {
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
