//! The places at which a handler may have a runtime error, for all that a proof by hand knows there.

use super::{Faults, Translator};
use crate::logic::Term;

impl Translator<'_> {
    /// Notes the current place, unless a condition is found to be false here.
    pub(super) fn note_error(&mut self, condition: Term) {
        let place = self.place.get();
        if self.errors.as_ref().is_none_or(|known| known.contains(&place))
            || self.path & condition == Term::FALSE
        {
            return;
        }
        let is_known = |it: &Term| *it == Term::FALSE || self.known.facts.contains(&self.path.implies(!*it));
        let is_asserted = [condition, condition.replace(&self.choices())].iter().any(is_known);
        if !is_asserted && !self.is_impossible(condition) {
            self.errors.iter_mut().for_each(|known| _ = known.insert(place));
        }
    }

    /// Runs code of a proof. Its faults are none of the system, and are returned.
    pub(super) fn apart<T>(&mut self, run: impl FnOnce(&mut Self) -> T) -> (T, Faults) {
        let (faults, errors) = (std::mem::replace(&mut self.faults, Faults::NONE), self.errors.take());
        let result = run(self);
        self.errors = errors;
        (result, std::mem::replace(&mut self.faults, faults))
    }
}
