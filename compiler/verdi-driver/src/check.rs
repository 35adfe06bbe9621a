//! Decides the properties of a check.
//!
//! `prepare` lowers a check to a closed program, and `request` says what the flags ask of its search. The
//! `agenda` gives turns to one `job` after the other, whose `search` reports `entries` for the `ledger`.
//! `plan`, `reductions` and `time` say what an `attempt` leaves out, and `rounds` add bounds. `conclusion`
//! makes the `result`, and `verdict` and `rows` the report. `evidence` and `lasso` explain how
//! counterexamples end, and `why` what they need. `follow_ups` searches a little further after a pass, and
//! may withdraw it. `advice` adds all that no verdict depends on.

pub(crate) mod advice;
pub(crate) mod agenda;
mod attempt;
mod beginning;
mod conclusion;
mod deadlocks;
mod entries;
pub(crate) mod evidence;
mod first_worlds;
pub(crate) mod follow_ups;
pub mod generic;
mod job;
pub(crate) mod lasso;
mod ledger;
mod plan;
pub mod prepare;
pub(crate) mod queues;
pub(crate) mod reductions;
pub(crate) mod refinement;
pub mod replay;
pub(crate) mod request;
pub(crate) mod result;
pub(crate) mod rounds;
pub(crate) mod rows;
pub(crate) mod rules;
pub(crate) mod search;
pub(crate) mod settled;
pub(crate) mod time;
pub(crate) mod verdict;
pub(crate) mod why;

use crate::Error;
use crate::notes::{Note, RoundNote};
use crate::options::{CheckOptions, ClocksFlag};
use crate::reporter::Reporter;
use crate::results::{CheckReport, Row, Verdict};
use crate::session::Session;
use advice::never;
use advice::unbounded::{self, endless_rules};
use agenda::Decision;
use first_worlds::limit_first_worlds;
use prepare::{Prepared, try_lower};
use reductions::Reductions;
use request::Request;
use result::SearchResult;
use search::target::{Retiming, Search, defers_first_worlds, implicit_no_fault};
use std::sync::Arc;
use verdi_core::{Expect, Program, RuleId, Span};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_hir::hir;
use verdi_machine::{Budget, MemoryLimit, Meter};

/// A check that has run.
pub(crate) struct Checked {
    pub(crate) report: CheckReport,
    pub(crate) program: Arc<Program>,
    /// `None` if there was no search, or only that of a refinement.
    pub(crate) result: Option<SearchResult>,
}

/// Runs one check, apart from its proofs. `options` are those with which it was prepared.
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

    let mut endless = Vec::new();
    if !defers_first_worlds(&program, check, request) {
        limit_first_worlds(&program, check, budget)?;
        if !search::endless::tolerates_piles(&program, request) {
            endless = rules_without_end(reductions.searched(&program), budget);
        }
    }

    let with_clocks = |Retiming { tick, late }| {
        let ClocksFlag(mut given) = options.clocks.unwrap_or_default();
        given.tick = Some(tick);
        given.late = Some(late);
        let options = CheckOptions { clocks: Some(ClocksFlag(given)), ..options.clone() };
        budget.spend(|| try_lower(session, check, &options)).ok()?
    };
    let search = Search {
        request,
        check,
        files: &session.files,
        title: &check.title,
        network: &network,
        with_clocks: Some(&with_clocks),
    };
    let Decision { result: searched, refinements } =
        agenda::decide(search, &program, &reductions, &lowered.refinements, reporter)?;
    let implicit = implicit_no_fault(&program, check);
    if let Some(result) = &searched {
        rows::add_results(session, result, implicit, request.layer, &mut report);
        report.notes.extend(never::notes(session, check, result, &report.rows));
    } else if let Some(refinement) = refinements.iter().find(|it| it.decides_all(&program, implicit)) {
        refinement.report_carried(&program, &mut report);
    }

    // No round has tried the refinements.
    if !refinements.is_empty() {
        report.notes.retain(|note| !matches!(note, Note::Round(RoundNote::WouldPass { .. })));
    }
    let may_time_stop = searched.as_ref().is_some_and(|result| result.standstill.is_some());
    refinements
        .into_iter()
        .for_each(|refinement| refinement.add_to_report(&program, may_time_stop, &mut report));
    accept_one_violation(&mut report.rows);

    // A verdict needs no advice, and rounds give better advice than the warning.
    let is_open = report.rows.iter().any(|row| row.verdict == Verdict::Inconclusive);
    for rule in endless.into_iter().filter(|_| is_open && !report.notes.iter().any(Note::advises_bounds)) {
        reporter.warn(&session.files, unbounded_warning(&program, rule, check));
    }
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

/// The warning that a check has infinitely many worlds.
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
