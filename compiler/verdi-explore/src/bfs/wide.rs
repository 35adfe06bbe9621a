//! Bounded firings that choose among many states.

use crate::tuning::WIDE_FROM;
use rustc_hash::FxHashSet;
use std::sync::{PoisonError, RwLock};
use verdi_machine::{Firing, Outcome};

/// The firings that have led from one state of a node to very many. Listing their outcomes in each of these
/// states would take quadratic time, so they run only in the worlds in which their bounds allow them.
#[derive(Default)]
pub(super) struct WideFirings(RwLock<FxHashSet<u32>>);

impl WideFirings {
    pub(super) fn contains(&self, firing: &Firing) -> bool {
        self.0.read().unwrap_or_else(PoisonError::into_inner).contains(&firing.id)
    }

    /// Adds a firing if its outcomes in some state show that it is wide.
    pub(super) fn learn(&self, firing: &Firing, outcomes: &[Outcome]) {
        if outcomes.len() < WIDE_FROM {
            return;
        }

        let states: FxHashSet<u32> =
            outcomes.iter().filter_map(|outcome| outcome.update.as_ref().ok()?.state).collect();
        if states.len() >= WIDE_FROM {
            self.0.write().unwrap_or_else(PoisonError::into_inner).insert(firing.id);
        }
    }
}
