//! Numbers, lists and amounts of memory for people.

/// A number with its digits in groups of three: `1,234,567`.
pub fn grouped(n: impl Into<u128>) -> String {
    let digits = n.into().to_string();
    let mut out = String::new();
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

/// A number of things, by the singular of their name: `1 event`, `1,234 events`.
pub fn amount(n: impl Into<u128>, what: &str) -> String {
    let n = n.into();
    format!("{} {what}{}", grouped(n), if n == 1 { "" } else { "s" })
}

/// `a, b or c`; `None` without names.
pub(crate) fn alternatives<'n>(names: impl Iterator<Item = &'n String>) -> Option<String> {
    listed(names.cloned().collect(), "or")
}

fn listed(names: Vec<String>, conjunction: &str) -> Option<String> {
    let (last, others) = names.split_last()?;
    Some(if others.is_empty() { last.clone() } else { format!("{} {conjunction} {last}", others.join(", ")) })
}

/// A number in at most five characters, up to a thousand trillion: `999`, `12.3k`, `456M`.
pub(crate) fn abbreviated(n: u128) -> String {
    let (mut value, mut units) = (n as f64, ["k", "M", "G", "T"].into_iter());
    let mut unit = "";
    while value >= 999.5 {
        let Some(next) = units.next() else { return format!("{:.1e}", n as f64) };
        (value, unit) = (value / 1000.0, next);
    }
    if unit.is_empty() || value >= 99.95 { format!("{value:.0}{unit}") } else { format!("{value:.1}{unit}") }
}

/// Reads a size such as `512M`, `2GiB`, `1.5g` or a number of bytes.
///
/// # Errors
/// The text is not a size. The message lists what is accepted.
pub fn parse_size(text: &str) -> Result<u64, String> {
    let wrong = || format!("`{text}` is not a size: write `512M`, `4G` or a number of bytes");
    let text = text.trim();
    let digits = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let (number, unit) = text.split_at(digits);
    let number: f64 = number.parse().map_err(|_| wrong())?;
    let factor: u64 = match unit.trim().to_ascii_lowercase().trim_end_matches('b').trim_end_matches('i') {
        "" => 1,
        "k" => 1 << 10,
        "m" => 1 << 20,
        "g" => 1 << 30,
        "t" => 1 << 40,
        _ => return Err(wrong()),
    };
    let bytes = number * factor as f64;
    if bytes.is_finite() && (1.0..1e18).contains(&bytes) { Ok(bytes as u64) } else { Err(wrong()) }
}

/// A number of bytes as the value of a flag, such as `512M`. Unlike [`show_size`], it never rounds.
pub(crate) fn exact_size(bytes: u64) -> String {
    let units: [(u64, &str); 4] = [(1 << 40, "T"), (1 << 30, "G"), (1 << 20, "M"), (1 << 10, "K")];
    let (factor, unit) =
        units.into_iter().find(|(factor, _)| bytes.is_multiple_of(*factor)).unwrap_or((1, ""));
    format!("{}{unit}", bytes / factor)
}

/// A number of bytes as text, such as `1.5 GiB`.
pub fn show_size(bytes: u64) -> String {
    let units = ["B", "KiB", "MiB", "GiB", "TiB"];
    let mut value = bytes as f64;
    let mut unit = 0;
    while value >= 1024.0 && unit + 1 < units.len() {
        value /= 1024.0;
        unit += 1;
    }
    if unit == 0 || value >= 100.0 {
        format!("{value:.0} {}", units[unit])
    } else {
        format!("{value:.1} {}", units[unit])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digits_are_grouped() {
        assert_eq!(grouped(0_u64), "0");
        assert_eq!(grouped(1234567_u64), "1,234,567");
        assert_eq!(amount(1_u64, "world"), "1 world");
        assert_eq!(amount(1000_u64, "world"), "1,000 worlds");
    }

    #[test]
    fn sizes_are_read_and_shown() {
        assert_eq!(parse_size("512M"), Ok(512 << 20));
        assert_eq!(parse_size("1.5 GiB"), Ok(3 << 29));
        assert_eq!(parse_size("4096"), Ok(4096));
        for wrong in ["", "G", "-1", "1X", "1e3", "0"] {
            assert!(parse_size(wrong).is_err(), "{wrong}");
        }
        assert_eq!(show_size(3 << 29), "1.5 GiB");
        assert_eq!(show_size(100), "100 B");
    }

    #[test]
    fn exact_sizes_can_be_read_back() {
        for text in ["1025", "4K", "1536M", "1G", "2T"] {
            assert_eq!(parse_size(text).map(exact_size), Ok(text.to_owned()));
        }
    }
}
