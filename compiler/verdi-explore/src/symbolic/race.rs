//! Which search is faster cannot be seen from a model, so the symbolic one runs between the levels of the fast one.
//!
//! It may do a small part of the work that the fast search has done, and earns more with each world that it finds. Where its sets are large,
//! it earns more than it spends and runs to its end. Elsewhere it soon has to wait. Work is counted and not timed, so the same search wins on
//! every machine. If the fast search has less to do because nodes are interchangeable, the symbolic one gets so much less.

use super::search::SymbolicSearch;
use crate::cache::Tally;
use crate::progress::Progress;
use crate::tuning::{GIVEN_MAX, GIVEN_MIN, SHARE_OF_MEMORY, STEPS_PER_WORK, SYMBOLIC_FROM, WORK_PER_WORLD};
use crate::{Answer, Coverage, Options, Outcome, StopReason, SymbolicUse};
use std::ops::ControlFlow;
use verdi_machine::IndexedModel;

/// After so much work it estimates its memory.
const WORK_PER_CHECK: u64 = 1 << 14;

/// The steps that the fast search would take in that time.
const STEPS_PER_CHECK: u64 = 2 * WORK_PER_CHECK;

/// Gives a [`Contender`](crate::endless::Contender) its turn.
type Turn<'t> = &'t mut dyn FnMut(u64, &Tally, &mut Progress<'_>) -> bool;

/// A symbolic search beside a fast one.
pub(crate) struct Race<'a, 'm> {
    make: &'a dyn Fn() -> Box<dyn IndexedModel + 'm>,
    options: &'a Options,
    /// How many times faster interchangeable nodes make the fast search, at best.
    gain: u64,
    state: State<'m>,
}

enum State<'m> {
    NotBegun,
    Running(Box<SymbolicSearch<'m>>),
    /// If it was stopped, the reason does not count: the fast search goes on.
    Ended(Box<Outcome>),
    Excluded,
}

impl<'a, 'm> Race<'a, 'm> {
    /// `make` returns the model without ids, so that runs do not depend on how far the fast search has come. Interchangeable nodes make that
    /// one up to `gain` times faster.
    pub(crate) fn new(
        make: &'a dyn Fn() -> Box<dyn IndexedModel + 'm>,
        options: &'a Options,
        gain: u64,
    ) -> Self {
        Self { make, options, gain, state: State::NotBegun }
    }

    /// Lets the symbolic search run as far as it may after the fast one has taken so many steps. Returns whether it has come to its end.
    pub(crate) fn is_won(&mut self, steps: u128, rival: Turn<'_>, progress: &mut Progress<'_>) -> bool {
        let steps = u64::try_from(steps).unwrap_or(u64::MAX);
        let is_due = steps / self.gain >= SYMBOLIC_FROM || self.options.symbolic == SymbolicUse::Always;
        self.state = match std::mem::replace(&mut self.state, State::Excluded) {
            State::NotBegun if is_due => match SymbolicSearch::new((self.make)()) {
                Ok(search) => self.run(Box::new(search), steps, rival, progress),
                Err(_) => State::Excluded,
            },
            State::Running(search) => self.run(search, steps, rival, progress),
            state => state,
        };
        matches!(&self.state, State::Ended(outcome) if !matches!(outcome.coverage, Coverage::Stopped(_)))
    }

    fn run(
        &self,
        mut search: Box<SymbolicSearch<'m>>,
        steps: u64,
        rival: Turn<'_>,
        progress: &mut Progress<'_>,
    ) -> State<'m> {
        let given = match self.options.symbolic {
            SymbolicUse::Always => u64::MAX,
            SymbolicUse::IfFaster | SymbolicUse::Never => {
                (GIVEN_MIN + steps / self.gain / STEPS_PER_WORK).min(GIVEN_MAX)
            }
        };
        // Reports are about the search that is ahead, unless the other one takes long.
        if search.tally.transitions <= steps.into() {
            progress.postpone_report();
        }
        let mut next_check = (search.work() + 1).next_multiple_of(WORK_PER_CHECK);
        let coverage = loop {
            if !search.is_forming()
                && search.work()
                    > given.saturating_add(search.distinct.saturating_mul(WORK_PER_WORLD) / self.gain)
            {
                return State::Running(search);
            }
            match search.advance(self.options) {
                Ok(None) => {}
                Ok(Some(coverage)) => break coverage,
                Err(_) => break Coverage::Stopped(StopReason::Interrupted),
            }
            if let ControlFlow::Break(reason) = progress.tick(|| search.stats()) {
                break Coverage::Stopped(reason);
            }
            if !search.is_forming() && search.work() >= next_check {
                next_check = (search.work() + 1).next_multiple_of(WORK_PER_CHECK);
                if self.options.memory_max.is_some_and(|max| search.stats().bytes > max / SHARE_OF_MEMORY) {
                    break Coverage::Stopped(StopReason::Memory);
                }
                // An endless search may earn its work forever.
                if rival(STEPS_PER_CHECK, &search.tally, progress) {
                    break Coverage::Decided;
                }
            }
        };
        State::Ended(Box::new(search.into_outcome(coverage)))
    }

    /// The outcome of the symbolic search if it has won, or if the fast search was stopped and had not come as far.
    pub(crate) fn into_outcome(self, fast: &Coverage, found: &Tally) -> Option<Outcome> {
        let outcome = match (self.state, fast) {
            (State::Ended(outcome), _) if !matches!(outcome.coverage, Coverage::Stopped(_)) => {
                return Some(*outcome);
            }
            (State::Ended(outcome), Coverage::Stopped(_)) => Outcome { coverage: fast.clone(), ..*outcome },
            (State::Running(search), Coverage::Stopped(_)) => search.into_outcome(fast.clone()),
            _ => return None,
        };
        let mut answers = outcome.answers.iter().zip(&found.answers);
        let has_all = found.fault.is_none()
            && answers.all(|(own, other)| matches!(own, Answer::Found(_)) || other.is_none());
        (has_all && outcome.stats.transitions > found.transitions).then_some(outcome)
    }
}
