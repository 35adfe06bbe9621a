//! What compiled code chooses.

use crate::object::Object;
use verdi_core::TyId;
use verdi_machine::Alternatives;

/// Answers each `choose` while the outcomes of a step are enumerated.
#[derive(Default)]
pub(crate) struct Chooser {
    /// Otherwise a `choose` fails, and the reference engine asks its environment.
    pub(crate) is_enumerating: bool,
    /// Elements of lists are canonical: equal ones have equal words, which stay valid after their run.
    pub(crate) alternatives: Alternatives<u64>,
    /// What the current run has chosen: for each value its type, and then its words.
    pub(crate) chosen: Vec<u64>,
    /// The fuel at the last [`Self::repeat`].
    fuel_before_list: i64,
}

impl Chooser {
    /// Writes the chosen element of one of the [`candidate_lists`](verdi_core::Function::candidate_lists) to `out` and takes the fuel for it, if
    /// an earlier run has made the list. Returns whether one has.
    pub(crate) fn repeat(&mut self, ty: TyId, fuel: &mut i64, out: &mut [u64]) -> bool {
        self.fuel_before_list = *fuel;
        let Some((element, cost)) = self.is_enumerating.then(|| self.alternatives.repeat()).flatten() else {
            return false;
        };
        out.copy_from_slice(element);
        *fuel -= cost as i64;
        self.note(ty, out);
        true
    }

    /// Writes the chosen element of a list to `out`. `None` if there is none, or no fuel is left.
    pub(crate) fn choose(&mut self, ty: TyId, list: Object, fuel: i64, out: &mut [u64]) -> Option<()> {
        if !self.is_enumerating || fuel < 0 {
            return None;
        }
        let cost = (self.fuel_before_list - fuel).max(0) as u64;
        out.copy_from_slice(self.alternatives.choose(list.words(), list.len(), cost)?);
        self.note(ty, out);
        Some(())
    }

    fn note(&mut self, ty: TyId, element: &[u64]) {
        self.chosen.push(ty.as_u32().into());
        self.chosen.extend_from_slice(element);
    }
}
