//! The abstract search runs between the levels of the fast one, once that is seen to be endless.
//!
//! It takes over when it has ended and the fast search cannot end, or has had its time. So a search keeps its
//! counts and its runs if it is finite, or soon finds all that it looks for.

use super::growth::{Growth, GrowthScout};
use super::rounds::Rounds;
use super::{Context, Forgotten};
use crate::cache::Tally;
use crate::progress::Progress;
use crate::tuning::{
    ABSTRACT_SHARE_OF_MEMORY, ENDLESS_FROM, ENDLESS_LEVELS, LIKELY_ENDLESS_FROM, PATIENCE_FOR_END,
    PATIENCE_FOR_RUNS, REDUCE_FROM, abstract_work, scouting_steps,
};
use crate::turns::{Lead, Rival, Standing};
use crate::{Coverage, DeadPacketUse, Outcome, StopReason};
use std::ops::ControlFlow::{Break, Continue};
use verdi_core::PropertyId;

/// After so much work, an abstract search estimates its memory.
const WORK_PER_CHECK: u64 = 1 << 14;

enum State<'a> {
    NotBegun,
    Scouting(Box<GrowthScout<'a>>),
    Running(Box<Rounds<'a>>),
    Ended(Box<Rounds<'a>>, Coverage),
    /// Work that runs out of its budget unwinds the stack, and leaves this state too.
    GivenUp,
}

pub(super) struct AbstractRival<'a> {
    context: Context<'a>,
    state: State<'a>,
    /// Of the fast search, in all its setups.
    steps: u64,
    levels: u64,
    /// Whether packets pile up, and the caller was not yet asked for more reductions.
    may_reduce: bool,
    /// Whether it has ended the fast search.
    has_intervened: bool,
}

impl Rival for AbstractRival<'_> {
    fn take_turn(&mut self, lead: Lead<'_>, progress: &mut Progress<'_>) -> Standing<'_> {
        // Without new steps, the fast search has only just begun, or looks for its runs.
        let Lead { found, steps, next_level } = lead;
        if steps == 0 || next_level.is_none() {
            return Standing::Behind;
        }

        self.steps = self.steps.saturating_add(steps);
        self.levels += 1;
        let threshold = if self.context.question.is_likely { LIKELY_ENDLESS_FROM } else { ENDLESS_FROM };
        if self.effort() < threshold || self.levels < ENDLESS_LEVELS {
            return Standing::Behind;
        }

        if !self.has_intervened {
            self.scout(progress);
            if let State::Running(rounds) = &mut self.state {
                rounds.answered.iter_mut().zip(&found.answers).for_each(|(is, it)| *is |= it.is_some());
            }
            let memory = self.context.options.memory_max.map(|max| max / ABSTRACT_SHARE_OF_MEMORY);
            self.search(abstract_work(self.effort(), self.expects_end()), memory, progress);
            self.has_intervened = self.has_won(found) || self.calls_for_reduce();
        }

        // A fast search that has begun again must first find its runs again.
        let has_lost_runs = |rounds: &Rounds<'_>| {
            rounds.answered.iter().zip(&found.answers).any(|(is, it)| *is && it.is_none())
        };
        let must_wait = matches!(&self.state, State::Ended(rounds, _) if has_lost_runs(rounds));
        if self.has_intervened && !must_wait { Standing::Won } else { Standing::Behind }
    }
}

impl<'a> AbstractRival<'a> {
    pub(super) fn new(context: Context<'a>) -> Self {
        Self {
            context,
            state: State::NotBegun,
            steps: 0,
            levels: 0,
            may_reduce: false,
            has_intervened: false,
        }
    }

    /// What the fast search has cost, in steps. The worlds of a deep one may grow with each level.
    fn effort(&self) -> u64 {
        self.steps.saturating_add(self.levels.saturating_pow(2))
    }

    fn awaited(&self) -> impl Iterator<Item = usize> {
        self.context.options.awaited(self.context.question.program.properties.len())
    }

    /// Whether the check claims runs that would end the fast search.
    fn expects_end(&self) -> bool {
        self.context
            .options
            .is_decided(self.context.question.program.properties.len(), |it| self.is_expected(it))
    }

    fn is_expected(&self, property: usize) -> bool {
        self.context.options.expected.contains(&PropertyId::from_u32(property as u32))
    }

    fn scout(&mut self, progress: &mut Progress<'_>) {
        let context = self.context;
        let scout = match std::mem::replace(&mut self.state, State::GivenUp) {
            State::NotBegun => GrowthScout::new((context.real)(), (context.analysis)()).map(Box::new),
            State::Scouting(scout) => Some(scout),
            other => {
                self.state = other;
                None
            }
        };
        let Some(mut scout) = scout else { return };

        progress.postpone_report();
        let head_start = if context.question.is_likely { LIKELY_ENDLESS_FROM } else { 0 };
        while scout.steps < head_start + scouting_steps(self.steps, self.levels)
            && progress.poll().is_continue()
        {
            if let Some(Growth { has_piles, families }) = scout.advance() {
                self.may_reduce = has_piles;
                self.state =
                    Rounds::new(context, families).map(Box::new).map_or(State::GivenUp, State::Running);
                return;
            }
        }
        self.state = State::Scouting(scout);
    }

    /// Lets the abstract search run until it has done so much work, or has so many bytes.
    fn search(&mut self, work: u64, memory: Option<u64>, progress: &mut Progress<'_>) {
        let mut rounds = match std::mem::replace(&mut self.state, State::GivenUp) {
            State::Running(rounds) => rounds,
            other => {
                self.state = other;
                return;
            }
        };

        let worlds_max = self.context.options.worlds_max.unwrap_or(u64::MAX).min(u64::from(u32::MAX / 2));
        let mut next_check = 0;
        progress.postpone_report();
        while rounds.work() < work && rounds.search.store.len() <= worlds_max {
            if rounds.work() >= next_check {
                next_check = rounds.work() + WORK_PER_CHECK;
                if memory.is_some_and(|max| rounds.search.stats().bytes > max) {
                    break;
                }
            }
            match rounds.advance() {
                Continue(()) if progress.tick(|| rounds.search.stats()).is_continue() => {}
                Continue(()) => break,
                Break(coverage) => {
                    self.state = coverage.map_or(State::GivenUp, |coverage| State::Ended(rounds, coverage));
                    return;
                }
            }
        }
        self.state = State::Running(rounds);
    }

    fn has_won(&self, found: &Tally) -> bool {
        let State::Ended(rounds, coverage) = &self.state else { return false };
        let kinds = &(self.context.scratch)().shape().properties;
        let is_hopeless = |property: usize| {
            let is_proved =
                *coverage != Coverage::Decided && rounds.is_open(property) && rounds.decides(property);
            is_proved || kinds[property].needs_graph()
        };
        let may_be_found = |property: usize| found.answers[property].is_none() && !is_hopeless(property);
        let undecided =
            || (0..kinds.len()).filter(|property| may_be_found(*property) && rounds.is_open(*property));

        let may_end = self.context.options.is_decided(kinds.len(), |property| !is_hopeless(property));
        let patience = match coverage {
            Coverage::Decided => PATIENCE_FOR_END,
            // Only the fast search can answer what is left.
            _ if may_end => return false,
            // Without dead packets, there may be finitely many worlds after all.
            _ if self.context.options.dead_packets != DeadPacketUse::Keep => PATIENCE_FOR_END,
            _ if undecided().any(|property| self.is_expected(property)) => return false,
            _ if undecided().next().is_some() => PATIENCE_FOR_END,
            _ if self.awaited().any(may_be_found) => PATIENCE_FOR_RUNS,
            _ => 0,
        };
        self.effort() >= patience
    }

    fn calls_for_reduce(&mut self) -> bool {
        let is_due =
            self.effort() >= REDUCE_FROM && !matches!(self.state, State::Ended(..)) && !self.expects_end();
        is_due && std::mem::take(&mut self.may_reduce) && (self.context.question.may_reduce)()
    }

    /// The outcome of both searches together, and what was forgotten if it rests on the abstract one.
    pub(super) fn into_outcome(
        mut self,
        mut fast: Outcome,
        progress: &mut Progress<'_>,
    ) -> (Outcome, Option<Forgotten>) {
        progress.add_elapsed(fast.stats.elapsed);
        match fast.coverage {
            Coverage::Decided | Coverage::Stopped(StopReason::Overtaken) if self.has_intervened => {
                fast.coverage = Coverage::Stopped(StopReason::Endless)
            }
            Coverage::Stopped(StopReason::Memory | StopReason::Worlds) => {
                let work = abstract_work(self.effort(), false).saturating_mul(4);
                self.search(work, self.context.options.memory_max, progress);
                if let State::Running(rounds) = &mut self.state
                    && rounds.abandon_refinement()
                {
                    self.search(work.saturating_mul(2), self.context.options.memory_max, progress);
                }
            }
            Coverage::Stopped(StopReason::Time | StopReason::Interrupted) => {}
            _ => return (fast, None),
        }

        match self.state {
            State::Ended(mut rounds, coverage) => {
                if coverage != Coverage::Decided {
                    rounds.confirm_witnesses(progress);
                }
                let (mut outcome, forgotten) = rounds.outcome(coverage);
                outcome.stats.elapsed = progress.elapsed();
                fast.absorb(&outcome);
                fast.coverage = outcome.coverage;
                (fast, Some(forgotten))
            }
            State::Running(rounds) => {
                fast.absorb(&rounds.findings.into_outcome(fast.coverage.clone(), fast.stats));
                (fast, None)
            }
            State::NotBegun | State::Scouting(_) | State::GivenUp => (fast, None),
        }
    }
}
