//! Finds the values whose labels suggest a secret, as in `password=a` and `"token": "a"`.

use super::values::is_trivial;
use std::ops::Range;

/// The parts of names that suggest a secret.
const SECRET_PARTS: [&str; 24] = [
    "apikey",
    "auth",
    "authorization",
    "bearer",
    "cookie",
    "credential",
    "credentials",
    "cvc",
    "cvv",
    "digest",
    "hash",
    "hmac",
    "jwt",
    "otp",
    "pass",
    "pin",
    "private",
    "pw",
    "pwd",
    "requirepass",
    "salt",
    "session",
    "sig",
    "signature",
];

/// These also count inside a longer part, as in `PGPASSWORD`.
pub(super) const SECRET_STEMS: [&str; 5] = ["password", "passwd", "passphrase", "secret", "token"];

/// The kinds of keys that are no secrets.
const PUBLIC_KEYS: [&str; 9] =
    ["cache", "foreign", "idempotency", "job", "lock", "partition", "primary", "routing", "unique"];

/// A value that begins inside this many others is cut. Otherwise, `token=token=…` would take quadratic time.
pub(super) const NESTING_MAX: usize = 8;
const DEEP_VALUE_MAX: usize = 256;

/// A value whose label suggests a secret.
pub(super) struct Field<'t> {
    pub(super) label: &'t str,
    pub(super) value: Range<usize>,
}

pub(super) fn secret_fields(text: &str) -> Vec<Field<'_>> {
    let mut fields = Vec::new();
    let mut open_ends: Vec<usize> = Vec::new();
    let mut start = 0;
    for label in text.split(|sign: char| !sign.is_ascii_alphanumeric() && sign != '_' && sign != '-') {
        let end = start + label.len();
        if let Some(quotes) = opening_quotes(text, start..end) {
            open_ends.retain(|end| *end > quotes.end);
            let is_deep = open_ends.len() >= NESTING_MAX;
            let limit =
                if is_deep { text.floor_char_boundary(quotes.end + DEEP_VALUE_MAX) } else { text.len() };
            let value = value_after(&text[..limit], label, quotes);
            open_ends.extend((!is_deep).then_some(value.end));
            if !is_trivial(&text[value.clone()]) {
                fields.push(Field { label, value });
            }
        }
        start = end + text[end..].chars().next().map_or(0, char::len_utf8);
    }
    fields
}

/// Where a string ends. It may contain its `delimiter` twice in a row, or after a backslash.
pub(super) fn closing_delimiter(text: &str, delimiter: &str) -> Option<usize> {
    let mut at = 0;
    while at < text.len() {
        let rest = &text[at..];
        at += match rest.strip_prefix(delimiter) {
            Some(after) if after.starts_with(delimiter) => 2 * delimiter.len(),
            Some(_) => return Some(at),
            None if rest.starts_with('\\') => rest.ceil_char_boundary(2),
            None => rest.ceil_char_boundary(1),
        };
    }
    text.find(delimiter)
}

/// Whether the name of a variable, a column, a field or a header suggests a secret.
pub(crate) fn suggests_secret(name: &str) -> bool {
    let mut spaced = String::new();
    for (at, sign) in name.char_indices() {
        if sign.is_uppercase() && name[..at].ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(sign.to_ascii_lowercase());
    }

    let parts: Vec<&str> =
        spaced.split(|sign: char| !sign.is_alphanumeric()).filter(|it| !it.is_empty()).collect();
    let is_secret =
        |part: &&str| SECRET_PARTS.contains(part) || SECRET_STEMS.iter().any(|stem| part.contains(stem));
    parts.iter().any(is_secret) || matches!(parts[..], [.., kind, "key"] if !PUBLIC_KEYS.contains(&kind))
}

/// `key` and `code` are secret in HTTP, but common as columns. `before` ends at the value.
pub(super) fn is_secret_label(label: &str, before: &str) -> bool {
    let before = before.trim_end_matches(['\'', '"', ' ']);
    let before_sign = before.strip_suffix('=').or_else(|| before.strip_suffix("\":"));
    let is_key = label.eq_ignore_ascii_case("key") && before_sign.is_some_and(|it| it.ends_with(label));
    suggests_secret(label) || is_key || before.ends_with("key=") || before.ends_with("code=")
}

/// The quotes, perhaps none, before the value of a word that suggests a secret: `token=a`, `"token": "a"`,
/// `--token a` or `Bearer a`.
fn opening_quotes(text: &str, word: Range<usize>) -> Option<Range<usize>> {
    let name = Some(&text[word.clone()]).filter(|name| !name.is_empty())?;
    let rest = &text[word.end..];
    let assigned = rest.trim_start_matches(['"', '\'', '\\', ' ', '\t']).strip_prefix(['=', ':']);
    let value = match (name, assigned) {
        ("Bearer" | "Basic", _) => rest.strip_prefix(' ')?,
        (_, Some(value)) => value.trim_start_matches(['>', ' ', '\t']),
        _ if name.starts_with("--") && !name.starts_with("--no-") => {
            Some(rest.strip_prefix(' ')?.trim_start_matches(' ')).filter(|it| !it.starts_with("--"))?
        }
        _ => return None,
    };

    let start = text.len() - value.len();
    let bare = value.trim_start_matches(['"', '\'', '\\']);
    (name == "Basic" || is_secret_label(name, &text[..start])).then_some(start..text.len() - bare.len())
}

fn value_after(text: &str, label: &str, quotes: Range<usize>) -> Range<usize> {
    let bare = &text[quotes.end..];
    let length = match &text[quotes.clone()] {
        // These headers have several words.
        "" if ["authorization", "cookie"].iter().any(|it| label.to_lowercase().ends_with(it)) => None,
        "" => bare.find(|sign: char| sign.is_whitespace() || "&,;)]}'\"".contains(sign)),
        delimiter => closing_delimiter(bare, delimiter),
    };
    quotes.end..quotes.end + length.unwrap_or(bare.len())
}
