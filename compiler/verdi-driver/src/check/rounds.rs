//! Rounds: searches of a check under small bounds, which rise.
//!
//! Every run within some bounds is a run of the check. So a round can find a bug that an endless search would
//! never come to, and a round that finds none says how far the check has got. A round is a second scope of
//! the agenda, with the jobs that any check has.
//!
//! With real durations, the ways in which timers can be late are too many for a search of liveness. Then the
//! first rounds are *punctual*: their timers fire on time, which any check allows.
//!
//! | module | job |
//! | --- | --- |
//! | `bounds` | the bounds that a round adds |
//! | `confirm` | which runs of a round are runs of the check |
//! | `cleared` | within which bounds a round has ruled out a run |
//! | `recording` | enters a round in the ledger of the check |
//! | `variants` | withholds advice under which a known bug would pass |
//!
//! Only `confirm` and `recording` can affect a verdict. They accept a run after the interpreter has replayed
//! it on the check's own program. They accept a pass only from a round that has reached no added bound. That
//! suffices only for claims about single worlds, because the tests for deadlocks and loops also depend on
//! steps that the search does not take.

mod bounds;
mod cleared;
mod confirm;
mod recording;
mod variants;

pub(super) use recording::record;
pub(crate) use variants::Variants;

use super::reductions::Reductions;
use super::request::Request;
use super::search::target::{Retiming, Search, Target, grace, overdue};
use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use verdi_core::{Program, PropertyId, RuleId};
use verdi_machine::Budget;

/// The bounds of the rounds, in order.
const LIMITS: [u64; 16] = [1, 2, 3, 4, 5, 6, 8, 10, 12, 16, 24, 32, 48, 64, 100, 200];

const PUNCTUAL_LIMITS: [u64; 3] = [1, 2, 3];

/// Whether some part of the worlds keeps growing.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Growth {
    Unknown,
    Seen,
    NotSeen,
}

/// How a round has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RoundEnd {
    Finished,
    /// It has handed over a run, or its time is over.
    Interrupted,
    TooLarge,
    Failed,
}

/// The rounds of a check.
pub(super) struct Rounds {
    program: Arc<Program>,
    /// The rules that get bounds, and those that do only if the first round does not end without these.
    rules: OnceCell<(Vec<RuleId>, Vec<RuleId>)>,
    /// The bounds of the rounds that have not come to their end.
    limits: &'static [u64],
    /// Those of the punctual rounds, which come first.
    punctual_limits: &'static [u64],
    pub(super) growth: Growth,
    /// What the rounds that have ended have cost, in worlds.
    pub(super) spent: u64,
    /// What all may cost, once no other job is left.
    pub(super) last_resort: Option<u64>,
    /// The properties for whose runs a round has been interrupted. That happens once for each.
    pub(super) handed_over: BTreeSet<PropertyId>,
    /// The budget of the rounds that begin after that of the check is used up.
    grace: Option<Budget>,
}

impl Rounds {
    pub(super) fn new(program: &Arc<Program>, has_long_durations: bool) -> Self {
        let may_be_late = program.clocks.as_ref().is_some_and(|clocks| clocks.late != Some(0));
        let needs_graph = program.properties.values().any(|property| property.kind.needs_graph());
        let punctual_rounds = match has_long_durations && may_be_late && needs_graph {
            false => 0,
            true if bounds::harmless_rules(program).is_empty() => 1,
            true => PUNCTUAL_LIMITS.len(),
        };
        Self {
            program: Arc::clone(program),
            rules: OnceCell::new(),
            limits: &LIMITS,
            punctual_limits: &PUNCTUAL_LIMITS[..punctual_rounds],
            growth: Growth::Unknown,
            spent: 0,
            last_resort: None,
            handed_over: BTreeSet::new(),
            grace: None,
        }
    }

    fn rules(&self) -> &(Vec<RuleId>, Vec<RuleId>) {
        self.rules.get_or_init(|| bounds::rules_to_bound(&self.program))
    }

    pub(super) fn has_next(&self) -> bool {
        self.is_punctual() || !self.limits.is_empty() && self.has_unbounded_rules()
    }

    pub(super) fn has_unbounded_rules(&self) -> bool {
        !self.rules().0.is_empty()
    }

    /// Whether the current round is punctual.
    pub(super) fn is_punctual(&self) -> bool {
        !self.punctual_limits.is_empty()
    }

    pub(super) fn skip_punctual(&mut self) {
        self.punctual_limits = &[];
    }

    /// Whether no round has come to its end.
    pub(super) fn is_first(&self) -> bool {
        self.limits.len() == LIMITS.len()
    }

    /// Whether the current round spares some rules, and so may be endless.
    pub(super) fn is_trial(&self) -> bool {
        self.is_punctual() || self.is_first() && !self.rules().1.is_empty()
    }

    pub(super) fn give_up(&mut self) {
        self.limits = &[];
        self.skip_punctual();
    }

    /// What the next round searches. It has a limit on worlds if it will not get more work later. `None` if a
    /// flag does not go with it.
    pub(super) fn next_target(
        &mut self,
        search: Search<'_>,
        check: &Target,
        worlds_max: Option<u64>,
    ) -> Option<Target> {
        let mut request = Request { has_rounds: false, wants_advice: false, ..check.request.clone() };
        // The caches of more threads would count against the memory of a round.
        request.base.workers = 1;
        request.base.worlds_max = worlds_max.into_iter().chain(request.base.worlds_max).min();
        if request.reductions.are_open() {
            request.reductions = request.reductions.with_reduce();
        }
        if overdue(&request.base.budget).is_some() {
            request.base.budget = self.grace.get_or_insert_with(|| grace(&request.base.budget)).clone();
        }

        let span = search.check.span;
        let (mut program, added) = match self.punctual_limits.first() {
            Some(limit) => {
                let program =
                    search.with_clocks?(Retiming { tick: self.program.clocks.as_ref()?.step, late: 0 })?;
                (program, bounds::with_limit(&bounds::harmless_rules(&self.program), *limit, span))
            }
            None => (
                Program::clone(&check.program),
                bounds::with_limit(&self.rules().0, *self.limits.first()?, span),
            ),
        };
        program.bounds.extend_from_slice(&added);

        let program = Arc::new(program);
        let reductions = Reductions::of(&program, &request, request.reductions, span).ok()?;
        Some(Target::new(search, program, request, reductions).into_round_of(check, added.len()))
    }

    /// Notes the end of a round that has cost some worlds.
    pub(super) fn after(&mut self, end: RoundEnd, cost: u64) {
        self.spent = self.spent.saturating_add(cost);
        let is_grace_over = self.grace.as_ref().is_some_and(|grace| overdue(grace).is_some());
        match end {
            _ if is_grace_over => self.give_up(),
            RoundEnd::Interrupted => {}
            RoundEnd::Finished if self.is_punctual() => self.punctual_limits = &self.punctual_limits[1..],
            _ if self.is_punctual() => self.skip_punctual(),
            RoundEnd::Finished => self.limits = &self.limits[1..],
            RoundEnd::TooLarge if self.is_trial() => {
                let (rules, spared) = self.rules().clone();
                self.rules = ([rules, spared].concat(), Vec::new()).into();
            }
            RoundEnd::TooLarge | RoundEnd::Failed => self.give_up(),
        }
    }
}
