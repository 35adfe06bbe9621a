//! Callbacks for results as they come.

use crate::prove::ProofReport;
use crate::results::{CheckReport, TestReport};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use verdi_diagnostics::{Diagnostic, Files};
use verdi_explore::Stats;
use verdi_hir::hir::Check;

/// Receives progress and results while a command runs, and may interrupt it.
pub trait Reporter {
    /// A search is running. Called a few times per second at most.
    fn progress(&mut self, check: &str, stats: &Stats) {
        let _ = (check, stats);
    }

    /// Whether advice is worth its measurements.
    fn takes_advice(&self) -> bool {
        true
    }

    /// Whether anyone reads what a counterexample needs in order to fail.
    fn takes_reasons(&self) -> bool {
        true
    }

    /// Something that the user should know while a search runs.
    fn advise(&mut self, text: &str) {
        let _ = text;
    }

    /// Something else takes time.
    fn working(&mut self, on: &str) {
        let _ = on;
    }

    /// It goes on, and has come so far. Called once a second.
    fn still_working(&mut self, progress: &str) {
        let _ = progress;
    }

    /// Steps violate some invariants of a proof that goes on. The report has only their rows, and holds until
    /// the next call of [`Self::done`].
    fn blamed(&mut self, files: &Files, report: &ProofReport) {
        let _ = (files, report);
    }

    /// A search has ended.
    fn done(&mut self) {}

    /// A check has ended.
    fn checked(&mut self, report: &CheckReport) {
        let _ = report;
    }

    /// The checks of a declaration with `for` have ended.
    fn checked_table(&mut self, rows: &[(&Check, CheckReport)]) {
        rows.iter().for_each(|(_, report)| self.checked(report));
    }

    /// A test has ended.
    fn tested(&mut self, files: &Files, report: &TestReport) {
        let _ = (files, report);
    }

    /// A warning that only lowering or searching a check reveals.
    fn warn(&mut self, files: &Files, diagnostic: Diagnostic) {
        let _ = (files, diagnostic);
    }

    /// A flag that is set when the user asks to stop. What is undecided by then is inconclusive.
    fn interrupt(&self) -> Arc<AtomicBool> {
        Arc::default()
    }
}

/// Ignores everything.
#[derive(Clone, Copy, Debug, Default)]
pub struct SilentReporter;

impl Reporter for SilentReporter {}
