//! Which classes of places are names, and how their values are encoded.

use super::Numbering;
use super::uses::{Shift, Uses};
use crate::reduce::flow::{Flow, Instance, Place, Places, Walk, WorldPlace};
use crate::{FuncId, Program, TyId, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The places of all values of a program, and the names among them.
pub(super) struct Classes {
    pub(super) encoding: Encoding,
    /// Each use of a constant.
    pub(super) constants: Vec<(Place, Value)>,
    pub(super) functions: BTreeMap<FuncId, Rc<Instance>>,
    pub(super) world: BTreeMap<WorldPlace, Place>,
    /// The types that have one class and keep their ids.
    pub(super) nominal: BTreeMap<TyId, Place>,
    /// The place of clients' inputs.
    pub(super) input: Place,
    /// The classes that are pinned, shifted or used as positions.
    computed: BTreeSet<Place>,
}

/// Converts the values at each place.
pub(super) struct Encoding {
    pub(super) places: Places,
    /// The names, by their classes.
    pub(super) numberings: BTreeMap<Place, Numbering>,
}

/// For each class, the classes that a shift leads to in either direction, and what it adds.
type Neighbours = BTreeMap<Place, Vec<(Place, i64)>>;

impl Classes {
    pub(super) fn of(program: &Program) -> Self {
        let mut flow = Flow::of(program, Walk::ByFunction);
        let input = flow.typed_place(program.special.input);
        let uses = Uses::follow(&mut flow);
        let mut places = flow.places;

        let mut neighbours = Neighbours::new();
        for Shift { from, to, by } in uses.shifts {
            neighbours.entry(places.class(from)).or_default().push((places.class(to), by));
            neighbours.entry(places.class(to)).or_default().push((places.class(from), -by));
        }
        let mut numberings = spread(uses.sources, &neighbours, &mut places);

        // Both sides of a shift are names, or neither is.
        let mut computed = BTreeSet::new();
        let mut pinned = Vec::from_iter(places.pinned());
        while let Some(class) = pinned.pop() {
            if computed.insert(class) {
                numberings.remove(&class);
                pinned.extend(neighbours.get(&class).into_iter().flatten().map(|(to, _)| *to));
            }
        }
        computed.extend(neighbours.keys());
        computed.extend(uses.positions.iter().map(|place| places.class(*place)));

        Self {
            encoding: Encoding { places, numberings },
            constants: flow.constants,
            functions: flow.shared,
            world: flow.world,
            nominal: flow.shared_types.into_iter().filter(|(ty, _)| flow.nominal.contains(ty)).collect(),
            input,
            computed,
        }
    }

    /// Whether the values of a class all come from constants, and are only copied and compared.
    pub(super) fn is_opaque(&self, class: Place) -> bool {
        !self.computed.contains(&class) && !self.encoding.numberings.contains_key(&class)
    }

    /// Calls `visit` for each leaf of each constant, with its class.
    pub(super) fn visit_constants(&self, mut visit: impl FnMut(Place, &Value)) {
        for (place, constant) in &self.constants {
            self.encoding.places.visit_leaves(*place, constant, &mut visit);
        }
    }

    /// The indices of the names in all constants. Any other name belongs to a node.
    pub(super) fn constant_indices(&self) -> BTreeSet<i64> {
        let mut indices = BTreeSet::new();
        self.visit_constants(|class, leaf| {
            indices.extend(self.encoding.numbering(class).map(|numbering| numbering.index(leaf)));
        });
        indices
    }
}

/// The numbering of each class that an `index` reaches. An int with two numberings mixes kinds or offsets, or
/// is a counter, so it is pinned.
fn spread(
    mut todo: Vec<(Place, Numbering)>,
    neighbours: &Neighbours,
    places: &mut Places,
) -> BTreeMap<Place, Numbering> {
    let mut numberings = BTreeMap::new();
    while let Some((place, numbering)) = todo.pop() {
        let class = places.class(place);
        match numberings.get(&class) {
            Some(known) if *known != numbering => places.pin(class),
            Some(_) => {}
            None => {
                for (to, by) in neighbours.get(&class).into_iter().flatten() {
                    todo.push((*to, Numbering { offset: numbering.offset + by, ..numbering.clone() }));
                }
                numberings.insert(class, numbering);
            }
        }
    }
    numberings
}

impl Encoding {
    /// The numbering of a place, if it is a name.
    pub(super) fn numbering(&self, place: Place) -> Option<&Numbering> {
        self.numberings.get(&self.places.class(place))
    }

    /// Whether two places of one type encode each value in the same way.
    pub(super) fn is_alike(&self, one: Place, other: Place) -> bool {
        let [one, other] = [one, other].map(|place| self.places.class(place));
        let mut parts = self.places.parts(one).zip(self.places.parts(other));
        one == other
            || self.numbering(one) == self.numbering(other)
                && parts.all(|((_, a), (_, b))| self.is_alike(a, b))
    }

    /// Encodes or decodes all names in a value.
    pub(super) fn convert(
        &self,
        place: Place,
        value: &Value,
        name: fn(&Numbering, &Value) -> Value,
    ) -> Value {
        self.places.map_leaves(place, value, &mut |class, leaf| {
            self.numbering(class).map_or_else(|| leaf.clone(), |numbering| name(numbering, leaf))
        })
    }
}
