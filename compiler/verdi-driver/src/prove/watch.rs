//! Limits on time and memory, Ctrl-C, and the progress of proofs.

use super::ProveOptions;
use crate::internal::STACK_BYTES;
use crate::memory::{default_limit, show_size};
use crate::options::CheckOptions;
use crate::reporter::Reporter;
use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};
use verdi_explore::StopReason;
use verdi_machine::resident_bytes;

/// How often the limits are looked at.
const LOOK_EVERY: Duration = Duration::from_millis(2);
/// How often progress is shown.
const SHOW_EVERY: Duration = Duration::from_secs(1);

/// Follows the proofs of a command. Once it has stopped them, they stay stopped.
pub(super) struct Watch<'r> {
    reporter: RefCell<&'r mut dyn Reporter>,
    began: Instant,
    until: Option<Instant>,
    memory_max: u64,
    looked_at: Cell<Option<Instant>>,
    shown_at: Cell<Instant>,
    /// What is being done.
    task: RefCell<String>,
    stopped: Cell<Option<(StopReason, Instant)>>,
    /// The proofs by hand that were checked for all arguments. One can take minutes, and many checks can need it.
    pub(super) checked: RefCell<Vec<super::by_hand::Checked>>,
}

impl<'r> Watch<'r> {
    /// The time of the options begins now.
    pub(super) fn new(options: &ProveOptions, reporter: &'r mut dyn Reporter) -> Self {
        let began = Instant::now();
        Self {
            reporter: RefCell::new(reporter),
            began,
            until: options.time.map(|time| began + time),
            memory_max: options.memory.unwrap_or_else(default_memory),
            looked_at: Cell::new(None),
            shown_at: Cell::new(began),
            task: RefCell::default(),
            stopped: Cell::new(None),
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

    /// Changes what the next reports of progress say.
    pub(super) fn go_on_with(&self, task: String) {
        self.task.replace(task);
    }

    /// Whether to stop. It is cheap, and shows progress when that is due.
    pub(super) fn poll(&self) -> bool {
        let now = Instant::now();
        if self.stopped.get().is_none() && self.looked_at.get().is_none_or(|at| now - at >= LOOK_EVERY) {
            self.looked_at.set(Some(now));
            self.stopped.set(self.look(now).map(|reason| (reason, now)));
        }
        self.stopped.get().is_some()
    }

    /// The same, however recently the limits were looked at.
    pub(super) fn poll_now(&self) -> bool {
        self.looked_at.set(None);
        self.poll()
    }

    fn look(&self, now: Instant) -> Option<StopReason> {
        let (mut reporter, bytes) = (self.reporter.borrow_mut(), resident_bytes());
        if now - self.shown_at.get() >= SHOW_EVERY {
            self.shown_at.set(now);
            let seconds = (now - self.began).as_secs();
            reporter.still_working(&format!("{}: {seconds} s, {}", self.task.borrow(), show_size(bytes)));
        }
        if reporter.stop() {
            Some(StopReason::Interrupted)
        } else if self.until.is_some_and(|until| now >= until) {
            Some(StopReason::Time)
        } else {
            (bytes > self.memory_max).then_some(StopReason::Memory)
        }
    }

    /// Whether the proofs were stopped so long ago.
    pub(super) fn is_overdue(&self, grace: Duration) -> bool {
        self.poll() && self.stopped.get().is_some_and(|(_, at)| at.elapsed() >= grace)
    }

    /// Why the proofs were stopped, if they were.
    pub(super) fn stopped(&self) -> Option<StopReason> {
        self.stopped.get().map(|(reason, _)| reason)
    }

    /// The same limits for a search.
    pub(super) fn limits(&self) -> CheckOptions {
        CheckOptions { until: self.until, memory: Some(self.memory_max), ..CheckOptions::default() }
    }
}

/// The default limit of searches, besides what the process has already. Under `ulimit -v` it is at most a third of the address space that the
/// stack leaves, because the allocator reserves more than it uses.
fn default_memory() -> u64 {
    let limits = std::fs::read_to_string("/proc/self/limits").unwrap_or_default();
    let line = limits.lines().find_map(|line| line.strip_prefix("Max address space"));
    let cap = line.and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok());
    let within_cap = cap.map_or(u64::MAX, |cap| cap.saturating_sub(STACK_BYTES as u64) / 3);
    within_cap.min(default_limit() + resident_bytes())
}

/// A search on behalf of a proof stops with it, and shows nothing of its own.
impl Reporter for &Watch<'_> {
    fn stop(&self) -> bool {
        self.poll()
    }
}
