//! The budget and the progress of proofs.

use super::{ProofReport, ProofRow, ProofVerdict, ProveOptions};
use crate::limits::budget;
use crate::numbers::show_size;
use crate::reporter::Reporter;
use smol_str::SmolStr;
use std::cell::{Cell, RefCell};
use std::time::Duration;
use verdi_core::Span;
use verdi_diagnostics::Files;
use verdi_explore::{Stats, StopReason};
use verdi_hir::hir::NetworkId;
use verdi_logic::Findings;
use verdi_machine::platform::Instant;
use verdi_machine::{Budget, Meter, resident_bytes};
use verdi_prove::{Assumed, Obstacle, SmtSolver};

/// How often progress is shown.
const SHOW_EVERY: Duration = Duration::from_secs(1);

/// Follows the proofs of a command. Once it has stopped them, they stay stopped.
pub(super) struct Watch<'r> {
    reporter: RefCell<&'r mut dyn Reporter>,
    began: Instant,
    meter: Meter,
    shown_at: Cell<Instant>,
    /// What is being done.
    task: RefCell<String>,
    /// The proofs by hand that were checked for all arguments. One can take minutes, and many checks can need it.
    pub(super) checked: RefCell<Vec<Checked>>,
}

/// What was found of the proof of a system under a network, and the solvers that this rests on.
pub(super) struct Checked {
    pub(super) of: (Span, NetworkId, Option<Assumed>),
    pub(super) findings: Findings,
    pub(super) solvers: Vec<SmtSolver>,
}

impl<'r> Watch<'r> {
    /// The watch of `verdic prove`. Its time begins now.
    pub(super) fn of(options: &ProveOptions, reporter: &'r mut dyn Reporter) -> Self {
        Self::new(budget(options.time, options.memory, 1, reporter), reporter)
    }

    pub(super) fn new(budget: Budget, reporter: &'r mut dyn Reporter) -> Self {
        let began = Instant::now();
        Self {
            reporter: RefCell::new(reporter),
            began,
            meter: Meter::new(budget),
            shown_at: Cell::new(began),
            task: RefCell::default(),
            checked: RefCell::default(),
        }
    }

    /// Does something, and shows meanwhile what it is.
    pub(super) fn during<T>(&self, task: String, work: impl FnOnce() -> T) -> T {
        self.reporter.borrow_mut().working(&task);
        self.task.replace(task);
        let result = work();
        self.reporter.borrow_mut().done();
        result
    }

    /// Says at once that there will be no search, because the rest of the proof may still take minutes.
    pub(super) fn warn_of_size(&self) {
        self.reporter.borrow_mut().advise(
            "this system is too large for the search for supporting invariants. Only the written invariants \
             are tried, which can take minutes. `verdic check` does not need to translate the system",
        );
    }

    /// Shows a report with a row for each claim that a step violates. See [`Reporter::blamed`].
    pub(super) fn blame(&self, files: &Files, mut report: ProofReport, blamed: &[(SmolStr, Obstacle)]) {
        for (name, obstacle) in blamed.iter().cloned() {
            report
                .properties
                .push(ProofRow { name, verdict: ProofVerdict::Inconclusive(Some(obstacle.into())) });
        }
        self.reporter.borrow_mut().blamed(files, &report);
    }

    /// Changes what the next reports of progress say.
    pub(super) fn go_on_with(&self, task: String) {
        self.task.replace(task);
    }

    /// Whether to stop. It is cheap, and shows progress when that is due.
    pub(super) fn poll(&self) -> bool {
        let now = Instant::now();
        if now - self.shown_at.get() >= SHOW_EVERY {
            self.shown_at.set(now);
            let seconds = (now - self.began).as_secs();
            let progress = format!("{}: {seconds} s, {}", self.task.borrow(), show_size(resident_bytes()));
            self.reporter.borrow_mut().still_working(&progress);
        }
        self.meter.poll().is_err()
    }

    /// Whether the proofs were stopped so long ago.
    pub(super) fn is_overdue(&self, grace: Duration) -> bool {
        self.poll() && self.meter.is_overdue(grace)
    }

    /// Why the proofs were stopped, if they were.
    pub(super) fn stopped(&self) -> Option<StopReason> {
        self.meter.check().err().map(StopReason::from)
    }

    pub(super) fn budget(&self) -> &Budget {
        self.meter.budget()
    }
}

/// A search on behalf of a proof shows the progress of the proof.
impl Reporter for &Watch<'_> {
    fn progress(&mut self, _: &str, _: &Stats) {
        self.poll();
    }
}
