//! The table from lines of emitted code to lines of the source, with which a node says where a fault occurred.
//!
//! Each call that can fault begins its arguments with a comment that names its place. Comments are not part of any fingerprint, and
//! formatting removes them. It keeps the order of calls, so the n-th call of a function before formatting is the n-th one after it.

use crate::Emitter;
use crate::names::file_name;
use crate::package::format;
use std::collections::BTreeMap;
use std::fmt::Write;
use verdi_diagnostics::{FileId, Span};

/// The comment for a call that was emitted from a span.
pub(crate) fn mark(span: Span) -> String {
    format!("/*@{} {}*/", span.file.0, span.start)
}

/// The place in the mark that a text begins with.
fn marked(text: &str) -> Option<(FileId, u32)> {
    let (file, start) = text.strip_prefix("/*@")?.split_once("*/")?.0.split_once(' ')?;
    Some((FileId(file.parse().ok()?), start.parse().ok()?))
}

/// For each name that a parenthesis follows: the lines where it does, and the rest of each line.
fn calls(text: &str) -> BTreeMap<&str, Vec<(usize, &str)>> {
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (number, line) in (1..).zip(text.lines()) {
        for (at, _) in line.match_indices('(') {
            let name = line[..at].trim_end().rsplit(|c: char| !c.is_alphanumeric() && c != '_').next();
            all.entry(name.unwrap_or_default()).or_default().push((number, &line[at + 1..]));
        }
    }
    all
}

impl Emitter<'_> {
    /// The places in the source, by the lines of a module. `code` is its text before formatting.
    fn places(&self, code: &str, formatted: &str) -> BTreeMap<usize, String> {
        let mut places = BTreeMap::new();
        let after = calls(formatted);
        for (name, before) in calls(code) {
            // The head of the module comes before the code.
            let pairs = before.iter().rev().zip(after.get(name).into_iter().flatten().rev());
            for ((_, rest), (line, _)) in pairs {
                let Some((file, start)) = marked(rest) else { continue };
                places.insert(*line, self.source.line_of(Span { file, start, end: start }));
            }
        }
        places
    }

    /// The method through which the runtime reads the table.
    pub(crate) fn source_of(&self) -> String {
        format!(
            "\nfn source_of(location: &std::panic::Location<'_>) -> Option<&'static str> {{ super::{}::source_of(location) }}\n",
            self.names.lines
        )
    }

    /// The module with the table. `modules` are the names and final texts of the others.
    pub(crate) fn lines_module(&self, modules: &[(String, String)]) -> String {
        let mut rows = String::new();
        for (name, text) in modules {
            let Some(code) = self.marked.get(name) else { continue };
            for (line, place) in self.places(code, text) {
                let _ = write!(rows, "({:?}, {line}, {place:?}),", file_name(name));
            }
        }
        format(&TEXT.replace("<rows>", &rows))
    }
}

const TEXT: &str = "//! Where the code that can fault was emitted from. Formatting the other files in another style makes this table wrong.

/// A file of this crate, a line in it, and the place in the source.
const LINES: &[(&str, u32, &str)] = &[<rows>];

/// The file and line of the source from which the code at a location was emitted.
pub fn source_of(location: &std::panic::Location<'_>) -> Option<&'static str> {
    let file = std::path::Path::new(location.file()).file_name()?;
    let row = LINES.iter().find(|(name, line, _)| file == *name && location.line() == *line)?;
    Some(row.2)
}
";
