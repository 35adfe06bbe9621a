//! Turns the timestamps of one log into instants, also if they lack the year or the date.

use super::time::{BILLION, Period, SOME_YEAR, Stamp};
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::Offset;

const DAY_NS: i128 = 86_400 * BILLION;

/// If a time of day goes back by more than this, a new day has begun.
const JITTER_MAX_NS: i128 = 600 * BILLION;

#[derive(Clone, Copy, Default)]
pub(crate) struct Timeline {
    /// The first and the last timestamp, as they are written.
    ends: Option<(Stamp, Stamp)>,
    /// The days and years that have passed without being written.
    added_ns: i128,
}

impl Timeline {
    /// Returns whether it has taken the timestamp. One that says less than those before it is a part of a text.
    pub(crate) fn advance(&mut self, stamp: Stamp) -> bool {
        let Some((first, last)) = self.ends.filter(|(first, _)| first.period <= stamp.period) else {
            *self = Self { ends: Some((stamp, stamp)), added_ns: 0 };
            return true;
        };
        if stamp.period > first.period {
            return false;
        }

        let step_ns = stamp.ns - last.ns;
        self.added_ns += match stamp.period {
            Period::Daily if step_ns < -JITTER_MAX_NS => DAY_NS,
            Period::Daily if step_ns > DAY_NS - JITTER_MAX_NS => -DAY_NS,
            Period::Yearly if step_ns.abs() > 183 * DAY_NS => -step_ns.signum() * 366 * DAY_NS,
            // A log that has no line on February 29 is taken to be from a common year.
            Period::Yearly if side_of_leap_day(last) * side_of_leap_day(stamp) < 0 => {
                -step_ns.signum() * DAY_NS
            }
            _ => 0,
        };
        self.ends = Some((first, stamp));
        true
    }

    pub(crate) fn first(&self) -> Option<Stamp> {
        self.ends.map(|(first, _)| first)
    }

    /// The instant of the last timestamp.
    pub(crate) fn now_ns(&self) -> Option<i128> {
        self.ends.map(|(_, last)| last.ns + self.added_ns)
    }

    /// What to add to its instants, so that it begins in the year or on the day that is nearest to an instant.
    pub(crate) fn offset_towards(&self, instant_ns: i128) -> i128 {
        let Some(first) = self.first() else { return 0 };
        match first.period {
            Period::Never => 0,
            Period::Daily => (instant_ns - first.ns + DAY_NS / 2).div_euclid(DAY_NS) * DAY_NS,
            Period::Yearly => {
                let (Some(own), Some(other)) = (date_of(first.ns), date_of(instant_ns)) else { return 0 };
                let in_year = |year: i16| Date::new(year, own.month(), own.day()).ok();
                let dates = (other.year() - 1..=other.year() + 1).filter_map(in_year);
                let nearest = dates.min_by_key(|date| date.duration_since(other).abs());
                nearest.map_or(0, |date| date.duration_since(own).as_nanos())
            }
        }
    }
}

fn date_of(instant_ns: i128) -> Option<Date> {
    Some(Offset::UTC.to_datetime(Timestamp::from_nanosecond(instant_ns).ok()?).date())
}

/// -1 before it, 0 on it, and 1 after it.
fn side_of_leap_day(stamp: Stamp) -> i8 {
    date_of(stamp.ns).map_or(0, |date| date.cmp(&Date::constant(SOME_YEAR, 2, 29)) as i8)
}

#[cfg(test)]
mod tests {
    use super::super::time::in_text;
    use super::*;

    fn timeline(texts: &[&str]) -> Timeline {
        let mut timeline = Timeline::default();
        texts.iter().for_each(|text| _ = timeline.advance(in_text(text).unwrap()));
        timeline
    }

    #[test]
    fn a_log_goes_on_after_midnight_february_and_new_year() {
        for (texts, seconds) in [
            (&["23:59:59", "00:00:01"][..], 2),
            (&["00:00:01", "23:59:59"], -2),
            (&["10:00:00", "23:00:00"], 13 * 3_600),
            (&["Dec 31 23:59:59", "Jan  1 00:00:01"], 2),
            (&["Feb 28 23:59:59", "Mar  1 00:00:01"], 2),
            (&["Feb 28 23:59:59", "Feb 29 12:00:00", "Mar  1 00:00:01"], 86_402),
            (&["I0104 10:00:00.000000", "took 00:00:05", "W0105 10:00:00.000000"], 86_400),
        ] {
            let timeline = timeline(texts);
            assert_eq!(
                timeline.now_ns().unwrap() - timeline.first().unwrap().ns,
                seconds * BILLION,
                "{texts:?}"
            );
        }
    }

    #[test]
    fn a_log_takes_its_year_or_its_day_from_another() {
        let instant_ns = in_text("2027-01-01T00:00:01Z").unwrap().ns;
        for text in ["Dec 31 23:59:59", "23:59:59"] {
            let timeline = timeline(&[text]);
            assert_eq!(
                timeline.now_ns().unwrap() + timeline.offset_towards(instant_ns),
                instant_ns - 2 * BILLION
            );
        }
    }
}
