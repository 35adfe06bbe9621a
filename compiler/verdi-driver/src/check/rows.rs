//! From the result of a search to the rows of a report.

use super::evidence::trace_for;
use super::lasso::trace_of_lasso;
use super::result::SearchResult;
use super::time;
use super::verdict::{PropertyVerdict, limits};
use crate::notes::AddedBound;
use crate::numbers::grouped;
use crate::results::{CheckReport, Row, Verdict, Work};
use crate::session::Session;
use crate::trace::Layer;
use std::sync::Arc;
use verdi_core::reduce::{PacketUse, packet_uses};
use verdi_core::{Property, PropertyId, PropertyKind};
use verdi_explore::{Answer, Coverage};
use verdi_interp::Interp;
use verdi_machine::{Machine, Milestone, Milestones, Model};

/// Adds the results of a search to a report. `implicit` is the `no_fault` that the check does not name.
pub(super) fn add_results(
    session: &Session,
    result: &SearchResult,
    implicit: Option<PropertyId>,
    layer: Layer,
    report: &mut CheckReport,
) {
    let SearchResult { machine, outcome, notes, .. } = result;
    let program = machine.program();
    report.limits = limits(program, &outcome.coverage);
    report.work = Work::of(&outcome.stats).without_start(program);
    report.notes.extend(notes.iter().cloned());
    if let (Coverage::Stopped(reason), true) =
        (&outcome.coverage, outcome.answers.contains(&Answer::Untraced))
    {
        report.again = report.options.without(*reason).command(&report.file, &report.name);
    }
    let mut shows_standstill = false;
    for id in program.properties.keys() {
        let mut row = row(session, result, id, layer);
        if row.verdict == Verdict::Inconclusive && row.trace.is_some() && Some(id) != implicit {
            // One run is enough to show that time stops.
            row.trace.take_if(|_| std::mem::replace(&mut shows_standstill, true));
        }
        // The implicit `no_fault` gets a row only if it is violated, is the only property, or is all that a
        // complete search has left undecided.
        let is_only_doubt = || {
            outcome.stats.is_abstract
                && matches!(outcome.coverage, Coverage::Complete(_))
                && outcome.answers.iter().filter(|it| matches!(it, Answer::Unknown(_))).count() == 1
                && matches!(outcome.answers[id.as_u32() as usize], Answer::Unknown(_))
                && packet_uses(program).properties[id.as_u32() as usize] == PacketUse::Count
        };
        if Some(id) != implicit
            || is_only_doubt()
            || row.verdict == Verdict::Violated
            || program.properties.len() == 1
        {
            report.rows.push(row);
        }
    }
}

/// The result for one property.
pub(crate) fn row(session: &Session, result: &SearchResult, id: PropertyId, layer: Layer) -> Row {
    let SearchResult { machine, outcome, .. } = result;
    let PropertyVerdict { verdict, expected, reason } = result.verdict(id);
    let property = &machine.program().properties[id];
    let found_nothing =
        matches!(verdict, Verdict::Exhaustive | Verdict::Bounded | Verdict::Sampled | Verdict::Unreached);
    if result.lacks_initial_world && (found_nothing || verdict == Verdict::Inconclusive) {
        let reason = Some("an initial world has a runtime error: see `no_fault`".to_owned());
        return Row { reason, ..Row::new(property, Verdict::Inconclusive, false) };
    }
    if found_nothing && is_constrained_at_start(result) {
        let reason = Some("the constraint is false in the initial world, so nothing was explored".to_owned());
        return Row { reason, ..Row::new(property, Verdict::Inconclusive, false) };
    }
    if found_nothing
        && property.kind == PropertyKind::NoDeadlock
        && let Some(reason) = unexplored_deadlocks(result)
    {
        return Row { reason: Some(reason), ..Row::new(property, Verdict::Inconclusive, false) };
    }
    if let Some(standstill) = result.standstill.as_ref().filter(|_| found_nothing) {
        let (reason, trace) = (Some(standstill.reason()), standstill.trace(machine, layer));
        let time_stops = matches!(standstill, time::standstill::Standstill::After(_));
        return Row { reason, time_stops, trace, ..Row::new(property, Verdict::Inconclusive, false) };
    }
    let doubt = result.forgetful.as_ref().and_then(|forgetful| time::doubt(forgetful.program(), outcome));
    let reason = doubt.filter(|_| verdict == Verdict::Inconclusive).or(reason);
    let trace = match &outcome.answers[id.as_u32() as usize] {
        Answer::Found(run) => Some(trace_for(machine, &session.files, id, run, layer)),
        Answer::Lasso(lasso) => {
            let searched = Machine::new(Interp::new(Arc::clone(&result.looping[&id])));
            Some(trace_of_lasso(&searched, &session.files, id, lasso, layer))
        }
        Answer::NotFound | Answer::Untraced | Answer::Unknown(_) => None,
    };

    let searched_within = result.searched_within.get(&id).cloned().unwrap_or_default();
    let reason = reason.map(|reason| with_progress(reason, property, &searched_within));
    Row { reason, trace, searched_within, ..Row::new(property, verdict, expected) }
}

/// Whether the constraint is false in every initial world.
fn is_constrained_at_start(SearchResult { machine, outcome, .. }: &SearchResult) -> bool {
    let program = machine.program();
    program.constraint.is_some()
        && Work::of(&outcome.stats).without_start(program).levels <= 1
        && machine.initial_worlds().all(|world| world.is_ok_and(|it| machine.expandable(&it) == Ok(false)))
}

/// Adds how far rounds have got to the reason for which a property is undecided.
fn with_progress(reason: String, property: &Property, searched_within: &[AddedBound]) -> String {
    if searched_within.is_empty() {
        return reason;
    }
    let found = if property.kind.is_reach() { "not reached" } else { "no violation" };
    let amounts = AddedBound::amounts(searched_within);

    // A run with a heartbeat has more timeouts than any bound allows.
    if property.kind.needs_graph() && searched_within.iter().any(|bound| bound.stops_system) {
        return format!(
            "{reason}; {found} in runs that go quiet after {amounts}, but other runs are unchecked"
        );
    }
    format!("{reason}; {found} with {amounts}, but larger runs are unchecked")
}

/// Why a search may have missed a deadlock, if it has given up on some world.
fn unexplored_deadlocks(result: &SearchResult) -> Option<String> {
    let passed = result.recording.as_ref()?.real(Milestones::passed);
    passed.contains(&Milestone::DeadlockLimit).then(|| {
        format!(
            "more than {} worlds follow some world that may be a deadlock: use a liveness property instead",
            grouped(Machine::DEADLOCK_WORLDS_MAX as u64)
        )
    })
}
