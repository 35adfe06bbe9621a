//! Where the serials are in the values of a world.

use super::SerialPlace;
use crate::reduce::flow::{Place, Places};
use crate::{Part, Value};
use std::collections::BTreeMap;

/// The places that hold serials at some depth. A *shape* is a position in `parts`. The first shapes are the
/// families, in order.
#[derive(Clone, Debug)]
pub(super) struct Shapes {
    roots: BTreeMap<SerialPlace, usize>,
    /// For each shape, the shapes of the parts that hold serials.
    parts: Vec<BTreeMap<Part, usize>>,
}

impl Shapes {
    pub(super) fn new(places: &Places, world: &BTreeMap<SerialPlace, Place>, families: &[Place]) -> Self {
        let mut owners: BTreeMap<Place, Vec<(Place, Part)>> = BTreeMap::new();
        for class in places.first_holders(world.values().copied()).into_keys() {
            for (part, inner) in places.parts(class) {
                owners.entry(inner).or_default().push((class, part));
            }
        }

        // Go outwards from the families.
        let mut shapes: BTreeMap<Place, usize> = families.iter().copied().zip(0..).collect();
        let mut parts: Vec<BTreeMap<Part, usize>> = vec![BTreeMap::new(); families.len()];
        let mut todo = families.to_vec();
        while let Some(inner) = todo.pop() {
            for (owner, part) in owners.remove(&inner).unwrap_or_default() {
                let shape = *shapes.entry(owner).or_insert(parts.len());
                if shape == parts.len() {
                    parts.push(BTreeMap::new());
                    todo.push(owner);
                }
                parts[shape].insert(part, shapes[&inner]);
            }
        }

        let roots =
            world.iter().filter_map(|(root, place)| Some((*root, *shapes.get(&places.class(*place))?)));
        Self { roots: roots.collect(), parts }
    }

    pub(super) fn map(
        &self,
        place: SerialPlace,
        value: &Value,
        change: &mut dyn FnMut(usize, i64) -> i64,
    ) -> Value {
        let changed = self.roots.get(&place).and_then(|shape| self.changed(*shape, value, change));
        changed.unwrap_or_else(|| value.clone())
    }

    /// The value with other serials. If none changes, the result is `None` and nothing is allocated.
    fn changed(
        &self,
        shape: usize,
        value: &Value,
        change: &mut dyn FnMut(usize, i64) -> i64,
    ) -> Option<Value> {
        if let Value::Int(old) = value {
            let new = change(shape, *old);
            return (new != *old).then_some(Value::Int(new));
        }

        let mut inner =
            |part: Part, value: &Value| self.changed(*self.parts[shape].get(&part)?, value, change);
        match value {
            Value::List(items) => edited(items.as_slice(), |_, it| inner(Part::Items, it)).map(Value::list),
            Value::Set(items) => edited(items.as_slice(), |_, it| inner(Part::Keys, it)).map(Value::set),
            Value::Map(entries) => {
                let entries = edited(entries.as_slice(), |_, (key, item)| {
                    match (inner(Part::Keys, key), inner(Part::Items, item)) {
                        (None, None) => None,
                        (new_key, new_item) => Some((
                            new_key.unwrap_or_else(|| key.clone()),
                            new_item.unwrap_or_else(|| item.clone()),
                        )),
                    }
                });
                entries.map(Value::map)
            }
            Value::Data(tag, _) => {
                let fields = edited(value.fields(), |at, it| inner(Part::Field(*tag, at as u32), it))?;
                Some(Value::data(*tag, fields))
            }
            Value::Int(_) | Value::Bool(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => None,
        }
    }
}

/// A copy of the items with the replacements that `edit` gives, or `None` if it gives none.
fn edited<T: Clone>(items: &[T], mut edit: impl FnMut(usize, &T) -> Option<T>) -> Option<Vec<T>> {
    let mut copy: Option<Vec<T>> = None;
    for (at, item) in items.iter().enumerate() {
        if let Some(new) = edit(at, item) {
            copy.get_or_insert_with(|| items.to_vec())[at] = new;
        }
    }
    copy
}
