//! Timestamps: ISO 8601, epochs, and the forms of syslog, glog, Redis, Go, Java and web servers.

use jiff::civil::{Date, Time};
use jiff::fmt::strtime;
use jiff::tz::Offset;
use serde_json::Value as Json;

/// The fields that may have the time of a record.
pub(crate) const FIELDS: [&str; 4] = ["time", "ts", "timestamp", "@timestamp"];

/// The dates that may stand before a time of day, each with its length and the separator after it.
const DATES: [(&str, usize, &[u8]); 9] = [
    ("%Y-%m-%d", 10, b"T "),
    ("%Y/%m/%d", 10, b" "),
    ("%d %b %Y", 11, b" "),
    ("%d-%b-%Y", 11, b" "),
    ("%d/%b/%Y", 11, b":"),
    ("%b %d, %Y", 12, b" "),
    ("%Y%m%d", 8, b" "),
    ("%b %e", 6, b" "),
    ("%m%d", 4, b" "),
];

/// The year of a date that has none. It has a leap day.
pub(super) const SOME_YEAR: i16 = 2000;

pub(super) const BILLION: i128 = 1_000_000_000;

/// A smaller number of seconds is likelier a duration than a time since 1970.
const EPOCH_MIN_NS: i128 = BILLION * BILLION;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stamp {
    /// Since 1970. A time without a zone counts as UTC.
    pub(crate) ns: i128,
    pub(crate) period: Period,
}

/// How often a timestamp comes again, because it lacks the year or the date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Period {
    Never,
    Yearly,
    Daily,
}

pub(super) fn in_object(object: &Json) -> Option<Stamp> {
    let stamps = FIELDS.iter().filter_map(|name| of_value(object.get(name)?));
    stamps.min_by_key(|stamp| stamp.period == Period::Never && stamp.ns < EPOCH_MIN_NS)
}

pub(super) fn of_value(value: &Json) -> Option<Stamp> {
    match value {
        Json::Number(number) => number
            .as_i128()
            .map_or_else(|| epoch(&format!("{:.9}", number.as_f64()?)), |it| epoch(&it.to_string())),
        Json::String(text) => epoch(text).or_else(|| in_text(text)),
        _ => None,
    }
}

/// The first timestamp of a text. An epoch counts only as its first word, or in a pair such as `ts=`.
pub(crate) fn in_text(text: &str) -> Option<Stamp> {
    let of_clock =
        text.match_indices(':').find_map(|(colon, _)| Some((colon, at_clock(text.as_bytes(), colon)?)));
    let earlier = &text[..of_clock.map_or(text.len(), |(colon, _)| colon)];

    let mut words = earlier.split(' ');
    let first = words.clone().next().map(|word| word.trim_matches(['[', ']', ':', ',']));
    let in_pair = words.find_map(|word| word.split_once('=').filter(|(name, _)| FIELDS.contains(name)));
    let is_epoch = |word: &&str| matches!(word.split('.').next().map(str::len), Some(10 | 13 | 16 | 19));
    let mut epochs = first.into_iter().chain(in_pair.map(|(_, value)| value)).filter(is_epoch);
    epochs.find_map(epoch).or(of_clock.map(|(_, stamp)| stamp))
}

/// A number of seconds, or of a smaller unit if it would be thousands of years.
fn epoch(text: &str) -> Option<Stamp> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let whole = i128::from(whole.parse::<u64>().ok()?);
    let (billionths, length) = billionths(fraction.as_bytes());
    let units_per_second = [1, 1_000, 1_000_000].into_iter().find(|it| whole / it < 100 * BILLION);

    let ns = (whole * BILLION + billionths) / units_per_second.unwrap_or(BILLION);
    (length == fraction.len()).then_some(Stamp { ns, period: Period::Never })
}

/// The timestamp whose hours end at a colon.
fn at_clock(text: &[u8], colon: usize) -> Option<Stamp> {
    let hours = text[..colon].iter().rev().take(2).take_while(|it| it.is_ascii_digit()).count();
    let (before, rest) = text.split_at(colon - hours);
    let (clock, after) =
        rest.split_at_checked(hours + 6).filter(|(clock, _)| hours > 0 && clock[hours + 3] == b':')?;
    let date = date_before(before);
    // An address such as `aa:10:11:12:13` has more groups.
    let is_inside =
        matches!(before, [.., b'0'..=b'9'] | [.., b'0'..=b'9' | b'a'..=b'f', b':'] if date.is_none());
    if is_inside || matches!(after, [b'0'..=b'9', ..] | [b':', b'0'..=b'9', ..]) {
        return None;
    }

    let clock = Time::strptime("%H:%M:%S", clock).ok()?;
    let (fraction_ns, zone) = match after {
        [b'.' | b',', digits @ ..] => {
            let (ns, length) = billionths(digits);
            (ns, &digits[length..])
        }
        _ => (0, after),
    };

    let clock = match zone {
        [b' ', half @ (b'A' | b'P'), b'M'] | [b' ', half @ (b'A' | b'P'), b'M', b' ' | b']', ..] => {
            clock.with().hour(clock.hour() % 12 + if *half == b'P' { 12 } else { 0 }).build().ok()?
        }
        _ => clock,
    };

    let (date, period) = date.unwrap_or((Date::constant(SOME_YEAR, 1, 1), Period::Daily));
    let instant = offset(zone).to_timestamp(date.to_datetime(clock)).ok()?;
    Some(Stamp { ns: instant.as_nanosecond() + fraction_ns, period })
}

fn date_before(text: &[u8]) -> Option<(Date, Period)> {
    let (separator, text) = text.split_last()?;
    DATES.iter().filter(|(_, _, separators)| separators.contains(separator)).find_map(
        |(format, length, _)| {
            let (earlier, written) = text.split_at(text.len().checked_sub(*length)?);
            // A date of digits alone follows glog's letter for the level.
            if matches!(*format, "%m%d" | "%Y%m%d") && !matches!(earlier, [.., b'I' | b'W' | b'E' | b'F']) {
                return None;
            }

            let parts = strtime::parse(format, written).ok()?;
            let date = Date::new(parts.year().unwrap_or(SOME_YEAR), parts.month()?, parts.day()?).ok()?;
            Some((date, if parts.year().is_some() { Period::Never } else { Period::Yearly }))
        },
    )
}

/// The zone at the start of a text, such as `+01:00`, ` -0500` or ` +02`.
fn offset(text: &[u8]) -> Offset {
    let [sign @ (b'+' | b'-'), rest @ ..] = text.strip_prefix(b" ").unwrap_or(text) else {
        return Offset::UTC;
    };
    let length = rest.iter().take_while(|it| it.is_ascii_digit() || **it == b':').count();
    let digits =
        Vec::from_iter(rest[..length].iter().filter(|it| **it != b':').map(|it| i32::from(it - b'0')));

    let minutes = match digits[..] {
        [tens, ones] if tens * 10 + ones <= 14 => (tens * 10 + ones) * 60,
        [a, b, c, d] => (a * 10 + b) * 60 + c * 10 + d,
        _ => 0,
    };
    Offset::from_seconds(if *sign == b'-' { -60 * minutes } else { 60 * minutes }).unwrap_or(Offset::UTC)
}

/// The fraction that the first digits of a text stand for, and their number.
fn billionths(text: &[u8]) -> (i128, usize) {
    let digits = &text[..text.iter().take_while(|it| it.is_ascii_digit()).count()];
    let padded = digits.iter().chain(std::iter::repeat(&b'0')).take(9);
    (padded.fold(0, |sum, digit| sum * 10 + i128::from(digit - b'0')), digits.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2027-01-04 at 10:00:00.25 UTC.
    const INSTANT_NS: i128 = 1_799_056_800_250_000_000;

    #[test]
    fn each_form_gives_the_same_instant() {
        for text in [
            "2027-01-04T10:00:00.250Z INFO",
            "INFO [2027-01-04 10:00:00,25] x",
            "2027-01-04T11:30:00.25+01:30",
            "2027-01-04 05:00:00.25 -0500 x",
            "2027-01-04 12:00:00.25 +02 [7] LOG:",
            "2027/01/04 10:00:00.250000 main.go:12: x",
            "7:M 04 Jan 2027 10:00:00.250 * Ready",
            "::1 - - [04/Jan/2027:10:00:00.25 +0000] \"GET /\"",
            "I20270104 10:00:00.250000 12 a.cc:3] x",
            "04-Jan-2027 10:00:00.250 INFO [main]",
            "Jan 04, 2027 10:00:00.25 AM a.B c",
            "ts=1799056800.25 expires=2028-01-01T00:00:00Z",
            "2027-01-04T10:00:00.25Z time=1234567890",
            "1799056800.25 x",
            "[1799056800250] x",
            "level=info ts=1799056800250000 x=1",
            "aa:10:11:12:13:14 at 2027-01-04T10:00:00.25Z",
        ] {
            assert_eq!(in_text(text), Some(Stamp { ns: INSTANT_NS, period: Period::Never }), "{text}");
        }
        for json in ["1799056800.25", "1799056800250", "\"1799056800250000\"", "1799056800250000000"] {
            assert_eq!(of_value(&serde_json::from_str(json).unwrap()).unwrap().ns, INSTANT_NS, "{json}");
        }
        assert_eq!(in_text("12 rows in 10:30, at a.rs:10:11"), None);
        assert_eq!(in_text("Jan 04, 2027 1:00:00 PM"), in_text("2027-01-04 13:00:00"));
    }
}
