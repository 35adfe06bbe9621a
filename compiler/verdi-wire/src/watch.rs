//! Why work ends early, and the progress that is shown until then.

use crate::rules::NodeId;
use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use verdi_driver::Reporter;
use verdi_machine::Exhausted;

/// Shows the progress of a drive, and the warnings that cannot wait for its report.
pub trait DriveReporter: Reporter {
    /// Shows at once that data may be lost, or has not been restored.
    fn warn_of_data(&mut self, text: &str);
}

/// Why a run has not come to its end.
#[derive(Debug)]
pub(crate) enum Halt {
    /// The program has done what the model does not.
    Differs(Sides),
    /// The program has done nothing yet, or has not waited long enough.
    Undecided(Sides),
    Stopped(Exhausted),
    /// A process, a server or the mapping is unusable.
    Failed(anyhow::Error),
}

/// What the model and the program do at the same point.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sides {
    pub(crate) model: String,
    pub(crate) program: String,
    /// The last requests that no rule has matched.
    pub(crate) passed: Vec<String>,
    /// If a process is silent: the likely causes.
    pub(crate) causes: Vec<String>,
    /// The process whose request is missing, or is one too many.
    pub(crate) process: Option<NodeId>,
    pub(crate) rest: Option<Box<Rest>>,
}

/// The names of the calls that a process has left to make, from a difference on.
#[derive(Clone, Debug)]
pub(crate) struct Rest {
    pub(crate) model: Vec<String>,
    pub(crate) program: Vec<String>,
}

impl From<anyhow::Error> for Halt {
    fn from(error: anyhow::Error) -> Self {
        Self::Failed(error)
    }
}

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// Looks after the clock and the user while others work or wait.
pub(crate) struct Watch<'r> {
    reporter: RefCell<&'r mut dyn DriveReporter>,
    interrupt: Arc<AtomicBool>,
    pub(crate) until: Cell<Option<Instant>>,
    /// What the command has done so far.
    pub(crate) status: RefCell<String>,
    shown: RefCell<String>,
    shown_at: Cell<Instant>,
}

impl<'r> Watch<'r> {
    pub(crate) fn new(reporter: &'r mut dyn DriveReporter, time: Option<Duration>) -> Self {
        Self {
            interrupt: reporter.interrupt(),
            reporter: RefCell::new(reporter),
            until: Cell::new(time.map(|time| Instant::now() + time)),
            status: RefCell::default(),
            shown: RefCell::default(),
            shown_at: Cell::new(Instant::now()),
        }
    }

    /// Called often. `detail` says what takes the time.
    pub(crate) fn tick(&self, detail: impl FnOnce() -> String) -> Result<(), Halt> {
        let now = Instant::now();
        if self.interrupt.load(Ordering::Relaxed) {
            return Err(Halt::Stopped(Exhausted::Interrupted));
        }
        if self.until.get().is_some_and(|until| now >= until) {
            return Err(Halt::Stopped(Exhausted::Time));
        }
        if now >= self.shown_at.get() + PROGRESS_INTERVAL {
            self.shown_at.set(now);
            let parts = [self.status.borrow().clone(), detail()];
            let parts: Vec<String> = parts.into_iter().filter(|part| !part.is_empty()).collect();
            let text = parts.join(", ");
            if !text.is_empty() && self.shown.replace(text.clone()) != text {
                self.reporter.borrow_mut().still_working(&text);
            }
        }
        Ok(())
    }

    pub(crate) fn warn(&self, text: &str) {
        self.reporter.borrow_mut().warn_of_data(text);
    }

    pub(crate) fn advise(&self, text: &str) {
        self.reporter.borrow_mut().advise(text);
    }
}

impl Drop for Watch<'_> {
    fn drop(&mut self) {
        self.reporter.get_mut().done();
    }
}
