//! From the ledger of a scope to its result, with the notes on how that was found.

use super::advice::size::bounds_note;
use super::attempt::Restart;
use super::entries::{Exploration, ZoneOutcome};
use super::ledger::{Cleared, Cover, Ledger, Source, exact_worlds_max, stop_reason};
use super::request::Groups;
use super::result::{GraphFindings, SearchResult};
use super::search::bursts;
use super::search::target::{Search, Target, idle_bounds, is_expected_run};
use super::time;
use super::verdict::{horizons, is_undecided, verdict_of};
use crate::Error;
use crate::notes::{GapNote, Note, RestartNote, RoundNote, StorageNote, TimeNote};
use crate::results::Verdict;
use indexmap::IndexSet;
use std::sync::Arc;
use verdi_core::{Program, PropertyId};
use verdi_diagnostics::Diagnostic;
use verdi_explore::{Answer, Coverage, Outcome, StopReason, Unknown};
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_zones::Reason;

/// The result of a scope in which no job is due. It comes with the errors for which ticks have refused the
/// program, with why the budget is used up, and with whether the program is one for zones.
///
/// # Errors
/// Those of ticks, unless zones have ended or have refuted a claim.
pub(super) fn conclude(
    search: Search<'_>,
    target: &Target,
    ledger: &Ledger,
    (refusal, overdue, favors_zones): (Option<Vec<Diagnostic>>, Option<StopReason>, bool),
) -> Result<SearchResult, Error> {
    let program = &target.program;
    let zones = ledger.zones();
    if let Some(errors) = refusal
        && !zones.is_some_and(|zones| !zones.outcome.is_stopped() || refutes_claim(program, zones))
    {
        let obstacle = zones.and_then(|zones| zones.obstacle);
        let note = obstacle.map_or(Note::Time(TimeNote::ZonesDidNotEnd), |it| search.obstacle_note(it));
        return Err(Error::Program(errors.into_iter().map(|error| error.note(note.to_string())).collect()));
    }

    let machine_of = |program: &Arc<Program>| Machine::new(Interp::new(Arc::clone(program)));
    let lassos = program.properties.keys().filter_map(|id| Some((id, ledger.witness(id)?.looping.clone()?)));
    let mut result = SearchResult {
        machine: machine_of(program),
        forgetful: None,
        outcome: ledger.outcome(program, overdue),
        looping: lassos.collect(),
        searched_within: Default::default(),
        graph: GraphFindings::default(),
        lacks_initial_world: false,
        standstill: None,
        notes: Vec::new(),
        recording: None,
        worlds_of_next_search: None,
    };

    match ledger.cover() {
        Cover::Ticks(ticks) => {
            add_ticks(search, ledger, ticks, &mut result);
            let has_bug = |it: &verdi_zones::Obstacle| it.reason == Reason::Uncovered;
            let obstacle = zones.and_then(|zones| zones.obstacle);
            let obstacle = obstacle.filter(|it| result.outcome.is_stopped() || favors_zones || has_bug(it));
            result.notes.extend(obstacle.map(|obstacle| search.obstacle_note(obstacle)));

            let is_of_zones = |id| ledger.witness(id).is_some_and(|witness| witness.source == Source::Zones);
            result.notes.extend(
                program.properties.keys().any(is_of_zones).then_some(Note::Time(TimeNote::RunsOfZones)),
            );
        }
        Cover::Zones(zones) => add_zones(search, target, ledger, zones, &mut result),
        Cover::Round(whole) => {
            result.forgetful =
                whole.forgetful.as_ref().map(|it| Machine::new(Interp::new(it.program().clone())));
            result.recording.clone_from(&whole.recording);
            result.lacks_initial_world = whole.lacks_initial_world;
            result.notes.clone_from(&whole.notes);
        }
        Cover::None => {}
    }
    add_rounds(program, ledger, &mut result);

    let stats = &result.outcome.stats;
    let is_cut_short = ledger.has_early_run() && !matches!(result.outcome.coverage, Coverage::Complete(_));
    result.worlds_of_next_search =
        stats.is_abstract.then(|| exact_worlds_max(stats)).or(is_cut_short.then(|| stats.visited()));
    Ok(result)
}

/// Whether zones have a run that the check does not expect.
fn refutes_claim(program: &Program, zones: &ZoneOutcome) -> bool {
    let mut answers = program.properties.values().zip(&zones.outcome.answers);
    answers.any(|(property, answer)| matches!(answer, Answer::Found(_)) && !is_expected_run(property))
}

fn add_zones(
    search: Search<'_>,
    target: &Target,
    ledger: &Ledger,
    zones: &ZoneOutcome,
    result: &mut SearchResult,
) {
    let program = &target.program;
    let SearchResult { notes, outcome, .. } = result;
    notes.extend(refutes_claim(program, zones).then_some(Note::Time(TimeNote::RunsOfZones)));
    notes.extend(zones.obstacle.map(|obstacle| search.obstacle_note(obstacle)));
    notes.extend(idle_bounds(program, &target.request));
    notes.extend(time::standstill::notes(program, &outcome.coverage));
    if let (Some(recording), Coverage::Complete(_)) = (&zones.recording, &outcome.coverage) {
        notes.extend(search.unconfirmed_note(recording.milestones.program(), recording));
    }

    let has_open =
        outcome.answers.iter().any(|answer| matches!(answer, Answer::Unknown(Unknown::Stopped(_))));
    notes.extend((has_open && ledger.ticks().is_some()).then_some(Note::Time(TimeNote::OnlyTicksDecide)));
    result.recording.clone_from(&zones.recording);
}

fn add_ticks(search: Search<'_>, ledger: &Ledger, ticks: &Exploration, result: &mut SearchResult) {
    let setup = &ticks.setup;
    let program = &setup.program;
    let standstill = ledger.standstill();
    result.standstill = standstill.cloned();
    result.recording.clone_from(&setup.recording);
    if setup.forgets() {
        time::doubt_passes(program, &mut result.outcome);
        result.forgetful = Some(Machine::new(Interp::new(Arc::clone(program))));
    }

    let graph_notes = add_graphs(ledger, program, result);
    let SearchResult { outcome, notes, machine, .. } = result;
    notes.extend(setup.reductions.notes(program, &outcome.stats));
    notes.extend(idle_bounds(program, setup.request()));
    notes.extend(time::standstill::notes(program, &outcome.coverage));
    notes.extend(ticks.notes.iter().cloned());
    notes.extend(graph_notes.into_iter().filter(|_| standstill.is_none()));
    if setup.request().wants_advice {
        notes.extend(setup.adviser.borrow_mut().notes(setup.subject(search.files), outcome));
    }
    let worlds = outcome.stats.on_disk;
    notes.extend((worlds > 0).then_some(Note::Storage(StorageNote::OnDisk { worlds })));
    notes.extend(ticks.storage_notes.iter().cloned());
    add_restart_notes(ledger, ticks, outcome, notes);

    let has_error = || machine.initial_worlds().any(|world| world.is_err());
    result.lacks_initial_world = outcome.has_fault(program) && !outcome.is_stopped() && has_error();
}

/// Says why attempts were given up.
fn add_restart_notes(ledger: &Ledger, cover: &Exploration, outcome: &Outcome, notes: &mut Vec<Note>) {
    let request = cover.setup.request();
    let last = ledger.ticks().map_or(&cover.outcome.coverage, |ticks| &ticks.outcome.coverage);

    for &(attempt, restart) in ledger.restarts().iter().rev() {
        let (why, how_to_resume) = match (restart, last) {
            (Restart::NeedsAllData, _) if lacks_finding(&cover.setup.program, outcome) => {
                (RestartNote::AllDataDidNotEnd, None)
            }
            (Restart::NeedsAllData | Restart::SavedWithAllData, _) => continue,
            (Restart::StrictPropertyFaulted | Restart::SavedWithoutStrictProperties, _) => continue,
            (Restart::OutOfMemory, Coverage::Stopped(reason)) => {
                notes.retain(|note| !note.advises_reduce());
                notes.push(Note::Restart(RestartNote::ReduceDidNotEnd(*reason)));
                continue;
            }
            (Restart::OutOfMemory, _) => (RestartNote::RestartedWithReduce, None),
            (Restart::Endless, _) => (RestartNote::ReducedBecauseEndless, None),
            (Restart::Asymmetry(asymmetry), _) => {
                let had_reduce = attempt.wanted(request.reductions).symmetry == Groups::Worthwhile;
                let resume = RestartNote::ResumeWithoutSymmetry { had_reduce };
                (RestartNote::RestartedWithoutSymmetry(asymmetry), Some(resume))
            }
            (Restart::MissedByRandomRun, _) => {
                (RestartNote::RestartedWithoutReductions, Some(RestartNote::ResumeWithoutReductions))
            }
        };
        notes.insert(0, Note::Restart(why));
        let is_saved = request.storage.save_to.is_some() && cover.outcome.is_stopped();
        notes.extend(how_to_resume.filter(|_| is_saved).map(Note::Restart));
    }
}

/// Whether a search was stopped before it had a runtime error, a loop or a settled world that answers a
/// claim.
fn lacks_finding(program: &Program, outcome: &Outcome) -> bool {
    let mut answers = program.properties.values().zip(&outcome.answers);
    outcome.answers.iter().any(|answer| matches!(answer, Answer::Unknown(Unknown::Stopped(_))))
        && !outcome.has_fault(program)
        && !answers.any(|(property, answer)| property.kind.needs_graph() && answer.is_found())
}

/// Adds what the graphs have shown besides answers, and returns their notes.
fn add_graphs(ledger: &Ledger, program: &Program, result: &mut SearchResult) -> Vec<Note> {
    let graphs = ledger.graphs();
    let outcome = &result.outcome;
    let answer = |id: PropertyId| &outcome.answers[id.as_u32() as usize];
    let claims = || program.properties.iter().filter(|(_, property)| property.kind.needs_graph());

    let mut unsettled_by = IndexSet::new();
    if let Some(settling) = &graphs.settling {
        unsettled_by.extend(settling.bounds.iter().cloned());
        if settling.meets_horizon {
            unsettled_by.extend(horizons(program, outcome).iter().map(ToString::to_string));
        }
    }
    result.graph = GraphFindings {
        awaited: graphs.awaited.iter().copied().collect(),
        has_settled_world: graphs.settling.as_ref().is_some_and(|settling| settling.has_world),
        further_bounds: ledger
            .ticks()
            .filter(|_| !graphs.held_back_for.is_empty())
            .map(|ticks| (graphs.held_back_for.clone(), ticks.outcome.coverage.clone())),
        unsettled_by: unsettled_by.into_iter().collect(),
        milestones: graphs.milestones.clone(),
        needs_timers: graphs.needs_timers.clone(),
        violated_only_by_bounds: graphs.violated_only_by_bounds.clone(),
    };

    let mut notes = graphs.notes.clone();
    if claims().any(|(id, _)| matches!(answer(id), Answer::Unknown(Unknown::Stopped(_)))) {
        match outcome.coverage {
            Coverage::Stopped(StopReason::Time | StopReason::Interrupted) if !ledger.has_graph() => {
                notes.push(Note::Time(TimeNote::LivenessNotBegun));
            }
            Coverage::Stopped(_) => {}
            _ => notes.extend(bounds_note(program)),
        }
    }

    let limits = result.graph.unsettled_by.clone();
    let has_pass =
        claims().any(|(id, property)| property.kind.is_settled() && *answer(id) == Answer::NotFound);
    notes.extend((has_pass && !limits.is_empty()).then_some(Note::Gap(GapNote::Unsettled { limits })));
    notes
}

/// Says which runs rounds and bursts have found, and how far they have searched for the undecided claims.
fn add_rounds(program: &Program, ledger: &Ledger, result: &mut SearchResult) {
    let SearchResult { outcome, notes, .. } = result;
    let has_ended = matches!(outcome.coverage, Coverage::Complete(_));
    for (id, property) in &program.properties {
        let Some(witness) = ledger.early_run(id).filter(|_| !matches!(ledger.cover(), Cover::Round(_)))
        else {
            continue;
        };
        let name = || property.name.to_string();
        let origin = match witness.source {
            Source::Round(limit) => Some(RoundNote::Found { property: name(), limit: limit.0 }),
            Source::Punctual => Some(RoundNote::FoundPunctually { property: name() }),
            Source::Bursts => Some(RoundNote::FoundInBursts { property: name() }),
            _ => None,
        };
        let is_of_round = origin.is_some();
        notes.extend(origin.filter(|_| !property.kind.is_reach()).map(Note::Round));
        if witness.needs_bound && (is_of_round || !has_ended) {
            notes.push(Note::Round(RoundNote::MayNeedNoBound { property: name() }));
        }
    }
    if stop_reason(outcome).is_none() {
        return;
    }

    let cleared = ledger.cleared();
    notes.extend(fruitless_hunts(program, outcome, cleared).into_iter().map(Note::Round));
    result.searched_within.clone_from(&cleared.within);
    result.searched_within.retain(|id, _| is_undecided(program, outcome, *id));
    if !result.searched_within.is_empty()
        && !program.properties.keys().any(|id| is_surprise(program, outcome, id))
    {
        notes
            .extend(cleared.passes_within.clone().map(|bounds| Note::Round(RoundNote::WouldPass { bounds })));
    }
}

/// What punctual rounds and bursts have tried for the undecided claims.
fn fruitless_hunts(program: &Program, outcome: &Outcome, cleared: &Cleared) -> Vec<RoundNote> {
    let mut notes = Vec::new();
    let mut is_for_bursts = false;
    for (id, property) in program.properties.iter().filter(|(id, _)| is_undecided(program, outcome, *id)) {
        is_for_bursts |= bursts::can_answer(program, id);
        if let Some(bounds) = cleared.punctually_within.get(&id) {
            notes.push(RoundNote::HoldsPunctually {
                property: property.name.to_string(),
                bounds: bounds.clone(),
            });
        }
    }

    if is_for_bursts && cleared.bursts > 0 {
        notes.push(RoundNote::NothingInBursts { runs: cleared.bursts });
    }
    notes
}

fn is_surprise(program: &Program, outcome: &Outcome, id: PropertyId) -> bool {
    let found = verdict_of(program, outcome, id);
    !found.expected && found.verdict != Verdict::Inconclusive
}
