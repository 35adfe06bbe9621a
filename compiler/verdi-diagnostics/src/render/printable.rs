//! Text of the user, in a form that a terminal or viewer shows and does not obey.

use std::borrow::Cow;
use std::fmt::Write;

/// Whether a character acts on the text around it: it moves the cursor, begins an escape sequence, breaks the line or changes
/// the direction of writing. A tab does not count.
pub fn is_formatting(c: char) -> bool {
    let is_bidi =
        matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    (c.is_control() && c != '\t') || is_bidi || matches!(c, '\u{2028}' | '\u{2029}')
}

/// `text` on one line, with every character that [`is_formatting`] written as in a string of Verdi: `\n`, `\u{1b}`.
pub fn printable(text: &str) -> Cow<'_, str> {
    if !text.contains(is_formatting) {
        return Cow::Borrowed(text);
    }
    let mut out = String::new();
    for c in text.chars() {
        // Writing to a string cannot fail.
        let _ = match c {
            '\n' => out.write_str("\\n"),
            c if is_formatting(c) => write!(out, "{}", c.escape_unicode()),
            c => out.write_char(c),
        };
    }
    Cow::Owned(out)
}

#[cfg(test)]
mod tests {
    use super::printable;

    #[test]
    fn only_what_would_be_obeyed_is_escaped() {
        assert_eq!(printable("a\n\x1b[31m\r\u{9b}\u{202e}"), r"a\n\u{1b}[31m\u{d}\u{9b}\u{202e}");
        let ordinary = "é\t漢 👩\u{200d}🔬 \\n";
        assert_eq!(printable(ordinary), ordinary);
    }
}
