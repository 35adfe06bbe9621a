//! How a note points at the source.

use std::fmt::{self, Display};
use verdi_diagnostics::{Files, Span};

/// A line that a note points at. It is shown as `line 5`, or as `other.verdi:5` outside the check's file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    file: Option<String>,
    number: usize,
}

impl Line {
    /// The line on which `span` begins, for a note of the check at `check`.
    pub(crate) fn of(files: &Files, span: Span, check: Span) -> Self {
        let (number, _) = files.position(span.file, span.start);
        Self { file: (span.file != check.file).then(|| files.name(span.file).to_owned()), number }
    }
}

impl Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.file {
            Some(file) => write!(f, "{file}:{}", self.number),
            None => write!(f, "line {}", self.number),
        }
    }
}
