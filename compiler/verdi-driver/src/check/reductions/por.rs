//! Partial-order reduction (`--por`): in worlds where the steps of some nodes are independent of all others, explores
//! these alone and postpones the others.

use super::unsound;
use crate::numbers::grouped;
use std::sync::Arc;
use verdi_core::{Program, Span};
use verdi_diagnostics::Diagnostic;
use verdi_explore::{Feature, Plan, Stats};
use verdi_machine::Influences;

/// Whether steps are postponed, and what decides which.
#[derive(Clone)]
pub(super) struct PartialOrderReduction {
    is_requested: bool,
    influences: Option<Arc<Influences>>,
}

impl PartialOrderReduction {
    pub(super) fn of(program: &Program, plan: &Plan, span: Span) -> Result<Self, Vec<Diagnostic>> {
        let is_requested = plan.uses(Feature::PartialOrder) || plan.uses(Feature::PartialOrderIfSound);
        let influences = match is_requested.then(|| Influences::of(program)) {
            None => None,
            Some(Ok(influences)) => Some(Arc::new(influences)),
            Some(Err(_)) if plan.uses(Feature::PartialOrderIfSound) => None,
            Some(Err(reasons)) => return Err(vec![unsound("--por on", span, &reasons)]),
        };
        Ok(Self { is_requested, influences })
    }

    pub(super) fn influences(&self) -> Option<Arc<Influences>> {
        self.influences.clone()
    }

    /// A note about the number of worlds in which steps were postponed.
    pub(super) fn note(&self, stats: &Stats) -> Option<String> {
        let note = match (&self.influences, stats.reduced) {
            (None, _) => {
                "`--por auto` was not applied, because it cannot be shown to be sound here: every world is counted"
                    .to_owned()
            }
            (Some(_), 0) => "`--por` had no effect: no world allowed steps to be postponed".into(),
            (Some(_), 1) => {
                "in 1 world, the steps of some nodes were postponed".into()
            }
            (Some(_), many) => format!("in {} worlds, the steps of some nodes were postponed", grouped(many)),
        };
        self.is_requested.then_some(note)
    }
}
