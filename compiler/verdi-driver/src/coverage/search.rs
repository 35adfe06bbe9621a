//! The second search of a check, which counts what runs.

use super::collector::CoverageCollector;
use super::points::system_of;
use super::tally::Exploration;
use super::vacuity::rules_out_warnings;
use crate::check::request::Request;
use crate::check::search::implicit_no_fault;
use crate::options::CheckOptions;
use crate::reporter::Reporter;
use crate::results::Work;
use crate::session::Session;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};
use verdi_core::{Program, reduce};
use verdi_explore::{Coverage, GRACE, Go, Options, Outcome, Stats, renaming_count};
use verdi_hir::hir;
use verdi_machine::Machine;
use verdi_search::recording::Counts;
use verdi_search::recording::RecordingEngine;
use verdi_search::reference_with;

/// Without `--coverage`, only checks with at most this many steps are searched a second time, and all of them together
/// run at most this many statements. That takes no noticeable time.
const SMALL_CHECK_STEPS: u128 = 10_000;
const SMALL_CHECKS_STATEMENTS: u64 = 400_000;

/// How many statements a second search may run.
pub enum StatementBudget<'a> {
    /// Any number. Equal calls count once.
    Unlimited,
    /// Every call counts.
    Limited {
        /// At most this many. The search subtracts what it runs, unless it has counted enough.
        statements: &'a mut u64,
        /// Whether some counts are enough. Larger ones must be enough too: where the search ends depends on the clock.
        is_enough: &'a dyn Fn(&Counts) -> bool,
    },
}

impl fmt::Debug for StatementBudget<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unlimited => f.write_str("Unlimited"),
            Self::Limited { statements, .. } => f.debug_tuple("Limited").field(statements).finish(),
        }
    }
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
    let is_complete = |outcome: Outcome| matches!(outcome.coverage, Coverage::Complete(_));
    let StatementBudget::Limited { statements, is_enough } = budget else {
        let engine = Arc::new(RecordingEngine::new(program));
        let outcome = reference_with(&Machine::new(Arc::clone(&engine)), options, progress);
        return Some((engine.counts(), is_complete(outcome)));
    };
    let engine = Arc::new(RecordingEngine::brief(program, *statements));
    let options = Options { report_interval: Duration::ZERO, ..options.clone() };
    let mut asked_at = 0;
    let outcome = reference_with(&Machine::new(Arc::clone(&engine)), &options, &mut |stats| {
        let asks = stats.transitions >= 2 * asked_at;
        asked_at = if asks { stats.transitions } else { asked_at };
        if engine.statements_left().is_none() || asks && is_enough(&engine.counts()) {
            Go::Stop
        } else {
            progress(stats)
        }
    });
    let (counts, left) = (engine.counts(), engine.statements_left());
    if is_enough(&counts) {
        return Some((counts, false));
    }
    *statements = left.unwrap_or(0);
    left.map(|_| (counts, is_complete(outcome)))
}

/// A check that was run, with its program and the work of its search.
pub(crate) type Run<'a> = (&'a hir::Check, Arc<Program>, Work);

/// Whether a check that took some steps has too many for a second search. That one leaves out nothing, so with `--reduce` each step may
/// stand for one under each renaming of interchangeable nodes.
fn is_large(program: &Program, steps: u128, options: &CheckOptions) -> bool {
    let with_renamings = || {
        let groups = reduce::symmetry(program).groups.into_iter();
        steps.saturating_mul(renaming_count(groups.map(|group| group.nodes.len())).into())
    };
    steps > SMALL_CHECK_STEPS || options.reduce && with_renamings() > SMALL_CHECK_STEPS
}

/// Searches checks a second time and adds up what runs. Without `--coverage`, searches only small checks, and none of a
/// system that also has a large one, and only until there can be nothing to warn of.
pub(crate) fn record_checks(
    session: &Session,
    options: &CheckOptions,
    runs: Vec<Run<'_>>,
    reporter: &mut dyn Reporter,
) -> CoverageCollector {
    let mut collector = CoverageCollector::new(session);
    let is_requested = options.coverage;
    let system = |check: &hir::Check| system_of(&session.program, &check.subject);
    let large = runs
        .iter()
        .filter(|(_, program, work)| !is_requested && is_large(program, work.transitions, options));
    let systems_with_large_checks: BTreeSet<_> = large.map(|(check, ..)| system(check)).collect();
    let mut statements = SMALL_CHECKS_STATEMENTS;
    for (check, program, work) in runs {
        if systems_with_large_checks.contains(&system(check)) {
            collector.add_for_warnings(&program, Exploration::Nothing);
            continue;
        }
        // It has the time that the check has left.
        let time = options.time.map(|time| time.saturating_sub(work.elapsed).max(GRACE));
        let mut search_options = Request::new(options, reporter).base;
        search_options.background.extend(implicit_no_fault(&program, check));
        search_options.budget.until = time.map(|time| Instant::now() + time);
        let is_late = !is_requested && options.time.is_some_and(|time| work.elapsed >= time);
        let is_skipped = is_late || search_options.budget.is_interrupted();
        let mut progress = |stats: &Stats| {
            if is_requested {
                reporter.progress(&format!("{}: coverage", check.title), stats);
            }
            Go::On
        };
        let is_enough = &|counts: &Counts| rules_out_warnings(&collector, &program, counts);
        let budget = match is_requested {
            true => StatementBudget::Unlimited,
            false => StatementBudget::Limited { statements: &mut statements, is_enough },
        };
        let explored = match is_skipped {
            true => None,
            false => {
                let search = || record(Arc::clone(&program), &search_options, budget, &mut progress);
                search_options.budget.spend(search).ok().flatten()
            }
        };
        let explored = match &explored {
            Some((counts, true)) => Exploration::Whole(counts),
            Some((counts, false)) => Exploration::Partly(counts),
            None => Exploration::Nothing,
        };
        match is_requested {
            true => collector.add(session, check, &program, explored),
            false => collector.add_for_warnings(&program, explored),
        }
    }
    reporter.done();
    collector
}
