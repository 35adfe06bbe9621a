//! Makes the search with zones resumable: it has its own thread, which runs only while the caller waits.

use crate::check::search::{ZoneOutcome, ZoneSearch};
use crate::internal::STACK_BYTES;
use std::panic::resume_unwind;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use verdi_explore::{Stats, StopReason};
use verdi_zones::Progress;

/// The most work between two pauses.
const WORK_PER_GRANT: u64 = 20_000_000;

/// The time between two reports of progress.
const REPORT_INTERVAL: Duration = Duration::from_millis(250);

/// A search with zones that does as much work as it is granted.
pub(super) struct Worker {
    search: ZoneSearch,
    thread: Option<Thread>,
    outcome: Option<ZoneOutcome>,
    /// How far the search had come at its last pause.
    progress: Progress,
    created: Instant,
    last_report: Instant,
}

/// A paused search. It ends if this is dropped.
struct Thread {
    /// The total work at which the search pauses next, or why it has to stop.
    grants: Sender<Result<u64, StopReason>>,
    pauses: Receiver<Progress>,
    handle: JoinHandle<ZoneOutcome>,
}

impl Worker {
    /// Nothing is prepared until the search gets work.
    pub(super) fn new(search: ZoneSearch) -> Self {
        let now = Instant::now();
        Self {
            search,
            thread: None,
            outcome: None,
            progress: Progress::default(),
            created: now,
            last_report: now,
        }
    }

    pub(super) fn has_begun(&self) -> bool {
        self.thread.is_some() || self.outcome.is_some()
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
        match &self.thread {
            Some(thread) => thread.grant(Ok(until)),
            None => self.thread = Thread::spawn(self.search.clone(), until),
        }
        match self.thread.as_ref().and_then(|thread| thread.pauses.recv().ok()) {
            Some(progress) => self.progress = progress,
            // The search has ended, or there was no room for its stack.
            None => self.outcome = Some(self.finish(StopReason::Memory)),
        }
    }

    /// Takes the outcome. `reason` stops the search if it has not ended.
    pub(super) fn finish(&mut self, reason: StopReason) -> ZoneOutcome {
        match self.thread.take() {
            Some(thread) => thread.stop(reason),
            None => self.outcome.take().unwrap_or_else(|| self.search.stopped(reason)),
        }
    }
}

impl Thread {
    /// Begins a search that pauses after some work.
    fn spawn(search: ZoneSearch, until: u64) -> Option<Self> {
        let (grants, granted) = mpsc::channel::<Result<u64, StopReason>>();
        let (pause, pauses) = mpsc::channel();
        let run = move || {
            let mut grant: Result<u64, StopReason> = Ok(until);
            search.run(&mut |progress: Progress| {
                if progress.work >= grant? {
                    let next = pause.send(progress).ok().and_then(|()| granted.recv().ok());
                    grant = next.unwrap_or(Err(StopReason::Interrupted));
                }
                grant.map(|_| ())
            })
        };

        let handle = thread::Builder::new().name("zones".into()).stack_size(STACK_BYTES).spawn(run).ok()?;
        Some(Self { grants, pauses, handle })
    }

    fn grant(&self, grant: Result<u64, StopReason>) {
        // A search that has ended needs none.
        let _ = self.grants.send(grant);
    }

    fn stop(self, reason: StopReason) -> ZoneOutcome {
        self.grant(Err(reason));
        self.handle.join().unwrap_or_else(|panic| resume_unwind(panic))
    }
}
