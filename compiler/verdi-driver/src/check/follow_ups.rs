//! Looks for what a pass may hide. `tick`, `time` and the search for hangs may withdraw the pass; the others
//! only warn.
//!
//! Follow-ups are extra searches. The search for threads that hang is in
//! `verdi-explore/src/liveness/hangs.rs`.

mod acquiring;
mod pass;
mod places;
mod threads;
mod tick;
mod time;

pub(crate) use pass::FollowUp;

use crate::notes::{GapNote, Note};
use crate::reporter::Reporter;
use crate::results::{CheckReport, Limit, Verdict};
use pass::is_pass;
use verdi_core::PropertyKind;
use verdi_diagnostics::Diagnostic;

/// Withdraws the verdicts that hold only up to a runtime error, unless the check expects one.
fn doubt_runs_with_errors(report: &mut CheckReport) {
    let is_surprise = report.rows.iter().any(|row| row.kind == Some(PropertyKind::NoFault) && !row.expected);
    if !is_surprise || !report.limits.contains(&Limit::RuntimeError) {
        return;
    }

    // Liveness is decided only if its goal comes before any error.
    for row in report.rows.iter_mut().filter(|row| !row.kind.is_some_and(PropertyKind::is_live)) {
        if matches!(row.verdict, Verdict::Bounded | Verdict::Unreached) {
            row.verdict = Verdict::Inconclusive;
            row.expected = false;
            row.reason = Some("some runs end early in a runtime error: see `no_fault`".to_owned());
        }
    }
}

impl FollowUp<'_> {
    /// Corrects the verdicts that rest on the length of a tick or on a timer that may never fire, and
    /// `deadlock free` if all threads hang. Returns the warning about a thread that hangs.
    pub(crate) fn revise(self, report: &mut CheckReport, reporter: &mut dyn Reporter) -> Option<Diagnostic> {
        doubt_runs_with_errors(report);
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
