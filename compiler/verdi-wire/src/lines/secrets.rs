//! Finds likely secrets where no rule says what to show: in drafts, and in what processes print.
//!
//! These are heuristics. Reports do not rest on them, because they show only what the rules name.

use super::values::{Value, is_trivial};
use percent_encoding::{CONTROLS, utf8_percent_encode};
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

/// The kinds of keys that are no secrets.
const PUBLIC_KEYS: [&str; 9] =
    ["cache", "foreign", "idempotency", "job", "lock", "partition", "primary", "routing", "unique"];

/// Shorter values of variables would be found by accident.
const VARIABLE_MIN: usize = 6;
const SECRET_VARIABLE_MIN: usize = 4;
const SHORT_VARIABLE_MAX: usize = 8;

const PATH_TOKEN_MIN: usize = 20;

/// The most bytes that an escape of one sign takes, as in `&quot;`, also with quotes around it.
const ESCAPE_MAX: usize = 8;

/// The values of the environment, which the processes inherit.
pub(crate) struct Secrets {
    /// Each with whether it is a plain word in a variable with a harmless name, such as the name of a user.
    variables: Vec<(String, bool)>,
    /// The values that requests read, each with the ways to escape its letters.
    passed_on: Vec<String>,
}

impl Secrets {
    pub(crate) fn new(environment: impl Iterator<Item = (String, String)>) -> Self {
        let mut variables = Vec::new();
        for (name, value) in environment {
            variables.extend(url_passwords(&value).map(|password| (value[password].to_owned(), false)));
            let is_path = value.starts_with('/') && (name == "PWD" || !suggests_secret(&name));
            let is_of_desktop = name.starts_with("XDG_") || name.ends_with("SESSION");
            if is_path || is_of_desktop {
                continue;
            }

            if suggests_secret(&name) && value.len() >= SECRET_VARIABLE_MIN {
                variables.push((value, false));
            } else if value.len() >= VARIABLE_MIN && !value.contains(char::is_whitespace) {
                let is_word = value.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
                variables.push((value, is_word));
            }
        }
        variables.retain(|(value, _)| value.len() >= SECRET_VARIABLE_MIN && !is_trivial(value));
        Self { variables, passed_on: Vec::new() }
    }

    /// Adds the value of a variable that a request reads, in the forms in which a program may pass it on.
    pub(crate) fn add(&mut self, value: &str) {
        if value.len() < SECRET_VARIABLE_MIN || is_trivial(value) {
            return;
        }

        let unit = |unit: u16| match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => char::from(byte).to_string(),
            _ => format!("\\u{unit:04x}"),
        };
        let in_ascii = value.encode_utf16().map(unit).collect();
        let in_url = utf8_percent_encode(value, CONTROLS).to_string();
        self.passed_on.extend([value.to_owned(), in_ascii, in_url]);
        self.variables.push((value.to_owned(), false));
    }

    /// Whether a text contains the value of a variable that is more than a plain word.
    pub(crate) fn is_in(&self, text: &str) -> bool {
        !self.variables_in(text).is_empty()
    }

    /// Where a text has such values. A short one counts only as a whole word.
    fn variables_in(&self, text: &str) -> Vec<Range<usize>> {
        let mut found = Vec::new();
        for (value, _) in self.variables.iter().filter(|(_, is_word)| !is_word) {
            found.extend(text.match_indices(value.as_str()).map(|(start, _)| start..start + value.len()));
        }
        found.extend(self.passed_on.iter().flat_map(|value| escaped_in(text, value)));

        let is_part = |it: &Range<usize>| {
            text[..it.start].ends_with(char::is_alphanumeric)
                || text[it.end..].starts_with(char::is_alphanumeric)
        };
        found.retain(|it| it.len() > SHORT_VARIABLE_MAX || !is_part(it));
        found
    }

    /// The parts of a line that a draft must not show, given its values. If it `is_suspect`, any may be
    /// secret.
    pub(crate) fn among(&self, line: &str, values: &[Value<'_>], is_suspect: bool) -> Vec<Range<usize>> {
        // A variable may span several values, such as the segments of a path.
        let mut found = self.variables_in(line);
        for Value { range, label, is_name } in values {
            let text = &line[range.clone()];
            let is_variable =
                self.is_in(text) || !is_name && self.variables.iter().any(|(value, _)| value == text);
            let is_labelled = match label {
                Some(label) => is_secret_label(label, &line[..range.start]),
                // XML and the parts of a form have their labels inside.
                None => (text.contains("</") || text.contains("form-data")) && suggests_secret(text),
            };
            // A token in a path need not have a label.
            let is_token = line[..range.start].ends_with('/') && text.len() >= PATH_TOKEN_MIN;
            if is_variable || (is_labelled || is_suspect || is_token) && !is_name && !is_trivial(text) {
                found.push(range.clone());
            } else {
                found.extend(
                    self.in_text(text).into_iter().map(|it| range.start + it.start..range.start + it.end),
                );
            }
        }
        found
    }

    /// Any text, with `…` for its likely secrets.
    pub(crate) fn scrub(&self, text: &str) -> String {
        masked(text, self.in_text(text))
    }

    fn in_text(&self, text: &str) -> Vec<Range<usize>> {
        let mut found = Vec::from_iter(url_passwords(text));
        found.extend(self.variables_in(text));

        let mut start = 0;
        for word in text.split(|sign: char| !sign.is_ascii_alphanumeric() && sign != '_' && sign != '-') {
            let end = start + word.len();
            found.extend(value_after(text, start..end).filter(|value| !is_trivial(&text[value.clone()])));
            start = end + text[end..].chars().next().map_or(0, char::len_utf8);
        }
        found
    }
}

/// Where a text has the words of a value in their order, however the signs between them are escaped.
fn escaped_in(text: &str, value: &str) -> Vec<Range<usize>> {
    let is_sign = |sign: char| !sign.is_alphanumeric();
    let mut words = value.trim_matches(is_sign).split(is_sign);
    let first = words.next().unwrap_or_default();
    if value.matches(char::is_alphanumeric).count() < SECRET_VARIABLE_MIN {
        return Vec::new();
    }

    let end_after = |start: usize| {
        let mut end = start + first.len();
        let mut room = 0;
        for word in words.clone() {
            room += ESCAPE_MAX;
            if !word.is_empty() {
                let near = &text[end..text.floor_char_boundary(end + room + word.len())];
                end += near.find(word)? + word.len();
                room = 0;
            }
        }
        Some(end)
    };
    text.match_indices(first).filter_map(|(start, _)| Some(start..end_after(start)?)).collect()
}

/// A text with `…` in place of some of its parts, which may overlap.
pub(crate) fn masked(text: &str, mut parts: Vec<Range<usize>>) -> String {
    parts.retain(|part| !part.is_empty());
    parts.sort_by_key(|part| part.start);

    let mut out = String::new();
    let mut end = 0;
    for (at, part) in parts.into_iter().enumerate() {
        if at == 0 || part.start > end {
            out.extend([&text[end..part.start], "…"]);
        }
        end = end.max(part.end);
    }
    out + &text[end..]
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
fn is_secret_label(label: &str, before: &str) -> bool {
    let before = before.trim_end_matches(['\'', '"', ' ']);
    suggests_secret(label) || ["key=", "code=", "\"key\":"].iter().any(|field| before.ends_with(field))
}

/// The value that follows a word, if the word suggests a secret: `token=a`, `"token": "a"` or `Bearer a`.
fn value_after(text: &str, word: Range<usize>) -> Option<Range<usize>> {
    let name = &text[word.clone()];
    let rest = &text[word.end..];
    let value = match name {
        "" => return None,
        "Bearer" | "Basic" => rest.strip_prefix(' ')?,
        _ => rest
            .trim_start_matches(['"', '\'', '\\', ' '])
            .strip_prefix(['=', ':'])?
            .trim_start_matches(['>', ' ']),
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

/// The passwords in `scheme://user:password@host`.
fn url_passwords(text: &str) -> impl Iterator<Item = Range<usize>> {
    text.match_indices("://").filter_map(|(at, scheme_end)| {
        let start = at + scheme_end.len();
        let authority = text[start..].split(|sign: char| sign.is_whitespace() || sign == '/').next()?;
        let (login, _) = authority.rsplit_once('@')?;
        Some(start + login.find(':')? + 1..start + login.len())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_loses_its_likely_secrets() {
        let variables =
            [("A", "hunter22"), ("PGPASSWORD", "word"), ("USER", "postgres"), ("PWD", "/srv/app")];
        let secrets =
            Secrets::new(variables.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())));
        for (text, expected) in [
            ("postgres in /srv/app: é hunter22, word", "postgres in /srv/app: é …, …"),
            ("401 for http://a:b@c/d?key=e&page=300", "401 for http://a:…@c/d?key=…&page=300"),
            (
                r#"{"apiKey": "a b", 'lock_key': 'c', token: 1}"#,
                r#"{"apiKey": "…", 'lock_key': 'c', token: 1}"#,
            ),
            ("Authorization: Token YTpi", "Authorization: …"),
            ("KeyError: 'author'", "KeyError: 'author'"),
        ] {
            assert_eq!(secrets.scrub(text), expected);
        }
    }

    #[test]
    fn what_a_request_reads_is_secret_in_every_encoding() {
        for (value, forms) in [
            ("it's a \"word\"", &["it''s a \"word", "it%27s+a+%22word", "it&apos;s a &quot;word"][..]),
            ("correct horse/battery\n", &["correct horse'/battery", r"correct horse\/battery"]),
            ("two\tcolumns", &[r"two\tcolumns", "two columns"]),
            ("müller/ab+c", &[r"m\u00fcller/ab+c", r"m\\u00fcller/ab+c", "m%C3%BCller%2Fab%2Bc"]),
        ] {
            let mut secrets = Secrets::new(std::iter::empty());
            secrets.add(value);
            assert!(
                !secrets.is_in("SELECT it, two FROM a_table_of_many WHERE columns = 'correct'"),
                "{value}"
            );
            for form in forms {
                assert_eq!(secrets.scrub(&format!("GET /{form}")), "GET /…", "{form}");
                assert!(secrets.among(form, &[], false).contains(&(0..form.len())), "{form}");
            }
        }
    }
}
