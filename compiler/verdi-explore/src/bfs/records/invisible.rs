//! Steps that change nothing that observers read.
//!
//! Observers cannot tell the [invisible](super::steps::Delta::is_invisible) steps of a world apart, so all of
//! these lead to one trace. Usually that is the world's own, and their deltas are all that they do. Otherwise
//! their successors are built.

use super::steps::NONE;
use super::view::{CurrentWorld, RecordView};
use super::{ExpansionContext, Worker};

impl ExpansionContext<'_> {
    /// Whether invisible steps are listed as deltas. The analysis of dead packets would take such a delta
    /// for the whole step.
    #[inline(always)]
    pub(super) fn lists_invisible(&self) -> bool {
        self.shape.observer_reads.is_some() && self.dead.is_none()
    }

    /// The trace after any invisible step from a world.
    #[inline(never)]
    pub(super) fn trace_after_invisible(&self, worker: &mut Worker, record: &[u32]) -> u32 {
        worker.local.trace_after(self.memo.model, &RecordView { context: self, record }, &[])
    }

    /// Whether an invisible step from a world would change the state of an observer.
    #[inline]
    pub(super) fn is_unstable(&self, worker: &mut Worker, record: &[u32]) -> bool {
        self.trace_after_invisible(worker, record) != record[self.layout.trace()]
    }

    /// Whether the current world has an invisible step that changes the trace. Observers run only if such a
    /// step is enabled, because they record milestones.
    #[inline(never)]
    pub(super) fn invisible_steps_change_trace(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        steps: &[u32],
    ) -> bool {
        let has_room =
            |counter: u32| counter == NONE || current.record[self.layout.counter(counter as usize)] > 0;
        let has_invisible = steps.iter().map(|at| worker.steps.listed[*at as usize]).any(|step| {
            let delta = &worker.steps.deltas[step.delta as usize];
            // With observers, every simple step is invisible.
            step.is_simple || delta.is_invisible && has_room(delta.counter)
        });
        has_invisible && self.is_unstable(worker, current.record)
    }

    /// Takes the listed steps of a world, and builds the successors by invisible ones with their new trace.
    #[inline(never)]
    pub(super) fn take_building_invisible(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        steps: &[u32],
    ) {
        for &at in steps {
            let delta = worker.steps.listed[at as usize].delta;
            let builds_successors = worker.steps.deltas[delta as usize].is_invisible;
            self.take_listed(worker, CurrentWorld { builds_successors, ..current }, &[at]);
        }
    }
}
