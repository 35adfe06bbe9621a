//! The timers of a node that end no waits, and when each fires.

use crate::Random;
use crate::process::{Countdown, Effects, Process, Purpose, Timer};
use std::collections::BTreeMap;
use std::time::Duration;

/// All times are those of [`Agenda`](super::agenda::Agenda).
#[derive(Debug)]
pub(super) struct Timers<P: Process> {
    /// There are few, so a list is enough.
    armed: Vec<(Duration, P::Timer)>,
    /// When timers are due that are still to be armed.
    counting: BTreeMap<P::Timer, Duration>,
    random: Random,
}

/// A timer whose handler cannot go on is tried again after its delay, or after this.
const RETRY_MIN: Duration = Duration::from_millis(1);

/// When to try a timer again whose handler had nothing to choose from.
pub(super) fn retry_time(timer: impl Timer, now: Duration) -> Duration {
    now + timer.schedule().from.max(RETRY_MIN)
}

/// Whether a timer keeps its deadline in a crash.
pub(super) fn is_kept<P: Process>(timer: P::Timer) -> bool {
    P::KEPT_TIMERS.iter().any(|(kept, _)| *kept == timer)
}

impl<P: Process> Timers<P> {
    pub(super) fn new(seed: u64) -> Self {
        Self { armed: Vec::new(), counting: BTreeMap::new(), random: Random::new(seed) }
    }

    /// Follows a start or a reboot. It disarms all timers, but those that are kept go on counting. Then the
    /// periodic ones are armed, unless the handler has seen to them.
    pub(super) fn restart(&mut self, timers: &[P::Timer], fx: &Effects<P>, now: Duration) {
        self.counting.extend(self.armed.drain(..).map(|(at, timer)| (timer, at)));
        self.counting.retain(|timer, _| is_kept::<P>(*timer));
        for timer in timers.iter().filter(|timer| timer.schedule().every) {
            if !is_kept::<P>(*timer) || fx.timers.iter().all(|(changed, _)| changed != timer) {
                self.arm(*timer, now);
            }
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
                Some(&(timer, false)) => self.count(timer, Countdown::Clear, now),
                Some(_) | None => {}
            }
        }
    }

    fn count(&mut self, timer: P::Timer, change: Countdown, now: Duration) {
        match change {
            Countdown::Set(duration) => self.count_until(timer, now + duration),
            Countdown::Begin => {
                let at = self.take(timer).unwrap_or_else(|| now + self.delay(timer));
                self.count_until(timer, at);
            }
            Countdown::Clear => drop(self.take(timer)),
            Countdown::BeginWait(..) | Countdown::EndWait(_) => {}
        }
    }

    /// Disarms a timer. When it is armed next, it is due at this time.
    pub(super) fn count_until(&mut self, timer: P::Timer, at: Duration) {
        self.take(timer);
        self.counting.insert(timer, at);
    }

    /// Lets a timer fire at a time, unless it is armed.
    pub(super) fn try_at(&mut self, timer: P::Timer, at: Duration) {
        if self.armed.iter().all(|(_, armed)| *armed != timer) {
            self.armed.push((at, timer));
        }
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

    /// The timer that fires next, and when.
    pub(super) fn next(&self) -> Option<(Duration, P::Timer)> {
        self.armed.iter().min().copied()
    }

    /// Disarms a timer that fires, or arms it again if it is periodic.
    pub(super) fn fire(&mut self, timer: P::Timer, now: Duration) {
        self.take(timer);
        if timer.schedule().every {
            self.arm(timer, now);
        }
    }

    /// When a timer is due, if it is armed or counts.
    pub(super) fn deadline_of(&self, timer: P::Timer) -> Option<Duration> {
        let armed = self.armed.iter().find(|(_, armed)| *armed == timer).map(|(at, _)| at);
        self.counting.get(&timer).or(armed).copied()
    }
}
