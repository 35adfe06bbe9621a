//! What the type of a place says about its class.

use super::{Flow, Place, Walk};
use crate::{DataRole, Part, Program, SpecialTypes, Ty, TyId};
use std::collections::BTreeSet;

/// Beyond so many places, further values of one type share a class. That only makes classes larger.
const PLACES_MAX: usize = 1 << 19;

const TICKET_NUMBER: Part = Part::Field(0, 0);

/// The types whose values all have one class.
pub(super) fn nominal_types(program: &Program, walk: Walk) -> BTreeSet<TyId> {
    let types = &program.types;
    let SpecialTypes { message, input, output, packet, invocation, event, .. } = program.special;

    // The machine compares tickets wherever they are, and a ticket has the variables of its wait.
    let is_hidden = |ty: TyId| types.as_data(ty).is_some_and(|(_, data)| data.role != DataRole::Plain);

    // A rewrite cannot make copies of these types, or has no reason to.
    let keeps_id = |ty: TyId| {
        [message, input, output, packet, invocation, event].contains(&ty)
            || types.is_time(ty)
            || types.as_data(ty).is_some_and(|(id, _)| types.is_recursive(id))
            || !types.contains(ty, |part| matches!(types.get(part), Ty::Int | Ty::Str))
    };
    types.all().filter(|ty| is_hidden(*ty) || walk == Walk::ByFunction && keeps_id(*ty)).collect()
}

impl Flow<'_> {
    /// A new place for a local or a constant. Code reaches the fields of a value only through such a place.
    pub(in crate::reduce) fn typed_place(&mut self, ty: TyId) -> Place {
        let place = self.places.fresh();
        self.give_type(place, ty);
        place
    }

    fn give_type(&mut self, place: Place, ty: TyId) {
        let types = &self.program.types;

        // The machine advances and shifts instants, and renumbers tickets.
        if types.is_time(ty) {
            self.places.pin(place);
        }
        if types.as_data(ty).is_some_and(|(_, data)| data.role == DataRole::Ticket) {
            self.places.pin_part(place, TICKET_NUMBER);
        }

        let has_all_parts = self.walk == Walk::ByFunction;
        if self.nominal.contains(&ty) || has_all_parts && self.places.count() > PLACES_MAX {
            let first = *self.shared_types.entry(ty).or_insert(place);
            if first != place {
                return self.places.join(first, place);
            }
        }

        if has_all_parts {
            for (part, ty) in types.labelled_parts(ty) {
                let inner = self.places.part(place, part);
                self.give_type(inner, ty);
            }
        }
    }
}
