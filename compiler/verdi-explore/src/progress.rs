//! The clock of a search: elapsed time, progress reports, and the limits on time and memory.

use crate::memory::MemoryGauge;
use crate::{Options, Phase, Stats, StopReason};
use std::ops::ControlFlow;
use std::time::Duration;
use verdi_machine::Budget;
use verdi_machine::platform::Instant;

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

/// How long a search that is out of time or was interrupted may go on to make use of what it has.
pub const GRACE: Duration = Duration::from_millis(400);

/// The maximum number of ticks between two readings of the clock. Reading it costs as much as a cheap step.
const TICKS_MAX: u32 = 128;

/// The time between two readings that ticks aim at.
const READ_INTERVAL: Duration = Duration::from_millis(1);

/// The units of work until the next reading of the clock, at most `max`, if the last `units` took some time.
pub(crate) fn next_stride(units: u32, took: Duration, max: u32) -> u32 {
    if took <= READ_INTERVAL {
        return (2 * units).min(max);
    }
    (u128::from(units) * READ_INTERVAL.as_nanos() / took.as_nanos()).max(1) as u32
}

/// Counts units of work, and reads the clock now and then.
pub(crate) struct Progress<'a> {
    callback: &'a mut dyn FnMut(&Stats) -> Go,
    started: Instant,
    /// The time that earlier parts of a resumed search took.
    earlier: Duration,
    last_report: Instant,
    /// The least time between two reports.
    pub(crate) interval: Duration,
    budget: Budget,
    memory: Option<MemoryGauge>,
    /// Whether the user or the callback had asked to stop at the last report.
    is_interrupted: bool,
    phase: Phase,
    /// The last report, and whether later ones repeat it.
    reported: Stats,
    is_aside: bool,
    /// The number of ticks until the next reading, and between two readings.
    ticks_left: u32,
    ticks_per_read: u32,
    last_read: Instant,
}

impl<'a> Progress<'a> {
    pub(crate) fn new(options: &Options, callback: &'a mut dyn FnMut(&Stats) -> Go) -> Self {
        let now = Instant::now();
        Self {
            callback,
            started: now,
            earlier: Duration::ZERO,
            last_report: now,
            interval: REPORT_INTERVAL,
            budget: options.budget.clone(),
            memory: options.budget.memory.map(MemoryGauge::new),
            is_interrupted: false,
            reported: Stats::default(),
            is_aside: false,
            phase: Phase::Search,
            ticks_left: 0,
            ticks_per_read: 1,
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

    /// Begins another search, with what reports say it is doing. If the earlier one was interrupted, it has the time until the next report.
    pub(crate) fn begin_phase(&mut self, phase: Phase) {
        (self.phase, self.is_interrupted) = (phase, false);
        self.memory.iter_mut().for_each(MemoryGauge::restart);
    }

    /// Gives work that follows a search its [`GRACE`], if the search was out of time or interrupted.
    pub(crate) fn grant_grace(&mut self, stopped: Option<StopReason>) {
        if matches!(stopped, Some(StopReason::Time | StopReason::Interrupted)) {
            self.budget.until = Some(Instant::now() + GRACE);
            self.interval = Duration::MAX;
        }
        self.begin_phase(self.phase);
    }

    /// Runs a search whose counts are of no interest to the user. Its reports repeat the last one.
    pub(crate) fn aside<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        let before = std::mem::replace(&mut self.is_aside, true);
        let result = work(self);
        self.is_aside = before;
        result
    }

    /// Does some work in two thirds of the time that is left, so that other work can follow if it fails.
    pub(crate) fn leaving_time<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        let (now, until) = (Instant::now(), self.budget.until);
        self.budget.until = until.map(|until| now + until.saturating_duration_since(now) / 3 * 2);
        let result = work(self);
        self.budget.until = until;
        result
    }

    /// Sets how many bytes of the search grow in place or in small pieces, and so need no room to double, and whether it needs room to be saved.
    pub(crate) fn set_steady_bytes(&mut self, bytes: u64, is_saved: bool) {
        self.memory.iter_mut().for_each(|memory| (memory.steady, memory.is_saved) = (bytes, is_saved));
    }

    /// How many of some more bytes the process has room for.
    pub(crate) fn room_for(&mut self, bytes: u64) -> u64 {
        self.memory.as_mut().map_or(bytes, |memory| memory.room(bytes).min(bytes))
    }

    /// Counts a unit of work.
    #[inline]
    pub(crate) fn tick(&mut self, stats: impl FnOnce() -> Stats) -> ControlFlow<StopReason> {
        if self.ticks_left > 0 {
            self.ticks_left -= 1;
            return ControlFlow::Continue(());
        }
        self.rewind();
        self.check(stats).map_or(ControlFlow::Continue(()), ControlFlow::Break)
    }

    /// Counts a unit of work that changes no statistics.
    #[inline]
    pub(crate) fn poll(&mut self) -> ControlFlow<StopReason> {
        if self.ticks_left > 0 {
            self.ticks_left -= 1;
            return ControlFlow::Continue(());
        }
        self.rewind();
        let reported = self.reported;
        self.check(|| reported).map_or(ControlFlow::Continue(()), ControlFlow::Break)
    }

    /// Sets the number of ticks until the next reading.
    #[cold]
    fn rewind(&mut self) {
        let now = Instant::now();
        self.ticks_per_read = next_stride(self.ticks_per_read, now - self.last_read, TICKS_MAX);
        (self.ticks_left, self.last_read) = (self.ticks_per_read - 1, now);
    }

    /// Reads the clock. Returns why the search has to stop, if it has to; reports progress if a report is
    /// due.
    pub(crate) fn check(&mut self, stats: impl FnOnce() -> Stats) -> Option<StopReason> {
        let now = Instant::now();
        if now - self.last_report >= self.interval && !self.is_aside {
            self.reported = stats();
        }
        let is_full = |memory: &mut MemoryGauge| memory.is_full(now);
        self.check_at(now).or_else(|| self.memory.as_mut().is_some_and(is_full).then_some(StopReason::Memory))
    }

    /// The same, but without the memory, and a report repeats the last one. Once there is a reason, all later checks of this phase have it.
    pub(crate) fn check_time(&mut self) -> Option<StopReason> {
        self.check_at(Instant::now())
    }

    fn check_at(&mut self, now: Instant) -> Option<StopReason> {
        if self.budget.is_late(now) {
            return Some(StopReason::Time);
        }
        if now - self.last_report >= self.interval && !self.is_interrupted {
            self.last_report = now;
            let bytes = self.reported.bytes.max(self.memory.as_ref().map_or(0, |memory| memory.resident));
            let stats = Stats { elapsed: self.elapsed(), phase: self.phase, bytes, ..self.reported };
            self.is_interrupted = (self.callback)(&stats) == Go::Stop || self.budget.is_interrupted();
        }
        self.is_interrupted.then_some(StopReason::Interrupted)
    }
}
