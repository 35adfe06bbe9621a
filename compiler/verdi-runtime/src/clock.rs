//! The clock that handlers read as `now`. A node reads it once for each event, and records what it read.
//!
//! It advances at least as fast as the time that timers count, so a timer is never early by it. It follows the machine's clock
//! forwards, but never back.
//!
//! Not every event reaches the disk before its effects leave. So one that does *reserves* the times up to [`RESERVED`] after its own, and
//! the first event beyond them waits for the disk again. After a restart, the clock begins behind all times that can have been reserved.

use crate::Time;
use std::cell::Cell;
use std::time::Duration;

/// How much time an event on the disk reserves. A longer one saves syncs, and makes a quick restart wait for longer.
pub(crate) const RESERVED: Duration = Duration::from_secs(1);

thread_local! {
    /// The time of the current event, and whether its handler has read it.
    static CURRENT: Cell<(Time, bool)> = const { Cell::new((Time::from_micros(0), false)) };
}

/// See [`Time::now`].
pub(crate) fn reading() -> Time {
    let (time, _) = CURRENT.get();
    CURRENT.set((time, true));
    time
}

/// Runs code for which it is this time. Also returns whether it has read the time.
pub(crate) fn during<T>(time: Time, code: impl FnOnce() -> T) -> (T, bool) {
    let outer = CURRENT.replace((time, false));
    (code(), CURRENT.replace(outer).1)
}

/// The clock of a node. `now` is the time that its timers count.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Clock {
    /// What it shows when `now` is zero.
    origin: Time,
    /// The last reading.
    pub(crate) last: Time,
    /// The end of the times that this process has reserved.
    reserved: Option<Time>,
}

impl Clock {
    /// The clock of a node whose last event on the disk had this time.
    pub(crate) fn after(last: Time) -> Self {
        Self { origin: later(last, RESERVED), last, reserved: None }
    }

    /// A clock that goes on from a time at once. No handler reads it, so no later time can have been seen.
    pub(crate) fn at(last: Time) -> Self {
        Self { origin: last, last, reserved: None }
    }

    /// Moves it forwards to the time of the machine, if that is later.
    pub(crate) fn follow(&mut self, machine: Time, now: Duration) {
        self.origin = self.origin.max(Time::from_micros(machine.as_micros().saturating_sub(micros(now))));
    }

    /// How far it is ahead of the machine's clock before it begins to run.
    pub(crate) fn lead(&self, machine: Time) -> Duration {
        crate::Duration::from_micros(self.origin.as_micros().saturating_sub(machine.as_micros())).to_wait()
    }

    /// What it shows.
    pub(crate) fn shows(&self, now: Duration) -> Time {
        self.last.max(later(self.origin, now))
    }

    /// The value of `now` at which it will show a time.
    pub(crate) fn when(&self, time: Time) -> Duration {
        since_1970(time).saturating_sub(since_1970(self.origin))
    }

    /// Takes the next reading.
    pub(crate) fn read(&mut self, now: Duration) {
        self.last = self.shows(now);
    }

    /// Reserves more time if the last reading needs that. Returns whether it does: then its event must be on the disk before its effects.
    pub(crate) fn reserve(&mut self) -> bool {
        let is_beyond = Some(self.last) > self.reserved;
        if is_beyond {
            self.reserved = Some(later(self.last, RESERVED));
        }
        is_beyond
    }
}

pub(crate) fn micros(duration: Duration) -> i64 {
    i64::try_from(duration.as_micros()).unwrap_or(i64::MAX)
}

pub(crate) fn later(time: Time, by: Duration) -> Time {
    Time::from_micros(time.as_micros().saturating_add(micros(by)))
}

pub(crate) fn since_1970(time: Time) -> Duration {
    crate::Duration::from_micros(time.as_micros()).to_wait()
}

pub(crate) fn instant(since_1970: Duration) -> Time {
    Time::from_micros(micros(since_1970))
}
