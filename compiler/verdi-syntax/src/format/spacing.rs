//! Spaces between the tokens of a line.

use super::FormatToken;
use crate::lexer::ends_operand;
use crate::token::Tok;

/// The longest list of type arguments that is recognised, in tokens.
const TYPE_ARGS_MAX: usize = 1000;

/// Facts about tokens that their neighbours do not show: which angle brackets contain types, and which braces names.
pub(super) struct Spacing {
    types: Vec<bool>,
    names: Vec<bool>,
}

impl Spacing {
    pub(super) fn new(tokens: &[FormatToken<'_>]) -> Self {
        let mut spacing = Self { types: vec![false; tokens.len()], names: vec![false; tokens.len()] };
        for at in 0..tokens.len() {
            match tokens[at].tok {
                Tok::Lt if !spacing.types[at] && at > 0 && tokens[at - 1].tok.is_word() => {
                    spacing.mark_types(tokens, at);
                }
                Tok::LBrace if at > 0 && tokens[at - 1].tok == Tok::Dot => {
                    let close = tokens[at..].iter().position(|p| p.tok == Tok::RBrace);
                    spacing.names[at] = true;
                    if let Some(close) = close {
                        spacing.names[at + close] = true;
                    }
                }
                _ => {}
            }
        }
        spacing
    }

    /// Marks the angle brackets from `open` to its partner if everything between them can be a type.
    fn mark_types(&mut self, tokens: &[FormatToken<'_>], open: usize) {
        let mut marked = Vec::new();
        let mut depth = 0_usize;
        let mut has_function = false;
        for (at, token) in tokens.iter().enumerate().skip(open).take(TYPE_ARGS_MAX) {
            has_function |= token.tok == Tok::Fn;
            match token.tok {
                Tok::Lt => depth += 1,
                Tok::Gt => depth -= 1,
                Tok::LParen | Tok::RParen | Tok::Comma | Tok::Dot | Tok::Comment => continue,
                Tok::Fn | Tok::Colon if has_function => continue,
                tok if tok == Tok::UpperName || tok == Tok::LowerName => continue,
                _ => return,
            }
            marked.push(at);
            if depth == 0 {
                for at in marked {
                    self.types[at] = true;
                }
                return;
            }
        }
    }
}

/// Whether there is a space before a token that is not the first of its line.
pub(super) fn has_space_before(tokens: &[FormatToken<'_>], at: usize, spacing: &Spacing) -> bool {
    let before = tokens[at - 1];
    let here = tokens[at];
    if before.tok == Tok::Semicolon {
        return true;
    }
    match here.tok {
        Tok::Comma
        | Tok::AssertComma
        | Tok::Semicolon
        | Tok::Colon
        | Tok::Dot
        | Tok::RParen
        | Tok::RSquare => {
            return false;
        }
        // A space in empty braces is kept.
        Tok::RBrace if before.tok == Tok::LBrace => return here.space_before && !spacing.names[at],
        Tok::RBrace => return !spacing.names[at],
        Tok::Lt | Tok::Gt if spacing.types[at] => return false,
        _ => {}
    }
    match before.tok {
        Tok::LParen | Tok::LSquare | Tok::Dot | Tok::Bang | Tok::DotDot | Tok::DotDotEq => return false,
        Tok::LBrace => return !spacing.names[at - 1],
        Tok::Lt if spacing.types[at - 1] => return false,
        Tok::Minus if is_unary(tokens, at - 1) => return here.tok == Tok::Minus,
        _ => {}
    }
    let called = ends_operand(before.tok) && before.tok != Tok::RBrace;
    match here.tok {
        // `cut (a, b)` has one pair as its argument, `cut(a, b)` has two arguments. For `assert`, both forms mean the
        // same.
        Tok::LParen if matches!(before.tok, Tok::RuleName | Tok::KwAssert) => here.space_before,
        Tok::LParen => {
            !(called
                || matches!(before.tok, Tok::Fn | Tok::KwCount | Tok::KwClocks)
                || is_type_close(before.tok, at - 1, spacing))
        }
        Tok::LSquare => !(called || matches!(before.tok, Tok::KwSet | Tok::KwMap)),
        Tok::DotDot | Tok::DotDotEq => !ends_operand(before.tok),
        _ => true,
    }
}

fn is_type_close(tok: Tok, at: usize, spacing: &Spacing) -> bool {
    tok == Tok::Gt && spacing.types[at]
}

/// Whether a `-` is a sign: there is no operand before it.
fn is_unary(tokens: &[FormatToken<'_>], at: usize) -> bool {
    let before = tokens[..at].iter().rev().find(|p| !matches!(p.tok, Tok::Comment | Tok::Doc));
    tokens[at].starts_line || !before.is_some_and(|b| ends_operand(b.tok))
}
