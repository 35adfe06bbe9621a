//! Dates, times and intervals, in the server's default styles. Days and microseconds count from 2000-01-01.

use bytes::Buf;
use jiff::{SignedDuration, civil};

const SECOND_US: u64 = 1_000_000;
const DAY_US: i64 = 86_400_000_000;

/// The calendar repeats after 400 years. PostgreSQL has more years than `jiff`.
const CYCLE_YEARS: i64 = 400;
const CYCLE_DAYS: i64 = 146_097;

pub(super) fn date(days: i32) -> Option<String> {
    match days {
        i32::MAX => Some("infinity".to_owned()),
        i32::MIN => Some("-infinity".to_owned()),
        _ => dated(days.into(), ""),
    }
}

/// `zone` is the text that follows the time.
pub(super) fn timestamp(us: i64, zone: &str) -> Option<String> {
    match us {
        i64::MAX => Some("infinity".to_owned()),
        i64::MIN => Some("-infinity".to_owned()),
        _ => dated(us.div_euclid(DAY_US), &format!(" {}{zone}", time(us.rem_euclid(DAY_US)))),
    }
}

/// A date, a time of day, and the era.
fn dated(days: i64, time: &str) -> Option<String> {
    let in_cycle = SignedDuration::from_hours(24 * days.rem_euclid(CYCLE_DAYS));
    let date = civil::date(2000, 1, 1).checked_add(in_cycle).ok()?;
    let year = i64::from(date.year()) + CYCLE_YEARS * days.div_euclid(CYCLE_DAYS);
    let (year, era) = if year > 0 { (year, "") } else { (1 - year, " BC") };
    Some(format!("{year:04}-{:02}-{:02}{time}{era}", date.month(), date.day()))
}

/// A time of day, or the time of an interval, which can be negative or longer than a day.
pub(super) fn time(us: i64) -> String {
    let sign = if us < 0 { "-" } else { "" };
    let fraction = format!(".{:06}", us.unsigned_abs() % SECOND_US);
    format!("{sign}{}{}", clock(us.unsigned_abs() / SECOND_US), fraction.trim_end_matches(['0', '.']))
}

fn clock(seconds: u64) -> String {
    format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60)
}

pub(super) fn time_with_zone(mut bytes: &[u8]) -> Option<String> {
    let us = bytes.try_get_i64().ok()?;
    let seconds_west = bytes.try_get_i32().ok()?;
    let sign = if seconds_west > 0 { '-' } else { '+' };
    let offset = clock(seconds_west.unsigned_abs().into());
    Some(format!("{}{sign}{}", time(us), offset.trim_end_matches(":00")))
}

pub(super) fn interval(mut bytes: &[u8]) -> Option<String> {
    let us = bytes.try_get_i64().ok()?;
    let days = bytes.try_get_i32().ok()?;
    let months = bytes.try_get_i32().ok()?;
    match (us, days, months) {
        (i64::MAX, i32::MAX, i32::MAX) => return Some("infinity".to_owned()),
        (i64::MIN, i32::MIN, i32::MIN) => return Some("-infinity".to_owned()),
        _ => {}
    }

    let mut parts: Vec<String> = [(months / 12, "year"), (months % 12, "mon"), (days, "day")]
        .into_iter()
        .filter(|(count, _)| *count != 0)
        .map(|(count, unit)| format!("{count} {unit}{}", if count == 1 { "" } else { "s" }))
        .collect();
    if us != 0 || parts.is_empty() {
        parts.push(time(us));
    }

    let mut follows_negative = false;
    for part in &mut parts {
        let is_negative = part.starts_with('-');
        if follows_negative && !is_negative {
            part.insert(0, '+');
        }
        follows_negative = is_negative;
    }
    Some(parts.join(" "))
}
