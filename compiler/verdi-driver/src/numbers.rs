//! Numbers for people.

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
}
