//! What the user sees of rounds while the main search runs.

use super::findings::Findings;
use crate::notes::AddedBound;
use crate::reporter::{ProgressHook, Reporter};
use std::cell::RefCell;
use verdi_explore::Stats;

/// What rounds have shown so far, as clauses.
#[derive(Default)]
pub(super) struct Status(RefCell<Vec<String>>);

impl Status {
    pub(super) fn update(&self, findings: &Findings<'_>) {
        let mut clauses = Vec::new();
        for id in findings.with_run() {
            let property = &findings.program.properties[id];
            if !property.kind.is_reach() {
                clauses.push(format!("`{}` is violated", property.name));
            }
        }

        if let Some(bounds) = findings.searched_within() {
            let other = if clauses.is_empty() { "" } else { "other " };
            clauses.push(format!("no {other}violation with {}", AddedBound::amounts(bounds)));
        }
        self.0.replace(clauses);
    }

    /// A reporter that adds the status to the titles of progress reports.
    pub(super) fn shown_by<'a>(&'a self, inner: &'a mut dyn Reporter) -> impl Reporter + 'a {
        ProgressHook::new(inner, |inner, check, stats| match self.0.borrow().as_slice() {
            [] => inner.progress(check, stats),
            clauses => inner.progress(&format!("{check} (so far, {})", clauses.join("; ")), stats),
        })
    }
}

/// The reporter of a round. It only passes on that work goes on.
pub(super) struct Heartbeat<'a>(pub(super) &'a mut dyn FnMut());

impl Reporter for Heartbeat<'_> {
    fn progress(&mut self, _: &str, _: &Stats) {
        (self.0)();
    }

    fn takes_advice(&self) -> bool {
        false
    }
}
