//! The slow path: steps that neither representation can take as a precomputed delta. They fault, have several bounds,
//! need something of the world, are recorded in the history, move packets of queues, or belong to rules that read whole worlds.
//!
//! The rules are the same for every representation of worlds, so they stand here, over the few operations of
//! [`SlowPath`].

use super::steps::Step;
use super::worker::{SharedState, WorkerState};
use crate::cache::WorldView;
use std::sync::Arc;
use verdi_core::RuleId;
use verdi_machine::{Fault, Firing, IndexedModel, IndexedWorld, Needs, Outcome, Shape, Update};

/// What a firing does, or why it faults.
pub(super) type Reaction = Arc<Result<Update, Fault>>;

/// A step that is taken on the slow path.
#[derive(Clone, Debug)]
pub(super) enum SlowStep {
    Firing(Firing, Reaction),
    /// This rule faults while its steps are listed, in the worlds that meet some needs.
    Fault(Needs, RuleId, Fault),
    /// All outcomes of a firing in this state of its target, which are computed where they are needed.
    Deferred(Firing, u32),
}

impl SlowStep {
    /// The slow form of the step of a firing.
    pub(super) fn of(model: &dyn IndexedModel, firing: &Firing, step: Step) -> Self {
        let reaction = match step {
            Step::SelfLoop | Step::Disabled | Step::Futile(_) => Ok(Update::default()),
            Step::Change(update) => Ok(update),
            Step::Fault(fault) => Err(fault),
            Step::Deferred(state) => return Self::Deferred(firing.clone(), state),
            Step::TooMany(fault) => {
                return Self::Fault(firing.needs, model.choice(firing.choice).rule, fault);
            }
        };
        Self::Firing(firing.clone(), Arc::new(reaction))
    }
}

/// What the slow path needs from a representation of worlds.
pub(super) trait SlowPath {
    /// The world that is being expanded.
    type Current<'r>: Copy;
    type Successor;
    /// Where successors go.
    type Sink;
    /// Why the worker has to stop.
    type Halt;

    fn model(&self) -> &dyn IndexedModel;
    fn shape(&self) -> &Shape;
    fn shared(&self) -> &SharedState;
    fn local(sink: &mut Self::Sink) -> &mut WorkerState;

    /// Whether steps are counted but not taken.
    fn skips_successors(current: Self::Current<'_>) -> bool;
    fn view<'v>(&'v self, current: Self::Current<'v>) -> impl WorldView + 'v;
    /// The remaining firings of a counter.
    fn remaining(&self, current: Self::Current<'_>, counter: u32) -> u32;

    /// The world after a firing.
    fn after(
        &self,
        sink: &mut Self::Sink,
        current: Self::Current<'_>,
        firing: &Firing,
        update: &Update,
    ) -> Result<Self::Successor, Self::Halt>;
    fn encode(&self, sink: &mut Self::Sink, world: &IndexedWorld) -> Result<Self::Successor, Self::Halt>;
    fn packet_count(&self, successor: &Self::Successor) -> u64;
    fn push(
        &self,
        sink: &mut Self::Sink,
        current: Self::Current<'_>,
        successor: Self::Successor,
        choice: u32,
    );

    /// Takes a step from the current world.
    #[inline(never)]
    fn take_slow<'v>(
        &'v self,
        step: &SlowStep,
        sink: &mut Self::Sink,
        current: Self::Current<'v>,
    ) -> Result<(), Self::Halt> {
        let kinds = &self.shared().properties;
        let local = Self::local(sink);
        let (firing, reaction) = match step {
            SlowStep::Fault(needs, rule, fault) => {
                if local.meets(self.shared(), self.model(), needs, &self.view(current)) {
                    local.rule_fault(kinds, *rule, fault.clone());
                }
                return Ok(());
            }
            SlowStep::Deferred(firing, state) => return self.take_deferred(firing, *state, sink, current),
            SlowStep::Firing(firing, reaction) => (firing, reaction),
        };
        if !local.meets(self.shared(), self.model(), &firing.needs, &self.view(current)) {
            return Ok(());
        }
        if self.is_held_back(local, current, firing) {
            return Ok(());
        }
        if Self::skips_successors(current) {
            local.transitions += 1;
            return Ok(());
        }
        match &**reaction {
            Err(fault) => local.step_fault(kinds, firing.choice, fault.clone()),
            Ok(update) => {
                let successor = self.after(sink, current, firing, update)?;
                self.arrive(sink, current, successor, firing.choice);
            }
        }
        Ok(())
    }

    /// Takes all outcomes of a firing in a state of its target.
    #[cold]
    fn take_deferred<'v>(
        &'v self,
        firing: &Firing,
        state: u32,
        sink: &mut Self::Sink,
        current: Self::Current<'v>,
    ) -> Result<(), Self::Halt> {
        let local = Self::local(sink);
        if !local.meets(self.shared(), self.model(), &firing.needs, &self.view(current)) {
            return Ok(());
        }

        // A firing that is held back can only show that its bounds matter, which may be known already.
        let mut used_up =
            firing.counters.iter().filter(|(_, counter)| self.remaining(current, *counter) == 0).peekable();
        let is_known = |bound: u32| local.tally.held_back.get(bound as usize) == Some(&true);
        let is_held_back = used_up.peek().is_some();
        if is_held_back && used_up.all(|(bound, _)| is_known(*bound)) {
            return Ok(());
        }

        match self.model().outcomes(firing.id, state) {
            Ok(outcomes) => outcomes.into_iter().try_for_each(|Outcome { choice, update }| {
                let chosen = Firing { choice, ..firing.clone() };
                self.take_slow(&SlowStep::Firing(chosen, Arc::new(update)), sink, current)
            }),
            Err(fault) => {
                let step = if is_held_back { Step::Disabled } else { Step::TooMany(fault) };
                self.take_slow(&SlowStep::of(self.model(), firing, step), sink, current)
            }
        }
    }

    /// Whether bounds hold a firing back. Each of them is recorded.
    fn is_held_back(&self, local: &mut WorkerState, current: Self::Current<'_>, firing: &Firing) -> bool {
        let mut held_back = false;
        for (bound, counter) in &firing.counters {
            if self.remaining(current, *counter) == 0 {
                local.note_held_back(*bound);
                held_back = true;
            }
        }
        held_back
    }

    /// Passes a successor on, unless it has too many packets.
    #[inline(always)]
    fn arrive(
        &self,
        sink: &mut Self::Sink,
        current: Self::Current<'_>,
        successor: Self::Successor,
        choice: u32,
    ) {
        let max = self.shape().packets_max;
        if max.is_some_and(|max| self.packet_count(&successor) > max && !self.model().is_start(choice)) {
            Self::local(sink).tally.packets = true;
            return;
        }
        Self::local(sink).transitions += 1;
        self.push(sink, current, successor, choice);
    }

    /// Takes the steps of rules that read whole worlds.
    fn take_world_rules<'v>(
        &'v self,
        sink: &mut Self::Sink,
        current: Self::Current<'v>,
    ) -> Result<(), Self::Halt> {
        let bounds = &self.shape().world_rule_bounds;
        let spent =
            bounds.spent(|counter| self.remaining(current, counter), &Self::local(sink).tally.held_back);
        if bounds.are_all_in(spent) {
            return Ok(());
        }

        let world = self.view(current).indexed();
        let moves = self.model().unspent_moves(&world, spent);
        if moves.time == verdi_machine::TimeFlow::MayStop {
            Self::local(sink).note_standstill(|| self.model().may_stand_still(&world));
        }
        let kinds = &self.shared().properties;
        let local = Self::local(sink);
        for bound in moves.held_back {
            local.note_held_back(bound);
        }
        for (rule, fault) in moves.faults {
            local.rule_fault(kinds, rule, fault);
        }
        for (choice, after) in moves.moves {
            match after {
                _ if Self::skips_successors(current) => Self::local(sink).transitions += 1,
                Err(fault) => Self::local(sink).step_fault(kinds, choice, fault),
                Ok(after) => {
                    let successor = self.encode(sink, &after)?;
                    self.arrive(sink, current, successor, choice);
                }
            }
        }
        Ok(())
    }
}
