//! Futile steps: those that only use up a packet, or a firing of a bounded rule.
//!
//! If nothing but the rules that draw a packet sees whether it is in flight, more packets and more firings prevent nothing. So whatever can
//! happen after a futile step can happen without it, one step sooner, and the search need not take it. A packet that its node ignores then stays
//! in flight, even if the node may react to it later: so this helps where packets are not dead.

use std::sync::atomic::{AtomicBool, Ordering};
use verdi_machine::{Firing, PacketOp, Shape, Update};

/// Leaves out futile steps.
#[derive(Debug, Default)]
pub(crate) struct FutileSteps {
    has_met_any: AtomicBool,
}

impl FutileSteps {
    pub(crate) fn has_met_any(&self) -> bool {
        self.has_met_any.load(Ordering::Relaxed)
    }

    fn note(&self, is_futile: bool) -> bool {
        if is_futile && !self.has_met_any() {
            self.has_met_any.store(true, Ordering::Relaxed);
        }
        is_futile
    }

    /// Makes a self-loop of a step that only takes packets out of flight. Steps of bounded rules stay, because verdicts say whether a bound
    /// was reached.
    pub(crate) fn keep_packets(&self, firing: &Firing, update: &mut Update) {
        let only_removes =
            !update.packets.is_empty() && update.packets.iter().all(|op| matches!(op, PacketOp::Remove(_)));
        if self.note(only_removes && firing.counters.is_empty() && is_unnoticed(firing, update)) {
            update.packets.clear();
        }
    }

    /// The bound of a step that only counts towards it. The step could be repeated until this bound holds it back, unless the depth is
    /// bounded, so it is taken to be held back at once.
    pub(crate) fn wasted_bound(&self, shape: &Shape, firing: &Firing, update: &Update) -> Option<u32> {
        let [(bound, _)] = firing.counters[..] else { return None };
        self.note(shape.depth_max.is_none() && update.packets.is_empty() && is_unnoticed(firing, update))
            .then_some(bound)
    }
}

/// Whether a step changes nothing but packets and counters.
fn is_unnoticed(firing: &Firing, update: &Update) -> bool {
    update.state.is_none() && update.vars.is_none() && update.events.is_empty() && firing.needs.are_none()
}
