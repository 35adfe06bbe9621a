//! Decides the properties of a check.
//!
//! `prepare` lowers a check to a closed program. `plan` says which flags go with it, and `reductions` what its search may leave out. `search` runs
//! that, `size` says why it is large, and `second_opinion` repeats it with other reductions if need be, as `time` does with a longer memory. `verdict` turns the outcome into verdicts;
//! `evidence` and `lasso` explain counterexamples.

mod beginning;
pub(crate) mod budget;
pub(crate) mod evidence;
pub mod generic;
pub(crate) mod ladder;
pub(crate) mod lasso;
pub(crate) mod plan;
pub(crate) mod prepare;
mod proofs;
pub(crate) mod reductions;
pub(crate) mod refinement;
pub mod replay;
pub(crate) mod rules;
pub(crate) mod search;
mod second_opinion;
mod size;
pub(crate) mod time;
mod unbounded;
pub(crate) mod verdict;

use crate::numbers::grouped;
use crate::options::CheckOptions;
use crate::reporter::Reporter;
use crate::results::{CheckReport, Row, Verdict, Work};
use crate::session::Session;
use crate::trace::Layer;
use budget::within_limits;
use evidence::trace_for;
use lasso::trace_of_lasso;
use prepare::{Prepared, prepare};
use reductions::Reductions;
use search::{SearchResult, SearchTarget};
use std::sync::Arc;
use std::time::Instant;
use unbounded::endless_rules;
use verdi_core::{Expect, Program, PropertyId, RuleId, Span};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_explore::{Answer, Coverage, StopReason};
use verdi_hir::{hir, lower};
use verdi_interp::Interp;
use verdi_machine::{Machine, TooManyFirstWorlds, resident_bytes};
use verdict::{PropertyVerdict, limits, stop_reason, verdict_of};

/// The report of a check, and the program that was searched.
pub(crate) type Checked = (CheckReport, Arc<Program>);

/// Runs one check, and also returns what was searched. The inner error is what lowering reports about its arguments, bounds and
/// domains, or a reduction that is not sound here.
///
/// # Errors
/// A checkpoint or a folder of `--disk` cannot be used.
pub(crate) fn run(
    session: &Session,
    check: &hir::Check,
    options: &CheckOptions,
    lowering: &lower::Options,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<Result<Checked, Vec<Diagnostic>>> {
    let options = &options.begin();
    let Prepared { lowered, network } = match prepare(session, check, lowering) {
        Ok(prepared) => prepared,
        Err(diagnostics) => return Ok(Err(diagnostics)),
    };
    let file = session.file_of(check.span).to_owned();
    let mut report = CheckReport {
        again: options.command(&file, &check.title),
        file,
        span: check.span,
        name: check.title.to_string(),
        system: check.subject_text.to_string(),
        network,
        rows: Vec::new(),
        limits: Vec::new(),
        assumptions: time::assumptions(&lowered.program),
        work: Work::default(),
        seed: options.seed,
        notes: lowered.notes,
        options: options.clone(),
    };
    let (mut program, options) = (Arc::new(lowered.program), &options.for_check(check));
    if check.reduce && !options.reduce {
        report.notes.push("the clause `reduce` gives way to `--symmetry` and `--collapse`".to_owned());
    }
    if options.por != crate::options::PorUse::Off {
        report.notes.push(
            "`--por` has no effect: this was the ordinary search, and `--reduce` may make it smaller"
                .to_owned(),
        );
    }
    let reductions = match Reductions::of(&program, options, check.span) {
        Ok(reductions) => reductions,
        Err(unsound) => return Ok(Err(unsound)),
    };
    let search_limits = search::explore_options(options);
    let machine = || Machine::new(Interp::new(Arc::clone(&program)));
    if let Ok(Err(found)) =
        within_limits(&search_limits, reporter.stop_flag(), || machine().limit_first_worlds())
    {
        return Ok(Err(vec![too_many_first_worlds(found, check)]));
    }
    let is_at_limit = || {
        options.until.is_some_and(|until| Instant::now() > until)
            || options.memory.is_some_and(|memory| resident_bytes() > memory / 2)
            || reporter.stop()
    };
    let endless = || endless_rules(reductions.searched(&program), &is_at_limit);
    for rule in within_limits(&search_limits, reporter.stop_flag(), endless).unwrap_or_default() {
        reporter.warn(&session.files, unbounded_warning(&program, rule, check));
    }
    let mut memory = None;
    let refinements: Vec<_> = lowered
        .refinements
        .iter()
        .map(|refinement| {
            let interrupted = reporter.stop_flag();
            let check = || refinement::check(&program, refinement, options, reporter, &report);
            within_limits(&search_limits, interrupted, check)
                .unwrap_or_else(|reason| refinement::stopped(refinement, reason))
        })
        .collect();
    let mut remaining = Arc::clone(&program);
    refinements.iter().for_each(|refinement| refinement.drop_carried(Arc::make_mut(&mut remaining)));
    let implicit = search::implicit_no_fault(&remaining, check);
    match refinements.iter().find(|refinement| refinement.decides_all(&remaining, implicit)) {
        Some(refinement) => refinement.report_carried(&remaining, &mut report),
        None => match search(session, check, options, (remaining, &reductions), reporter, &mut report)? {
            Ok(used) => memory = used,
            Err(errors) => return Ok(Err(errors)),
        },
    }
    refinements.into_iter().for_each(|refinement| refinement.add_to_report(&program, &mut report));
    accept_one_violation(&mut report.rows);
    proofs::prove_claims(session, check, (lowering.network, &program), &mut report, reporter)?;
    if memory.is_some() {
        Arc::make_mut(&mut program).clocks.iter_mut().for_each(|clocks| clocks.memory = memory);
    }
    Ok(Ok((report, program)))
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

fn too_many_first_worlds(found: TooManyFirstWorlds, check: &hir::Check) -> Diagnostic {
    let message = format!("this check has at least {} first worlds", grouped(found.count));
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
    // The fix is inserted before the closing brace.
    let end = check.span.end.saturating_sub(1);
    Diagnostic::warning(codes::V0702, check.span, message)
        .label(format!("each `{name}` puts one more packet in flight"))
        .fix(
            format!("add `{clause}` to the check"),
            Span { start: end, end, ..check.span },
            format!("  {clause}\n"),
        )
}

/// Searches the worlds of a program and adds the results to the report. Returns the memory of instants, if the search had one.
fn search(
    session: &Session,
    check: &hir::Check,
    options: &CheckOptions,
    (program, reductions): (Arc<Program>, &Reductions),
    reporter: &mut dyn Reporter,
    report: &mut CheckReport,
) -> anyhow::Result<Result<Option<i64>, Vec<Diagnostic>>> {
    if reporter.stop() {
        report.rows.extend(program.properties.values().map(|property| Row {
            reason: Some(stop_reason(StopReason::Interrupted)),
            ..Row::new(property, Verdict::Inconclusive, false)
        }));
        return Ok(Ok(None));
    }
    let target = SearchTarget { check, title: &report.name, network: &report.network, worlds_max: None };
    let result = match time::search(program, reductions, &target, options, reporter)? {
        Ok(result) => result,
        Err(errors) => return Ok(Err(errors)),
    };
    let (program, outcome) = (result.machine.program(), &result.outcome);
    report.limits = limits(program, &outcome.coverage);
    report.work = Work::of(&outcome.stats).without_start(program);
    report.notes.extend(result.notes.iter().cloned());
    if let (Coverage::Stopped(reason), false) = (&outcome.coverage, outcome.untraced.is_empty()) {
        report.again = options.without(*reason).command(&report.file, &check.title);
    }
    for id in program.properties.keys() {
        let row = row(session, &result, id, options.layer);
        // The implicit `no_fault` gets a row only if it is violated or is the only property.
        if Some(id) != result.implicit || row.verdict == Verdict::Violated || program.properties.len() == 1 {
            report.rows.push(row);
        }
    }
    Ok(Ok(result.forgetful.as_ref().and_then(|machine| machine.program().clocks.as_ref()?.memory)))
}

/// The result for one property.
fn row(session: &Session, result: &SearchResult, id: PropertyId, layer: Layer) -> Row {
    let SearchResult { machine, outcome, .. } = result;
    let PropertyVerdict { verdict, expected, reason } = verdict_of(machine.program(), outcome, id);
    let reason = time::doubt(result).filter(|_| verdict == Verdict::Inconclusive).or(reason);
    let trace = match &outcome.answers[id.as_u32() as usize] {
        Answer::Found(run) => Some(trace_for(machine, &session.files, id, run, layer)),
        Answer::Lasso(lasso) => {
            let searched = result.forgetful.as_ref().unwrap_or(machine);
            Some(trace_of_lasso((searched, machine), &session.files, id, lasso, layer))
        }
        Answer::NotFound | Answer::Unknown(_) => None,
    };
    Row { reason, trace, ..Row::new(&machine.program().properties[id], verdict, expected) }
}
