//! Which of the handlers at a `yield` or an `await until` may be able to go on.
//!
//! Waits with equal conditions form a group, and only its oldest wait is tested. That wait is *awake* until a
//! test finds the condition false. It then sleeps until something changes that the condition has read.

use crate::Time;
use crate::clock::later;
use crate::waits::{Condition, Watch};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

/// What has read the clock is tried again after this time, even if nothing happens.
pub(super) const POLL: Duration = Duration::from_millis(10);

/// So many conditions that poll the clock add another [`POLL`] to the time between their tests.
const POLLERS: usize = 100;

/// The source under which a sleeper has the time of its next test.
const CLOCK: u32 = crate::waits::ANY_EVENT - 1;

#[derive(Debug, Default)]
pub(super) struct Conditions {
    groups: BTreeSet<(Arc<Condition>, i64)>,
    awake: BTreeSet<i64>,
    /// The sleeping waits by what they watch, and by their tickets.
    watches: BTreeSet<(Watch, i64)>,
    sleepers: BTreeMap<i64, Sleeper>,
    pollers: usize,
}

#[derive(Debug)]
struct Sleeper {
    watches: Vec<Watch>,
    polls: bool,
}

impl Conditions {
    pub(super) fn add(&mut self, ticket: i64, condition: &Arc<Condition>) {
        self.groups.insert((condition.clone(), ticket));
        if self.oldest(condition) == Some(ticket) {
            self.awake.insert(ticket);
        }
    }

    /// Removes a wait if it is here. The next of its group then has to be tested.
    pub(super) fn remove(&mut self, ticket: i64, condition: &Arc<Condition>) {
        if self.groups.remove(&(condition.clone(), ticket)) {
            self.wake(ticket);
            self.awake.remove(&ticket);
            self.oldest(condition).into_iter().for_each(|next| self.wake(next));
        }
    }

    fn oldest(&self, condition: &Arc<Condition>) -> Option<i64> {
        let (found, ticket) = self.groups.range((condition.clone(), i64::MIN)..).next()?;
        (found == condition).then_some(*ticket)
    }

    /// The oldest wait that has to be tested.
    pub(super) fn first_awake(&self) -> Option<i64> {
        self.awake.first().copied()
    }

    /// Notes that the condition of a wait is false, while the node's clock shows `clock`.
    pub(super) fn put_to_sleep(&mut self, ticket: i64, condition: &Condition, clock: Time) {
        self.pollers += usize::from(condition.polls);
        let poll = condition.polls.then(|| later(clock, POLL * (1 + self.pollers / POLLERS) as u32));
        // At the instant itself, `now > instant` is still false.
        let instants = condition.instants.iter().filter(|instant| **instant >= clock);
        let next =
            instants.map(|instant| later(clock, Duration::from_micros(1)).max(*instant)).chain(poll).min();

        let mut watches = condition.watches.clone();
        watches.extend(next.map(|time| (CLOCK, time.as_micros())));
        self.watches.extend(watches.iter().map(|watch| (*watch, ticket)));
        self.sleepers.insert(ticket, Sleeper { watches, polls: condition.polls });
        self.awake.remove(&ticket);
    }

    /// Wakes the waits that watch something which has changed.
    pub(super) fn wake_watchers(&mut self, changed: &RangeInclusive<Watch>) {
        let range = (*changed.start(), i64::MIN)..=(*changed.end(), i64::MAX);
        while let Some((_, ticket)) = self.watches.range(range.clone()).next() {
            self.wake(*ticket);
        }
    }

    /// Wakes the waits whose time for another test has come.
    pub(super) fn follow_clock(&mut self, clock: Time) {
        self.wake_watchers(&((CLOCK, i64::MIN)..=(CLOCK, clock.as_micros())));
    }

    /// When the clock wakes the next wait.
    pub(super) fn next_instant(&self) -> Option<Time> {
        let ((_, micros), _) =
            self.watches.range(((CLOCK, i64::MIN), 0)..((CLOCK + 1, i64::MIN), 0)).next()?;
        Some(Time::from_micros(*micros))
    }

    fn wake(&mut self, ticket: i64) {
        if let Some(Sleeper { watches, polls }) = self.sleepers.remove(&ticket) {
            self.pollers -= usize::from(polls);
            for watch in watches {
                self.watches.remove(&(watch, ticket));
            }
        }
        self.awake.insert(ticket);
    }
}
