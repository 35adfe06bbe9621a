//! Reported diagnostics, and the `//~` comments in which a wrong program states them.
//!
//! `compiler/verdic/tests/programs` compares the two.

use std::fmt;

/// A diagnostic that was reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reported {
    /// One-based.
    pub line: usize,
    /// `error` or `warning`.
    pub severity: String,
    /// Such as `V0203`.
    pub code: String,
    /// The message, labels, notes and help, each on its own line.
    pub message: String,
}

impl fmt::Display for Reported {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "line {}: {}[{}] {:?}", self.line, self.severity, self.code, self.message)
    }
}

/// The program without its expectations, as a user would have written it.
pub fn without_expectations(text: &str) -> String {
    let lines = text.split('\n').map(|line| match line.split_once("//~") {
        Some((code, _)) => code.trim_end(),
        None => line,
    });
    lines.collect::<Vec<_>>().join("\n")
}
