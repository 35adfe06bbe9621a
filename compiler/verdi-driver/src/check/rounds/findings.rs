//! What all rounds of a check have shown, and its place in the result.
//!
//! That a round has found nothing is reported, but it is no verdict.

use super::cleared::{added_bound, cleared_bounds, is_undecided, may_miss_runs};
use super::replay::{Finding, confirm};
use crate::check::search::{Search, SearchResult, implicit_no_fault};
use crate::check::verdict::verdict_of;
use crate::notes::{AddedBound, Note, RoundNote, SetupNote, TimeNote};
use crate::results::Verdict;
use std::collections::BTreeMap;
use std::sync::Arc;
use verdi_core::{Program, PropertyId, PropertyKind};
use verdi_explore::{Answer, Coverage, Outcome, Stats, StopReason, Unknown};
use verdi_interp::Interp;
use verdi_machine::Machine;

/// What rounds add to the result of a search, besides answers.
#[derive(Default)]
pub(crate) struct RoundResults {
    /// For undecided properties: the largest bounds within which no run answers them.
    pub(crate) searched_within: BTreeMap<PropertyId, Vec<AddedBound>>,
    /// For the lassos of rounds: the engine whose runs they are.
    pub(crate) looping: BTreeMap<PropertyId, Machine>,
    /// Whether they have found a run that the main search has not.
    pub(crate) has_runs: bool,
}

/// What all rounds of a check have shown so far.
pub(super) struct Findings<'a> {
    search: Search<'a>,
    pub(super) program: &'a Arc<Program>,
    runs: BTreeMap<PropertyId, Finding>,
    searched_within: BTreeMap<PropertyId, Vec<AddedBound>>,
    /// The bounds of the last round that has ended, if it has passed and they may be advised.
    passes_within: Option<Vec<AddedBound>>,
    has_probed: bool,
    /// The result of a round that no added bound has affected.
    whole: Option<SearchResult>,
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

impl<'a> Findings<'a> {
    pub(super) fn new(search: Search<'a>, program: &'a Arc<Program>) -> Self {
        Self {
            search,
            program,
            runs: BTreeMap::new(),
            searched_within: BTreeMap::new(),
            passes_within: None,
            has_probed: false,
            whole: None,
        }
    }

    /// The properties that have a run.
    pub(super) fn with_run(&self) -> Vec<PropertyId> {
        self.runs.keys().copied().collect()
    }

    /// The properties for which no better run is sought.
    pub(super) fn answered(&self) -> Vec<PropertyId> {
        self.runs.iter().filter(|(_, finding)| !finding.needs_bound).map(|(id, _)| *id).collect()
    }

    pub(super) fn has_whole_result(&self) -> bool {
        self.whole.is_some()
    }

    /// The properties that the check waits for, and that rounds have not answered.
    fn open(&self) -> Vec<PropertyId> {
        let has_claims = self.program.properties.len() > 1;
        let implicit = implicit_no_fault(self.program, self.search.check).filter(|_| has_claims);
        let answered = self.answered();
        self.program.properties.keys().filter(|id| Some(*id) != implicit && !answered.contains(id)).collect()
    }

    /// Whether further rounds can add nothing.
    pub(super) fn are_complete(&self) -> bool {
        self.has_whole_result() || self.open().is_empty()
    }

    /// Whether a property of whole runs or of settled worlds is open.
    pub(super) fn lacks_graph_answer(&self) -> bool {
        self.open().into_iter().any(|id| self.program.properties[id].kind.needs_graph())
    }

    /// The bounds within which no run answers any of the open properties.
    pub(super) fn searched_within(&self) -> Option<&[AddedBound]> {
        let mut all = Vec::new();
        for id in self.open() {
            all.push(self.searched_within.get(&id)?.as_slice());
        }
        all.into_iter().min_by_key(|bounds| bounds.first().map(|bound| bound.limit))
    }

    /// The limit that has stopped the main search, if neither that search nor rounds have decided all.
    pub(super) fn why_undecided(&self, main: &SearchResult) -> Option<StopReason> {
        let is_undecided = |id: PropertyId| is_undecided(self.program, &main.outcome, id);
        let is_open = !self.has_whole_result() && self.open().into_iter().any(is_undecided);
        stop_reason(&main.outcome).filter(|_| is_open)
    }

    /// Adds the runs that a probe has found in its graph.
    pub(super) fn add_probe(&mut self, result: &SearchResult) {
        self.has_probed = true;
        for id in self.open() {
            if self.program.properties[id].kind.needs_graph()
                && let Some(finding) = confirm(self.program, self.search.files, result, id)
            {
                self.add_run(id, finding);
            }
        }
    }

    /// Keeps the first run for a property, unless that needs a bound and the new one does not.
    fn add_run(&mut self, id: PropertyId, finding: Finding) {
        if self.runs.get(&id).is_none_or(|known| known.needs_bound && !finding.needs_bound) {
            self.runs.insert(id, finding);
        }
    }

    /// Adds the runs of a round, and how far it has searched.
    pub(super) fn add_round(&mut self, result: SearchResult) {
        let mut are_runs_real = true;
        for (id, answer) in self.program.properties.keys().zip(&result.outcome.answers) {
            match confirm(self.program, self.search.files, &result, id) {
                Some(finding) => self.add_run(id, finding),
                None => are_runs_real &= !answer.is_found(),
            }
        }

        let Coverage::Complete(limits) = &result.outcome.coverage else { return };
        let bounded = result.machine.program();
        let added = limits.held_back.iter().filter(|at| **at >= self.program.bounds.len());
        let reached: Vec<AddedBound> = added.map(|at| added_bound(bounded, &bounded.bounds[*at])).collect();
        let has_ended = stop_reason(&result.outcome).is_none();
        if reached.is_empty() {
            let is_whole = has_ended && are_runs_real && result.standstill.is_none();
            self.whole =
                (is_whole && self.has_only_plain_claims()).then(|| self.without_added_bounds(result));
            return;
        }
        if result.lacks_initial_world || result.standstill.is_some() {
            return;
        }

        let added = &bounded.bounds[self.program.bounds.len()..];
        let mut is_faithful = are_runs_real;
        for id in bounded.properties.keys() {
            if may_miss_runs(bounded, added, id) {
                is_faithful = false;
                continue;
            }
            self.searched_within.extend(cleared_bounds(&result, id, &reached).map(|bounds| (id, bounds)));
        }
        if has_ended {
            let passes =
                bounded.properties.keys().all(|id| verdict_of(bounded, &result.outcome, id).expected);
            let is_harmless = reached.iter().all(|bound| !bound.stops_system);
            self.passes_within = (passes && is_faithful && is_harmless).then_some(reached);
        }
    }

    /// Whether each claim is decided world by world. The tests of the others also look at steps that the
    /// search does not take, and may meet a bound that it does not report.
    fn has_only_plain_claims(&self) -> bool {
        let mut kinds = self.program.properties.values().map(|property| property.kind);
        kinds
            .all(|kind| matches!(kind, PropertyKind::Invariant | PropertyKind::Reach | PropertyKind::NoFault))
    }

    /// The result of a round as one of the check, so that further searches do not meet the added bounds.
    fn without_added_bounds(&self, mut result: SearchResult) -> SearchResult {
        for machine in result.forgetful.iter_mut().chain([&mut result.machine]) {
            let program =
                Program { bounds: self.program.bounds.clone(), ..Program::clone(machine.program()) };
            *machine = Machine::new(Interp::new(program));
        }

        result.notes.retain(|note| !matches!(note, Note::Setup(SetupNote::LeftOut { .. })));
        result.notes.push(Note::Round(RoundNote::DecidedByRound));
        result
    }

    /// The result of the main search and of the rounds together.
    pub(super) fn merge_into(self, main: SearchResult) -> SearchResult {
        let mut result = self.whole.filter(|_| stop_reason(&main.outcome).is_some()).unwrap_or(main);
        for (id, Finding { answer, looping, needs_bound, limit }) in self.runs {
            let count = self.program.properties.len();
            let mut found = Outcome::stopped(count, StopReason::Overtaken, Stats::default());
            found.answers[id.as_u32() as usize] = answer;
            if !result.outcome.absorb(&found) {
                continue;
            }

            result.rounds.has_runs = true;
            result.rounds.looping.extend(looping.map(|machine| (id, machine)));
            let property = &self.program.properties[id];
            let name = || property.name.to_string();
            if let Some(limit) = limit.filter(|_| !property.kind.is_reach()) {
                result.notes.push(Note::Round(RoundNote::Found { property: name(), limit }));
            }
            result
                .notes
                .extend(needs_bound.then(|| Note::Round(RoundNote::MayNeedNoBound { property: name() })));
        }

        if self.has_probed {
            result.notes.retain(|note| *note != Note::Time(TimeNote::LivenessNotBegun));
        }
        if stop_reason(&result.outcome).is_none() {
            return result;
        }

        let mut searched_within = self.searched_within;
        searched_within.retain(|id, _| is_undecided(self.program, &result.outcome, *id));
        let is_surprise = |id: PropertyId| {
            let found = verdict_of(self.program, &result.outcome, id);
            !found.expected && found.verdict != Verdict::Inconclusive
        };
        if !searched_within.is_empty() && !self.program.properties.keys().any(is_surprise) {
            result
                .notes
                .extend(self.passes_within.map(|bounds| Note::Round(RoundNote::WouldPass { bounds })));
        }
        result.rounds.searched_within = searched_within;
        result
    }
}
