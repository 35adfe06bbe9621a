use serde::{Deserialize, Serialize};
use std::sync::{Arc, OnceLock};

/// A file of a session. Its number is its position in the order of loading.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize)]
pub struct FileId(pub u32);

/// A half-open range of bytes in one file. Ordered by file, then start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize)]
pub struct Span {
    /// The file.
    pub file: FileId,
    /// The first byte.
    pub start: u32,
    /// The byte after the last one.
    pub end: u32,
}

impl Span {
    /// The bytes `start..end` of `file`.
    pub fn new(file: FileId, start: u32, end: u32) -> Self {
        Self { file, start, end }
    }

    /// The smallest span that covers both, or `self` if they are in different files.
    #[must_use]
    pub fn to(self, other: Self) -> Self {
        if self.file != other.file {
            return self;
        }
        Self { file: self.file, start: self.start.min(other.start), end: self.end.max(other.end) }
    }

    /// The empty span at the end of this one.
    #[must_use]
    pub fn after(self) -> Self {
        Self { start: self.end, ..self }
    }

    /// Whether `offset` is within the span or at its end.
    pub fn touches(self, offset: u32) -> bool {
        self.start <= offset && offset <= self.end
    }
}

#[derive(Clone, Debug)]
struct File {
    name: Arc<str>,
    text: Arc<str>,
    /// Most files are never asked for a line.
    line_starts: OnceLock<Arc<[u32]>>,
}

impl File {
    fn line_starts(&self) -> &[u32] {
        self.line_starts.get_or_init(|| {
            // A byte order mark is in no column.
            let first = self.text.len() - self.text.strip_prefix('\u{feff}').unwrap_or(&self.text).len();
            std::iter::once(first as u32)
                .chain(self.text.match_indices('\n').map(|(at, _)| at as u32 + 1))
                .collect()
        })
    }
}

/// The names and texts of the files of a session. Files are never removed, so a [`FileId`] stays valid.
#[derive(Clone, Debug, Default)]
pub struct Files {
    files: Vec<File>,
}

impl Files {
    /// No files.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a file. Reports show its name.
    pub fn add(&mut self, name: impl Into<Arc<str>>, text: impl Into<Arc<str>>) -> FileId {
        self.files.push(File { name: name.into(), text: text.into(), line_starts: OnceLock::new() });
        FileId(self.files.len() as u32 - 1)
    }

    /// The name of a file. Empty if the file does not belong to this session.
    pub fn name(&self, file: FileId) -> &str {
        self.files.get(file.0 as usize).map_or("", |f| &f.name)
    }

    /// The text of a file. Empty if the file does not belong to this session.
    pub fn text(&self, file: FileId) -> &str {
        self.files.get(file.0 as usize).map_or("", |f| &f.text)
    }

    /// The text of a span. Empty if the span is out of range.
    pub fn slice(&self, span: Span) -> &str {
        self.text(span.file).get(span.start as usize..span.end as usize).unwrap_or("")
    }

    /// The one-based line and column (in characters) of a byte.
    pub fn position(&self, file: FileId, offset: u32) -> (usize, usize) {
        let Some(f) = self.files.get(file.0 as usize) else { return (1, 1) };
        let line_starts = f.line_starts();
        let line = line_starts.partition_point(|&start| start <= offset).max(1);
        let start = line_starts[line - 1] as usize;
        let column = f.text.get(start..offset as usize).map_or(0, |s| s.chars().count());
        (line, column + 1)
    }

    /// The span of a one-based line without its line break. Empty if there is no such line.
    pub fn line(&self, file: FileId, number: usize) -> Span {
        let Some(f) = self.files.get(file.0 as usize) else { return Span::new(file, 0, 0) };
        let Some(&start) = f.line_starts().get(number.wrapping_sub(1)) else { return Span::new(file, 0, 0) };
        let end = f.line_starts().get(number).map_or(f.text.len(), |&next| next as usize - 1);
        let text = f.text.get(start as usize..end).unwrap_or("");
        Span::new(file, start, start + text.strip_suffix('\r').unwrap_or(text).len() as u32)
    }

    /// All files, in the order in which they were added.
    pub fn ids(&self) -> impl Iterator<Item = FileId> + use<> {
        (0..self.files.len() as u32).map(FileId)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_count_characters_not_bytes() {
        let mut files = Files::new();
        let id = files.add("a.verdi", "é x\nsecond");
        assert_eq!(files.position(id, 3), (1, 3));
        assert_eq!(files.position(id, 5), (2, 1));
        assert_eq!(files.position(id, 999), (2, 1));
    }

    #[test]
    fn a_byte_order_mark_is_not_part_of_the_first_line() {
        let mut files = Files::new();
        let id = files.add("a.verdi", "\u{feff}one two");
        assert_eq!((files.position(id, 0), files.position(id, 7)), ((1, 1), (1, 5)));
        assert_eq!(files.slice(files.line(id, 1)), "one two");
    }

    #[test]
    fn lines_have_no_line_breaks() {
        let mut files = Files::new();
        let id = files.add("a.verdi", "one\r\ntwo\n");
        let lines: Vec<_> = (0..5).map(|n| files.slice(files.line(id, n))).collect();
        assert_eq!(lines, ["", "one", "two", "", ""]);
    }
}
