//! Decides the properties of a check.
//!
//! `prepare` lowers a check to a closed program, and `request` says what the flags ask of its search. `decide` makes one `attempt` after the
//! other: `plan` and `reductions` say what it may leave out, `search` runs it, and `second_opinion` and `time` say whether it has to begin again.
//! With clocks, `turns` runs zones beside these attempts, and `rounds` searches under rising bounds.
//! `verdict` turns the outcome into verdicts; `evidence` and `lasso` explain how counterexamples end, and
//! `why` what they need. `follow_ups` searches a little further after a pass, and may withdraw it. `advice`
//! adds all that no verdict depends on.

pub(crate) mod advice;
mod attempt;
mod beginning;
mod deadlocks;
pub(crate) mod decide;
pub(crate) mod evidence;
pub(crate) mod follow_ups;
pub mod generic;
pub(crate) mod lasso;
mod plan;
pub mod prepare;
pub(crate) mod queues;
pub(crate) mod reductions;
pub(crate) mod refinement;
pub mod replay;
pub(crate) mod request;
pub(crate) mod rounds;
pub(crate) mod rules;
pub(crate) mod search;
mod second_opinion;
pub(crate) mod settled;
pub(crate) mod time;
mod turns;
pub(crate) mod verdict;
pub(crate) mod why;

use crate::Error;
use crate::notes::{AddedBound, stop_reason};
use crate::numbers::grouped;
use crate::options::CheckOptions;
use crate::reporter::Reporter;
use crate::results::{CheckReport, Row, Verdict, Work};
use crate::session::Session;
use crate::trace::Layer;
use advice::never;
use advice::unbounded::{self, endless_rules};
use decide::decide_properties;
use evidence::trace_for;
use lasso::trace_of_lasso;
use prepare::Prepared;
use reductions::Reductions;
use request::Request;
use search::{Search, SearchResult, implicit_no_fault};
use std::sync::Arc;
use verdi_core::reduce::{PacketUse, packet_uses};
use verdi_core::{Expect, Program, Property, PropertyId, PropertyKind, RuleId, Span};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_explore::{Answer, Coverage, StopReason};
use verdi_hir::hir;
use verdi_interp::Interp;
use verdi_machine::{Budget, Machine, MemoryLimit, Meter, Model, TooManyFirstWorlds};
use verdict::{PropertyVerdict, limits, verdict_of};

/// A check that has run.
pub(crate) struct Checked {
    pub(crate) report: CheckReport,
    pub(crate) program: Arc<Program>,
    /// `None` if there was no search, or only that of a refinement.
    pub(crate) result: Option<SearchResult>,
}

/// Runs one check, apart from its proofs. `options` are only repeated in the report.
///
/// # Errors
/// See [`Error`].
pub(crate) fn run(
    session: &Session,
    check: &hir::Check,
    prepared: Prepared,
    request: &Request,
    options: &CheckOptions,
    reporter: &mut dyn Reporter,
) -> Result<Checked, Error> {
    let Prepared { lowered, network, notes } = prepared;
    let mut report = CheckReport::new(check, session.file_of(check.span), &network, options);
    report.assumptions = time::assumptions(&lowered.program);
    report.notes = [notes, request.notes.clone()].concat();
    let mut program = Arc::new(lowered.program);
    let reductions = Reductions::of(&program, request, request.reductions, check.span)?;
    let budget = &request.base.budget;

    if !turns::defers_first_worlds(&program, check, request) {
        limit_first_worlds(&program, check, budget)?;
        let endless = rules_without_end(reductions.searched(&program), budget);
        for rule in endless.into_iter().filter(|_| !search::endless::tolerates_piles(&program, request)) {
            reporter.warn(&session.files, unbounded_warning(&program, rule, check));
        }
    }

    let decide = |claim| {
        let result =
            budget.spend(|| refinement::decide(&program, claim, request, &session.files, reporter, &report));
        result.unwrap_or_else(|limit| refinement::stopped(claim, limit.into()))
    };
    let refinements: Vec<_> = lowered.refinements.iter().map(decide).collect();
    let mut remaining = Arc::clone(&program);
    refinements.iter().for_each(|refinement| refinement.drop_carried(Arc::make_mut(&mut remaining)));
    let implicit = implicit_no_fault(&remaining, check);
    let mut searched = None;
    if let Some(refinement) = refinements.iter().find(|it| it.decides_all(&remaining, implicit)) {
        refinement.report_carried(&remaining, &mut report);
    } else if budget.is_interrupted() {
        report.rows.extend(remaining.properties.values().map(|property| Row {
            reason: Some(stop_reason(StopReason::Interrupted)),
            ..Row::new(property, Verdict::Inconclusive, false)
        }));
    } else {
        // Rounds would advise bounds without having tried the refinements.
        let request =
            &Request { has_rounds: request.has_rounds && refinements.is_empty(), ..request.clone() };
        let search = Search { request, check, files: &session.files, title: &check.title, network: &network };
        let result = decide_properties(search, &remaining, &reductions, reporter)?;
        add_results(session, &result, implicit, request.layer, &mut report);
        report.notes.extend(never::notes(session, check, &result, &report.rows));
        searched = Some(result);
    }
    refinements.into_iter().for_each(|refinement| refinement.add_to_report(&program, &mut report));
    accept_one_violation(&mut report.rows);
    if let Some(forgetful) = searched.as_ref().and_then(|result| result.forgetful.as_ref()) {
        Arc::make_mut(&mut program).clocks.clone_from(&forgetful.program().clocks);
    }
    Ok(Checked { report, program, result: searched })
}

/// The rules that are known to make the number of worlds infinite. Looking for them may take half of the memory.
fn rules_without_end(program: &Arc<Program>, budget: &Budget) -> Vec<RuleId> {
    let memory = budget.memory.map(|limit| MemoryLimit { bytes: limit.bytes / 2, ..limit });
    let meter = Meter::new(Budget { memory, ..budget.clone() });
    budget.spend(|| endless_rules(program, &|| meter.poll().is_err())).unwrap_or_default()
}

/// `violates p` claims that some property named `p` is false. If the transformer and its subject both have one, a
/// violation of either satisfies the claim.
fn accept_one_violation(rows: &mut [Row]) {
    let claimed = |row: &Row| row.expect == Expect::Violates;
    let name = |row: &Row| hir::declared_name(&row.property).to_owned();
    let violated: Vec<String> =
        rows.iter().filter(|row| claimed(row) && row.verdict == Verdict::Violated).map(name).collect();
    for row in rows.iter_mut().filter(|row| claimed(row) && violated.contains(&name(row))) {
        if matches!(row.verdict, Verdict::Exhaustive | Verdict::Bounded | Verdict::Sampled) {
            (row.expect, row.expected) = (Expect::Holds, true);
        }
    }
}

/// Refuses a program whose first worlds are too many to list.
fn limit_first_worlds(program: &Arc<Program>, check: &hir::Check, budget: &Budget) -> Result<(), Error> {
    match budget.spend(|| Machine::new(Interp::new(Arc::clone(program))).limit_first_worlds()) {
        Ok(Err(found)) => Err(too_many_first_worlds(found, check).into()),
        Ok(Ok(())) | Err(_) => Ok(()),
    }
}

fn too_many_first_worlds(found: TooManyFirstWorlds, check: &hir::Check) -> Diagnostic {
    let message = format!("this check has at least {} initial worlds", grouped(found.count));
    Diagnostic::error(codes::V0708, found.span, message)
        .label(found.cause)
        .also(check.span, "in this check")
        .note(format!("there must be fewer than {}", grouped(TooManyFirstWorlds::LIMIT as u64)))
        .note("choose among fewer values, or use fewer nodes; with `clocks`, make `tick` longer or `skew` shorter")
}

/// The warning that a check has infinitely many worlds. It comes before the search, which may take long.
fn unbounded_warning(program: &Program, rule: RuleId, check: &hir::Check) -> Diagnostic {
    let name = &program.network.rules[rule].name;
    let clause = format!("bound {name} <= 1");
    let message = format!("`{name}` has no bound, so this check has infinitely many worlds");
    let warning = Diagnostic::warning(codes::V0702, check.span, message)
        .label(format!("each `{name}` puts one more packet in flight"));
    if let Some(harm) = unbounded::harm_of_bound(program, rule) {
        return warning.note(format!("a bound on it could {harm}: let the node stop sending instead"));
    }
    if check.origin != hir::CheckOrigin::Written {
        return warning.note(format!("add `--bound {name}=1`"));
    }

    // The fix is inserted before the closing brace.
    let end = check.span.end.saturating_sub(1);
    warning.fix(
        format!("add `{clause}` to the check"),
        Span { start: end, end, ..check.span },
        format!("  {clause}\n"),
    )
}

/// Adds the results of a search to a report. `implicit` is the `no_fault` that the check does not name.
fn add_results(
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
    let PropertyVerdict { verdict, expected, reason } = verdict_of(machine.program(), outcome, id);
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
        && let Some(reason) = deadlocks::unexplored_deadlocks(result)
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
            let searched = result.rounds.looping.get(&id).unwrap_or(result.machine_of_lassos());
            Some(trace_of_lasso(searched, &session.files, id, lasso, layer))
        }
        Answer::NotFound | Answer::Untraced | Answer::Unknown(_) => None,
    };

    let searched_within = result.rounds.searched_within.get(&id).cloned().unwrap_or_default();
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
