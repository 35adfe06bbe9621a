//! The waiting handlers of a node: where and since when each waits, and which to try next.

use super::conditions::Conditions;
use crate::Time;
use crate::process::{Countdown, Process, Purpose, Timer};
use crate::waits::{ANY_EVENT, Changes, Condition};
use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

/// All times are those of [`Agenda`](super::agenda::Agenda).
#[derive(Debug)]
pub(super) struct Waits<P> {
    all: BTreeMap<i64, Wait>,
    /// The waits that are tried at a certain time: at their deadlines, or again after a failure.
    queue: BTreeSet<(Duration, i64)>,
    conditions: Conditions,
    /// Since when a condition has had to be tested.
    awake_since: Option<Duration>,
    /// The waits that could end, but whose handlers had nothing to choose from. Any event may change that.
    blocked: Vec<i64>,
    /// The waits whose timer a transformer has kept from its subject. As in the model, that timer fires again
    /// only after another wait has begun or ended.
    parked: Vec<i64>,
    program: PhantomData<P>,
}

#[derive(Debug)]
pub(super) struct Wait {
    /// `None` if the program that began it did not record that.
    pub(super) since: Option<Duration>,
    /// When its `sleep` or `within` is over.
    pub(super) deadline: Option<Duration>,
    /// Its time in the queue, if it is there.
    queued_at: Option<Duration>,
    pub(super) condition: Arc<Condition>,
}

impl<P: Process> Waits<P> {
    pub(super) fn new() -> Self {
        Self {
            all: BTreeMap::new(),
            queue: BTreeSet::new(),
            conditions: Conditions::default(),
            awake_since: None,
            blocked: Vec::new(),
            parked: Vec::new(),
            program: PhantomData,
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (i64, &Wait)> {
        self.all.iter().map(|(ticket, wait)| (*ticket, wait))
    }

    pub(super) fn contains(&self, ticket: i64) -> bool {
        self.all.contains_key(&ticket)
    }

    pub(super) fn timer_of(&self, ticket: i64) -> Option<P::Timer> {
        P::PLACES.get(self.all.get(&ticket)?.condition.place)?.timer
    }

    fn has_condition(&self, ticket: i64) -> bool {
        self.timer_of(ticket).is_some_and(|timer| timer.purpose() == Purpose::Resumes)
    }

    /// Follows an event. `now` is `None` for one whose time is unknown.
    pub(super) fn follow(
        &mut self,
        changes: Changes,
        countdowns: &[(usize, P::Timer, Countdown)],
        now: Option<Duration>,
    ) {
        if !changes.begun.is_empty() || !changes.ended.is_empty() {
            std::mem::take(&mut self.parked).into_iter().for_each(|ticket| self.enlist(ticket));
        }
        for ticket in changes.ended {
            self.withdraw(ticket);
            self.all.remove(&ticket);
        }

        for (ticket, condition) in changes.begun {
            self.all.insert(
                ticket,
                Wait { since: now, deadline: None, queued_at: None, condition: condition.into() },
            );
            self.enlist(ticket);
        }
        for (.., countdown) in countdowns {
            if let (Countdown::BeginWait(ticket, duration), Some(now)) = (countdown, now) {
                self.set_times(*ticket, now, Some(now + *duration));
            }
        }

        for changed in changes.watched.iter().chain([&((ANY_EVENT, 0)..=(ANY_EVENT, 0))]) {
            self.conditions.wake_watchers(changed);
        }
        self.unblock();
    }

    pub(super) fn set_times(&mut self, ticket: i64, since: Duration, deadline: Option<Duration>) {
        self.withdraw(ticket);
        if let Some(wait) = self.all.get_mut(&ticket) {
            (wait.since, wait.deadline) = (Some(since), deadline);
        }
        self.enlist(ticket);
    }

    /// Lets the waits of unknown age begin now.
    pub(super) fn date_unknown(&mut self, now: Duration) {
        let unknown =
            Vec::from_iter(self.iter().filter(|(_, wait)| wait.since.is_none()).map(|(ticket, _)| ticket));
        for ticket in unknown {
            let timer = self.timer_of(ticket).filter(|timer| timer.purpose() == Purpose::EndsWaits);
            self.set_times(ticket, now, timer.map(|timer| now + timer.schedule().from));
        }
    }

    /// Puts a wait among the conditions, or into the queue at its deadline.
    pub(super) fn enlist(&mut self, ticket: i64) {
        match self.all.get(&ticket) {
            Some(wait) if self.has_condition(ticket) => self.conditions.add(ticket, &wait.condition),
            Some(Wait { deadline: Some(deadline), .. }) => self.try_at(ticket, *deadline),
            _ => {}
        }
    }

    fn withdraw(&mut self, ticket: i64) {
        let Some(wait) = self.all.get_mut(&ticket) else { return };
        if let Some(at) = wait.queued_at.take() {
            self.queue.remove(&(at, ticket));
        }
        self.conditions.remove(ticket, &wait.condition);
    }

    /// Leaves a wait alone until a time.
    pub(super) fn try_at(&mut self, ticket: i64, at: Duration) {
        self.withdraw(ticket);
        if let Some(wait) = self.all.get_mut(&ticket) {
            wait.queued_at = Some(at);
            self.queue.insert((at, ticket));
        }
    }

    /// Notes that the condition of a wait is false.
    pub(super) fn put_to_sleep(&mut self, ticket: i64, clock: Time) {
        match self.all.get(&ticket) {
            Some(wait) if wait.queued_at.is_none() => {
                self.conditions.put_to_sleep(ticket, &wait.condition, clock)
            }
            _ => {
                self.withdraw(ticket);
                self.enlist(ticket);
            }
        }
    }

    /// Sets aside a wait whose timer has fired without ending it.
    pub(super) fn set_aside(&mut self, ticket: i64) {
        self.withdraw(ticket);
        if self.has_condition(ticket) { self.blocked.push(ticket) } else { self.parked.push(ticket) }
    }

    pub(super) fn unblock(&mut self) {
        std::mem::take(&mut self.blocked).into_iter().for_each(|ticket| self.enlist(ticket));
    }

    /// Wakes the conditions whose time has come, and notes since when one is awake.
    pub(super) fn follow_clock(&mut self, now: Duration, clock: Time) {
        self.conditions.follow_clock(clock);
        self.awake_since = self.conditions.first_awake().and(self.awake_since.or(Some(now)));
    }

    /// Takes the wait that a timer should try to end now.
    pub(super) fn offer(&mut self, timer: P::Timer, now: Duration) -> Option<i64> {
        let due = self.queue.iter().take_while(|(at, _)| *at <= now).map(|(_, ticket)| *ticket);
        let ticket = due.chain(self.conditions.first_awake()).find(|it| self.timer_of(*it) == Some(timer))?;
        // The other conditions have to queue behind the timers that are due by now.
        self.awake_since.take_if(|_| timer.purpose() == Purpose::Resumes);
        Some(ticket)
    }

    /// When the next wait has to be tried, and by which timer.
    pub(super) fn next(&self) -> Option<(Duration, P::Timer)> {
        let awake = self.awake_since.zip(self.conditions.first_awake());
        let (at, ticket) = self.queue.first().copied().into_iter().chain(awake).min()?;
        Some((at, self.timer_of(ticket)?))
    }

    /// See [`Conditions::next_instant`].
    pub(super) fn next_instant(&self) -> Option<Time> {
        self.conditions.next_instant()
    }
}
