//! The classes that something reads, directly or through others.

use super::reads::Reads;
use crate::reduce::flow::{Place, Places};
use crate::{Part, Value};
use cranelift_entity::SecondaryMap;
use std::collections::BTreeSet;

/// How much of the values of a class is relevant.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Extent {
    #[default]
    Nothing,
    /// A scalar, a constructor, or the size and the keys of a collection. Each other part has its own extent.
    Outer,
    Whole,
}

pub(super) struct Relevance {
    places: Places,
    /// By class.
    extents: SecondaryMap<Place, Extent>,
}

impl Relevance {
    pub(super) fn of(places: Places, reads: &Reads) -> Self {
        let mut sources: SecondaryMap<Place, Vec<Place>> = SecondaryMap::new();
        for (dependent, source) in &reads.dependencies {
            sources[places.class(*dependent)].push(*source);
        }

        let mut extents: SecondaryMap<Place, Extent> = SecondaryMap::new();
        let mut todo = Vec::from_iter(reads.outer.iter().map(|place| (*place, Extent::Outer)));
        todo.extend(reads.whole.iter().map(|place| (*place, Extent::Whole)));
        while let Some((place, extent)) = todo.pop() {
            let class = places.class(place);
            if extents[class] >= extent {
                continue;
            }

            extents[class] = extent;
            todo.extend(sources[class].iter().map(|source| (*source, Extent::Whole)));
            for (part, inner) in places.parts(class) {
                if extent == Extent::Whole || part == Part::Keys {
                    todo.push((inner, Extent::Whole));
                }
            }
        }
        Self { places, extents }
    }

    pub(super) fn extent(&self, place: Place) -> Extent {
        self.extents[self.places.class(place)]
    }

    pub(super) fn is_relevant(&self, place: Place) -> bool {
        self.extent(place) != Extent::Nothing
    }

    /// A part of a place whose extent is [`Extent::Outer`]. `None` if no code reaches it, so it is
    /// irrelevant.
    pub(super) fn part(&self, place: Place, part: Part) -> Option<Place> {
        self.places.find_part(place, part)
    }

    /// The classes in a place that belong to irrelevant data.
    pub(super) fn irrelevant_in(&self, holder: Place) -> Vec<Place> {
        let mut seen = BTreeSet::new();
        let mut outermost = Vec::new();
        let mut todo = vec![self.places.class(holder)];
        while let Some(class) = todo.pop() {
            match self.extents[class] {
                Extent::Nothing => outermost.push(class),
                Extent::Outer if seen.insert(class) => todo.extend(self.places.parts(class).map(|it| it.1)),
                Extent::Outer | Extent::Whole => {}
            }
        }
        self.places.first_holders(outermost.into_iter()).into_keys().collect()
    }

    /// Whether two values at a place differ only in irrelevant data.
    pub(super) fn agree(&self, place: Place, one: &Value, other: &Value) -> bool {
        let parts_agree = |part: Part, one: &Value, other: &Value| {
            self.part(place, part).is_none_or(|inner| self.agree(inner, one, other))
        };
        match (self.extent(place), one, other) {
            (Extent::Nothing, ..) => true,
            (Extent::Outer, Value::List(one), Value::List(other)) => {
                one.len() == other.len()
                    && one.iter().zip(other.iter()).all(|(a, b)| parts_agree(Part::Items, a, b))
            }
            (Extent::Outer, Value::Map(one), Value::Map(other)) => {
                one.len() == other.len()
                    && one
                        .iter()
                        .zip(other.iter())
                        .all(|(a, b)| a.0 == b.0 && parts_agree(Part::Items, &a.1, &b.1))
            }
            (Extent::Outer, Value::Data(tag, one), Value::Data(other_tag, other)) => {
                let mut fields = (0..).zip(one.iter().zip(other.iter()));
                tag == other_tag && fields.all(|(at, (a, b))| parts_agree(Part::Field(*tag, at), a, b))
            }
            (Extent::Outer | Extent::Whole, ..) => one == other,
        }
    }
}
