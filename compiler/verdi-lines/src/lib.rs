//! The one matcher for the lines of real programs: requests and answers in `verdic drive`, and the lines of
//! logs in `verdic trace check`. Nothing here does I/O.
//!
//! | module | purpose |
//! | --- | --- |
//! | `words`, `pattern` | a line as letters and strings; patterns with `...` and holes |
//! | [`headers`] | the pattern of a rule, which may name headers of HTTP |
//! | [`sql`], [`lua`] | the normal form of statements; short forms of scripts |
//! | [`term`] | values of the model, and how programs spell them |

pub mod headers;
pub mod lua;
mod pattern;
pub mod sql;
pub mod term;
mod words;

pub use pattern::{Captures, Dialect, Found, Mismatch, Pattern};
pub use words::Line;

use verdi_hir::hir::{Hole, Piece};

/// Stands for a value in a text. Unicode gives this code no character.
pub const MARK: char = '\u{ffff}';

/// The text of a template with a [`MARK`] for each hole, and these holes.
pub fn marked(template: &[Piece]) -> (String, Vec<Hole>) {
    let mut text = String::new();
    let mut holes = Vec::new();
    for piece in template {
        match piece {
            Piece::Text(words) => text.extend(words.chars().filter(|sign| *sign != MARK)),
            Piece::Hole(hole) => {
                text.push(MARK);
                holes.push(hole.clone());
            }
        }
    }
    (text, holes)
}

/// A text in single quotes, as lines show it.
pub fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

/// A text as one value of a line: in quotes if it would otherwise not be one.
pub fn as_value(text: &str) -> String {
    let is_plain = !text.eq_ignore_ascii_case("nil")
        && !text.is_empty()
        && !text.contains(|c: char| c.is_whitespace() || matches!(c, '\'' | '"'));
    if is_plain { text.to_owned() } else { quoted(text) }
}

/// The quote that is open at the end of a text. Backslashes escape, except in single quotes.
pub fn open_quote(text: &str, quotes: &[char]) -> Option<char> {
    let mut open = None;
    let mut signs = text.chars();
    while let Some(sign) = signs.next() {
        match open {
            Some('"') | None if sign == '\\' => _ = signs.next(),
            None if quotes.contains(&sign) => open = Some(sign),
            Some(quote) if quote == sign => open = None,
            _ => {}
        }
    }
    open
}
