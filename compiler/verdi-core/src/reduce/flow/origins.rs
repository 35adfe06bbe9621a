//! Where the values of variables come from. Unlike unification, this graph has directions. It ignores the
//! order of statements, and does not tell the parts of a variable apart.

use super::Place;
use crate::{FieldId, KindId};
use cranelift_entity::SecondaryMap;
use std::collections::BTreeSet;

#[derive(Clone, Default)]
struct Variable {
    /// The variables that its values are made from. Constants and what the machine provides have none.
    inputs: Vec<Place>,
    /// Whether some value is neither a copy of an input nor a raise of one.
    is_opaque: bool,
    field: Option<(KindId, FieldId)>,
}

#[derive(Default)]
pub(in crate::reduce) struct Origins {
    variables: SecondaryMap<Place, Variable>,
    /// The variables whose values are raised, or are handed to code that may raise them.
    sinks: Vec<Place>,
}

/// Where some chains of raises start.
#[derive(Default)]
pub(in crate::reduce) struct Starts {
    pub(in crate::reduce) fields: BTreeSet<(KindId, FieldId)>,
    /// Whether a chain can start anywhere else: at a constant, in a message, or inside another value.
    pub(in crate::reduce) has_others: bool,
}

impl Origins {
    pub(super) fn add_field(&mut self, place: Place, kind: KindId, field: FieldId) {
        self.variables[place].field = Some((kind, field));
    }

    /// Records that `to` is assigned `from`, or a raise of `from`.
    pub(super) fn add_copy(&mut self, to: Place, from: Place) {
        self.variables[to].inputs.push(from);
    }

    /// Records any other assignment.
    pub(super) fn add_opaque(&mut self, to: Place, from: &[Place]) {
        self.variables[to].inputs.extend_from_slice(from);
        self.variables[to].is_opaque = true;
    }

    pub(super) fn add_sink(&mut self, place: Place) {
        self.sinks.push(place);
    }

    /// The variables whose values can be carried into a raise.
    pub(in crate::reduce) fn carried(&self) -> BTreeSet<Place> {
        self.ancestors(self.sinks.clone(), |_| true)
    }

    /// Where the values of some operands start. The search goes on through the assignments to a field,
    /// because a step may overwrite the field before it raises it.
    pub(in crate::reduce) fn starts(&self, operands: impl Iterator<Item = Place>) -> Starts {
        let mut starts = Starts::default();
        for place in self.ancestors(operands.collect(), |variable| !variable.is_opaque) {
            let variable = &self.variables[place];
            starts.fields.extend(variable.field);
            starts.has_others |=
                variable.is_opaque || (variable.field.is_none() && variable.inputs.is_empty());
        }
        starts
    }

    /// Some variables, and the inputs of each variable found for which `is_followed` is true.
    fn ancestors(&self, mut todo: Vec<Place>, is_followed: fn(&Variable) -> bool) -> BTreeSet<Place> {
        let mut found = BTreeSet::new();
        while let Some(place) = todo.pop() {
            let variable = &self.variables[place];
            if found.insert(place) && is_followed(variable) {
                todo.extend_from_slice(&variable.inputs);
            }
        }
        found
    }
}
