//! The times of entries. They are only compared with each other.

use crate::histories::edn::Term;

/// A time in billionths of the log's unit, or of seconds for a date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::histories) struct Time(i128);

const BILLION: i128 = 1_000_000_000;

impl Time {
    /// The time that a number, a date or a time of day stands for.
    pub(super) fn of(term: &Term) -> Option<Self> {
        let whole = |n: i64| Self(i128::from(n) * BILLION);
        let fraction = |n: f64| Self((n * BILLION as f64) as i128);
        match term {
            Term::Int(n) => Some(whole(*n)),
            Term::Number(text) | Term::Text(text) => {
                let number = text.parse().ok().map(whole).or_else(|| text.parse().ok().map(fraction));
                number.or_else(|| Self::in_text(text)).or_else(|| Self::date(&format!("2000-01-01 {text}")))
            }
            _ => None,
        }
    }

    /// The first date with a time in a text, such as `2026-01-05 10:00:00,322` or `2026-01-05T10:00:00+01:00`.
    pub(super) fn in_text(text: &str) -> Option<Self> {
        text.match_indices('-').find_map(|(dash, _)| Self::date(text.get(dash.checked_sub(4)?..)?))
    }

    fn date(text: &str) -> Option<Self> {
        let number = |text: &str, at: usize, digits: usize| {
            text.get(at..at + digits)?.parse::<u32>().ok().map(i128::from)
        };
        let two = |at| number(text, at, 2);
        let days = days(number(text, 0, 4)?, two(5)?, two(8)?);
        let seconds = ((days * 24 + two(11)?) * 60 + two(14)?) * 60 + two(17)?;
        let fraction = text[19..].strip_prefix(['.', ',']).unwrap_or(&text[19..]);
        let zone = fraction.trim_start_matches(|c: char| c.is_ascii_digit());
        let digits = (fraction.len() - zone.len()).min(9);
        let billionths = number(fraction, 0, digits).unwrap_or(0) * 10_i128.pow(9 - digits as u32);
        let minutes =
            || Some(number(zone, 1, 2)? * 60 + number(zone, 4, 2).or(number(zone, 3, 2)).unwrap_or(0));
        let ahead = match zone.chars().next() {
            Some('+') => minutes()?,
            Some('-') => -minutes()?,
            _ => 0,
        };
        Some(Self((seconds - ahead * 60) * BILLION + billionths))
    }
}

/// The number of a day in the Gregorian calendar. Years are counted from March, so that they end with the leap day.
fn days(year: i128, month: i128, day: i128) -> i128 {
    let (year, month) = if month <= 2 { (year - 1, month + 9) } else { (year, month - 3) };
    year * 365 + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_ordered_across_zones_and_months() {
        let ascending = [
            "2024-02-29 23:59:59",
            "INFO [2024-02-29 23:59:59,09] jepsen",
            "2024-03-01T00:59:59.1+01:00",
            "2024-03-01T00:00:00Z",
            "2024-02-29T19:00:01-05:00",
            "2025-01-01 00:00:00,000{GMT}",
        ];
        let times = ascending.map(Time::in_text);
        assert!(times[0].is_some() && times.is_sorted_by(|a, b| a < b), "{times:?}");
        assert_eq!(Time::in_text("INFO  jepsen.util - "), None);
    }
}
