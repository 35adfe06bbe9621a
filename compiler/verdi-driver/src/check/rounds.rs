//! Rounds: searches of a check under small bounds, which rise.
//!
//! Every run within some bounds is a run of the check. So a round can find a bug that an endless search would
//! never come to, and a round that finds none says how far the check has got. A *probe* is a round without
//! added bounds that stops after some worlds. It finds the loops among the first worlds.
//!
//! Rounds are a [`Rival`] of the fast search.
//!
//! | module | job |
//! | --- | --- |
//! | `pace` | when rounds begin, and how many worlds they may visit |
//! | `bounds` | the bounds that a round adds |
//! | `replay` | which runs of a round are runs of the check |
//! | `cleared` | within which bounds a round has ruled out a run |
//! | `findings` | what all rounds have shown, and its place in the result |
//! | `status` | what the user sees meanwhile |
//! | `variants` | withholds advice under which a known bug would pass |
//!
//! A round is an ordinary check of the program with more bounds, and with a limit on worlds. A round that
//! reaches the limit is repeated later with a higher one.
//!
//! Only `replay` and `findings` can affect a verdict. They accept a run after the interpreter has replayed it
//! on the check's own program. They accept a pass only from a round that has reached no added bound. That
//! suffices only for claims about single worlds, because the tests for deadlocks and loops also depend on
//! steps that the search does not take.
//!
//! If a bound holds back an own step in a lasso, the graph is built again with such steps as horizons
//! (`check/search/liveness/real_loops.rs`). A lasso of that graph is fair without the bound.

mod bounds;
mod cleared;
mod findings;
mod pace;
mod replay;
mod status;
mod variants;

pub(crate) use findings::RoundResults;
pub(crate) use variants::Variants;

use super::advice::size::{HINT_FROM, grows_in_run};
use super::decide::{decide_properties, decide_with_rivals};
use super::reductions::Reductions;
use super::request::{Groups, Request, Wanted};
use super::search::{Search, SearchResult, phase_title};
use crate::Error;
use crate::options::{CollapseUse, ZoneUse};
use crate::reporter::Reporter;
use findings::Findings;
use pace::{Account, Pace};
use status::{Heartbeat, Status};
use std::sync::Arc;
use std::time::Duration;
use verdi_core::{Bound, Program, PropertyId, RuleId};
use verdi_explore::{GRACE, Lead, Phase, Progress, Rival, Standing, Stats, StopReason, WaitReduction};
use verdi_machine::Budget;
use verdi_machine::platform::Instant;

/// The bounds of the rounds, in order.
const LIMITS: [u64; 16] = [1, 2, 3, 4, 5, 6, 8, 10, 12, 16, 24, 32, 48, 64, 100, 200];

/// While the main search runs, a round may take up one in so many bytes of the memory.
const SHARE_OF_MEMORY: u64 = 4;

/// Decides the properties of a program, with rounds beside the main search.
///
/// # Errors
/// Those of the main search. A round that has an error only ends the rounds.
pub(super) fn decide(
    search: Search<'_>,
    program: &Arc<Program>,
    requested: &Reductions,
    reporter: &mut dyn Reporter,
) -> Result<SearchResult, Error> {
    let began = Instant::now();
    let status = Status::default();
    let mut rounds = Rounds::new(search, program, &status);
    let mut reporter = status.shown_by(reporter);
    let main = decide_with_rivals(search, program, requested, &mut [&mut rounds], &mut reporter)?;

    if let Some(reason) = rounds.findings.why_undecided(&main) {
        let title = phase_title(search.title, program, Phase::Round);
        let stats = main.outcome.stats;
        let mut report = || reporter.progress(&title, &Stats { elapsed: began.elapsed(), ..stats });
        rounds.run_alone(reason, &stats, &mut Heartbeat(&mut report));
        reporter.done();
    }

    let has_begun = rounds.has_begun;
    let mut result = rounds.findings.merge_into(main);
    if has_begun {
        result.outcome.stats.elapsed = began.elapsed();
    }
    Ok(result)
}

/// Whether some part of the worlds keeps growing.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Growth {
    /// So many random runs have shown none.
    Unknown(u64),
    Seen,
    NotSeen,
}

struct Rounds<'a> {
    search: Search<'a>,
    program: &'a Arc<Program>,
    status: &'a Status,
    /// The rules that get bounds.
    rules: Vec<RuleId>,
    /// The rules that get bounds only if the first round does not end without these.
    spared_rules: Vec<RuleId>,
    /// The bounds of the rounds that have not come to their end.
    limits: &'static [u64],
    pace: Pace,
    account: Account,
    growth: Growth,
    /// The size of the last probe. It is 0 before the first one.
    probed_worlds: u64,
    has_begun: bool,
    findings: Findings<'a>,
    /// The properties for which the main search need not go on.
    answered: Vec<PropertyId>,
}

impl Rival for Rounds<'_> {
    fn take_turn(&mut self, lead: Lead<'_>, progress: &mut Progress<'_>) -> Standing<'_> {
        // Without new steps, the fast search has only just begun, or looks for its runs.
        let Some(level) = lead.next_level.filter(|_| lead.steps > 0) else { return Standing::Behind };
        self.pace.add_level(lead.steps, level);
        if !self.pace.is_large() {
            return Standing::Behind;
        }

        self.look_for_growth(self.pace.growth_runs());
        let mut report = || progress.report_phase(Phase::Round);
        let mut reporter = Heartbeat(&mut report);
        let mut request = self.request();
        request.base.memory_max = request.base.memory_max.map(|max| max / SHARE_OF_MEMORY);

        if let Some(worlds) = self.pace.next_probe(self.probed_worlds, self.growth == Growth::Seen) {
            self.probe(&request, worlds, &mut reporter);
        }
        // A run may end the check as soon as growth is known.
        if !self.findings.with_run().is_empty() {
            self.look_for_growth(u64::MAX);
        }
        while self.growth == Growth::Seen
            && self.has_next_round()
            && let Some(worlds) = self.account.grant(self.pace.allowance())
        {
            self.run_round(&request, worlds, &mut reporter);
        }

        // A search that may end soon keeps its counts, and finds all runtime errors.
        let is_overdue = self.pace.is_overdue();
        if is_overdue {
            self.answered = self.findings.with_run();
        } else if self.growth == Growth::Seen {
            self.answered = self.findings.answered();
        }
        if is_overdue && self.findings.has_whole_result() { Standing::Won } else { Standing::Behind }
    }

    fn answered(&self) -> &[PropertyId] {
        &self.answered
    }
}

impl<'a> Rounds<'a> {
    fn new(search: Search<'a>, program: &'a Arc<Program>, status: &'a Status) -> Self {
        let (rules, spared_rules) = bounds::rules_to_bound(program);
        Self {
            search,
            program,
            status,
            rules,
            spared_rules,
            limits: &LIMITS,
            pace: Pace::of(program),
            account: Account::default(),
            growth: Growth::Unknown(0),
            probed_worlds: 0,
            has_begun: false,
            findings: Findings::new(search, program),
            answered: Vec::new(),
        }
    }

    /// What all rounds ask for.
    fn request(&self) -> Request {
        let mut request = Request { has_rounds: false, wants_advice: false, ..self.search.request.clone() };

        // The caches of more threads would count against the memory of a round.
        request.base.workers = 1;
        request
    }

    fn has_next_round(&self) -> bool {
        !self.rules.is_empty() && !self.limits.is_empty() && !self.findings.are_complete()
    }

    /// Takes random runs until one shows growth, or so many have been taken in all.
    fn look_for_growth(&mut self, runs_max: u64) {
        let has_probes = self.findings.lacks_graph_answer() || self.probed_worlds > 0;
        if self.rules.is_empty() && !has_probes {
            return;
        }

        while let Growth::Unknown(runs) = self.growth
            && runs < runs_max
        {
            self.growth = match grows_in_run(self.program, runs, &self.search.request.base.budget) {
                Some(true) => Growth::Seen,
                Some(false) => Growth::Unknown(runs + 1),
                None => Growth::NotSeen,
            };
        }
    }

    /// Uses what is left after the main search has stopped without deciding all properties.
    fn run_alone(&mut self, reason: StopReason, main: &Stats, reporter: &mut dyn Reporter) {
        let request = self.request();
        if matches!(reason, StopReason::Time | StopReason::Interrupted) {
            return self.use_grace(request, main.elapsed, reporter);
        }

        let Some(worlds) = self.pace.last_grant(request.base.worlds_max) else { return };
        if !main.is_abstract && !self.pace.is_large() {
            self.look_for_growth(u64::MAX);
            if self.growth != Growth::Seen {
                return;
            }
        }

        if let Some(memory) = request.base.budget.memory {
            (memory.release)();
        }
        self.run_rounds(&request, worlds, reporter);
    }

    /// Makes the first probe and the first rounds in a moment more, if the time has not sufficed for them.
    fn use_grace(&mut self, mut request: Request, elapsed: Duration, reporter: &mut dyn Reporter) {
        let budget = request.base.budget.clone();
        let grace =
            || Budget { until: Some(Instant::now() + GRACE / 2), interrupt: Arc::default(), ..budget };

        // At the other limits, the main search has looked for loops itself.
        if self.probed_worlds == 0 {
            request.base.budget = grace();
            self.probe(&request, pace::PROBE_WORLDS_MIN, reporter);
        }
        if elapsed >= HINT_FROM && self.limits.len() == LIMITS.len() {
            request.base.budget = grace();
            self.account = Account::default();
            self.run_rounds(&request, pace::LAST_WORLDS_MIN, reporter);
        }
    }

    /// Raises the bounds until the rounds have visited some worlds.
    fn run_rounds(&mut self, request: &Request, mut worlds: u64, reporter: &mut dyn Reporter) {
        while self.has_next_round() && self.account.is_worth_trying(worlds) {
            worlds = worlds.saturating_sub(self.run_round(request, worlds, reporter));
        }
    }

    /// Looks for loops and settled worlds among the first worlds of the check.
    fn probe(&mut self, request: &Request, worlds: u64, reporter: &mut dyn Reporter) {
        if !self.findings.lacks_graph_answer() {
            return;
        }
        self.probed_worlds = worlds;

        // Zones and the reductions of liveness only serve to show that a property holds.
        let reductions = Wanted {
            symmetry: Groups::None,
            collapse: CollapseUse::Off,
            waits: WaitReduction::Never,
            are_final: true,
            ..request.reductions
        };
        let request = Request { reductions, zones: ZoneUse::Off, watched: None, ..request.clone() };
        if let Some(result) = self.search_with(request, &[], worlds, reporter) {
            self.findings.add_probe(&result);
            self.status.update(&self.findings);
        }
    }

    /// Searches under the next bounds, up to some number of worlds. Returns the cost, in worlds.
    fn run_round(&mut self, request: &Request, worlds: u64, reporter: &mut dyn Reporter) -> u64 {
        let is_trial = self.limits.len() == LIMITS.len() && !self.spared_rules.is_empty();
        let worlds = if is_trial { worlds.div_ceil(pace::TRIAL_SHARE) } else { worlds };
        let added = bounds::with_limit(&self.rules, self.limits[0], self.search.check.span);
        let mut request = Request { added_bounds: added.len(), ..request.clone() };
        if request.reductions.are_open() {
            request.reductions = request.reductions.with_reduce();
        }
        let Some(result) = self.search_with(request, &added, worlds, reporter) else {
            self.limits = &[];
            return 0;
        };

        let cost = if findings::stop_reason(&result.outcome).is_none() {
            self.limits = &self.limits[1..];
            self.account.charge_finished(self.pace.worlds_of(&result.outcome.stats))
        } else if is_trial {
            self.rules.append(&mut self.spared_rules);
            self.account.charge_abandoned(worlds)
        } else {
            self.account.charge_unfinished(worlds)
        };
        self.findings.add_round(result);
        self.status.update(&self.findings);
        cost
    }

    /// An ordinary search of the program with more bounds. `None` if it is refused.
    fn search_with(
        &mut self,
        mut request: Request,
        added: &[Bound],
        worlds: u64,
        reporter: &mut dyn Reporter,
    ) -> Option<SearchResult> {
        self.has_begun = true;
        reporter.progress(self.search.title, &Stats::default());
        request.base.worlds_max = Some(worlds.min(request.base.worlds_max.unwrap_or(u64::MAX)));
        request.base.memory_max =
            Some(pace::bytes_for(worlds).min(request.base.memory_max.unwrap_or(u64::MAX)));

        let bounds = [&self.program.bounds[..], added].concat();
        let program = Arc::new(Program { bounds, ..Program::clone(self.program) });
        let reductions =
            Reductions::of(&program, &request, request.reductions, self.search.check.span).ok()?;
        decide_properties(Search { request: &request, ..self.search }, &program, &reductions, reporter).ok()
    }
}
