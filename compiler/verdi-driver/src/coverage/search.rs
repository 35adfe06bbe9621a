//! The second search of a check, which counts what runs.

use super::collector::CoverageCollector;
use super::counts::Counts;
use super::points::system_of;
use super::recording::RecordingEngine;
use super::tally::Exploration;
use crate::check::search::{explore_options, implicit_no_fault};
use crate::options::CheckOptions;
use crate::reporter::Reporter;
use crate::session::Session;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use verdi_core::Program;
use verdi_explore::{Coverage, Go, Options, Stats, explore};
use verdi_hir::hir;
use verdi_machine::Machine;

/// Without `--coverage`, only checks with at most this many steps are searched a second time, and all of them together
/// run at most this many statements. That takes no noticeable time.
const SMALL_CHECK_STEPS: u64 = 10_000;
const SMALL_CHECKS_STATEMENTS: u64 = 400_000;

/// How many statements a second search may run.
#[derive(Debug)]
pub enum StatementBudget<'a> {
    /// Any number. Equal calls count once.
    Unlimited,
    /// At most this many. The search subtracts what it runs. Every call counts.
    Limited(&'a mut u64),
}

/// Searches a program and counts what runs. Also returns whether the search was complete. `None` if it exceeds the
/// budget.
///
/// This is the reference search: the fast search computes some steps ahead that no world takes.
pub fn record(
    program: impl Into<Arc<Program>>,
    options: &Options,
    budget: StatementBudget<'_>,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Option<(Counts, bool)> {
    let engine = Arc::new(match &budget {
        StatementBudget::Unlimited => RecordingEngine::new(program),
        StatementBudget::Limited(statements) => RecordingEngine::brief(program, **statements),
    });
    let machine = Machine::new(Arc::clone(&engine));
    // The result is discarded if the budget is exceeded, so the search stops as soon as it notices.
    let is_brief = matches!(budget, StatementBudget::Limited(_));
    let report_interval = if is_brief { Duration::ZERO } else { options.report_interval };
    let options = Options { report_interval, ..options.clone() };
    let outcome = explore(&machine, &options, &mut |stats| match engine.statements_left() {
        None => Go::Stop,
        Some(_) if is_brief => Go::On,
        Some(_) => progress(stats),
    });
    let left = engine.statements_left();
    if let StatementBudget::Limited(statements) = budget {
        *statements = left.unwrap_or(0);
    }
    left?;
    Some((engine.counts(), matches!(outcome.coverage, Coverage::Complete(_))))
}

/// A check that was run, with its program and the number of its steps.
pub(crate) type Run<'a> = (&'a hir::Check, Arc<Program>, u64);

/// Searches checks a second time and adds up what runs. Without `--coverage`, searches only small checks, and none of a
/// system that also has a large one.
pub(crate) fn record_checks(
    session: &Session,
    options: &CheckOptions,
    runs: Vec<Run<'_>>,
    reporter: &mut dyn Reporter,
) -> CoverageCollector {
    let mut collector = CoverageCollector::new(session);
    let is_requested = options.coverage;
    let system = |check: &hir::Check| system_of(&session.program, &check.subject);
    let large = runs.iter().filter(|(_, _, steps)| !is_requested && *steps > SMALL_CHECK_STEPS);
    let systems_with_large_checks: BTreeSet<_> = large.map(|(check, ..)| system(check)).collect();
    let mut search_options = explore_options(options);
    let mut statements = SMALL_CHECKS_STATEMENTS;
    for (check, program, _) in runs {
        search_options.background = implicit_no_fault(&program, check).into_iter().collect();
        // Without `--coverage`, the search is short, and warnings must not depend on the time.
        search_options.until = options.begin().until.filter(|_| is_requested);
        let mut progress = |stats: &Stats| {
            reporter.progress(&format!("{}: coverage", check.title), stats);
            if reporter.stop() { Go::Stop } else { Go::On }
        };
        let budget =
            if is_requested { StatementBudget::Unlimited } else { StatementBudget::Limited(&mut statements) };
        let small = !systems_with_large_checks.contains(&system(check));
        let explored =
            small.then(|| record(Arc::clone(&program), &search_options, budget, &mut progress)).flatten();
        let explored = match &explored {
            Some((counts, true)) => Exploration::Whole(counts),
            Some((counts, false)) => Exploration::Partly(counts),
            None => Exploration::Nothing,
        };
        collector.add(session, check, &program, explored);
    }
    reporter.done();
    collector
}
