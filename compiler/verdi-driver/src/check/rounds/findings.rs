//! What counts of the result of a round.
//!
//! A run counts only if it has been replayed on the check's own program, without the added bounds. That a
//! round has found nothing is reported, but it is no verdict.

use super::bounds::may_be_advised;
use crate::check::search::{Search, SearchResult, implicit_no_fault};
use crate::check::verdict::verdict_of;
use crate::check::{lasso, replay};
use crate::notes::{AddedBound, Note, RoundNote, TimeNote};
use crate::results::Verdict;
use std::collections::BTreeMap;
use std::sync::Arc;
use verdi_core::{Bound, Program, PropertyId};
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

/// A run of the check that answers a property.
struct Finding {
    answer: Answer,
    /// For a lasso, the engine in which its cycle closes.
    looping: Option<Machine>,
    /// The bounds of the round that has found it.
    bounds: Vec<AddedBound>,
}

/// What all rounds of a check have shown so far.
pub(super) struct Findings<'a> {
    search: Search<'a>,
    pub(super) program: &'a Arc<Program>,
    runs: BTreeMap<PropertyId, Finding>,
    /// The properties for which no better run is sought.
    answered: Vec<PropertyId>,
    searched_within: BTreeMap<PropertyId, Vec<AddedBound>>,
    /// The bounds of the last round that has ended, if they may be added to the check and it passes with them.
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
            answered: Vec::new(),
            searched_within: BTreeMap::new(),
            passes_within: None,
            has_probed: false,
            whole: None,
        }
    }

    pub(super) fn answered(&self) -> &[PropertyId] {
        &self.answered
    }

    pub(super) fn has_whole_result(&self) -> bool {
        self.whole.is_some()
    }

    /// The properties that the check waits for, and that rounds have not answered.
    fn open(&self) -> Vec<PropertyId> {
        let has_claims = self.program.properties.len() > 1;
        let implicit = implicit_no_fault(self.program, self.search.check).filter(|_| has_claims);
        let all = self.program.properties.keys();
        all.filter(|id| Some(*id) != implicit && !self.answered.contains(id)).collect()
    }

    pub(super) fn decide_all(&self) -> bool {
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

    /// Adds the runs of a probe. A search that can end may yet find a loop that needs no bound.
    pub(super) fn add_probe(&mut self, result: &SearchResult, is_endless: bool) {
        self.has_probed = true;
        for (id, answer) in self.program.properties.keys().zip(&result.outcome.answers) {
            if !self.program.properties[id].kind.needs_graph() || self.answered.contains(&id) {
                continue;
            }
            let Some(finding) = self.confirm(result, id) else { continue };

            let needs_bound =
                matches!(answer, Answer::Lasso(it) if lasso::needs_bound(result.machine_of_lassos(), it, 0));
            self.answered.extend((is_endless || !needs_bound).then_some(id));
            self.runs.insert(id, finding);
        }
    }

    /// Adds the runs of a round, and how far it has searched.
    pub(super) fn add_round(&mut self, result: SearchResult) {
        let mut are_runs_real = true;
        for (id, answer) in self.program.properties.keys().zip(&result.outcome.answers) {
            let finding = self.confirm(&result, id);
            are_runs_real &= finding.is_some() || !answer.is_found();
            if let Some(finding) = finding.filter(|_| !self.answered.contains(&id)) {
                self.answered.push(id);
                self.runs.insert(id, finding);
            }
        }

        let Coverage::Complete(limits) = &result.outcome.coverage else { return };
        let bounded = result.machine.program();
        let added = limits.held_back.iter().filter(|at| **at >= self.program.bounds.len());
        let reached: Vec<&Bound> = added.map(|at| &bounded.bounds[*at]).collect();
        let has_ended = stop_reason(&result.outcome).is_none();
        if reached.is_empty() {
            self.whole = (has_ended && are_runs_real).then_some(result);
            return;
        }
        if result.lacks_initial_world || result.standstill.is_some() {
            return;
        }

        let bounds: Vec<AddedBound> = reached.iter().map(|bound| AddedBound::of(bounded, bound)).collect();
        for id in bounded.properties.keys().filter(|id| has_no_run(&result, *id)) {
            self.searched_within.insert(id, bounds.clone());
        }
        if has_ended {
            let passes =
                bounded.properties.keys().all(|id| verdict_of(bounded, &result.outcome, id).expected);
            let may_advise = reached.iter().all(|bound| may_be_advised(bounded, bound));
            self.passes_within = (passes && are_runs_real && may_advise).then_some(bounds);
        }
    }

    /// The run of a round for a property, if it answers that property without the added bounds too.
    fn confirm(&self, result: &SearchResult, id: PropertyId) -> Option<Finding> {
        let bounded = result.machine.program();
        let added = &bounded.bounds[self.program.bounds.len()..];
        let answer = &result.outcome.answers[id.as_u32() as usize];

        let looping = match answer {
            Answer::Found(run) => {
                let machine = Machine::new(Interp::new(Arc::clone(self.program)));
                replay::answers(&machine, self.search.files, id, run).then_some(None)?
            }
            Answer::Lasso(found) => {
                let mut program = Program::clone(result.machine_of_lassos().program());
                program.bounds.truncate(program.bounds.len() - added.len());
                let machine = Machine::new(Interp::new(program));
                lasso::violates(&machine, id, found).then_some(Some(machine))?
            }
            Answer::NotFound | Answer::Untraced | Answer::Unknown(_) => return None,
        };
        let bounds = added.iter().map(|bound| AddedBound::of(bounded, bound)).collect();
        Some(Finding { answer: answer.clone(), looping, bounds })
    }

    /// The result of the main search and of the rounds together.
    pub(super) fn merge_into(self, main: SearchResult) -> SearchResult {
        let mut result = self.whole.unwrap_or(main);
        for (id, Finding { answer, looping, bounds }) in self.runs {
            let count = self.program.properties.len();
            let mut found = Outcome::stopped(count, StopReason::Overtaken, Stats::default());
            found.answers[id.as_u32() as usize] = answer;
            if !result.outcome.absorb(&found) {
                continue;
            }

            result.rounds.has_runs = true;
            result.rounds.looping.extend(looping.map(|machine| (id, machine)));
            let property = &self.program.properties[id];
            if !property.kind.is_reach() {
                let limit = bounds.first().map(|bound| bound.limit);
                result
                    .notes
                    .push(Note::Round(RoundNote::Found { property: property.name.to_string(), limit }));
            }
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

fn is_undecided(program: &Program, outcome: &Outcome, id: PropertyId) -> bool {
    verdict_of(program, outcome, id).verdict == Verdict::Inconclusive
}

/// Whether a round that has visited all its worlds has no run of the check that answers a property.
fn has_no_run(result: &SearchResult, id: PropertyId) -> bool {
    match &result.outcome.answers[id.as_u32() as usize] {
        Answer::NotFound => !is_undecided(result.machine.program(), &result.outcome, id),
        Answer::Unknown(Unknown::Leaves) => true,
        Answer::Lasso(_) => result.graph.violated_only_by_bounds.contains(&id),
        Answer::Found(_) | Answer::Untraced | Answer::Unknown(_) => false,
    }
}
