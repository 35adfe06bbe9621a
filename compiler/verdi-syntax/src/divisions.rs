//! Python's `n // 2`, if it has made a comment of a bracket. The errors that follow would not name their
//! cause.

use verdi_diagnostics::codes::V0615;
use verdi_diagnostics::{Diagnostic, FileId, Span};

use crate::lexer::{ends_operand, raw};
use crate::token::Tok;

/// An error for each such division in a text with `errors`.
pub(crate) fn hidden_by_comments(file: FileId, text: &str, errors: &[Diagnostic]) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    let mut follows_operand = false;
    for (tok, start, end) in raw(text) {
        let is_candidate = std::mem::replace(&mut follows_operand, ends_operand(tok) && tok != Tok::RBrace);
        if tok != Tok::Comment || !is_candidate {
            continue;
        }

        let comment = text[start as usize..end as usize].trim_start_matches('/').trim();
        let rest = comment.trim_start_matches(|sign: char| sign.is_ascii_digit());
        let is_arithmetic = rest.len() < comment.len() && !rest.trim_start().starts_with(char::is_alphabetic);
        let next = text.len() - text[end as usize..].trim_start().len();
        let has_error = errors.iter().any(|it| (start..=next as u32).contains(&it.primary.span.start));
        let has_bracket = rest.contains('{') || rest.matches(')').count() > rest.matches('(').count();
        if is_arithmetic && (has_bracket || has_error && text[next..].starts_with('{')) {
            let span = Span::new(file, start, start + "//".len() as u32);
            let error = Diagnostic::error(V0615, span, "`//` begins a comment, and does not divide");
            found.push(error.fix("to divide and round towards zero, write `/`", span, "/"));
        }
    }
    found
}
