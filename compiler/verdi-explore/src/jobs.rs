//! Numbered jobs that several threads share.

use crate::progress::Progress;
use crate::{Stats, StopReason};
use std::ops::{ControlFlow, Range};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread::ScopedJoinHandle;
use std::time::Duration;

/// How often the first thread checks whether the others are done.
const POLL_INTERVAL: Duration = Duration::from_micros(50);

/// Jobs by number. Threads take them in order; which thread does which job must make no difference to the results.
pub(crate) struct Jobs {
    next: AtomicU64,
    end: u64,
    /// Jobs after this one are not needed any more.
    last_needed: AtomicU64,
    halt: AtomicBool,
    /// The steps that all threads took so far, for progress reports.
    pub(crate) steps: AtomicU64,
}

impl Jobs {
    pub(crate) fn new(numbers: Range<u64>) -> Self {
        Self {
            next: AtomicU64::new(numbers.start),
            end: numbers.end,
            last_needed: AtomicU64::new(u64::MAX),
            halt: AtomicBool::new(false),
            steps: AtomicU64::new(0),
        }
    }

    /// The next job, if there is one to do.
    fn next(&self) -> Option<u64> {
        if self.halt.load(Ordering::Relaxed) {
            return None;
        }
        let job = self.next.fetch_add(1, Ordering::Relaxed);
        (job < self.end && job <= self.last_needed.load(Ordering::Relaxed)).then_some(job)
    }

    /// Skips all jobs after this one.
    pub(crate) fn end_after(&self, job: u64) {
        self.last_needed.fetch_min(job, Ordering::Relaxed);
    }

    /// Does the jobs, with a thread for each worker. Returns their results in the order of their numbers, and why they were stopped
    /// early, if they were. `work` has to call its last argument often, and to return once that is false. `stats` makes a report from
    /// the number of steps.
    pub(crate) fn run<W: Send, T: Send>(
        &self,
        workers: &mut [W],
        work: impl Fn(&mut W, u64, &mut dyn FnMut() -> bool) -> T + Sync,
        progress: &mut Progress<'_>,
        stats: impl Fn(u64) -> Stats,
    ) -> (Vec<T>, Option<StopReason>) {
        let finished = Mutex::new(Vec::new());
        let take_jobs = |worker: &mut W, poll: &mut dyn FnMut() -> bool| {
            while let Some(job) = self.next() {
                let result = work(worker, job, poll);
                finished.lock().unwrap_or_else(PoisonError::into_inner).push((job, result));
            }
        };
        let stopped = self.on_threads(workers.iter_mut(), take_jobs, progress, stats);
        let mut finished: Vec<(u64, T)> = finished.into_inner().unwrap_or_else(PoisonError::into_inner);
        finished.sort_by_key(|(job, _)| *job);
        (finished.into_iter().map(|(_, result)| result).collect(), stopped)
    }

    /// Runs `work` on each worker in a thread of its own, and returns why it was stopped early, if it was.
    fn on_threads<W: Send>(
        &self,
        workers: impl IntoIterator<Item = W>,
        work: impl Fn(W, &mut dyn FnMut() -> bool) + Sync,
        progress: &mut Progress<'_>,
        stats: impl Fn(u64) -> Stats,
    ) -> Option<StopReason> {
        let mut stopped = None;
        let mut poll = || {
            if let ControlFlow::Break(reason) = progress.tick(|| stats(self.steps.load(Ordering::Relaxed))) {
                stopped = Some(reason);
                self.halt.store(true, Ordering::Relaxed);
            }
            stopped.is_none()
        };
        let mut workers = workers.into_iter();
        let first = workers.next()?;
        let others: Vec<W> = workers.collect();
        let work = &work;
        std::thread::scope(|scope| {
            let spawn = |worker| {
                scope.spawn(move || {
                    self.halt_on_panic(|| work(worker, &mut || !self.halt.load(Ordering::Relaxed)))
                })
            };
            let threads: Vec<_> = others.into_iter().map(spawn).collect();
            let own = self.halt_on_panic(|| work(first, &mut poll));
            // Only this thread checks the time.
            while !threads.iter().all(ScopedJoinHandle::is_finished) && poll() {
                std::thread::sleep(POLL_INTERVAL);
            }
            let ends = threads.into_iter().map(|thread| thread.join().flatten());
            ends.fold(own, Result::and).unwrap_or_else(|panic| resume_unwind(panic));
        });
        stopped
    }

    /// Stops the other threads if one unwinds, as it does when its [`Budget`](verdi_machine::Budget) is used up.
    fn halt_on_panic(&self, work: impl FnOnce()) -> std::thread::Result<()> {
        catch_unwind(AssertUnwindSafe(work)).inspect_err(|_| self.halt.store(true, Ordering::Relaxed))
    }
}
