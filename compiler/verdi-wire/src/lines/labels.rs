//! Finds the values whose labels suggest a secret, as in `password=a` and `"token": "a"`.

use super::values::{is_name, is_trivial};
use std::ops::Range;

/// The parts of names that suggest a secret.
const SECRET_PARTS: [&str; 23] = [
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
    "salt",
    "session",
    "sig",
    "signature",
];

/// These also count inside a longer part, as in `PGPASSWORD`.
const SECRET_STEMS: [&str; 5] = ["password", "passwd", "passphrase", "secret", "token"];

/// Besides these, the label of a password may end in one of the following.
const PASSWORD_ENDINGS: [&str; 4] = ["bearer", "key", "pass", "pwd"];

/// The kinds of keys that are no secrets.
const PUBLIC_KEYS: [&str; 9] =
    ["cache", "foreign", "idempotency", "job", "lock", "partition", "primary", "routing", "unique"];

/// A value whose label suggests a secret.
pub(super) struct Field<'t> {
    label: &'t str,
    pub(super) value: Range<usize>,
}

pub(super) fn secret_fields(text: &str) -> Vec<Field<'_>> {
    let mut fields = Vec::new();
    let mut start = 0;
    for label in text.split(|sign: char| !sign.is_ascii_alphanumeric() && sign != '_' && sign != '-') {
        let end = start + label.len();
        let value = value_after(text, start..end).filter(|value| !is_trivial(&text[value.clone()]));
        fields.extend(value.map(|value| Field { label, value }));
        start = end + text[end..].chars().next().map_or(0, char::len_utf8);
    }
    fields
}

/// The passwords in a line of settings. Only the file's syntax says where one ends and what its escapes mean,
/// so every likely reading counts.
pub(super) fn field_passwords(line: &str) -> Vec<String> {
    let mut passwords = Vec::new();
    for Field { label, value } in secret_fields(line) {
        let written = &line[value.clone()];
        if !is_password(label, written) {
            continue;
        }
        passwords.push(written.to_owned());

        let before = line[..value.start].trim_end();
        let rest = &line[value.start..];
        match (before.chars().next_back(), rest.strip_prefix('{')) {
            (Some('"'), _) => passwords.extend(enclosed(rest, "\"")),
            (Some('\''), _) => passwords.extend(enclosed(rest, "'")),
            (Some('='), Some(braced)) => passwords.extend(enclosed(braced, "}")),
            (sign, _) => passwords.push(phrase(rest, sign == Some('=')).to_owned()),
        }
        if !before.ends_with(['"', '\'']) {
            passwords.extend(rest.split_whitespace().next().map(str::to_owned));
        }
    }
    passwords
}

/// The readings of a value that ends at a delimiter: without escapes, as in SQL, and as in JSON.
fn enclosed(text: &str, delimiter: &str) -> Vec<String> {
    let Some(end) = closing(text, delimiter) else { return Vec::new() };
    let written = &text[..end];

    let mut readings = Vec::from_iter(written.split(delimiter).next().map(str::to_owned));
    readings.push(written.replace(&delimiter.repeat(2), delimiter).replace("\\'", "'"));
    readings.extend(serde_json::from_str::<String>(&format!("\"{written}\"")).ok());
    readings
}

/// The value at the start of a text, as YAML reads it, or as ODBC does if it `follows_equals`.
fn phrase(text: &str, follows_equals: bool) -> &str {
    let ends = [text.find(" #"), text.find("\t#"), text.find(';').filter(|_| follows_equals)];
    let end = ends.into_iter().flatten().min().unwrap_or(text.len());
    text[..end].trim_end()
}

/// Where a string ends. It may contain its `delimiter` twice in a row, or after a backslash.
fn closing(text: &str, delimiter: &str) -> Option<usize> {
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

/// Whether a password repeats the user of its line, as in `user=guest password=guest`.
pub(super) fn repeats_user(password: &str, line: &str) -> bool {
    line.split([' ', '?', '&', ';']).any(|field| field.strip_prefix("user=") == Some(password))
}

/// A password is masked everywhere, so a label that only suggests a secret, as in `authSource=admin`, is not
/// enough.
fn is_password(label: &str, value: &str) -> bool {
    // These credentials are in Base64, so a plain word is none.
    if label == "Basic" {
        return !is_name(value);
    }

    let lower = label.to_ascii_lowercase();
    let mut endings = SECRET_STEMS.iter().chain(&PASSWORD_ENDINGS);
    lower == "key" || suggests_secret(label) && endings.any(|ending| lower.ends_with(ending))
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
    let up_to_sign = before.strip_suffix('=').or_else(|| before.strip_suffix("\":"));
    let is_key = label.eq_ignore_ascii_case("key") && up_to_sign.is_some_and(|it| it.ends_with(label));
    suggests_secret(label) || is_key || before.ends_with("key=") || before.ends_with("code=")
}

/// The value that follows a word, if the word suggests a secret: `token=a`, `"token": "a"` or `Bearer a`.
fn value_after(text: &str, word: Range<usize>) -> Option<Range<usize>> {
    let name = &text[word.clone()];
    let rest = &text[word.end..];
    let value = match name {
        "" => return None,
        "Bearer" | "Basic" => rest.strip_prefix(' ')?,
        _ => rest
            .trim_start_matches(['"', '\'', '\\', ' ', '\t'])
            .strip_prefix(['=', ':'])?
            .trim_start_matches(['>', ' ', '\t']),
    };
    let start = text.len() - value.len();
    if name != "Basic" && !is_secret_label(name, &text[..start]) {
        return None;
    }

    let bare = value.trim_start_matches(['"', '\'', '\\']);
    let quotes = &value[..value.len() - bare.len()];
    let length = match quotes {
        // These headers have several words.
        "" if ["authorization", "cookie"].iter().any(|it| name.to_lowercase().ends_with(it)) => None,
        "" => bare.find(|sign: char| sign.is_whitespace() || "&,;)]}'\"".contains(sign)),
        _ => closing(bare, quotes),
    };
    let start = start + quotes.len();
    Some(start..start + length.unwrap_or(bare.len()))
}
