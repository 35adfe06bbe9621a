//! Finds the passwords and tokens inside the value of a variable, which a program may print alone.
//!
//! Only the syntax of the value says where one ends and what its escapes mean, so each likely reading counts.

use super::labels::{Field, NESTING_MAX, SECRET_STEMS, closing_delimiter, secret_fields, suggests_secret};
use super::urls::string_length;
use super::values::is_name;
use percent_encoding::percent_decode_str;
use std::collections::BTreeSet;

/// The label of a password ends in one of these, or in one of `SECRET_STEMS`.
const PASSWORD_ENDINGS: [&str; 4] = ["bearer", "key", "pass", "pwd"];

/// The shortest text without a label that may be a token.
const TOKEN_MIN: usize = 8;

/// Few written words are longer.
const WRITTEN_MAX: usize = 15;

pub(super) struct Credential {
    pub(super) text: String,
    /// Whether it repeats the user or the scheme, as in `amqp://guest:guest@`.
    pub(super) is_default: bool,
}

pub(super) fn credentials(line: &str) -> Vec<Credential> {
    let mut found = login_passwords(line);

    let users: BTreeSet<&str> =
        line.split([' ', '?', '&', ';']).filter_map(|field| field.strip_prefix("user=")).collect();
    for text in field_passwords(line) {
        found.push(Credential { is_default: users.contains(text.as_str()), text });
    }

    let decoded = percent_decode_str(line).decode_utf8_lossy();
    for token in path_tokens(line).chain(generated_words(&decoded)) {
        found.push(Credential { text: token.to_owned(), is_default: false });
    }
    found
}

/// The passwords in `user:password@host`. Unlike in what a process prints, a password may contain any sign
/// here, and the scheme may be missing.
fn login_passwords(line: &str) -> Vec<Credential> {
    let urls = line.split("://").zip(line.split("://").skip(1));
    let with_scheme = urls.map(|(before, rest)| (scheme_at_end(before), within_string(rest)));
    let words = line.split([' ', '\t', '"', '\'', ',']).chain([line]);
    let without_scheme = words.filter(|it| !it.contains("://") && !it.contains(": ")).map(|it| ("", it));

    let mut passwords = Vec::new();
    for (scheme, address) in with_scheme.chain(without_scheme) {
        // Mailboxes and images have an `@` too.
        if address.starts_with("mailto:") {
            continue;
        }
        let address = address.split("@sha256:").next().unwrap_or_default();
        let sign = if address.starts_with("jdbc:oracle:") { '/' } else { ':' };
        let Some((before, rest)) = address.split_once(sign) else { continue };
        let user = before.rsplit([' ', '=']).next().unwrap_or_default();

        let word = rest.split(char::is_whitespace).next().unwrap_or_default();
        let host = word.find('@').unwrap_or_default();
        let before_path = &word[..word[host..].find('/').map_or(word.len(), |at| host + at)];
        let before_query = word.split('?').next().unwrap_or_default();
        let ends = [rest, word, before_query, before_path].map(|text| text.rfind('@'));
        for end in ends.into_iter().chain([rest.find('@')]).flatten() {
            let text = &rest[..end];
            let is_default = text == user || text == scheme || (scheme, text) == ("postgresql", "postgres");
            passwords.push(Credential { text: text.to_owned(), is_default });
        }
    }
    passwords
}

/// An address up to the end of its string of JSON. Before the first `@`, a quote may belong to the password.
fn within_string(address: &str) -> &str {
    let host = address.find('@').unwrap_or_default();
    &address[..host + string_length(&address[host..])]
}

/// The scheme at the end of a text, without a driver such as `+asyncpg`.
fn scheme_at_end(text: &str) -> &str {
    let scheme = text.rsplit(|sign: char| !sign.is_ascii_alphanumeric() && sign != '+').next();
    scheme.and_then(|it| it.split('+').next()).unwrap_or_default()
}

fn field_passwords(line: &str) -> Vec<String> {
    let fields = secret_fields(line);
    let mut passwords = Vec::new();
    for (index, Field { label, value }) in fields.iter().enumerate() {
        let written = &line[value.clone()];
        if label.to_ascii_lowercase().ends_with("authorization") {
            passwords.extend(header_credentials(written));
        } else if is_password(label, written) {
            let end = fields.get(index + NESTING_MAX).map_or(line.len(), |later| later.value.start);
            passwords.push(written.to_owned());
            passwords.extend(readings(&line[..value.start], &line[value.start..end.max(value.start)]));
        }
    }
    passwords
}

/// The credentials of a header `Authorization`. They follow the name of the scheme, if there is one.
fn header_credentials(value: &str) -> Option<String> {
    let decoded = percent_decode_str(value.split(',').next()?).decode_utf8_lossy();
    let words = decoded.split_whitespace().take_while(|word| !word.starts_with("--"));
    words.take(2).last().filter(|word| !["enabled", "disabled"].contains(word)).map(str::to_owned)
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
    lower.trim_start_matches('-') == "key"
        || suggests_secret(label) && endings.any(|ending| lower.ends_with(ending))
}

/// The readings of the value at the start of a text, which follows `before`.
fn readings(before: &str, text: &str) -> Vec<String> {
    let sign = before.trim_end().chars().next_back();
    let mut readings = match (sign, text.strip_prefix('{')) {
        (Some('"'), _) => return delimited_readings(text, "\""),
        (Some('\''), _) => return delimited_readings(text, "'"),
        (Some('='), Some(braced)) => delimited_readings(braced, "}"),
        _ => vec![phrase(text, sign == Some('=')).to_owned()],
    };
    readings.extend(text.split_whitespace().next().map(str::to_owned));
    readings
}

/// The readings of a value that ends at a delimiter: without escapes, as in SQL, and as in JSON.
fn delimited_readings(text: &str, delimiter: &str) -> Vec<String> {
    let Some(end) = closing_delimiter(text, delimiter) else { return Vec::new() };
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

/// The segments of the path of a web address that no programmer has written, as in that of a webhook.
fn path_tokens(line: &str) -> impl Iterator<Item = &str> {
    let address = line.strip_prefix("https://").or_else(|| line.strip_prefix("http://"));
    let without_query = address.and_then(|it| it.split(['?', '#', ' ', ',']).next());
    let segments = without_query.unwrap_or_default().split('/').skip(1);
    segments.filter(|segment| segment.len() >= TOKEN_MIN && looks_random(segment))
}

/// The words that look like tokens wherever they stand, such as the user in `https://sk_a1B2c3@host`.
fn generated_words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|sign: char| !sign.is_ascii_alphanumeric() && sign != '_' && sign != '-');
    words.filter(|word| {
        // Names and dates consist of short parts, as in `tenant_2024_orders` and `2026-01-01T00`.
        let is_mixed = |part: &str| {
            let has_both_cases = part.contains(char::is_uppercase) && part.contains(char::is_lowercase);
            let has_digit = part.contains(char::is_numeric) && part.contains(char::is_alphabetic);
            has_digit && part.len() >= TOKEN_MIN || has_both_cases && part.len() > WRITTEN_MAX
        };
        word.split(['_', '-']).any(is_mixed) && looks_random(word)
    })
}

/// Whether a value is a path. A key in Base64 may begin with a slash too.
pub(super) fn is_path(value: &str) -> bool {
    value.strip_prefix('/').and_then(|rest| rest.split(['/', ':']).next()).is_some_and(|it| !looks_random(it))
}

/// Whether a word looks generated, unlike `checkout`, `oauth2` or `2010-04-01`.
fn looks_random(word: &str) -> bool {
    !is_name(word) && (word.contains(char::is_uppercase) || word.len() > WRITTEN_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_readings_of_many_fields_grow_with_the_line() {
        for field in ["token=", "token=a ", "token='", "cookie: token=a; ", "a://b:c@"] {
            let size = |count: usize| -> usize {
                credentials(&field.repeat(count)).iter().map(|credential| credential.text.len()).sum()
            };
            assert!(size(2000) < 3 * size(1000), "{field}");
        }
    }
}
