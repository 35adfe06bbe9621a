//! The limits that hold while the steps of one world are listed.
//!
//! A search checks its limits between worlds. But one world can have a million steps, and a list that lacks some of them would prove false
//! things, such as a deadlock. So the work is not cut short but abandoned: the stack unwinds up to the search, which keeps what it has found
//! ([`Budget::unless_exhausted`]), or else up to [`Budget::spend`].
//!
//! WebAssembly cannot unwind. There, a list is finished however late it is, and one that fills the memory
//! ends the module.

use super::{Budget, Exhausted, stall};
use crate::platform::{CAN_UNWIND, Instant, resident_bytes, unwind};
use std::any::Any;
use std::cell::RefCell;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::task::Poll;
use std::time::Duration;

/// The limits are read after every so many steps of a list, but not more often than the interval allows.
const STEPS_PER_READING: usize = 8;
const INTERVAL: Duration = Duration::from_millis(2);

/// For how long steps may still be listed when the time is over or the user has interrupted. A search that stops by itself meanwhile can
/// still find its runs. A pause between two readings counts only up to a maximum, because a checkpoint may have been written in it.
const PATIENCE: Duration = Duration::from_millis(700);
const PAUSE_MAX: Duration = Duration::from_millis(200);

/// The growth of the memory is measured from when a list has so many steps.
const SHORT_LIST: usize = 2 * STEPS_PER_READING;

thread_local! {
    static CURRENT: RefCell<Arc<Spending>> = RefCell::default();
}

/// A budget while it is spent. The default is none.
#[derive(Debug, Default)]
pub struct Spending {
    budget: Budget,
    /// Whether there is a [`Budget::spend`] to unwind to.
    is_active: AtomicBool,
    reading: Mutex<Reading>,
    exhausted: OnceLock<Exhausted>,
}

/// The last reading of the limits.
#[derive(Debug, Default)]
struct Reading {
    at: Option<Instant>,
    /// For how long the work has been overdue.
    overdue: Duration,
    /// The resident size when a list was last seen that was still short.
    resident_before: Option<u64>,
}

impl Reading {
    /// Whether the list is about to overfill the memory. If something else fills it, the search notices that by itself.
    fn is_full(&mut self, done: usize, resident: u64, max: u64) -> bool {
        let before = self.resident_before.filter(|_| done > SHORT_LIST).unwrap_or(resident);
        self.resident_before = Some(before);
        // A list that grows needs room to be moved.
        let growth = resident.saturating_sub(before);
        growth > max / 16 && resident + growth / 2 > max || resident > max + max / 5
    }
}

impl Budget {
    /// Runs some work. The machines that it makes on this thread obey the budget until it ends, on whichever thread they are used.
    ///
    /// # Errors
    /// The work was abandoned.
    pub fn spend<T>(&self, work: impl FnOnce() -> T) -> Result<T, Exhausted> {
        Arc::new(Spending { budget: self.clone(), ..Spending::default() }).enter(work)
    }

    /// Like [`Self::spend`], for work that pauses.
    ///
    /// # Errors
    /// The work was abandoned.
    pub async fn spend_in_turns<T>(&self, work: impl Future<Output = T>) -> Result<T, Exhausted> {
        let spending = Arc::new(Spending { budget: self.clone(), ..Spending::default() });
        let mut work = pin!(work);
        poll_fn(|context| match spending.enter(|| work.as_mut().poll(context)) {
            Ok(polled) => polled.map(Ok),
            Err(limit) => Poll::Ready(Err(limit)),
        })
        .await
    }

    /// Abandons the work of this thread if it has used up the budget that it spends.
    pub fn poll_spending() {
        // All of the work counts as one long list.
        Spending::current().poll(SHORT_LIST + STEPS_PER_READING - 1);
    }

    /// Abandons the work of this thread at once if its time is over or the user has interrupted. This is for
    /// a single operation that has already taken long, and that no search could wait for.
    pub(crate) fn abandon_if_overdue() {
        let spending = Spending::current();
        if CAN_UNWIND && let Some(limit) = spending.overdue() {
            unwind(*spending.exhausted.get_or_init(|| limit));
        }
    }

    /// Abandons the work of this thread, which must be inside [`Self::spend`], as if its time were over.
    pub fn abandon() -> ! {
        unwind(Exhausted::Time)
    }

    /// Runs a part of the work that a budget is spent on.
    ///
    /// # Errors
    /// It was abandoned.
    pub fn unless_exhausted<T>(part: impl FnOnce() -> T) -> Result<T, Exhausted> {
        catch_unwind(AssertUnwindSafe(part)).map_err(limit_of)
    }
}

impl Spending {
    /// Makes this the budget that the thread spends during some work.
    fn enter<T>(self: &Arc<Self>, work: impl FnOnce() -> T) -> Result<T, Exhausted> {
        self.is_active.store(true, Ordering::Relaxed);
        let outer = CURRENT.replace(Arc::clone(self));
        let result = stall::watched(self, || catch_unwind(AssertUnwindSafe(work)));
        CURRENT.set(outer);
        self.is_active.store(false, Ordering::Relaxed);
        result.map_err(limit_of)
    }

    /// The budget that this thread spends.
    pub(crate) fn current() -> Arc<Self> {
        CURRENT.with_borrow(Arc::clone)
    }

    /// Why the work has to stop now, whatever its memory.
    pub(super) fn overdue(&self) -> Option<Exhausted> {
        self.budget.overdue(Instant::now())
    }

    /// Abandons the work if the budget is used up. `done` is the number of steps that a list has so far.
    #[inline]
    pub(crate) fn poll(&self, done: usize) {
        if done % STEPS_PER_READING == STEPS_PER_READING - 1
            && self.is_active.load(Ordering::Relaxed)
            && let Some(limit) = self.exhausted.get().copied().or_else(|| self.read(done))
        {
            unwind(*self.exhausted.get_or_init(|| limit));
        }
    }

    fn read(&self, done: usize) -> Option<Exhausted> {
        let (now, mut reading) = (Instant::now(), self.reading.try_lock().ok()?);
        let pause =
            Some(reading.at.map_or(INTERVAL, |last| now - last)).filter(|pause| *pause >= INTERVAL)?;
        reading.at = Some(now);
        if self.budget.memory.is_some_and(|limit| reading.is_full(done, resident_bytes(), limit.ceiling)) {
            return Some(Exhausted::Memory);
        }
        let limit = self.budget.overdue(now)?;
        reading.overdue += pause.min(PAUSE_MAX);
        (CAN_UNWIND && reading.overdue > PATIENCE).then_some(limit)
    }
}

/// The limit that has unwound the stack. Any other panic goes on.
fn limit_of(panic: Box<dyn Any + Send>) -> Exhausted {
    panic.downcast().map_or_else(|panic| resume_unwind(panic), |limit| *limit)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MemoryLimit;

    fn without_memory() -> Budget {
        Budget { memory: Some(MemoryLimit { bytes: 1, ceiling: 1, release: || () }), ..Budget::default() }
    }

    fn list_for_ever(budget: &Budget) -> Result<(), Exhausted> {
        budget.spend(|| (0..usize::MAX).for_each(|done| Spending::current().poll(done)))
    }

    #[test]
    fn each_limit_abandons_the_work() {
        let late = Budget { until: Some(Instant::now()), ..Budget::default() };
        let interrupted = Budget { interrupt: Arc::new(true.into()), ..Budget::default() };
        assert_eq!(list_for_ever(&late), Err(Exhausted::Time));
        assert_eq!(list_for_ever(&without_memory()), Err(Exhausted::Memory));
        assert_eq!(list_for_ever(&interrupted), Err(Exhausted::Interrupted));
    }

    #[test]
    fn a_budget_ends_with_its_work() {
        let spending = without_memory().spend(Spending::current).expect("nothing is listed");
        (0..100).for_each(|done| spending.poll(done));
        assert!(spending.exhausted.get().is_none() && Spending::current().budget.memory.is_none());
    }

    #[test]
    fn a_list_fills_the_memory_only_if_it_grows() {
        let verdicts = |readings: &[(usize, u64)]| {
            let mut reading = Reading::default();
            Vec::from_iter(readings.iter().map(|&(done, resident)| reading.is_full(done, resident, 100)))
        };
        assert_eq!(verdicts(&[(7, 20), (99, 70), (199, 80)]), [false, false, true]);
        assert_eq!(verdicts(&[(7, 20), (7, 104), (4999, 105), (7, 121)]), [false, false, false, true]);
    }

    #[test]
    fn other_panics_are_passed_on() {
        let passed_on = catch_unwind(|| Budget::default().spend(|| resume_unwind(Box::new(7_u8))));
        assert_eq!(passed_on.expect_err("it is no limit").downcast_ref(), Some(&7_u8));
    }
}
