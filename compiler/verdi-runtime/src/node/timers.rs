use crate::process::{Countdown, Effects, Process, Purpose, Timer};
use crate::{Random, Set};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

/// The armed timers of a node, and when each fires. There are few, so a list is enough.
#[derive(Debug)]
pub(super) struct Timers<P: Process> {
    armed: Vec<(Duration, P::Timer)>,
    /// When timers are due that are still to be armed.
    counting: BTreeMap<P::Timer, Duration>,
    /// When waits are due, by timer and ticket. One that is not here is due.
    waits: BTreeMap<(P::Timer, i64), Duration>,
    random: Random,
}

/// A timer whose handler cannot go on is tried again after its delay, or after this.
const RETRY_MIN: Duration = Duration::from_millis(1);

/// A wait whose handler has faulted at its end is due again after this time.
const RETRY_AFTER_FAULT: Duration = Duration::from_secs(60);

impl<P: Process> Timers<P> {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            armed: Vec::new(),
            counting: BTreeMap::new(),
            waits: BTreeMap::new(),
            random: Random::new(seed),
        }
    }

    /// Arms the periodic timers and disarms all others, as when a node starts.
    pub(super) fn reset(&mut self, timers: &[P::Timer], now: Duration) {
        self.armed.clear();
        self.counting.clear();
        self.waits.clear();
        for timer in timers.iter().filter(|timer| timer.schedule().every) {
            self.arm(*timer, now);
        }
    }

    /// Arms and disarms timers as a handler requests.
    pub(super) fn follow(&mut self, fx: &Effects<P>, now: Duration) {
        let mut countdowns = fx.countdowns.iter().peekable();
        for at in 0..=fx.timers.len() {
            while let Some((_, timer, change)) = countdowns.next_if(|(before, ..)| *before <= at) {
                self.count(*timer, *change, now);
            }
            match fx.timers.get(at) {
                Some(&(timer, true)) if timer.purpose() == Purpose::Declared => self.arm(timer, now),
                Some(&(timer, true)) => self.try_soon(timer, now),
                Some(&(timer, false)) => self.count(timer, Countdown::Clear, now),
                None => {}
            }
        }
    }

    fn count(&mut self, timer: P::Timer, change: Countdown, now: Duration) {
        match change {
            Countdown::Set(duration) => {
                self.take(timer);
                self.counting.insert(timer, now + duration);
            }
            Countdown::Begin => {
                let at = self.take(timer).unwrap_or_else(|| now + self.delay(timer));
                self.counting.insert(timer, at);
            }
            Countdown::Clear => {
                self.take(timer);
            }
            Countdown::BeginWait(ticket, duration) => {
                self.waits.insert((timer, ticket), now + duration);
                for (at, _) in self.armed.iter_mut().filter(|(_, armed)| *armed == timer) {
                    *at = (now + duration).min(*at);
                }
            }
            Countdown::EndWait(ticket) => {
                self.waits.remove(&(timer, ticket));
            }
        }
    }

    /// Lets a timer of waits fire now, unless it is armed. Its handler finds out whether a wait can end.
    fn try_soon(&mut self, timer: P::Timer, now: Duration) {
        if self.armed.iter().all(|(_, armed)| *armed != timer) {
            self.armed.push((now, timer));
        }
    }

    /// Lets the timers among these fire now that end `yield` and `await until`.
    pub(super) fn resume(&mut self, timers: &[P::Timer], now: Duration) {
        for timer in timers.iter().filter(|timer| timer.purpose() == Purpose::Resumes) {
            self.try_soon(*timer, now);
        }
    }

    /// Notes waits without durations of their own; see [`Process::tickets`].
    pub(super) fn begin_waits(&mut self, timers: &[P::Timer], tickets: RangeInclusive<i64>, now: Duration) {
        for ticket in tickets {
            self.waits.retain(|_, at| *at > now);
            for timer in timers.iter().filter(|timer| timer.purpose() == Purpose::EndsWaits) {
                self.count(*timer, Countdown::BeginWait(ticket, timer.schedule().from), now);
            }
        }
    }

    /// The tickets of a timer's waits that have time left, in order, and when each is due.
    pub(super) fn early(&self, timer: P::Timer, now: Duration) -> impl Iterator<Item = (i64, Duration)> {
        let waits = self.waits.range((timer, i64::MIN)..=(timer, i64::MAX));
        waits.filter(move |(_, at)| **at > now).map(|((_, ticket), at)| (*ticket, *at))
    }

    /// Arms a timer again whose handler had nothing to choose from, maybe because it is too early for all of its waits.
    pub(super) fn put_off(&mut self, timer: P::Timer, is_too_early: bool, now: Duration) {
        if !timer.schedule().every {
            let retry = (!is_too_early).then(|| now + timer.schedule().from.max(RETRY_MIN));
            let next = self.early(timer, now).map(|(_, at)| at).chain(retry).min();
            self.armed.extend(next.map(|at| (at, timer)));
        }
    }

    /// Postpones a wait whose handler has faulted, so that it does not block the other waits of its timer.
    pub(super) fn postpone_wait(&mut self, timer: P::Timer, ticket: i64, now: Duration) {
        self.waits.insert((timer, ticket), now + RETRY_AFTER_FAULT);
        self.try_soon(timer, now);
    }

    fn delay(&mut self, timer: P::Timer) -> Duration {
        let schedule = timer.schedule();
        let spread = schedule.to.saturating_sub(schedule.from).as_micros() as u64;
        schedule.from + Duration::from_micros(self.random.below(spread.saturating_add(1)))
    }

    fn arm(&mut self, timer: P::Timer, now: Duration) {
        let at = self.counting.remove(&timer).unwrap_or_else(|| now + self.delay(timer));
        self.take(timer);
        self.armed.push((at, timer));
    }

    /// Disarms a timer, and ends its countdown. Returns when it was due.
    fn take(&mut self, timer: P::Timer) -> Option<Duration> {
        let armed = self.armed.iter().position(|(_, armed)| *armed == timer);
        self.counting.remove(&timer).or(armed.map(|at| self.armed.remove(at).0))
    }

    pub(super) fn deadline(&self) -> Option<Duration> {
        self.armed.iter().map(|(at, _)| *at).min()
    }

    pub(super) fn due(&mut self, now: Duration) -> Option<P::Timer> {
        let (at, timer) = self.armed.iter().min().copied()?;
        if at > now {
            return None;
        }
        self.take(timer);
        if timer.schedule().every {
            self.arm(timer, now);
        }
        Some(timer)
    }

    pub(super) fn armed(&self) -> Set<P::Timer> {
        self.armed.iter().map(|(_, timer)| *timer).filter(|it| it.purpose() != Purpose::Resumes).collect()
    }
}
