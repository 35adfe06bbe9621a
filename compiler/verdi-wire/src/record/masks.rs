//! The values that drafts leave out, because they are likely to be secret.

use super::names::Word;
use super::section::Entry;
use crate::lines::labels::suggests_secret;
use crate::lines::values::{Direction, values};
use crate::rules::Rules;
use std::ops::Range;
use verdi_hir::hir::Protocol;

/// The headers that rules commonly compare. Any other may carry a credential.
const KNOWN_HEADERS: [&str; 9] = [
    "cache-control",
    "idempotency-key",
    "if-match",
    "if-modified-since",
    "if-none-match",
    "if-unmodified-since",
    "prefer",
    "range",
    "x-idempotency-key",
];

/// Marks the secrets among the words of a text. That is the short form of an entry's line, or of its answer.
pub(super) fn mark_secrets(words: &mut [Word], text: &str, entry: &Entry, is_answer: bool, rules: &Rules) {
    let kind = &entry.place.kind;
    let protocol = rules.nodes[kind.service.unwrap_or(kind.sender)].protocol();
    let direction = if is_answer || kind.service.is_none() { Direction::Answer } else { Direction::Request };

    // The short form of a line of HTTP lacks only its end.
    let headers = if is_answer { &[] } else { entry.headers.as_slice() };
    let start = headers.first().and_then(|(_, first)| text.get(..first.start - 1)).unwrap_or(text);
    let mut secrets =
        rules.secrets.among(start, &values(protocol, direction, start), is_suspect(protocol, entry));
    for (name, field) in headers {
        let value = field.start + name.len() + ": ".len()..field.end - ";".len();
        if !KNOWN_HEADERS.contains(&name.as_str()) || rules.secrets.is_in(&entry.line[field.clone()]) {
            secrets.push(value);
        }
    }

    let mut at = 0;
    for word in words {
        let end = at + word.text.len();
        word.is_secret = secrets.iter().any(|secret: &Range<usize>| secret.start < end && at < secret.end);
        at = end;
    }
}

/// Whether a request names a secret far from its value: in a key, in a list of columns, or in a setting.
fn is_suspect(protocol: Protocol, entry: &Entry) -> bool {
    let line = &entry.line;
    match protocol {
        Protocol::Redis => !line.starts_with("EVAL") && line.split(' ').nth(1).is_some_and(suggests_secret),
        Protocol::Postgres => {
            let mut names = line.split(|sign: char| !sign.is_alphanumeric() && sign != '_');
            (line.contains(" VALUES ") || line.contains("set_config")) && names.any(suggests_secret)
        }
        Protocol::Http => false,
    }
}
