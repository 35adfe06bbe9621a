//! The times of entries. They are only compared with each other.

use crate::histories::edn::Term;
use crate::records::time::{self, Period};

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
                number.or_else(|| Self::in_text(text)).or_else(|| time::in_text(text).map(|it| Self(it.ns)))
            }
            _ => None,
        }
    }

    /// The first date with a time in a text, such as `2026-01-05 10:00:00,322` or `2026-01-05T10:00:00+01:00`.
    pub(super) fn in_text(text: &str) -> Option<Self> {
        time::in_text(text).filter(|it| it.period == Period::Never).map(|it| Self(it.ns))
    }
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
