//! Requests and answers as lines of text: how rules match them, and how values are written into them.
//!
//! Nothing here does I/O.

pub(crate) mod fill;
pub(crate) mod headers;
pub(crate) mod lua;
mod pattern;
pub(crate) mod shape;
pub(crate) mod sql;
mod words;

pub(crate) use pattern::{Dialect, Found, Pattern};
pub(crate) use words::Line;

/// A text in single quotes, as lines show it.
pub(crate) fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

/// A text as one value of a line: in quotes if it would otherwise not be one.
pub(crate) fn as_value(text: &str) -> String {
    let is_plain = !text.eq_ignore_ascii_case("nil")
        && !text.is_empty()
        && !text.contains(|c: char| c.is_whitespace() || matches!(c, '\'' | '"'));
    if is_plain { text.to_owned() } else { quoted(text) }
}
