//! What the emitter reads from the text of a program.

use verdi_diagnostics::{FileId, Files, Span};

/// The files of a program.
#[derive(Clone)]
pub struct Source<'a> {
    /// All of them.
    pub files: &'a Files,
    /// Those of the library.
    pub library: Vec<FileId>,
    /// The names of the kinds that are only models: the user's code answers their calls.
    pub extern_kinds: &'a [String],
}

impl Source<'_> {
    /// Where a span begins, as in `shop.verdi:12`.
    pub(crate) fn line_of(&self, span: Span) -> String {
        let file = self.files.name(span.file).rsplit(['/', '\\']).next().unwrap_or_default();
        format!("{file}:{}", self.files.position(span.file, span.start).0)
    }

    /// The lines of the documentation comment directly before the line of a span.
    pub(crate) fn doc(&self, span: Span) -> Vec<String> {
        let text = self.files.text(span.file);
        let start = text[..span.start as usize].rfind('\n').map_or(0, |at| at + 1);
        let mut lines: Vec<String> = text[..start]
            .lines()
            .rev()
            .map_while(|line| line.trim_start_matches('\u{feff}').trim_start().strip_prefix("///"))
            .map(|line| line.strip_prefix(' ').unwrap_or(line).trim_end().to_owned())
            .collect();
        lines.reverse();
        lines
    }
}
