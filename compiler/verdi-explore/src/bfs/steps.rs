//! Classifies the steps of firings, once for both encodings of worlds. It is asked when a state is met, not for each world.

use super::memo::Memo;
use crate::tuning::{LARGE_FROM, STEPS_BYTES, UNUSED_STEPS_BYTES};
use verdi_machine::{Fault, Firing, Outcome, Update};

/// What a firing does in a state of its target.
#[derive(Debug)]
pub(super) enum Step {
    /// It changes nothing, and is enabled, in every world.
    SelfLoop,
    /// A bound of 0 holds it back wherever its needs are met.
    Disabled,
    /// It only counts towards this bound, and is taken to be held back by it; see [`FutileSteps`](crate::reduce::futile::FutileSteps).
    Futile(u32),
    /// Any other that does not fault.
    Change(Update),
    Fault(Fault),
    /// It can choose in too many ways, which is a fault of its rule.
    TooMany(Fault),
    /// It is one of the [`WideFirings`](super::wide::WideFirings), and has not run in this state yet.
    Deferred(u32),
}

impl Memo<'_> {
    /// Reports the steps of some firings that happen at one node in a state, or at no node, until `take` fails. A step comes with its firing,
    /// whose choice includes what the handler has chosen. If they are `only_counted`, handlers run only where they choose, and steps
    /// may seem to change nothing but their counters. `is_driven` says whether a packet drives the firings.
    #[inline(always)]
    pub(super) fn steps<E>(
        &self,
        firings: &[Firing],
        state: u32,
        is_driven: bool,
        only_counted: bool,
        mut take: impl FnMut(&Firing, Step) -> Result<(), E>,
    ) -> Result<(), E> {
        if self.model.shape().chooses {
            return firings
                .iter()
                .try_for_each(|firing| self.chosen_steps(firing, state, is_driven, &mut take));
        }
        let mut updates = Vec::new();
        if !only_counted {
            self.model.updates(firings, state, &mut updates);
        }
        let (has_self_loops, mut updates) = (self.has_self_loops(), updates.into_iter().peekable());
        let mut next = updates.peek().map_or(usize::MAX, |(at, _)| *at);
        for (at, firing) in firings.iter().enumerate() {
            let step = if at != next && has_self_loops && is_unconditional(firing) {
                Step::SelfLoop
            } else {
                let update = updates.next_if(|_| at == next).map(|(_, update)| update);
                next = updates.peek().map_or(usize::MAX, |(at, _)| *at);
                self.classify(firing, update, only_counted)
            };
            take(firing, step)?;
        }
        Ok(())
    }

    /// Reports a step for each outcome of a firing.
    #[inline(never)]
    fn chosen_steps<E>(
        &self,
        firing: &Firing,
        state: u32,
        is_driven: bool,
        take: &mut dyn FnMut(&Firing, Step) -> Result<(), E>,
    ) -> Result<(), E> {
        // The reductions need to know all outcomes, and one of them applies to packets in any search.
        let is_reduced = is_driven || self.futile.is_some() || self.waits.is_some();
        let may_defer = !firing.counters.is_empty() && !is_reduced;
        if may_defer && self.wide.contains(firing) {
            return take(firing, Step::Deferred(state));
        }

        let outcomes = match self.model.outcomes(firing.id, state) {
            Err(fault) => return take(firing, Step::TooMany(fault)),
            Ok(outcomes) if outcomes.is_empty() => return Ok(()),
            Ok(_) if self.model.shape().never_allows(firing) => return take(firing, Step::Disabled),
            Ok(outcomes) => outcomes,
        };
        if may_defer {
            self.wide.learn(firing, &outcomes);
        }

        let (mut chosen, may_loop) = (firing.clone(), self.has_self_loops() && is_unconditional(firing));
        for Outcome { choice, update } in outcomes {
            chosen.choice = choice;
            match may_loop && update == Ok(Update::default()) {
                true => take(&chosen, Step::SelfLoop)?,
                false => take(&chosen, self.classify(firing, Some(update), false))?,
            }
        }
        Ok(())
    }

    /// Whether a step without an effect changes nothing in any world. Observers may change their states at any step.
    fn has_self_loops(&self) -> bool {
        self.model.shape().observer_reads.is_none() && !self.is_crowded
    }

    /// The step of a firing that is no self-loop. It has no `update` if that would be empty.
    #[inline(never)]
    fn classify(&self, firing: &Firing, update: Option<Result<Update, Fault>>, only_counted: bool) -> Step {
        let shape = self.model.shape();
        let mut update = match update {
            None if shape.never_allows(firing) => return Step::Disabled,
            None if only_counted => return Step::Change(Update::default()),
            None => Update::default(),
            Some(Ok(update)) => update,
            Some(Err(fault)) => return Step::Fault(fault),
        };
        let Some(futile) = &self.futile else { return Step::Change(update) };
        futile.keep_packets(firing, &mut update);
        futile.wasted_bound(shape, firing, &update).map_or(Step::Change(update), Step::Futile)
    }
}

/// Whether a firing is enabled in every world that lists it.
#[inline(always)]
fn is_unconditional(firing: &Firing) -> bool {
    firing.counters.is_empty() && firing.needs.are_none()
}

/// Whether a step has to be looked at in each world: it needs something of it, or clients see it.
pub(super) fn is_observed(firing: &Firing, update: &Update) -> bool {
    !firing.needs.are_none() || !update.events.is_empty()
}

/// Decides when a worker forgets the steps that it knows.
#[derive(Debug, Default)]
pub(super) struct Usage {
    /// Since it last did: how many worlds it has expanded, and how often it has learned the steps of a state.
    pub(super) worlds: u64,
    pub(super) learned: u64,
}

impl Usage {
    /// Whether nearly every world has had steps of its own.
    pub(super) fn are_unused(&self) -> bool {
        self.worlds > LARGE_FROM && 8 * self.learned > 7 * self.worlds
    }

    /// Whether steps that take so many bytes are to be forgotten. `visited` are the bytes of the visited set, and `least` those that any
    /// table of steps would take.
    pub(super) fn is_too_large(&mut self, bytes: u64, visited: u64, least: u64) -> bool {
        let most = match self.are_unused() {
            true => UNUSED_STEPS_BYTES.max(2 * least),
            false => STEPS_BYTES.max(visited / 8),
        };
        if bytes > most {
            *self = Self::default();
        }
        bytes > most
    }
}
