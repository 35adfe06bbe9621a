//! The symbolic search as a [`Rival`] of the fast one.
//!
//! It may do a small part of the work that the fast search has done, and earns more with each world that it finds. Where its sets are large,
//! it earns more than it spends and runs to its end. Elsewhere it soon has to wait.
//! If the fast search has less to do because nodes are interchangeable, the symbolic one gets so much less.

use super::search::SymbolicSearch;
use crate::cache::Tally;
use crate::progress::Progress;
use crate::tuning::{SHARE_OF_MEMORY, SYMBOLIC_FROM, WORK_PER_WORLD, symbolic_work};
use crate::turns::{Lead, Level, Rival, Standing};
use crate::{Coverage, Options, Outcome, StopReason, SymbolicUse};
use std::ops::ControlFlow;
use verdi_machine::IndexedModel;

/// After so much work it estimates its memory.
const WORK_PER_CHECK: u64 = 1 << 14;

/// The steps that the fast search would take in that time.
const STEPS_PER_CHECK: u64 = 2 * WORK_PER_CHECK;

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

/// Why a turn has ended.
enum Pause {
    OutOfWork,
    /// An endless search may earn its work forever, so other rivals get a turn.
    Check,
    End(Coverage),
}

impl Rival for Race<'_, '_> {
    fn take_turn(&mut self, lead: Lead<'_>, progress: &mut Progress<'_>) -> Standing<'_> {
        let steps = u64::try_from(lead.found.transitions).unwrap_or(u64::MAX);
        let is_due = steps / self.gain >= SYMBOLIC_FROM || self.options.symbolic == SymbolicUse::Always;
        if is_due && matches!(self.state, State::NotBegun) {
            self.state =
                SymbolicSearch::new((self.make)()).map(Box::new).map_or(State::Excluded, State::Running);
        }

        // Work that runs out of its budget leaves the search excluded.
        let mut is_ahead = false;
        self.state = match std::mem::replace(&mut self.state, State::Excluded) {
            State::Running(mut search) => match self.run(&mut search, steps, progress) {
                Pause::End(coverage) => State::Ended(Box::new(search.into_outcome(coverage))),
                pause => {
                    is_ahead = matches!(pause, Pause::Check);
                    State::Running(search)
                }
            },
            state => state,
        };

        match &self.state {
            State::Running(search) if is_ahead => {
                let depth = search.stats().levels;
                let worlds = WORK_PER_CHECK / WORK_PER_WORLD;
                let next_level = Some(Level { depth, steps: STEPS_PER_CHECK, worlds, states: None });
                Standing::Ahead(Lead { found: &search.tally, steps: STEPS_PER_CHECK, next_level })
            }
            State::Ended(outcome) if !outcome.is_stopped() => Standing::Won,
            _ => Standing::Behind,
        }
    }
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

    /// Lets the symbolic search run after the fast one has taken so many steps.
    fn run(&self, search: &mut SymbolicSearch<'m>, steps: u64, progress: &mut Progress<'_>) -> Pause {
        let given = match self.options.symbolic {
            SymbolicUse::Always => u64::MAX,
            SymbolicUse::IfFaster | SymbolicUse::Never => symbolic_work(steps / self.gain),
        };
        // Reports are about the search that is ahead, unless the other one takes long.
        if search.tally.transitions <= steps.into() {
            progress.postpone_report();
        }

        let next_check = (search.work() + 1).next_multiple_of(WORK_PER_CHECK);
        loop {
            let earned = search.distinct.saturating_mul(WORK_PER_WORLD) / self.gain;
            if !search.is_forming() && search.work() > given.saturating_add(earned) {
                return Pause::OutOfWork;
            }

            match search.advance(self.options) {
                Ok(None) => {}
                Ok(Some(coverage)) => return Pause::End(coverage),
                Err(_) => return Pause::End(Coverage::Stopped(StopReason::Interrupted)),
            }
            if let ControlFlow::Break(reason) = progress.tick(|| search.stats()) {
                return Pause::End(Coverage::Stopped(reason));
            }

            if !search.is_forming() && search.work() >= next_check {
                let is_full = |max: u64| search.stats().bytes > max / SHARE_OF_MEMORY;
                return match self.options.memory_max.is_some_and(is_full) {
                    true => Pause::End(Coverage::Stopped(StopReason::Memory)),
                    false => Pause::Check,
                };
            }
        }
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
        let has_all =
            found.fault.is_none() && answers.all(|(own, other)| own.run().is_some() || other.is_none());
        (has_all && outcome.stats.transitions > found.transitions).then_some(outcome)
    }
}
