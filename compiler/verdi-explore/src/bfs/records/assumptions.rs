//! Checks two assumptions of lazy steps. If one is false, the search begins again without lazy steps.
//!
//! **`bound packets` forbids no step.** Under this bound, no quiet step adds to the number of packets. To put
//! steps off or leave them out then never makes that number smaller. So if any run reaches the bound, a lazy
//! run does. Otherwise the bound has no effect.
//!
//! **Monitors ignore stuttering.** A quiet or futile step changes nothing that a monitor reads, but runs its
//! `on step` once more. A world is *stable* if that changes no monitor. If every step leads to a stable
//! world, such steps can be moved and left out. A first world need not be stable: no step is moved there.

use super::{ExpansionContext, Worker};

impl ExpansionContext<'_> {
    /// Whether the search takes steps lazily, and a monitor has `on step`.
    #[inline]
    pub(super) fn assumes_stability(&self) -> bool {
        self.memo.lazy().is_some_and(|lazy| lazy.has_step_monitor)
    }

    /// Checks that the world after a step is stable, unless it is a first world.
    #[inline]
    pub(super) fn check_stability(&self, worker: &mut Worker, before: &[u32], after: &[u32]) {
        let Some(lazy) = self.memo.lazy().filter(|lazy| lazy.has_step_monitor) else { return };
        if !self.memo.is_unstarted(before[self.layout.vars()]) && self.is_unstable(worker, after) {
            lazy.refute();
        }
    }

    /// Checks that `bound packets` has had no effect, after the steps of a world were taken.
    #[inline]
    pub(super) fn check_packet_bound(&self, worker: &Worker, record: &[u32]) {
        let (Some(max), Some(lazy)) = (self.shape.packets_max, self.memo.lazy()) else { return };
        // A first world may exceed the bound, which then forbids even steps that add no packet.
        let is_crowded = self.layout.packet_count(record, self.queues) > max;
        if worker.local.tally.packets || is_crowded {
            lazy.refute();
        }
    }
}
