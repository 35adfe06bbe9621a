//! Positions in a text: a byte here, a line and a column in the protocol.

use lsp_types::{Position, PositionEncodingKind, Range};
use std::sync::Arc;
use verdi_diagnostics::Span;

/// What a column counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Encoding {
    /// Bytes.
    Utf8,
    /// Units of UTF-16, which every editor knows.
    #[default]
    Utf16,
}

impl Encoding {
    /// The best one that an editor offers.
    pub(crate) fn of(offered: Option<&[PositionEncodingKind]>) -> Self {
        if offered.is_some_and(|offered| offered.contains(&PositionEncodingKind::UTF8)) {
            Self::Utf8
        } else {
            Self::Utf16
        }
    }

    pub(crate) fn kind(self) -> PositionEncodingKind {
        match self {
            Self::Utf8 => PositionEncodingKind::UTF8,
            Self::Utf16 => PositionEncodingKind::UTF16,
        }
    }

    fn width(self, c: char) -> usize {
        match self {
            Self::Utf8 => c.len_utf8(),
            Self::Utf16 => c.len_utf16(),
        }
    }
}

/// A text with the starts of its lines.
#[derive(Clone, Debug)]
pub(crate) struct Lines {
    text: Arc<str>,
    starts: Vec<u32>,
    encoding: Encoding,
}

impl Lines {
    /// A line ends with `\n`, `\r\n` or `\r`, as the protocol says.
    pub(crate) fn new(text: Arc<str>, encoding: Encoding) -> Self {
        let bytes = text.as_bytes();
        let ends = |(at, byte): (usize, &u8)| match byte {
            b'\n' => Some(at as u32 + 1),
            b'\r' if bytes.get(at + 1) != Some(&b'\n') => Some(at as u32 + 1),
            _ => None,
        };
        let starts = std::iter::once(0).chain(bytes.iter().enumerate().filter_map(ends)).collect();
        Self { text, starts, encoding }
    }

    /// The line of a byte, counted from 0.
    pub(crate) fn line(&self, offset: u32) -> u32 {
        self.starts.partition_point(|&start| start <= offset).max(1) as u32 - 1
    }

    /// The text of a line, with its end.
    fn line_text(&self, line: u32) -> &str {
        let start = self.starts.get(line as usize).map_or(self.text.len(), |&start| start as usize);
        let end = self.starts.get(line as usize + 1).map_or(self.text.len(), |&end| end as usize);
        self.text.get(start..end).unwrap_or_default()
    }

    pub(crate) fn position(&self, offset: u32) -> Position {
        let line = self.line(offset);
        let start = self.starts[line as usize];
        let before = self.text.get(start as usize..offset as usize).unwrap_or_default();
        Position { line, character: before.chars().map(|c| self.encoding.width(c)).sum::<usize>() as u32 }
    }

    /// The byte of a position. A column after the end of its line is the end, as the protocol says.
    pub(crate) fn offset(&self, position: Position) -> u32 {
        let Some(&start) = self.starts.get(position.line as usize) else { return self.text.len() as u32 };
        let line = self.line_text(position.line).trim_end_matches(['\n', '\r']);
        let mut column = 0;
        for (at, c) in line.char_indices() {
            if column >= position.character as usize {
                return start + at as u32;
            }
            column += self.encoding.width(c);
        }
        start + line.len() as u32
    }

    /// The same text, in which a character begins at `position`. An editor that counts UTF-16 can change one half of a
    /// surrogate pair; then each half becomes U+FFFD, so that the columns of both sides stay the same.
    pub(crate) fn split_at(self, position: Position) -> Self {
        let end = self.offset(position);
        if self.encoding == Encoding::Utf8 || self.position(end) <= position {
            return self;
        }
        let (before, after) = self.text.split_at(end as usize);
        let before = &before[..before.floor_char_boundary(before.len() - 1)];
        Self::new(format!("{before}\u{fffd}\u{fffd}{after}").into(), self.encoding)
    }

    pub(crate) fn range(&self, span: Span) -> Range {
        Range { start: self.position(span.start), end: self.position(span.end) }
    }

    pub(crate) fn text(&self) -> &Arc<str> {
        &self.text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_count_what_the_editor_counts() {
        let at = |encoding, line, character| {
            Lines::new("a\r\né𝄞x\rlast".into(), encoding).offset(Position { line, character })
        };
        assert_eq!(at(Encoding::Utf16, 1, 3), 9);
        assert_eq!(at(Encoding::Utf8, 1, 6), 9);
        assert_eq!(at(Encoding::Utf16, 1, 99), 10);
        assert_eq!(at(Encoding::Utf16, 2, 1), 12);
        assert_eq!(at(Encoding::Utf16, 7, 0), 15);
    }

    #[test]
    fn a_position_within_a_surrogate_pair_splits_it() {
        let split =
            |character| Lines::new("a𝄞b".into(), Encoding::Utf16).split_at(Position { line: 0, character });
        assert_eq!(&**split(2).text(), "a\u{fffd}\u{fffd}b");
        assert!([0, 1, 3, 4, 9].into_iter().all(|character| &**split(character).text() == "a𝄞b"));
    }

    #[test]
    fn positions_and_bytes_are_inverse() {
        let text = "é𝄞x\r\n\nsystem S {}\r\n";
        for encoding in [Encoding::Utf8, Encoding::Utf16] {
            let lines = Lines::new(text.into(), encoding);
            for (at, c) in text.char_indices().filter(|(_, c)| *c != '\n') {
                assert_eq!(lines.offset(lines.position(at as u32)), at as u32, "{c:?}");
            }
        }
    }
}
