//! Steps that are slow only because they need something of the world, or observers or the history may notice them. If it is there and these
//! stay as they are, the step is a delta after all.

use super::steps::{Delta, NONE};
use super::view::{CurrentWorld, RecordView};
use super::{ExpansionContext, Worker};
use crate::bfs::slow::{SlowPath, SlowStep};
use crate::cache::WorldView;
use verdi_machine::IndexedWorld;

/// The world after a delta, which is not built.
struct SuccessorView<'a> {
    before: RecordView<'a>,
    delta: &'a Delta,
    added: &'a [u32],
}

impl SuccessorView<'_> {
    fn record(&self) -> Vec<u32> {
        let mut record = Vec::new();
        self.before.context.layout.append_after(self.before.record, self.delta, self.added, &mut record);
        record
    }
}

impl WorldView for SuccessorView<'_> {
    #[inline]
    fn state(&self, node: u32) -> u32 {
        if node == self.delta.node { self.delta.state } else { self.before.state(node) }
    }

    #[inline]
    fn joint(&self, group: usize) -> u32 {
        self.state(group as u32)
    }

    fn vars(&self) -> u32 {
        if self.delta.vars == NONE { self.before.vars() } else { self.delta.vars }
    }

    fn trace(&self) -> u32 {
        self.before.trace()
    }

    fn packet_count(&self) -> u32 {
        RecordView { record: &self.record(), ..self.before }.packet_count()
    }

    fn write_packets(&self, to: &mut Vec<u32>) {
        RecordView { record: &self.record(), ..self.before }.write_packets(to);
    }

    fn indexed(&self) -> IndexedWorld {
        RecordView { record: &self.record(), ..self.before }.indexed()
    }
}

impl ExpansionContext<'_> {
    /// Takes the step at a position of [`StepTable::slow`](super::steps::StepTable::slow).
    #[inline(never)]
    pub(super) fn take_slow_step(&self, worker: &mut Worker, current: CurrentWorld<'_>, at: u32) {
        if let Some(delta) = self.as_delta(worker, current, at) {
            return self.take_step(worker, current, delta);
        }
        // Taking a step adds none to the table.
        let slow = std::mem::take(&mut worker.steps.slow);
        let Ok(()) = self.take_slow(&slow[at as usize], worker, current);
        worker.steps.slow = slow;
    }

    /// The position of the delta that does the same as a slow step in the current world, if there is one.
    #[inline(always)]
    fn as_delta(&self, worker: &mut Worker, current: CurrentWorld<'_>, at: u32) -> Option<u32> {
        let (Worker { steps, local, .. }, model) = (worker, self.memo.model);
        let (unobserved, trace) = (steps.unobserved[at as usize]?, current.record[self.layout.trace()]);
        let SlowStep::Firing(firing, reaction) = &steps.slow[at as usize] else { return None };
        let (update, delta) = ((**reaction).as_ref().ok()?, &steps.deltas[unobserved as usize]);
        // `on step` may have undone the effect of the events, so the successor is built and checked.
        if !update.events.is_empty() && self.assumes_stability() {
            return None;
        }
        let before = RecordView { context: self, record: current.record };
        if local.conditions.are_met(model, &firing.needs, &before) != Ok(true) {
            return None;
        }
        if delta.releases != NONE
            && self.releaser(steps, &mut local.queues.mover).has_effect(current.record, delta)
        {
            return None;
        }
        let is_taken = !current.skips_successors
            && (delta.counter == NONE || current.record[self.layout.counter(delta.counter as usize)] > 0);
        let view = SuccessorView { before, delta, added: steps.added_by(delta) };
        (!is_taken || !self.shape.has_trace || local.trace_after(model, &view, &update.events) == trace)
            .then_some(unobserved)
    }
}
