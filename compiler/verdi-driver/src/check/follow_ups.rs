//! Looks for what a pass may hide. `tick`, `time` and the search for hangs may withdraw the pass; the others
//! only warn.
//!
//! Follow-ups are extra searches. The search for threads that hang is in
//! `verdi-explore/src/liveness/hangs.rs`.

mod acquiring;
mod places;
mod threads;
mod tick;
mod time;

pub(in crate::check) use time::restarted_timers;

use crate::check::request::Request;
use crate::check::search::SearchResult;
use crate::notes::{GapNote, Note};
use crate::reporter::Reporter;
use crate::results::{CheckReport, Row, Verdict};
use crate::session::Session;
use verdi_diagnostics::Diagnostic;
use verdi_hir::{hir, lower};

/// A check whose search has ended.
#[derive(Clone, Copy)]
pub(crate) struct FollowUp<'a> {
    pub(crate) session: &'a Session,
    pub(crate) check: &'a hir::Check,
    pub(crate) lowering: &'a lower::Options,
    pub(crate) request: &'a Request,
    pub(crate) result: &'a SearchResult,
}

impl FollowUp<'_> {
    /// Corrects the verdicts that rest on the length of a tick or on a timer that may never fire, and
    /// `deadlock free` if all threads hang. Returns the warning about a thread that hangs.
    pub(crate) fn revise(self, report: &mut CheckReport, reporter: &mut dyn Reporter) -> Option<Diagnostic> {
        self.try_shorter_ticks(report);
        self.doubt_restarts(report);
        self.doubt_restarts_while_settling(report);
        let hang = self.hang(report, reporter);

        // These notes say what a pass has not tested.
        if !report.rows.iter().any(|row| row.verdict.is_pass()) {
            report.notes.retain(|note| !matches!(note, Note::Gap(GapNote::NeverHappened { .. })));
        }
        hang
    }

    /// The warnings about the passes of a report.
    pub(crate) fn warnings(self, report: &CheckReport) -> Vec<Diagnostic> {
        if !report.rows.iter().any(is_pass) {
            return Vec::new();
        }
        self.lost_loops()
    }
}

/// Whether a complete search has found no violation.
fn is_pass(row: &Row) -> bool {
    matches!(row.verdict, Verdict::Exhaustive | Verdict::Bounded)
}

/// Makes a verdict inconclusive.
fn withdraw(row: &mut Row, reason: String) {
    row.verdict = Verdict::Inconclusive;
    row.expected = false;
    row.reason = Some(reason);
}
