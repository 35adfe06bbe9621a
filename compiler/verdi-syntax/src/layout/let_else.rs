//! The `else` of `let p = e else { … }`.
//!
//! This `else` is a token of its own. The type checker turns the statement into an `if let`
//! (`verdi-hir/src/check/body/let_else.rs`). The names that `await until` binds get a second match after the
//! wait, if one of them is read (`verdi-hir/src/check/body/until.rs`).

use crate::lexer::ends_operand;
use crate::token::{Spanned, Tok};

/// Decides for each `else` whether it belongs to an `if` or to a `let`. That of an `if` follows a `}`, and
/// that of a `let` follows any other end of an operand.
pub(crate) fn classify_else(tokens: &mut [Spanned]) {
    let mut follows_value = false;
    for (_, tok, _) in tokens {
        if matches!(tok, Tok::Else | Tok::LetElse) {
            *tok = if follows_value { Tok::LetElse } else { Tok::Else };
        }
        follows_value = ends_operand(*tok) && *tok != Tok::RBrace;
    }
}
