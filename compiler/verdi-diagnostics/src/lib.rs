//! Files, spans, and the [`Diagnostic`] type of all phases.
//!
//! A diagnostic has a stable [`Code`], a severity, a message, labelled spans, notes and a suggested fix. Renderers write a list
//! of diagnostics for terminals ([`render::human`]), as JSON or as SARIF. This crate knows nothing of the language, reads no
//! files and determines no exit codes.

pub mod codes;
pub mod render;

mod files;

pub use codes::Code;
pub use files::{FileId, Files, Span};

/// The severity of a [`Diagnostic`]. Only errors stop later phases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Severity {
    /// Information that requires no change.
    Note,
    /// A likely mistake in a valid program.
    Warning,
    /// A mistake that makes the program invalid. Nothing runs until it is fixed.
    Error,
}

/// A span with a text beside it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Label {
    /// The labelled span.
    pub span: Span,
    /// The text. May be empty.
    pub text: String,
}

/// A suggested change to the source: replace `span` with `text`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fix {
    /// The description, such as "did you mean `queue`?".
    pub help: String,
    /// The text to replace. With an empty span, the fix inserts text.
    pub span: Span,
    /// The replacement.
    pub text: String,
}

/// One of several mistakes that share a [`Code`], for callers that treat it differently. No report shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// A history records an answer that is none of the machine's outputs.
    ForeignOutput,
}

/// An error, warning or note about the source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// The stable code. `verdic explain` prints its explanation.
    pub code: Code,
    /// The mistake, if a caller needs to know more than the code.
    pub cause: Option<Cause>,
    /// The severity.
    pub severity: Severity,
    /// One sentence in lower case, without a full stop.
    pub message: String,
    /// The place that it is about.
    pub primary: Label,
    /// Other places that explain it.
    pub secondary: Vec<Label>,
    /// Further sentences.
    pub notes: Vec<String>,
    /// A suggested change.
    pub fix: Option<Fix>,
}

impl Diagnostic {
    /// An error at `span`.
    pub fn error(code: Code, span: Span, message: impl Into<String>) -> Self {
        Self::new(Severity::Error, code, span, message)
    }

    /// A warning at `span`.
    pub fn warning(code: Code, span: Span, message: impl Into<String>) -> Self {
        Self::new(Severity::Warning, code, span, message)
    }

    fn new(severity: Severity, code: Code, span: Span, message: impl Into<String>) -> Self {
        Self {
            code,
            cause: None,
            severity,
            message: readable(message.into()),
            primary: Label { span, text: String::new() },
            secondary: Vec::new(),
            notes: Vec::new(),
            fix: None,
        }
    }

    /// Sets the text beside the primary span.
    #[must_use]
    pub fn label(mut self, text: impl Into<String>) -> Self {
        self.primary.text = readable(text.into());
        self
    }

    /// Adds another labelled place.
    #[must_use]
    pub fn also(mut self, span: Span, text: impl Into<String>) -> Self {
        self.secondary.push(Label { span, text: readable(text.into()) });
        self
    }

    /// Adds a further sentence.
    #[must_use]
    pub fn note(mut self, text: impl Into<String>) -> Self {
        self.notes.push(readable(text.into()));
        self
    }

    /// Suggests replacing `span` with `text`.
    #[must_use]
    pub fn fix(mut self, help: impl Into<String>, span: Span, text: impl Into<String>) -> Self {
        self.fix = Some(Fix { help: readable(help.into()), span, text: text.into() });
        self
    }

    /// Whether it stops later phases.
    pub fn is_error(&self) -> bool {
        self.severity == Severity::Error
    }
}

/// The maximum length of a word in a message.
const WORD_CHARS_MAX: usize = 200;

/// Shortens long words. Messages quote words of the source, which may have megabytes.
fn readable(text: String) -> String {
    if text.split_whitespace().all(|word| word.len() <= WORD_CHARS_MAX) {
        return text;
    }
    let cut = |word: &str| match word.char_indices().nth(WORD_CHARS_MAX) {
        Some((end, _)) => {
            let space = &word[word.trim_end().len()..];
            let quote = if word.trim_end().ends_with('`') { "`" } else { "" };
            format!("{}…{quote}{space}", &word[..end])
        }
        None => word.to_owned(),
    };
    text.split_inclusive(char::is_whitespace).map(cut).collect()
}

/// Sorts by file, place and severity, and removes duplicates.
pub fn sort(diagnostics: &mut Vec<Diagnostic>) {
    diagnostics.sort_by(|a, b| {
        (a.primary.span, std::cmp::Reverse(a.severity), a.code, &a.message).cmp(&(
            b.primary.span,
            std::cmp::Reverse(b.severity),
            b.code,
            &b.message,
        ))
    });
    diagnostics.dedup();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_words_are_shortened() {
        assert_eq!(readable("no `x` here".to_owned()), "no `x` here");
        let long = format!("no `{}` here", "x".repeat(1_000_000));
        let cut = readable(long);
        assert!(cut.starts_with("no `xxx") && cut.ends_with("xxx…` here"), "{cut}");
        assert!(cut.len() < 300);
    }
}
