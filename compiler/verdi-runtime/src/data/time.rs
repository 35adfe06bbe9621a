//! `Time` and `Duration`: microseconds in 64 bits, and a fault instead of wrapping around. Both are written as that number.

use super::int;
use crate::Fault;
use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use std::fmt;
use std::str::FromStr;

/// An instant on the clock of some node: microseconds since 1970.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename = "verdi_runtime::Time")]
pub struct Time(i64);

/// The name by which a deserializer is asked for a [`Time`].
pub(crate) const TIME: &str = "verdi_runtime::Time";

/// The time between two instants, which may be negative. In JSON, it is also read from a text such as `"1500ms"`.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(transparent)]
pub struct Duration(i64);

/// The units of the language in microseconds, the largest first.
const UNITS: [(&str, i64); 6] = [
    ("d", 86_400_000_000),
    ("h", 3_600_000_000),
    ("min", 60_000_000),
    ("s", 1_000_000),
    ("ms", 1_000),
    ("us", 1),
];

macro_rules! checked {
    ($($(#[$doc:meta])* $name:ident($left:ty, $right:ty) -> $result:ident = $operation:ident;)*) => {
        $($(#[$doc])*
        ///
        /// # Errors
        /// [`FaultKind::Overflow`](crate::FaultKind::Overflow).
        #[track_caller]
        #[inline]
        pub fn $name(a: $left, b: $right) -> Result<$result, Fault> {
            Ok($result(int::$operation(a.0, b.0)?))
        })*
    };
}

impl Time {
    /// `now`: what the node read from its clock for the event that it handles. Outside a node, it is 0.
    pub fn now() -> Self {
        crate::clock::reading()
    }

    /// The instant so many microseconds after 1970 began.
    pub const fn from_micros(us: i64) -> Self {
        Self(us)
    }

    /// The microseconds since 1970.
    pub const fn as_micros(self) -> i64 {
        self.0
    }

    checked! {
        /// `a + b`.
        plus(Time, Duration) -> Time = add;
        /// `a - b`.
        minus(Time, Duration) -> Time = sub;
        /// `a - b`.
        since(Time, Time) -> Duration = sub;
    }
}

impl Duration {
    /// `0s`.
    pub const ZERO: Self = Self(0);

    /// So many microseconds.
    pub const fn from_micros(us: i64) -> Self {
        Self(us)
    }

    /// So many milliseconds, or the nearest duration that there is.
    pub const fn from_millis(ms: i64) -> Self {
        Self(ms.saturating_mul(1_000))
    }

    /// So many seconds, or the nearest duration that there is.
    pub const fn from_secs(seconds: i64) -> Self {
        Self(seconds.saturating_mul(1_000_000))
    }

    /// Its microseconds.
    pub const fn as_micros(self) -> i64 {
        self.0
    }

    /// How long to wait for it to pass: not at all if it is negative.
    pub(crate) fn to_wait(self) -> std::time::Duration {
        std::time::Duration::from_micros(self.0.max(0).unsigned_abs())
    }

    checked! {
        /// `a + b`.
        plus(Duration, Duration) -> Duration = add;
        /// `a - b`.
        minus(Duration, Duration) -> Duration = sub;
        /// `a + b`.
        after(Duration, Time) -> Time = add;
    }

    /// `a * b`.
    ///
    /// # Errors
    /// [`FaultKind::Overflow`](crate::FaultKind::Overflow), here and below.
    #[track_caller]
    pub fn times(a: Self, b: i64) -> Result<Self, Fault> {
        Ok(Self(int::mul(a.0, b)?))
    }

    /// `a * b`.
    ///
    /// # Errors
    /// An overflow.
    #[track_caller]
    pub fn multiple(a: i64, b: Self) -> Result<Self, Fault> {
        Self::times(b, a)
    }

    /// `-a`.
    ///
    /// # Errors
    /// An overflow.
    #[track_caller]
    pub fn negated(a: Self) -> Result<Self, Fault> {
        Ok(Self(int::neg(a.0)?))
    }
}

/// As in the source, in the largest unit that leaves no fraction.
impl fmt::Debug for Duration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let fitting = UNITS.into_iter().find(|(_, scale)| self.0 != 0 && self.0 % scale == 0);
        let (unit, scale) = fitting.unwrap_or(("s", 1));
        write!(f, "{}{unit}", self.0 / scale)
    }
}

/// Reads a whole number with a unit. Without one, it is a number of microseconds.
impl FromStr for Duration {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (number, unit) = text.split_at(text.trim_end_matches(char::is_alphabetic).len());
        let scale = UNITS.iter().find(|(name, _)| *name == unit).map(|(_, scale)| *scale);
        let (Ok(number), Some(scale)) = (number.parse::<i64>(), scale.or(unit.is_empty().then_some(1)))
        else {
            return Err(format!(
                "`{text}` is not a duration: write a whole number and one of us, ms, s, min, h and d"
            ));
        };
        number.checked_mul(scale).map(Self).ok_or_else(|| format!("the duration `{text}` is too long"))
    }
}

/// The name by which a deserializer is asked for a [`Duration`].
pub(crate) const DURATION: &str = "verdi_runtime::Duration";

impl<'de> Deserialize<'de> for Duration {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_newtype_struct(DURATION, DurationVisitor)
    }
}

struct DurationVisitor;

impl<'de> Visitor<'de> for DurationVisitor {
    type Value = Duration;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a duration such as \"2s\", or a number of microseconds")
    }

    fn visit_newtype_struct<D: Deserializer<'de>>(self, inner: D) -> Result<Duration, D::Error> {
        if inner.is_human_readable() { inner.deserialize_any(self) } else { inner.deserialize_i64(self) }
    }

    fn visit_i64<E: Error>(self, us: i64) -> Result<Duration, E> {
        Ok(Duration(us))
    }

    fn visit_u64<E: Error>(self, us: u64) -> Result<Duration, E> {
        self.visit_str(&us.to_string())
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Duration, E> {
        text.parse().map_err(E::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};

    #[test]
    fn durations_are_written_as_microseconds_and_also_read_with_units() {
        let read = |json| from_value::<Duration>(json).map(Duration::as_micros).map_err(|it| it.to_string());
        assert_eq!(json!((Duration::from_millis(2), Time::from_micros(7))), json!([2_000, 7]));
        assert_eq!(read(json!(2_000)), Ok(2_000));
        assert_eq!(read(json!("-3min")), Ok(-180_000_000));
        for wrong in [json!("1.5s"), json!("s"), json!("2 s"), json!("2é"), json!(""), json!(1.5)] {
            assert!(read(wrong).is_err_and(|error| error.contains("a duration")));
        }
        for long in [json!("999999999d"), json!(u64::MAX)] {
            assert!(read(long).is_err());
        }
        for text in ["0s", "90s", "2h", "-1500ms", "1us"] {
            let duration: Duration = text.parse().unwrap();
            assert_eq!(format!("{duration:?}"), text);
            assert_eq!(postcard::from_bytes(&postcard::to_vec(&duration).unwrap()), Ok(duration));
        }
    }

    #[test]
    fn an_overflow_is_a_fault_of_the_caller() {
        let (fault, line) = (Time::plus(Time(1), Duration(i64::MAX)).unwrap_err(), line!());
        assert_eq!((fault.kind, fault.at.line()), (crate::FaultKind::Overflow, line));
        assert!(Time::since(Time(i64::MIN), Time(1)).is_err());
        assert!(Duration::multiple(2, Duration(i64::MAX)).is_err());
        assert!(Duration::negated(Duration(i64::MIN)).is_err());
    }
}
