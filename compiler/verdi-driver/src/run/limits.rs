//! The limits on the time and the memory of a random run.

use crate::memory::resident_limit;
use crate::options::CheckOptions;
use std::time::{Duration, Instant};
use verdi_machine::resident_bytes;

/// The time between two readings of the resident size.
const READ_INTERVAL: Duration = Duration::from_millis(1);

/// Watches a run. Its trace grows with each step.
pub(super) struct RunLimits<'a> {
    until: Option<Instant>,
    resident_max: Option<u64>,
    last_read: Instant,
    is_interrupted: &'a dyn Fn() -> bool,
}

impl<'a> RunLimits<'a> {
    pub(super) fn new(options: &CheckOptions, is_interrupted: &'a dyn Fn() -> bool) -> Self {
        // The trace gets half of what is left: its text may take as much again.
        let resident_max =
            resident_limit(options.memory, 1).map(|limit| limit.bytes.midpoint(resident_bytes()));
        Self { until: options.begin().until, resident_max, last_read: Instant::now(), is_interrupted }
    }

    /// What has happened to the run, if it has to stop.
    pub(super) fn reached(&mut self) -> Option<&'static str> {
        let now = Instant::now();
        if (self.is_interrupted)() {
            return Some("was interrupted");
        }
        if self.until.is_some_and(|until| now > until) {
            return Some("reached the time limit");
        }
        if now - self.last_read < READ_INTERVAL {
            return None;
        }
        self.last_read = now;
        self.resident_max.is_some_and(|max| resident_bytes() > max).then_some("reached the memory limit")
    }
}
