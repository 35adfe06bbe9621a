//! The clock of a search: elapsed time, progress reports, time limits.

use crate::{Phase, Stats, StopReason};
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

/// The answer of a progress callback.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Go {
    /// Continue.
    On,
    /// Stop. The outcome says that the search was interrupted.
    Stop,
}

/// The time between two reports.
pub(crate) const REPORT_INTERVAL: Duration = Duration::from_millis(250);

/// The maximum number of ticks between two readings of the clock. Reading it costs as much as a cheap step.
const TICKS_MAX: u32 = 128;

/// The time between two readings that ticks aim at.
const READ_INTERVAL: Duration = Duration::from_millis(1);

/// Counts units of work, and reads the clock now and then.
pub(crate) struct Progress<'a> {
    callback: &'a mut dyn FnMut(&Stats) -> Go,
    started: Instant,
    /// The time that earlier parts of a resumed search took.
    earlier: Duration,
    last_report: Instant,
    /// The least time between two reports.
    pub(crate) interval: Duration,
    until: Option<Instant>,
    phase: Phase,
    /// The number of ticks until the next reading, and between two readings.
    ticks_left: u32,
    ticks_per_read: u32,
    last_read: Instant,
}

impl<'a> Progress<'a> {
    pub(crate) fn new(until: Option<Instant>, callback: &'a mut dyn FnMut(&Stats) -> Go) -> Self {
        let now = Instant::now();
        Self {
            callback,
            started: now,
            earlier: Duration::ZERO,
            last_report: now,
            interval: REPORT_INTERVAL,
            until,
            phase: Phase::Search,
            ticks_left: 0,
            ticks_per_read: 0,
            last_read: now,
        }
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.earlier + self.started.elapsed()
    }

    /// Adds the time that earlier parts of the search took.
    pub(crate) fn add_elapsed(&mut self, earlier: Duration) {
        self.earlier = earlier;
    }

    /// Sets what the next reports say the search is doing.
    pub(crate) fn set_phase(&mut self, phase: Phase) {
        self.phase = phase;
    }

    /// Counts a unit of work.
    pub(crate) fn tick(&mut self, stats: impl FnOnce() -> Stats) -> ControlFlow<StopReason> {
        if self.ticks_left > 0 {
            self.ticks_left -= 1;
            return ControlFlow::Continue(());
        }
        let now = Instant::now();
        self.ticks_per_read = if now - self.last_read > READ_INTERVAL {
            self.ticks_per_read / 2
        } else {
            (2 * self.ticks_per_read + 1).min(TICKS_MAX)
        };
        (self.ticks_left, self.last_read) = (self.ticks_per_read, now);
        match self.check(stats) {
            None => ControlFlow::Continue(()),
            Some(reason) => ControlFlow::Break(reason),
        }
    }

    /// Reads the clock. Returns why the search has to stop, if it has to; reports progress if a report is
    /// due.
    pub(crate) fn check(&mut self, stats: impl FnOnce() -> Stats) -> Option<StopReason> {
        let now = Instant::now();
        if self.until.is_some_and(|until| now > until) {
            return Some(StopReason::Time);
        }
        if now - self.last_report < self.interval {
            return None;
        }
        self.last_report = now;
        let stats = Stats { elapsed: self.elapsed(), phase: self.phase, ..stats() };
        match (self.callback)(&stats) {
            Go::On => None,
            Go::Stop => Some(StopReason::Interrupted),
        }
    }
}
