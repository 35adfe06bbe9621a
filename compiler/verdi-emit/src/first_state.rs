//! The first state of a machine, which is part of a cluster's data.
//!
//! A replica computes its state from the first state and the log. An upgrade therefore keeps the first state
//! of the earlier program, and programs with different first states reject each other.

use crate::Emitter;
use crate::fingerprint::{canonical_fingerprint, code_of_items, reachable};
use verdi_hir::Replicated;

/// The entry of `FIRST_STATES` for a program whose fingerprint is unknown, or that adds no initial values.
const UNKNOWN: u64 = 0;

impl Emitter<'_> {
    /// The entries of `FIRST_STATES`. There are none if the system has no machine.
    pub(crate) fn first_states(&self, parameters: &str) -> Vec<u64> {
        let Some(machine) = Replicated::outermost(self.program, self.applied.system) else {
            return Vec::new();
        };

        let (logic, known) = self.earlier.map(|earlier| earlier.manifest.generations()).unwrap_or_default();
        let mut all = known.to_vec();
        all.resize(logic.len(), UNKNOWN);
        all.push(self.first_state(&machine, parameters).unwrap_or(UNKNOWN));
        all
    }

    /// A number for what a machine does without inputs: its initial values, `on start` and timers. `None` if
    /// that code belongs to the earlier program or to the user.
    fn first_state(&self, machine: &Replicated, parameters: &str) -> Option<u64> {
        let signatures = &self.functions.signatures;
        if self.upgrade().is_some() || !signatures.contains_key(&machine.init) {
            return None;
        }

        let roots = [Some(machine.init), machine.advance, machine.due];
        let roots = roots.iter().flatten().filter_map(|id| signatures.get(id));
        let items = code_of_items(&(self.functions_text() + parameters));
        let code = reachable(&items, roots.map(|root| root.name.clone()).collect())?;
        Some(canonical_fingerprint(&code, &[]))
    }
}
