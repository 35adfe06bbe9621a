//! Makes the search with zones resumable.

#[cfg(target_family = "wasm")]
mod rerun;
#[cfg(not(target_family = "wasm"))]
mod thread;

use crate::check::search::{ZoneOutcome, ZoneSearch};
#[cfg(target_family = "wasm")]
use rerun::Paused;
use std::time::Duration;
#[cfg(not(target_family = "wasm"))]
use thread::Paused;
use verdi_explore::{Stats, StopReason};
use verdi_machine::platform::Instant;
use verdi_zones::Progress;

/// The most work between two pauses.
const WORK_PER_GRANT: u64 = 20_000_000;

/// The time between two reports of progress.
const REPORT_INTERVAL: Duration = Duration::from_millis(250);

/// A search with zones that does as much work as it is granted.
pub(super) struct Worker {
    search: ZoneSearch,
    paused: Option<Paused>,
    outcome: Option<ZoneOutcome>,
    /// How far the search had come at its last pause.
    progress: Progress,
    created: Instant,
    last_report: Instant,
}

impl Worker {
    /// Nothing is prepared until the search gets work.
    pub(super) fn new(search: ZoneSearch) -> Self {
        let now = Instant::now();
        Self {
            search,
            paused: None,
            outcome: None,
            progress: Progress::default(),
            created: now,
            last_report: now,
        }
    }

    pub(super) fn has_begun(&self) -> bool {
        self.paused.is_some() || self.outcome.is_some()
    }

    /// `None` unless the search has ended.
    pub(super) fn outcome(&self) -> Option<&ZoneOutcome> {
        self.outcome.as_ref()
    }

    /// Runs the search until it ends, has done some work in all, or takes up more than some bytes.
    pub(super) fn run_until(&mut self, work: u64, bytes_max: u64, report: &mut dyn FnMut(Stats)) {
        while self.outcome.is_none() && self.progress.work < work && self.progress.bytes <= bytes_max {
            self.advance(work.min(self.progress.work + WORK_PER_GRANT));

            if self.last_report.elapsed() >= REPORT_INTERVAL {
                self.last_report = Instant::now();
                report(Stats {
                    distinct: self.progress.zones.into(),
                    transitions: self.progress.steps.into(),
                    bytes: self.progress.bytes,
                    counts_zones: true,
                    elapsed: self.created.elapsed(),
                    ..Stats::default()
                });
            }
        }
    }

    /// Runs the search up to its next pause.
    fn advance(&mut self, until: u64) {
        match &mut self.paused {
            Some(paused) => paused.resume(until),
            None => self.paused = Paused::start(self.search.clone(), until),
        }
        match self.paused.as_ref().and_then(Paused::next_pause) {
            Some(progress) => self.progress = progress,
            // The search has ended, or there was no room for its stack.
            None => self.outcome = Some(self.finish(StopReason::Memory)),
        }
    }

    /// Takes the outcome. `reason` stops the search if it has not ended.
    pub(super) fn finish(&mut self, reason: StopReason) -> ZoneOutcome {
        match self.paused.take() {
            Some(paused) => paused.stop(reason),
            None => self.outcome.take().unwrap_or_else(|| self.search.stopped(reason)),
        }
    }
}
