//! The second search of a check with `--coverage`, which counts what runs.

use super::collector::{CoverageCollector, Exploration};
use crate::check::request::Request;
use crate::check::search::target::implicit_no_fault;
use crate::options::CheckOptions;
use crate::reporter::Reporter;
use crate::results::Work;
use crate::session::Session;
use std::sync::Arc;
use verdi_core::Program;
use verdi_explore::{Coverage, GRACE, Go, Options, Stats};
use verdi_hir::hir;
use verdi_machine::Machine;
use verdi_machine::platform::Instant;
use verdi_search::recording::{Counts, RecordingEngine};
use verdi_search::reference_with;

/// Searches a program and counts what runs. Also returns whether the search was complete.
///
/// This is the reference search: the fast search computes some steps ahead that no world takes.
pub fn record(
    program: impl Into<Arc<Program>>,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> (Counts, bool) {
    let engine = Arc::new(RecordingEngine::new(program));
    let outcome = reference_with(&Machine::new(Arc::clone(&engine)), options, progress);
    (engine.counts(), matches!(outcome.coverage, Coverage::Complete(_)))
}

/// A check that was run, with its program, the work of its search, and a limit on worlds if it is endless.
pub(crate) type Run<'a> = (&'a hir::Check, Arc<Program>, Work, Option<u64>);

/// Searches checks a second time and adds up what runs.
pub(crate) fn record_checks(
    session: &Session,
    options: &CheckOptions,
    runs: Vec<Run<'_>>,
    reporter: &mut dyn Reporter,
) -> CoverageCollector {
    let mut collector = CoverageCollector::new(session);
    for (check, program, work, worlds_max) in runs {
        // It has the time that the check has left.
        let time = options.time.map(|time| time.saturating_sub(work.elapsed).max(GRACE));
        let mut search_options = Request::new(options, reporter).base;
        search_options.worlds_max = search_options.worlds_max.or(worlds_max);
        search_options.background.extend(implicit_no_fault(&program, check));
        search_options.budget.until = time.map(|time| Instant::now() + time);
        // A check that was stopped gets some counts, as does one that is out of time.
        if search_options.budget.is_interrupted() {
            search_options.budget.interrupt = Arc::default();
            search_options.budget.until = Some(Instant::now() + GRACE);
        }

        let mut progress = |stats: &Stats| {
            reporter.progress(&format!("{}: coverage", check.title), stats);
            Go::On
        };
        let search = || record(Arc::clone(&program), &search_options, &mut progress);
        let explored = search_options.budget.spend(search).ok();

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
