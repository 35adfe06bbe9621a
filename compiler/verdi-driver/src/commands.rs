//! The commands: one function for each thing that `verdic check` and `verdic run --tests` do with a session.

use crate::check::follow_ups::FollowUp;
use crate::check::prepare::{COMPILING, abandoned, bound_options, lowering_options, prepare};
use crate::check::replay::{TracedCheck, find_traced_check, replay};
use crate::check::request::Request;
use crate::check::rounds::Variants;
use crate::check::search;
use crate::check::why::add_reasons;
use crate::check::{self, Checked, advice::unclaimed};
use crate::coverage::{Witnesses, check_warnings, record_checks, warnings};
use crate::options::CheckOptions;
use crate::prove::prove_claims;
use crate::report::Report;
use crate::reporter::Reporter;
use crate::results::CheckReport;
use crate::run::run_test;
use crate::session::{Session, select_checks};
use crate::trace::Layer;
use crate::{Error, ladder};
use std::collections::BTreeSet;
use std::sync::Arc;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_hir::hir::Check;
use verdi_hir::lower;

/// The result of a command.
#[derive(Debug, Default)]
pub struct CommandResult {
    /// The results of checks and tests.
    pub report: Report,
    /// Errors that only lowering reveals: in arguments, bounds and domains.
    pub diagnostics: Vec<Diagnostic>,
}

/// The error for files without a check or a test. A job in CI must not pass on them.
pub fn nothing_to_check(session: &Session, runs_tests: bool) -> Option<Diagnostic> {
    let has_tests = runs_tests && session.tests().next().is_some();
    if session.checks().next().is_some() || has_tests {
        return None;
    }

    let own = |span: &Span| !session.is_library(span.file);
    let system = session.program.systems.values().find(|system| own(&system.span));
    let span =
        system.map(|it| it.span).or_else(|| session.files.ids().map(|it| Span::new(it, 0, 0)).find(own))?;
    let name = system.map_or("Name", |it| it.name.as_str());
    let error = Diagnostic::error(codes::V0703, span, "nothing was checked, because there is no `check`");
    Some(
        error
            .note(format!("add one, such as `check \"it is safe\" {name} {{ under async }}`"))
            .note("to look only for errors, pass `--only-types`"),
    )
}

/// Runs the selected checks. Without `--check`, also runs the tests.
///
/// # Errors
/// An option names a check or network that does not exist, or does not apply to the search; or a file that an option
/// names cannot be used.
pub fn check_all(
    session: &Session,
    options: &CheckOptions,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<CommandResult> {
    let lowering = lowering_options(session, options)?;
    let mut result = CommandResult::default();
    let mut runs = Vec::new();
    let mut reported = Vec::new();
    let checks = select_checks(session, options.check.as_deref())?;
    let general = Request::new(options, reporter);
    search::validate(&general, checks.len())?;

    let mut witnesses = Witnesses::new(session);
    let mut doubts = Vec::new();
    let mut variants = Variants::new(session, &checks);
    let mut unreported = Vec::new();
    for rows in checks.chunk_by(|a, b| a.span == b.span) {
        let mut ended = Vec::new();
        for check in rows {
            let watched = Some(Arc::clone(&witnesses.points));
            let request =
                Request { watched, has_rounds: true, ..Request::new(options, reporter).for_check(check) };
            let prepared = match request.base.budget.spend(|| prepare(session, check, &lowering)) {
                Ok(prepared) => prepared.map_err(Error::from),
                Err(limit) => {
                    ended.push((*check, abandoned(session, check, options, COMPILING, limit)));
                    continue;
                }
            };

            match prepared
                .and_then(|prepared| check::run(session, check, prepared, &request, options, reporter))
            {
                Ok(Checked { mut report, program, result }) => {
                    let follow_up = result.as_ref().map(|result| FollowUp {
                        session,
                        check,
                        lowering: &lowering,
                        request: &request,
                        result,
                    });
                    doubts.extend(follow_up.and_then(|it| it.revise(&mut report, reporter)));
                    let budget = &request.base.budget;
                    prove_claims(session, check, lowering.network, &program, budget, &mut report, reporter)?;
                    witnesses.add(&program, result.as_ref(), &report);
                    if let Some(follow_up @ FollowUp { result, .. }) = follow_up {
                        if reporter.takes_reasons() {
                            let own = report.rows.iter_mut().filter(|row| row.shorter_tick().is_none());
                            add_reasons(session, result.machine.program(), own);
                        }
                        doubts.extend(follow_up.warnings(&report));
                    }
                    variants.add(check, &report);
                    let worlds_max = result.as_ref().and_then(|result| result.worlds_of_next_search);
                    runs.push((*check, program, report.work, worlds_max));
                    ended.push((*check, report));
                }
                Err(error) => result.diagnostics.extend(error.into_diagnostics()?),
            }
        }

        // Advice waits for the variants that it may hide, and reports keep their order.
        variants.end(rows);
        unreported.push(ended);
        if unreported.iter().flatten().any(|(check, report)| variants.is_awaited_by(check, report)) {
            continue;
        }
        for mut ended in unreported.drain(..) {
            ended.iter_mut().for_each(|(check, report)| variants.review_advice(check, report));
            show_declaration(session, &ended, reporter);
            for (check, report) in ended {
                result.report.checks.push(report);
                reported.push(check);
            }
        }
    }
    let reports = reported.into_iter().zip(&result.report.checks);
    if let Some(warning) = unclaimed::warning(session, reports) {
        reporter.warn(&session.files, warning);
    }
    // Several checks may cast the same doubt.
    let mut known = BTreeSet::new();
    doubts.retain(|it| known.insert((it.primary.span, it.message.clone())));
    for warning in lacking_witnesses(session, &checks, witnesses, options, reporter).into_iter().chain(doubts)
    {
        reporter.warn(&session.files, warning);
    }
    if options.coverage {
        result.report.coverage = Some(record_checks(session, options, runs, reporter).finish(session));
    }
    if options.tests && options.check.is_none() && !general.base.budget.is_interrupted() {
        run_tests(session, options.layer, &mut result, reporter);
    }
    Ok(result)
}

/// Shows the reports of the checks of one declaration, and the warnings about each.
fn show_declaration(session: &Session, ended: &[(&Check, CheckReport)], reporter: &mut dyn Reporter) {
    match ended {
        [] => {}
        [(_, report)] => reporter.checked(report),
        table => reporter.checked_table(table),
    }
    for warning in ended.iter().flat_map(|(check, report)| check_warnings(check, report)) {
        reporter.warn(&session.files, warning);
    }
}

/// The warnings about what the `selected` checks have not tested, unless another check may test it.
fn lacking_witnesses(
    session: &Session,
    selected: &[&Check],
    mut witnesses: Witnesses,
    options: &CheckOptions,
    reporter: &mut dyn Reporter,
) -> Vec<Diagnostic> {
    let budget = Request::new(options, reporter).base.budget;
    let mut found = warnings(session, &witnesses, options.coverage);
    for other in session.checks().filter(|check| !selected.iter().any(|it| std::ptr::eq(*it, *check))) {
        if found.is_empty() {
            break;
        }
        if let Ok(Ok(prepared)) = budget.spend(|| prepare(session, other, &lower::Options::default())) {
            witnesses.allow_for(&prepared.lowered.program);
            found = warnings(session, &witnesses, options.coverage);
        }
    }
    found
}

/// What is wrong with a session, including what only lowering its checks reveals: errors in arguments, bounds and
/// domains.
pub fn problems(session: &Session) -> Vec<Diagnostic> {
    let mut found = session.diagnostics.clone();
    if !session.has_errors() {
        let lowering = lower::Options::default();
        found.extend(session.checks().filter_map(|check| prepare(session, check, &lowering).err()).flatten());
        verdi_diagnostics::sort(&mut found);
    }
    found
}

/// Runs the tests. Traces of transformed systems show `layer`.
pub fn test_all(session: &Session, layer: Layer, reporter: &mut dyn Reporter) -> CommandResult {
    let mut result = CommandResult::default();
    run_tests(session, layer, &mut result, reporter);
    result
}

fn run_tests(session: &Session, layer: Layer, result: &mut CommandResult, reporter: &mut dyn Reporter) {
    for test in session.tests() {
        match run_test(session, test, layer) {
            Ok(report) => {
                reporter.tested(&session.files, &report);
                result.report.tests.push(report);
            }
            Err(diagnostics) => result.diagnostics.extend(diagnostics),
        }
    }
}

/// A lowered check with its title.
pub type TitledProgram = (String, verdi_core::Program);

/// Lowers the selected checks.
///
/// # Errors
/// An option names a check or network that does not exist, or lowering reports errors.
pub fn core_of(session: &Session, options: &CheckOptions) -> Result<Vec<TitledProgram>, Error> {
    let lowering = lowering_options(session, options)?;
    let mut programs = Vec::new();
    for check in select_checks(session, options.check.as_deref())? {
        programs.push((check.title.to_string(), prepare(session, check, &lowering)?.lowered.program));
    }
    Ok(programs)
}

/// Runs the selected checks on the fault ladder, with at most `faults` firings of each fault that a check
/// lacks or excludes.
///
/// # Errors
/// An option names a check that does not exist, or does not apply to the search.
pub fn ladder_all(
    session: &Session,
    options: &CheckOptions,
    faults: u64,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<CommandResult> {
    let mut result = CommandResult::default();
    let checks = select_checks(session, options.check.as_deref())?;
    search::validate(&Request::new(options, reporter), checks.len())?;
    for check in checks {
        // All rungs share the time of the check.
        let request = Request::new(options, reporter).for_check(check);
        let own = match request.base.budget.spend(|| prepare(session, check, &bound_options(options))) {
            Ok(own) => own.map_err(Error::from),
            Err(limit) => {
                let report = abandoned(session, check, options, COMPILING, limit);
                reporter.checked(&report);
                result.report.checks.push(report);
                continue;
            }
        };

        match own.and_then(|own| ladder::climb(session, (check, &own), options, request, faults, reporter)) {
            Ok(ladder) => result.report.ladders.push(ladder),
            Err(error) => result.diagnostics.extend(error.into_diagnostics()?),
        }
    }
    Ok(result)
}

/// Replays a trace. Options that the command does not set are taken from the trace.
///
/// # Errors
/// The trace cannot be read, or one of its steps is not possible.
pub fn replay_trace(
    session: &Session,
    text: &str,
    options: &CheckOptions,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<CommandResult> {
    let TracedCheck { file, check, options } = find_traced_check(session, text, options)?;
    let mut result = CommandResult::default();

    let budget = Request::new(&options, reporter).base.budget;
    let replayed = budget.spend(|| replay(session, check, &file, &options, reporter));
    match replayed.unwrap_or_else(|limit| Ok(abandoned(session, check, &options, "the replay", limit))) {
        Ok(report) => {
            reporter.checked(&report);
            result.report.checks.push(report);
        }
        Err(error) => result.diagnostics.extend(error.into_diagnostics()?),
    }
    Ok(result)
}
