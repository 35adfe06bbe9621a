//! Enters a round in the ledger of its check. That a round has found nothing is reported, but it is no
//! verdict.

use super::cleared::{added_bound, cleared_bounds, may_miss_runs};
use super::confirm::{confirm, is_punctual};
use crate::check::ledger::{Ledger, stop_reason};
use crate::check::result::SearchResult;
use crate::check::verdict::verdict_of;
use crate::notes::{AddedBound, Note, RoundNote, SetupNote};
use std::sync::Arc;
use verdi_core::{Program, PropertyId, PropertyKind};
use verdi_diagnostics::Files;
use verdi_explore::{Answer, Coverage, Unknown};
use verdi_interp::Interp;
use verdi_machine::Machine;

/// Records the runs of a round, and how far it has searched. `program` is that of the check.
pub(in crate::check) fn record(
    ledger: &mut Ledger,
    program: &Arc<Program>,
    files: &Files,
    result: SearchResult,
) {
    let mut are_runs_real = true;
    for (id, answer) in program.properties.keys().zip(&result.outcome.answers) {
        match confirm(program, files, &result, id) {
            Some(witness) => ledger.record_witness(id, witness),
            None => are_runs_real &= !answer.is_found(),
        }
    }

    let Coverage::Complete(limits) = &result.outcome.coverage else { return };
    let cleared = ledger.record_round();
    let bounded = result.machine.program();
    let added = limits.held_back.iter().filter(|at| **at >= program.bounds.len());
    let reached: Vec<AddedBound> = added.map(|at| added_bound(bounded, &bounded.bounds[*at])).collect();
    if is_punctual(program, &result) {
        cleared.punctually_within.extend(cleared_punctually(program, &result, &reached));
        return;
    }

    let has_ended = stop_reason(&result.outcome).is_none();
    if reached.is_empty() {
        let is_whole = has_ended && are_runs_real && result.standstill.is_none();
        cleared.whole =
            (is_whole && has_only_plain_claims(program)).then(|| without_added_bounds(program, result));
        return;
    }
    if result.lacks_initial_world || result.standstill.is_some() {
        return;
    }

    let added = &bounded.bounds[program.bounds.len()..];
    let mut is_faithful = are_runs_real;
    for id in bounded.properties.keys() {
        if may_miss_runs(bounded, added, id) {
            is_faithful = false;
            continue;
        }
        cleared.within.extend(cleared_bounds(&result, id, &reached).map(|bounds| (id, bounds)));
    }
    if has_ended {
        let passes = bounded.properties.keys().all(|id| verdict_of(bounded, &result.outcome, id).expected);
        let is_harmless = reached.iter().all(|bound| !bound.stops_system);
        cleared.passes_within = (passes && is_faithful && is_harmless).then_some(reached);
    }
}

/// The claims about whole runs for which a punctual round has ruled out a run, each with the bounds.
fn cleared_punctually(
    program: &Program,
    result: &SearchResult,
    reached: &[AddedBound],
) -> Vec<(PropertyId, Vec<AddedBound>)> {
    let bounded = result.machine.program();
    let added = &bounded.bounds[program.bounds.len()..];
    let is_sound = !result.lacks_initial_world && result.standstill.is_none();

    let mut cleared = Vec::new();
    for (id, property) in &bounded.properties {
        // Such runs go on beyond a limit of the check, or end in a runtime error.
        let is_cut_short = result.outcome.answers[id.as_u32() as usize] == Answer::Unknown(Unknown::Leaves);
        let is_about_all_runs = property.kind.needs_graph() && !property.kind.is_reach();
        if is_sound && is_about_all_runs && !is_cut_short && !may_miss_runs(bounded, added, id) {
            cleared.extend(cleared_bounds(result, id, reached).map(|bounds| (id, bounds)));
        }
    }
    cleared
}

/// Whether each claim is decided world by world. The tests of the others also look at steps that the search
/// does not take, and may meet a bound that it does not report.
fn has_only_plain_claims(program: &Program) -> bool {
    let mut kinds = program.properties.values().map(|property| property.kind);
    kinds.all(|kind| matches!(kind, PropertyKind::Invariant | PropertyKind::Reach | PropertyKind::NoFault))
}

/// The result of a round as one of the check, so that further searches do not meet the added bounds.
fn without_added_bounds(program: &Program, mut result: SearchResult) -> SearchResult {
    if let Some(machine) = &mut result.forgetful {
        let forgetful = Program { bounds: program.bounds.clone(), ..Program::clone(machine.program()) };
        *machine = Machine::new(Interp::new(forgetful));
    }

    result.notes.retain(|note| !matches!(note, Note::Setup(SetupNote::LeftOut { .. })));
    result.notes.push(Note::Round(RoundNote::DecidedByRound));
    result
}
