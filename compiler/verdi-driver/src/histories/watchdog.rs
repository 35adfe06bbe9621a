//! Keeps the check of a history within its limits.
//!
//! The check runs on a thread of its own, and the calling thread watches the clock, the size of the process and
//! Ctrl-C. So the limits cover everything that grows, and they also hold while the check waits for a pipe.

use super::HistoryOptions;
use crate::reporter::Reporter;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, LazyLock, OnceLock};
use std::time::{Duration, Instant};
use verdi_machine::resident_bytes;

/// The time between two looks at the limits.
const INTERVAL: Duration = Duration::from_millis(1);

/// The time that a check has to end after it was asked to. Then it is left behind.
const GRACE: Duration = Duration::from_millis(300);

/// The memory that checks may use in any case: the process itself may exceed a small limit.
const BYTES_MIN: u64 = 8 << 20;

/// The size of the process before the first check.
static RESIDENT_AT_FIRST: LazyLock<u64> = LazyLock::new(resident_bytes);

/// The allocator takes memory from the system in pages of this size.
const PAGE_BYTES: u64 = 2 << 20;

/// Smaller allocations are left to the watchdog.
const RESERVED_MIN: usize = 1 << 20;

/// Values and terms are nested at most a few hundred levels deep.
const STACK_BYTES: usize = 16 << 20;

/// What ends a check early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Limit {
    Memory,
    Time,
    Interrupt,
}

/// A limit was reached.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stopped;

/// The limits as the check sees them.
#[derive(Debug)]
pub(super) struct Budget {
    reached: OnceLock<Limit>,
    resident_max: AtomicU64,
    /// The memory that earlier checks have freed, and that the allocator keeps for this one.
    inherited: u64,
}

impl Budget {
    /// Whether the check may go on. This is cheap enough for every step.
    pub(super) fn check(&self) -> Result<(), Stopped> {
        self.reached.get().map_or(Ok(()), |_| Err(Stopped))
    }

    /// Whether the check may go on and allocate so much at once.
    pub(super) fn reserve(&self, bytes: usize) -> Result<(), Stopped> {
        let needed = || (resident_bytes() + bytes as u64).saturating_sub(self.inherited);
        if bytes >= RESERVED_MIN && needed() > self.resident_max.load(Ordering::Relaxed) {
            self.reached.get_or_init(|| Limit::Memory);
        }
        self.check()
    }

    /// The same before a vector gets another element. A full one is copied.
    pub(super) fn reserve_push<T>(&self, items: &Vec<T>) -> Result<(), Stopped> {
        self.reserve(if items.len() == items.capacity() { size_of_val(&items[..]) } else { 0 })
    }
}

/// Runs `work` within the limits. Returns the last value that it has published, and the limit that was reached.
///
/// # Errors
/// The thread cannot be started.
pub(super) fn watch<T: Send + 'static>(
    options: &HistoryOptions,
    reporter: &dyn Reporter,
    work: impl FnOnce(&Budget, &dyn Fn(T)) + Send + 'static,
) -> std::io::Result<(Option<T>, Option<Limit>)> {
    if reporter.stop() {
        return Ok((None, Some(Limit::Interrupt)));
    }
    let (limit, resident) = (options.memory.max(*RESIDENT_AT_FIRST + BYTES_MIN), resident_bytes());
    // An earlier check may have left the process at its limit.
    let allowed = |resident: u64| limit.max(resident + PAGE_BYTES);
    let inherited = resident.saturating_sub(*RESIDENT_AT_FIRST);
    let budget =
        Arc::new(Budget { reached: OnceLock::new(), resident_max: allowed(resident).into(), inherited });
    let (sender, published) = mpsc::channel();
    let worker = std::thread::Builder::new().stack_size(STACK_BYTES).spawn({
        let budget = Arc::clone(&budget);
        // Nobody receives the values of a check that was left behind.
        move || work(&budget, &|value| drop(sender.send(value)))
    })?;
    let (started, mut asked, mut last) = (Instant::now(), None, None);
    loop {
        match published.recv_timeout(INTERVAL) {
            Ok(value) => last = Some(value),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => {
                worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
                break;
            }
        }
        let resident = resident_bytes();
        let resident_max = budget.resident_max.fetch_min(allowed(resident), Ordering::Relaxed);
        let limits = [
            (reporter.stop(), Limit::Interrupt),
            (options.time.is_some_and(|time| started.elapsed() >= time), Limit::Time),
            (resident > resident_max, Limit::Memory),
        ];
        if let Some((_, limit)) = limits.into_iter().find(|(is_reached, _)| *is_reached) {
            budget.reached.get_or_init(|| limit);
        }
        let is_late = budget.check().is_err() && asked.get_or_insert_with(Instant::now).elapsed() >= GRACE;
        if is_late || resident > resident_max.saturating_add(resident_max / 8) {
            last = published.try_iter().last().or(last);
            break;
        }
    }
    Ok((last, budget.reached.get().copied()))
}
