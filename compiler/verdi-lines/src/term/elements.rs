//! Splits the text of a collection into its elements.

use super::Cell;
use crate::Found;
use std::borrow::Cow;

/// The elements of an array of JSON or PostgreSQL, or of a reply of Redis.
pub(super) fn elements(text: &str) -> Option<Vec<Cell>> {
    let inside = text.strip_prefix(['[', '{'])?.strip_suffix([']', '}'])?;
    // PostgreSQL leaves the other signs of these as they are.
    let is_of_postgres = text.starts_with('{');
    let syntax = if is_of_postgres { Syntax::POSTGRES } else { Syntax::LISTS };

    let cell = |part: &str| match unquoted(part).filter(|_| part.starts_with(syntax.quotes)) {
        Some(content) => Some(content.into_owned()),
        None if part.eq_ignore_ascii_case("null") || part == "nil" && !is_of_postgres => None,
        None => Some(part.to_owned()),
    };
    Some(syntax.split(inside, ',').into_iter().map(cell).collect())
}

/// The signs that group text.
#[derive(Clone, Copy)]
pub(super) struct Syntax {
    quotes: &'static [char],
    openers: &'static [char],
    closers: &'static [char],
}

impl Syntax {
    const POSTGRES: Self = Self { quotes: &['"'], openers: &['{'], closers: &['}'] };
    const LISTS: Self = Self { quotes: &['"', '\''], openers: &['['], closers: &[']'] };
    pub(super) const ANY: Self =
        Self { quotes: &['"', '\''], openers: &['[', '{', '('], closers: &[']', '}', ')'] };

    /// The parts of a text between the separators that are outside brackets and quotes, without empty ones.
    pub(super) fn split(self, text: &str, separator: char) -> Vec<&str> {
        let mut depth = 0;
        let mut quote: Option<char> = None;
        let mut is_escaped = false;
        let mut is_in_word = false;
        let parts = text.split(|sign: char| {
            match quote {
                _ if is_escaped => is_escaped = false,
                Some(open) if open == sign => quote = None,
                Some(open) => is_escaped = open == '"' && sign == '\\',
                None if self.quotes.contains(&sign) && !is_in_word => quote = Some(sign),
                None => {
                    depth += i32::from(self.openers.contains(&sign)) - i32::from(self.closers.contains(&sign))
                }
            }
            is_in_word = sign.is_alphanumeric();
            sign == separator && depth == 0 && quote.is_none()
        });
        parts.map(str::trim).filter(|part| !part.is_empty()).collect()
    }
}

/// The value of a string in quotes.
fn unquoted(text: &str) -> Option<Cow<'_, str>> {
    if let Some(content) = text.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\'')) {
        return Some(content.replace("''", "'").into());
    }
    let content = text.strip_prefix('"')?.strip_suffix('"')?;
    if !content.contains('\\') {
        return Some(content.into());
    }
    // PostgreSQL does not escape control characters, as JSON does.
    let plain = || content.replace("\\\"", "\"").replace("\\\\", "\\");
    Some(serde_json::from_str::<String>(text).unwrap_or_else(|_| plain()).into())
}

/// Calls a function with an element, which may be a string in quotes.
pub(super) fn with_element<T>(text: &str, read: impl FnOnce(Found<'_>) -> T) -> T {
    match unquoted(text) {
        Some(content) => read(Found::Quoted(&content)),
        None => read(Found::Bare(text)),
    }
}
