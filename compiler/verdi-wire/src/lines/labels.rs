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

/// The longest password of several words, in bytes.
const PHRASE_MAX: usize = 256;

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

/// The passwords in a line of settings. Without quotes, only the file's syntax says where one ends, so both
/// its first word and the rest of its line count.
pub(super) fn field_passwords(line: &str) -> Vec<&str> {
    let mut passwords = Vec::new();
    for Field { label, value } in secret_fields(line) {
        let word = &line[value.clone()];
        if !is_password(label, word) {
            continue;
        }

        let before = line[..value.start].trim_end();
        if !before.ends_with(['"', '\'']) {
            passwords.extend(phrase(&line[value.start..], before.ends_with('=')));
        }
        if !(before.ends_with(':') && begins_sentence(word, &line[value.end..])) {
            passwords.push(word);
        }
    }
    passwords
}

/// The value at the start of a text, as YAML reads it, or as ODBC does if it `follows_equals`.
fn phrase(text: &str, follows_equals: bool) -> Option<&str> {
    let start = &text[..text.floor_char_boundary(PHRASE_MAX)];
    if follows_equals && let Some(braced) = start.strip_prefix('{') {
        return Some(braced.split_once('}')?.0);
    }

    let ends = [start.find(" #"), start.find("\t#"), start.find(';').filter(|_| follows_equals)];
    let end = ends.into_iter().flatten().min().unwrap_or(text.len());
    (end <= PHRASE_MAX).then(|| text[..end].trim_end())
}

/// Whether a password repeats the user of its line, as in `user=guest password=guest`.
pub(super) fn repeats_user(password: &str, line: &str) -> bool {
    line.split([' ', '?', '&', ';']).any(|field| field.strip_prefix("user=") == Some(password))
}

/// A password is masked everywhere, so a label that only suggests a secret, as in `authSource=admin`, is not
/// enough.
fn is_password(label: &str, value: &str) -> bool {
    match label.to_ascii_lowercase().as_str() {
        "basic" | "key" => !is_name(value),
        lower => {
            let mut endings = SECRET_STEMS.iter().chain(&PASSWORD_ENDINGS);
            suggests_secret(label) && endings.any(|ending| lower.ends_with(ending))
        }
    }
}

/// Whether a word and what follows it read like `orders need a login`.
fn begins_sentence(word: &str, after: &str) -> bool {
    let next = after.strip_prefix(' ').and_then(|it| it.split(' ').next()).unwrap_or_default();
    [word, next].iter().all(|it| !it.is_empty() && it.bytes().all(|byte| byte.is_ascii_lowercase()))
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
    let is_key = label == "Key" && before.ends_with("Key=");
    suggests_secret(label) || is_key || ["key=", "code=", "\"key\":"].iter().any(|it| before.ends_with(it))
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
        _ => bare.find(quotes),
    };
    let start = start + quotes.len();
    Some(start..start + length.unwrap_or(bare.len()))
}
