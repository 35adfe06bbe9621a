use crate::Time;
use std::time::Duration;

/// The time at which a simulation begins, in microseconds since 1970.
pub(super) const BEGINNING_US: u64 = 1 << 50;

/// The clock of a machine. It can be too fast or too slow, stand still or jump, but only its date can go back.
#[derive(Clone, Debug)]
pub(super) struct Clock {
    /// Since when it runs as it does, and the time that it shows until then.
    at: Duration,
    shown: Duration,
    /// How many of its seconds pass in a million real ones.
    speed: u64,
    /// How far its date is set ahead.
    pub(super) skew_us: i64,
}

const RIGHT: u64 = 1_000_000;

impl Clock {
    pub(super) fn new() -> Self {
        Self { at: Duration::ZERO, shown: Duration::ZERO, speed: RIGHT, skew_us: 0 }
    }

    /// The time that it shows.
    pub(super) fn show(&self, now: Duration) -> Duration {
        self.shown
            + Duration::from_micros(now.saturating_sub(self.at).as_micros() as u64 * self.speed / RIGHT)
    }

    /// Its date.
    pub(super) fn date(&self, now: Duration) -> Time {
        Time::from_micros(BEGINNING_US as i64 + self.show(now).as_micros() as i64 + self.skew_us)
    }

    /// How long it takes until it shows a time.
    pub(super) fn until(&self, shown: Duration, now: Duration) -> Duration {
        let left = shown.saturating_sub(self.show(now)).as_micros();
        let stands = if left == 0 { Duration::ZERO } else { self.at.saturating_sub(now) };
        stands + Duration::from_micros((left * u128::from(RIGHT)).div_ceil(self.speed.into()) as u64)
    }

    pub(super) fn set_speed(&mut self, speed: u64, now: Duration) {
        (self.shown, self.at, self.speed) = (self.show(now), self.at.max(now), speed);
    }

    pub(super) fn stand_still(&mut self, duration: Duration, now: Duration) {
        (self.shown, self.at) = (self.show(now), self.at.max(now) + duration);
    }

    pub(super) fn jump(&mut self, duration: Duration) {
        self.shown += duration;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_that_stands_still_delays_what_is_not_due() {
        let (mut clock, seconds) = (Clock::new(), Duration::from_secs);
        clock.stand_still(seconds(2), seconds(1));
        assert_eq!([2, 3, 4].map(|now| clock.show(seconds(now))), [1, 1, 2].map(seconds));
        assert_eq!([1, 2].map(|shown| clock.until(seconds(shown), seconds(2))), [0, 2].map(seconds));
        let century = seconds(100 * 365 * 86_400);
        assert_eq!(clock.until(century, seconds(3)), century - seconds(1));
    }
}
