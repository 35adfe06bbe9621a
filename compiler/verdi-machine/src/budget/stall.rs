//! Notices work that should have been abandoned long ago, but is in an operation that reads no limit.
//!
//! Only work inside [`Budget::spend`](super::Budget::spend) counts. The printing of a report is outside.

use super::{Exhausted, Spending};
use crate::platform::resident_bytes;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// For how long overdue work may go on in any case.
const PATIENCE: Duration = Duration::from_secs(5);

/// It may take a second more for so much memory, since a search that has stopped still walks and frees its
/// tables.
const BYTES_PER_SECOND: u64 = 32 << 20;

/// The budgets that are being spent in this process, the innermost last.
static ENTERED: Mutex<Vec<Arc<Spending>>> = Mutex::new(Vec::new());

fn entered() -> MutexGuard<'static, Vec<Arc<Spending>>> {
    ENTERED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs work that spends a budget, so that a [`Stall`] sees it. The work must not unwind.
pub(super) fn watched<T>(spending: &Arc<Spending>, work: impl FnOnce() -> T) -> T {
    entered().push(Arc::clone(spending));
    let result = work();

    let mut entered = entered();
    if let Some(at) = entered.iter().rposition(|it| Arc::ptr_eq(it, spending)) {
        entered.remove(at);
    }
    result
}

/// Watches the work of a process that does one thing at a time, from another thread.
#[derive(Debug, Default)]
pub struct Stall {
    /// The work that was overdue at the last reading, and for how much longer it may go on.
    overdue: Option<(Arc<Spending>, Duration)>,
}

impl Stall {
    /// The limit that some work has ignored for too long. `interval` is the time between two readings. It is
    /// not measured, because a process that was suspended has had no chance to stop.
    pub fn read(&mut self, interval: Duration) -> Option<Exhausted> {
        let innermost = entered().last().cloned();
        self.follow(innermost, interval)
    }

    fn follow(&mut self, work: Option<Arc<Spending>>, interval: Duration) -> Option<Exhausted> {
        let earlier = self.overdue.take();
        let work = work?;
        let limit = work.overdue()?;

        let left = match earlier {
            Some((known, left)) if Arc::ptr_eq(&known, &work) => left.saturating_sub(interval),
            _ => PATIENCE + Duration::from_secs(resident_bytes() / BYTES_PER_SECOND),
        };
        self.overdue = Some((work, left));
        left.is_zero().then_some(limit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Budget;

    const DAY: Duration = Duration::from_hours(24);

    fn work(is_interrupted: bool) -> Option<Arc<Spending>> {
        let budget = Budget { interrupt: Arc::new(is_interrupted.into()), ..Budget::default() };
        budget.spend(Spending::current).ok()
    }

    #[test]
    fn only_the_same_overdue_work_stalls() {
        let in_time = work(false);
        let first = work(true);
        let second = work(true);
        let mut stall = Stall::default();
        for work in [&in_time, &in_time, &first, &None, &first, &second] {
            assert_eq!(stall.follow(work.clone(), DAY), None);
        }

        assert_eq!(stall.follow(second.clone(), Duration::from_secs(1)), None);
        assert_eq!(stall.follow(second, DAY), Some(Exhausted::Interrupted));
    }
}
