//! All that is known about the claims of a check. Answers are merged only here, by these rules:
//!
//! 1. A run counts whichever job has found it, and whatever becomes of that job or its attempt.
//! 2. A run replaces another if only the other needs a bound, or if its [`Source`] finds shorter ones.
//! 3. A pass counts only with the coverage of its own search. One search is the *cover*, whose passes, limits
//!    and counts are reported. The pass of a graph also needs a cover that has visited all worlds.
//! 4. A round that has reached an added bound gives no pass. It only clears a claim within its bounds.
//! 5. `no_fault` passes only if the graphs have evaluated their claims in all worlds.

use super::attempt::{Attempt, Restart};
use super::entries::{
    BurstsOutcome, Exploration, GraphOutcome, RealLoops, Retry, Settling, Suspects, ZoneOutcome,
};
use super::job::Method;
use super::lasso;
use super::result::SearchResult;
use super::search::setup::Setup;
use super::time::standstill::Standstill;
use crate::notes::{AddedBound, Note};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use verdi_core::{Program, PropertyId, PropertyKind};
use verdi_explore::{Answer, Coverage, Outcome, Run, Stats, StopReason, Unknown};
use verdi_interp::Interp;
use verdi_machine::{Machine, Milestones};
use verdi_zones::decides;

/// After an abstract search, one of exact worlds may visit so many times as many, within limits.
const EXACT_FACTOR: u64 = 8;
const EXACT_WORLDS_MIN: u64 = 10_000;
const EXACT_WORLDS_MAX: u64 = 100_000;

/// The most worlds of a further search, after an abstract one has shown that it would not end.
pub(super) fn exact_worlds_max(first: &Stats) -> u64 {
    first.visited().saturating_mul(EXACT_FACTOR).clamp(EXACT_WORLDS_MIN, EXACT_WORLDS_MAX)
}

/// The limit that has kept a search from deciding some property.
pub(super) fn stop_reason(outcome: &Outcome) -> Option<StopReason> {
    if let Coverage::Stopped(reason) = outcome.coverage {
        return Some(reason);
    }
    outcome.answers.iter().find_map(|answer| match answer {
        Answer::Unknown(Unknown::Stopped(reason)) => Some(*reason),
        _ => None,
    })
}

/// Who has found a run. Later ones find shorter or better runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    Bursts,
    /// A round in which timers fire on time.
    Punctual,
    /// A round with this limit.
    Round(std::cmp::Reverse<u64>),
    Zones,
    Abstract,
    Graph,
    Symbolic,
    Worlds,
}

/// A run or a lasso that answers a claim.
#[derive(Clone, Debug)]
pub(super) struct Witness {
    pub(super) answer: Answer,
    pub(super) source: Source,
    /// For a lasso, the program in which its cycle closes.
    pub(super) looping: Option<Arc<Program>>,
    /// Whether it is a lasso in which a bound holds back an own step.
    pub(super) needs_bound: bool,
}

impl Witness {
    pub(super) fn new(answer: Answer, source: Source, looping: Option<&Arc<Program>>) -> Self {
        let lasso = if let Answer::Lasso(lasso) = &answer { looping.map(|it| (it, lasso)) } else { None };
        let needs_bound = lasso.is_some_and(|(program, lasso)| {
            lasso::needs_bound(&Machine::new(Interp::new(Arc::clone(program))), lasso, 0)
        });
        Self { looping: lasso.map(|(program, _)| Arc::clone(program)), answer, source, needs_bound }
    }
}

/// What holds of a claim however far any search comes, from the least.
#[derive(Clone, Debug)]
enum Status {
    /// Its evaluation has a runtime error in some world.
    Faults,
    /// It has a run, which a limit has kept from being rebuilt.
    Untraced,
    Found(Witness),
}

/// What the graphs of an attempt have shown together.
#[derive(Default)]
pub(super) struct Graphs {
    /// For the claims without a run.
    answers: BTreeMap<PropertyId, Answer>,
    is_whole: bool,
    unchecked: Option<StopReason>,
    /// The bounds that only some passes rest on, and the claims of these.
    held_back: Vec<usize>,
    pub(super) held_back_for: Vec<PropertyId>,
    /// The program and the size of the last one.
    last: Option<(Arc<Program>, u64)>,
    pub(super) notes: Vec<Note>,
    pub(super) needs_timers: Vec<(PropertyId, BTreeSet<u32>)>,
    pub(super) awaited: BTreeSet<PropertyId>,
    pub(super) settling: Option<Settling>,
    pub(super) milestones: Vec<Arc<Milestones>>,
    pub(super) violated_only_by_bounds: Vec<PropertyId>,
}

/// What rounds and bursts have shown besides runs.
#[derive(Default)]
pub(super) struct Cleared {
    /// The largest bounds within which no run answers a claim.
    pub(super) within: BTreeMap<PropertyId, Vec<AddedBound>>,
    /// The bounds of the last round that has ended, if it has passed and they may be advised.
    pub(super) passes_within: Option<Vec<AddedBound>>,
    /// The result of a round that no added bound has affected.
    pub(super) whole: Option<SearchResult>,
    /// The largest bounds within which no run with punctual timers answers a claim.
    pub(super) punctually_within: BTreeMap<PropertyId, Vec<AddedBound>>,
    /// The number of runs in bursts.
    pub(super) bursts: u64,
}

/// The search whose passes, limits and counts are reported.
#[derive(Clone, Copy)]
pub(super) enum Cover<'a> {
    Ticks(&'a Exploration),
    Zones(&'a ZoneOutcome),
    Round(&'a SearchResult),
    None,
}

#[derive(Default)]
pub(super) struct Ledger {
    /// For the claims of which anything is known.
    claims: BTreeMap<PropertyId, Status>,
    /// The first runtime error, if no claim is `no_fault`.
    fault: Option<Run>,
    is_all_for_zones: bool,
    ticks: Option<Exploration>,
    /// An attempt that has filled the memory. It counts if the next one does not end either.
    outgrown: Option<Exploration>,
    /// The counts of a symbolic search that has not ended.
    symbolic: Option<Stats>,
    zones: Option<ZoneOutcome>,
    graphs: Graphs,
    standstill: Option<Standstill>,
    cleared: Cleared,
    /// The attempts that were given up, with the reasons.
    restarts: Vec<(Attempt, Restart)>,
}

impl Ledger {
    pub(super) fn new(program: &Program) -> Self {
        Self { is_all_for_zones: program.properties.values().all(|it| decides(it.kind)), ..Self::default() }
    }

    pub(super) fn record_witness(&mut self, id: PropertyId, new: Witness) {
        let rank = |witness: &Witness| (!witness.needs_bound, witness.source);
        if self.witness(id).is_none_or(|known| rank(&new) >= rank(known)) {
            self.claims.insert(id, Status::Found(new));
        }
    }

    /// Records what an answer says for all searches.
    fn record_answer(
        &mut self,
        id: PropertyId,
        answer: &Answer,
        source: Source,
        looping: Option<&Arc<Program>>,
    ) {
        match (answer, self.claims.get(&id)) {
            (Answer::Found(_) | Answer::Lasso(_), _) => {
                self.record_witness(id, Witness::new(answer.clone(), source, looping));
            }
            (Answer::Untraced, None | Some(Status::Faults)) => _ = self.claims.insert(id, Status::Untraced),
            (Answer::Unknown(Unknown::Faults), None) => _ = self.claims.insert(id, Status::Faults),
            _ => {}
        }
    }

    /// Records the findings of a search of worlds or zones, and none of its passes.
    pub(super) fn record_runs(&mut self, method: Method, outcome: &Outcome) {
        let source = match method {
            Method::Zones => Source::Zones,
            Method::Abstract => Source::Abstract,
            Method::Symbolic => Source::Symbolic,
            Method::Worlds => Source::Worlds,
            _ => Source::Graph,
        };
        for (id, answer) in (0..).map(PropertyId::from_u32).zip(&outcome.answers) {
            self.record_answer(id, answer, source, None);
        }
        self.fault = self.fault.take().or_else(|| outcome.fault.clone());
        if method == Method::Symbolic {
            self.symbolic = Some(outcome.stats);
        }
    }

    /// Records a search with ticks. It covers the worlds unless one that has come to its end does.
    pub(super) fn record_exploration(&mut self, method: Method, exploration: Exploration) {
        self.record_runs(method, &exploration.outcome);
        if self.ticks.as_ref().is_none_or(|ticks| ticks.outcome.is_stopped()) {
            self.ticks = Some(exploration);
        }
    }

    pub(super) fn record_zones(&mut self, zones: ZoneOutcome) {
        self.record_runs(Method::Zones, &zones.outcome);
        self.zones = Some(zones);
    }

    pub(super) fn record_bursts(&mut self, BurstsOutcome { found, runs }: BurstsOutcome) {
        self.cleared.bursts = runs;
        for (id, run) in found {
            self.record_burst(id, run);
        }
    }

    pub(super) fn record_burst(&mut self, id: PropertyId, run: Run) {
        self.record_witness(id, Witness::new(Answer::Found(run), Source::Bursts, None));
    }

    pub(super) fn record_standstill(&mut self, standstill: Standstill) {
        self.standstill = Some(standstill);
    }

    /// Records what a graph has shown. Returns whether one of its lassos needs a bound, and is the best
    /// known.
    pub(super) fn record_graph(&mut self, graph: GraphOutcome) -> bool {
        let mut has_suspect = false;
        let mut passed = Vec::new();
        for (id, answer) in graph.answers {
            self.record_answer(id, &answer, Source::Graph, Some(&graph.looping));
            has_suspect |= self.witness(id).is_some_and(|it| it.needs_bound && it.answer == answer);
            if !answer.is_found() && self.graphs.answers.get(&id) != Some(&Answer::NotFound) {
                passed.extend((answer == Answer::NotFound).then_some(id));
                self.graphs.answers.insert(id, answer);
            }
        }

        let graphs = &mut self.graphs;
        graphs.notes.extend(graph.notes.into_iter().filter(|it| passed.contains(&it.0)).map(|it| it.1));
        graphs.needs_timers.extend(graph.needs_timers.into_iter().filter(|it| passed.contains(&it.0)));
        graphs.held_back_for.extend(passed.iter().filter(|_| !graph.held_back.is_empty()));
        graphs.held_back.extend(graph.held_back);
        graphs.awaited.extend(graph.awaited);
        graphs.unchecked = graph.unchecked.filter(|_| graphs.last.is_none() || graphs.unchecked.is_some());
        graphs.milestones.extend(graph.settling.as_ref().map(|it| Arc::clone(&it.milestones)));
        if graph.settling.is_some() && (graph.is_whole || !graphs.is_whole) {
            graphs.settling = graph.settling;
        }
        graphs.is_whole |= graph.is_whole;
        graphs.last = Some((graph.looping, graph.worlds));
        graphs.violated_only_by_bounds.clear();
        has_suspect
    }

    pub(super) fn record_real_loops(&mut self, RealLoops { found, lacking, looping }: RealLoops) {
        for (id, answer) in found {
            self.record_answer(id, &answer, Source::Graph, Some(&looping));
        }
        self.graphs.violated_only_by_bounds = lacking;
    }

    /// The place for what a round has shown besides runs.
    pub(super) fn record_round(&mut self) -> &mut Cleared {
        &mut self.cleared
    }

    /// Forgets all that an attempt has reported, except for its runs.
    pub(super) fn retract(&mut self, setup: &Rc<Setup>, retry: &Retry) {
        self.claims.retain(|_, status| matches!(status, Status::Found(_)));
        let ticks = self.ticks.take();
        self.symbolic = None;
        self.graphs = Graphs::default();
        self.standstill = None;

        match retry {
            Retry::Restart(restart) => {
                self.restarts.push((setup.attempt, *restart));
                self.outgrown = ticks.filter(|_| *restart == Restart::OutOfMemory).or(self.outgrown.take());
            }
            Retry::Later => {}
            // With another memory of instants, it is another program.
            Retry::Memory(_) => {
                self.restarts.clear();
                self.outgrown = None;
            }
        }
    }

    pub(super) fn witness(&self, id: PropertyId) -> Option<&Witness> {
        if let Some(Status::Found(witness)) = self.claims.get(&id) { Some(witness) } else { None }
    }

    /// Whether a claim has a run that needs no bound.
    pub(super) fn has_real_run(&self, id: PropertyId) -> bool {
        self.witness(id).is_some_and(|witness| !witness.needs_bound)
    }

    /// Whether a larger graph could add nothing to a claim. A lasso of a graph that needs a bound may count.
    pub(super) fn is_closed(&self, id: PropertyId, accepts_bounds: bool) -> bool {
        self.witness(id).is_some_and(|it| !it.needs_bound || accepts_bounds && it.source == Source::Graph)
            || self.graphs.answers.get(&id) == Some(&Answer::NotFound)
    }

    /// The run for a claim, if it comes from bursts, a round or a graph.
    pub(super) fn early_run(&self, id: PropertyId) -> Option<&Witness> {
        let is_early =
            |it| matches!(it, Source::Bursts | Source::Punctual | Source::Round(_) | Source::Graph);
        self.witness(id).filter(|witness| is_early(witness.source))
    }

    pub(super) fn has_early_run(&self) -> bool {
        self.claims.keys().any(|id| self.early_run(*id).is_some())
    }

    /// The lassos of the last graph that need a bound. `None` if there is no graph.
    pub(super) fn loops_that_need_bounds(&self) -> Option<Suspects> {
        let (looping, worlds) = self.graphs.last.clone()?;
        let mut lassos = Vec::new();
        for &id in self.claims.keys() {
            if let Some(Witness {
                answer: Answer::Lasso(lasso),
                source: Source::Graph,
                needs_bound: true,
                ..
            }) = self.witness(id)
            {
                lassos.push((id, lasso.clone()));
            }
        }
        Some(Suspects { lassos, looping, worlds })
    }

    pub(super) fn ticks(&self) -> Option<&Exploration> {
        self.ticks.as_ref()
    }

    pub(super) fn zones(&self) -> Option<&ZoneOutcome> {
        self.zones.as_ref()
    }

    /// Whether zones have decided all claims.
    pub(super) fn have_zones_won(&self) -> bool {
        self.is_all_for_zones && self.zones.as_ref().is_some_and(|zones| !zones.outcome.is_stopped())
    }

    pub(super) fn has_graph(&self) -> bool {
        self.graphs.last.is_some()
    }

    /// The number of worlds of the last graph.
    pub(super) fn graph_worlds(&self) -> u64 {
        self.graphs.last.as_ref().map_or(0, |(_, worlds)| *worlds)
    }

    pub(super) fn has_whole_graph(&self) -> bool {
        self.graphs.is_whole
    }

    pub(super) fn has_whole_round(&self) -> bool {
        self.cleared.whole.is_some()
    }

    pub(super) fn cleared_within(&self, id: PropertyId) -> Option<&[AddedBound]> {
        self.cleared.within.get(&id).map(Vec::as_slice)
    }

    pub(super) fn graphs(&self) -> &Graphs {
        &self.graphs
    }

    pub(super) fn cleared(&self) -> &Cleared {
        &self.cleared
    }

    pub(super) fn standstill(&self) -> Option<&Standstill> {
        self.standstill.as_ref()
    }

    pub(super) fn restarts(&self) -> &[(Attempt, Restart)] {
        &self.restarts
    }

    /// A search that has come to its end, or else the one that has come furthest.
    pub(super) fn cover(&self) -> Cover<'_> {
        let ticks = self.ticks.as_ref().filter(|ticks| stop_reason(&ticks.outcome).is_none());
        let has_ended = self.ticks.as_ref().is_some_and(|ticks| !ticks.outcome.is_stopped());
        let zones = self.zones.as_ref();
        match (&self.cleared.whole, zones.filter(|zones| !zones.outcome.is_stopped())) {
            (_, Some(zones)) if self.is_all_for_zones && ticks.is_none() => Cover::Zones(zones),
            (Some(whole), _) if ticks.is_none() => Cover::Round(whole),
            (_, Some(zones)) if !has_ended => Cover::Zones(zones),
            _ => match self.outgrown.as_ref().filter(|_| !has_ended).or(self.ticks.as_ref()) {
                Some(ticks) => Cover::Ticks(ticks),
                None => zones.map_or(Cover::None, Cover::Zones),
            },
        }
    }

    /// The answers for all properties of the program. `overdue` is why the budget is used up, if it is.
    pub(super) fn outcome(&self, program: &Program, overdue: Option<StopReason>) -> Outcome {
        let ticks = self.ticks.as_ref().map(|ticks| &ticks.outcome.coverage);
        let stopped = if let Some(Coverage::Stopped(reason)) = ticks { Some(*reason) } else { None };

        let mut outcome = match self.cover() {
            Cover::Ticks(ticks) => {
                let why = stopped.or(overdue.filter(|_| !self.has_graph()));
                self.with_graphs(program, ticks.outcome.clone(), why)
            }
            Cover::Zones(zones) => without_ticks(program, zones.outcome.clone(), stopped),
            Cover::Round(whole) => whole.outcome.clone(),
            Cover::None => {
                let reason = overdue.unwrap_or(StopReason::Interrupted);
                Outcome::stopped(program.properties.len(), reason, Stats::default())
            }
        };

        outcome.fault = outcome.fault.or_else(|| self.fault.clone());
        for (id, answer) in program.properties.keys().zip(&mut outcome.answers) {
            match self.claims.get(&id) {
                Some(Status::Found(witness)) => answer.clone_from(&witness.answer),
                Some(Status::Untraced) if !answer.is_found() => *answer = Answer::Untraced,
                Some(Status::Faults) if !answer.is_found() => *answer = Answer::FAULTS,
                _ => {}
            }
        }
        outcome
    }

    /// Adds the answers of the graphs to the outcome of a search with ticks, which has none for their claims.
    fn with_graphs(&self, program: &Program, mut outcome: Outcome, stopped: Option<StopReason>) -> Outcome {
        if let Some(symbolic) = self.symbolic.filter(|it| it.transitions > outcome.stats.transitions)
            && outcome.is_stopped()
        {
            outcome.stats = symbolic;
        }
        if let Coverage::Complete(limits) = &mut outcome.coverage {
            limits.held_back.extend(&self.graphs.held_back);
            limits.held_back.sort_unstable();
            limits.held_back.dedup();
        }

        // A graph that could have grown further is open for the reason for which nothing else goes on.
        let open = |reason: StopReason| match reason {
            StopReason::Endless => Answer::Unknown(Unknown::Stopped(stopped.unwrap_or(reason))),
            _ => Answer::Unknown(Unknown::Stopped(reason)),
        };
        let needs_graph = program.properties.values().any(|property| property.kind.needs_graph());
        let unchecked =
            if needs_graph && !self.has_graph() { Some(StopReason::Endless) } else { self.graphs.unchecked };
        let is_complete = matches!(outcome.coverage, Coverage::Complete(_));

        for ((id, property), answer) in program.properties.iter().zip(&mut outcome.answers) {
            if property.kind.needs_graph() {
                *answer = match self.graphs.answers.get(&id) {
                    Some(Answer::Unknown(Unknown::Stopped(reason))) => open(*reason),
                    Some(known) => known.clone(),
                    None => open(StopReason::Endless),
                };
            } else if property.kind == PropertyKind::NoFault && *answer == Answer::NotFound && is_complete {
                *answer = unchecked.map_or(Answer::NotFound, open);
            }
        }
        outcome
    }
}

/// The outcome of zones, which leave some claims to ticks. `stopped` is why these have not decided them.
fn without_ticks(program: &Program, mut outcome: Outcome, stopped: Option<StopReason>) -> Outcome {
    outcome.stats.counts_zones = true;

    // Zones do not evaluate these properties, which may have runtime errors.
    let may_hide_errors = program.properties.values().any(|property| property.kind.needs_graph());
    for (property, answer) in program.properties.values().zip(&mut outcome.answers) {
        let is_doubtful =
            may_hide_errors && property.kind == PropertyKind::NoFault && *answer == Answer::NotFound;
        if is_doubtful || !decides(property.kind) {
            *answer = Answer::Unknown(Unknown::Stopped(stopped.unwrap_or(StopReason::NeedsTicks)));
        }
    }
    outcome
}

#[cfg(test)]
mod tests;
