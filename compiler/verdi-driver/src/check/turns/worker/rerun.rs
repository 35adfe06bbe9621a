//! Pauses a search without a thread: it is run again from its start, with at least twice the work.
//!
//! The search is deterministic. So the caller is told only of the work that it has granted, and sees the
//! pauses and the outcome that it would see with a thread.

use crate::check::search::{ZoneOutcome, ZoneSearch};
use verdi_explore::StopReason;
use verdi_zones::Progress;

/// A paused search.
pub(super) struct Paused {
    search: ZoneSearch,
    /// The total work at which the search pauses.
    until: u64,
    /// The points at which the longest run could have paused.
    pauses: Vec<Progress>,
    /// The outcome of that run, if it has ended by itself.
    outcome: Option<ZoneOutcome>,
}

impl Paused {
    /// Begins a search that pauses after some work.
    pub(super) fn start(search: ZoneSearch, until: u64) -> Option<Self> {
        let mut paused = Self { search, until, pauses: Vec::new(), outcome: None };
        paused.resume(until);
        Some(paused)
    }

    /// Lets the search go on until it has done some work in all.
    pub(super) fn resume(&mut self, until: u64) {
        self.until = until;
        if self.outcome.is_some() || self.next_pause().is_some() {
            return;
        }

        let work = until.max(self.pauses.last().map_or(0, |last| 2 * last.work));
        self.pauses.clear();
        let outcome = self.run(work, StopReason::Interrupted);
        self.outcome = self.pauses.last().is_none_or(|last| last.work < work).then_some(outcome);
    }

    /// `None` if the search ends first.
    pub(super) fn next_pause(&self) -> Option<Progress> {
        self.pauses.iter().find(|pause| pause.work >= self.until).copied()
    }

    pub(super) fn stop(mut self, reason: StopReason) -> ZoneOutcome {
        let ended = self.outcome.take().filter(|_| self.next_pause().is_none());
        ended.unwrap_or_else(|| self.run(self.until, reason))
    }

    /// Searches from the start. `reason` stops the search after some work.
    fn run(&mut self, work: u64, reason: StopReason) -> ZoneOutcome {
        self.search.run(&mut |progress: Progress| {
            self.pauses.push(progress);
            if progress.work < work { Ok(()) } else { Err(reason) }
        })
    }
}
