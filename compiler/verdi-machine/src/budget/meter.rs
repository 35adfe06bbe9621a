//! Measures work against its budget.

use super::{Budget, Exhausted};
use crate::platform::Instant;
use crate::resident_bytes;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

/// The least time between two readings of the resident size.
const INTERVAL: Duration = Duration::from_millis(1);

/// The memory that work may take in any case: the process may exceed a small limit before it begins.
const BYTES_MIN: u64 = 8 << 20;

/// Smaller allocations are left to the next reading.
const RESERVED_MIN: usize = 1 << 20;

/// The stack of supervised work. Values and terms are nested at most a few hundred levels deep.
const STACK_BYTES: usize = 16 << 20;

/// Tells work when its budget is used up. Once the work is stopped, it stays stopped.
#[derive(Debug)]
pub struct Meter {
    budget: Budget,
    resident_max: Option<u64>,
    next_reading: Mutex<Instant>,
    /// Why the work was stopped, and when.
    stopped: OnceLock<(Exhausted, Instant)>,
}

impl Meter {
    /// The meter of work that begins now.
    pub fn new(budget: Budget) -> Self {
        let resident_max = budget.memory.map(|limit| {
            // What earlier work has freed must not count.
            if resident_bytes() > limit.bytes / 4 {
                (limit.release)();
            }
            limit.bytes.max(resident_bytes() + BYTES_MIN)
        });
        Self { budget, resident_max, next_reading: Mutex::new(Instant::now()), stopped: OnceLock::new() }
    }

    /// The budget that it measures against.
    pub fn budget(&self) -> &Budget {
        &self.budget
    }

    /// Reads the limits. It takes about as long as reading the clock.
    ///
    /// # Errors
    /// The work has to stop.
    pub fn poll(&self) -> Result<(), Exhausted> {
        self.check()?;
        let now = Instant::now();
        if let Some(limit) = self.budget.overdue(now) {
            return self.stop(limit);
        }
        let mut next_reading = self.next_reading.lock().unwrap_or_else(PoisonError::into_inner);
        if now < *next_reading {
            return Ok(());
        }
        *next_reading = now + INTERVAL;
        self.check_memory(0)
    }

    /// What the last reading has found. This is cheap enough for every step.
    ///
    /// # Errors
    /// The work was stopped.
    pub fn check(&self) -> Result<(), Exhausted> {
        self.stopped.get().map_or(Ok(()), |(limit, _)| Err(*limit))
    }

    /// Asks for some bytes that are allocated at once.
    ///
    /// # Errors
    /// There is no room for them, or the work was stopped.
    pub fn reserve(&self, bytes: usize) -> Result<(), Exhausted> {
        if bytes < RESERVED_MIN { self.check() } else { self.check_memory(bytes as u64) }
    }

    /// Asks for room for another element of a vector. A full one is copied.
    ///
    /// # Errors
    /// See [`Self::reserve`].
    pub fn reserve_push<T>(&self, items: &Vec<T>) -> Result<(), Exhausted> {
        self.reserve(if items.len() == items.capacity() { size_of_val(&items[..]) } else { 0 })
    }

    /// Reads the limits, and returns whether the work was stopped at least so long ago.
    pub fn is_overdue(&self, grace: Duration) -> bool {
        self.poll().is_err() && self.stopped.get().is_some_and(|(_, at)| at.elapsed() >= grace)
    }

    /// Runs work that may block on a thread of its own, while this thread reads the limits and calls `meanwhile`. Returns the last value
    /// that the work has published. Work that has not ended within some grace after it was stopped is left behind.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub fn supervise<T: Send + 'static>(
        self: &Arc<Self>,
        grace: Duration,
        work: impl FnOnce(&Self, &dyn Fn(T)) + Send + 'static,
        meanwhile: &dyn Fn(),
    ) -> std::io::Result<Option<T>> {
        if self.poll().is_err() {
            return Ok(None);
        }
        let meter = Arc::clone(self);
        let (sender, published) = mpsc::channel();
        // Nobody receives the values of work that was left behind.
        let work = move || work(&meter, &|value| drop(sender.send(value)));
        let worker = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(work)?;
        let mut last = None;
        while !self.is_overdue(grace) && !self.is_overflowing() {
            match published.recv_timeout(INTERVAL) {
                Ok(value) => last = Some(value),
                Err(RecvTimeoutError::Timeout) => meanwhile(),
                Err(RecvTimeoutError::Disconnected) => {
                    worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
                    break;
                }
            }
        }
        Ok(published.try_iter().last().or(last))
    }

    /// Whether work that was stopped has gone on to take an eighth more memory than it may.
    fn is_overflowing(&self) -> bool {
        self.check().is_err()
            && self.resident_max.is_some_and(|max| resident_bytes() > max.saturating_add(max / 8))
    }

    fn check_memory(&self, more_bytes: u64) -> Result<(), Exhausted> {
        if self.resident_max.is_some_and(|max| resident_bytes() + more_bytes > max) {
            return self.stop(Exhausted::Memory);
        }
        self.check()
    }

    fn stop(&self, limit: Exhausted) -> Result<(), Exhausted> {
        Err(self.stopped.get_or_init(|| (limit, Instant::now())).0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MemoryLimit;
    use std::sync::atomic::Ordering;

    #[test]
    fn work_stays_stopped_for_its_first_reason() {
        let memory = Some(MemoryLimit { bytes: 1 << 40, ceiling: 1 << 41, release: || () });
        let meter = Meter::new(Budget { memory, ..Budget::default() });
        assert_eq!((meter.poll(), meter.reserve(1 << 30)), (Ok(()), Ok(())));
        assert_eq!(meter.reserve(1 << 41), Err(Exhausted::Memory));
        meter.budget().interrupt.store(true, Ordering::Relaxed);
        assert_eq!(meter.poll(), Err(Exhausted::Memory));
    }

    #[test]
    fn work_that_blocks_is_left_behind_with_what_it_has_published() {
        let meter = Arc::new(Meter::new(Budget::default()));
        let (_sender, never) = mpsc::channel::<()>();
        let work = move |meter: &Meter, publish: &dyn Fn(u8)| {
            publish(7);
            meter.budget().interrupt.store(true, Ordering::Relaxed);
            never.recv().ok();
        };
        assert_eq!(meter.supervise(Duration::ZERO, work, &|| ()).expect("a thread starts"), Some(7));
        assert_eq!(meter.check(), Err(Exhausted::Interrupted));
    }
}
