//! Which search is faster cannot be seen from a model, so the symbolic one runs between the levels of the fast one.
//!
//! It may do a small part of the work that the fast search has done, and earns more with each world that it finds. Where its sets are large,
//! it earns more than it spends and runs to its end. Elsewhere it soon has to wait. Work is counted and not timed, so the same search wins on
//! every machine. If the fast search has less to do because nodes are interchangeable, the symbolic one gets so much less.

use super::search::{Search, is_supported};
use crate::fast::renaming_count;
use crate::fast::tally::Tally;
use crate::progress::Progress;
use crate::{Answer, Coverage, DeadPacketUse, Options, Outcome, StopReason, SymbolicUse};
use std::ops::ControlFlow;
use verdi_machine::{IndexedModel, Shape};

/// The race begins when the fast search has taken so many steps.
const BEGINS_AFTER: u64 = 60_000;
/// The symbolic search is given this much work at first, because the first sets are small. It gets one more unit for so many steps of the
/// fast one, up to a limit.
const GIVEN_MIN: u64 = 12_000;
const STEPS_PER_WORK: u64 = 256;
const GIVEN_MAX: u64 = 4_000_000;
/// What it earns with a world. The fast search would need about twice as much.
const WORK_PER_WORLD: u64 = 3;
/// A step of the fast search takes so many times as long if it recognizes interchangeable nodes.
const SYMMETRIC_STEP: u64 = 3;
/// After so much work it estimates its memory.
const WORK_PER_CHECK: u64 = 1 << 14;
/// It may take up one in so many bytes of the memory.
const SHARE_OF_MEMORY: u64 = 4;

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
    Running(Box<Search<'m>>),
    /// If it was stopped, the reason does not count: the fast search goes on.
    Ended(Box<Outcome>),
    Excluded,
}

impl<'a, 'm> Race<'a, 'm> {
    /// `make` returns the model without ids, so that runs do not depend on how far the fast search has come.
    pub(crate) fn new(
        shape: &Shape,
        make: &'a dyn Fn() -> Box<dyn IndexedModel + 'm>,
        options: &'a Options,
    ) -> Self {
        let is_wanted = options.symbolic != SymbolicUse::Never;
        let counts_all = options.symmetric.is_empty()
            && options.influences.is_none()
            && options.dead_packets != DeadPacketUse::TakeOut
            && options.worlds_max.is_none();
        let state =
            if is_wanted && counts_all && is_supported(shape) { State::NotBegun } else { State::Excluded };
        let gain = (renaming_count(options.interchangeable.iter().map(Vec::len)) / SYMMETRIC_STEP).max(1);
        Self { make, options, gain, state }
    }

    /// Lets the symbolic search run as far as it may after the fast one has taken so many steps. Returns whether it has come to its end.
    pub(crate) fn is_won(&mut self, steps: u128, progress: &mut Progress<'_>) -> bool {
        let steps = u64::try_from(steps).unwrap_or(u64::MAX);
        let is_due = steps / self.gain >= BEGINS_AFTER || self.options.symbolic == SymbolicUse::Always;
        self.state = match std::mem::replace(&mut self.state, State::Excluded) {
            State::NotBegun if is_due => match Search::new((self.make)()) {
                Ok(search) => self.run(Box::new(search), steps, progress),
                Err(_) => State::Excluded,
            },
            State::Running(search) => self.run(search, steps, progress),
            state => state,
        };
        matches!(&self.state, State::Ended(outcome) if !matches!(outcome.coverage, Coverage::Stopped(_)))
    }

    fn run(&self, mut search: Box<Search<'m>>, steps: u64, progress: &mut Progress<'_>) -> State<'m> {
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
