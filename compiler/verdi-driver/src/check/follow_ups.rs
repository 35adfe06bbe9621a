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
use crate::results::CheckReport;
use pass::is_pass;
use verdi_diagnostics::Diagnostic;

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
