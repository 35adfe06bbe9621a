//! The soft keyword `while`.

use super::{COUNT_MAX, Layout, is_infix};
use crate::lexer::{Lexeme, ends_operand};
use crate::token::Tok;

impl Layout<'_> {
    /// Rule 9: whether `while` is a keyword before this token, which is on the same line.
    pub(super) fn begins_while(&self, next: Lexeme) -> bool {
        match next.tok {
            // These can also follow a name.
            Tok::LParen | Tok::LSquare | Tok::Minus => self.has_own_block(),
            Tok::LowerName | Tok::UpperName | Tok::SelfKw | Tok::Int | Tok::Str | Tok::Duration => true,
            Tok::True | Tok::False | Tok::Bang | Tok::Forall | Tok::Exists | Tok::ErrExpr => true,
            Tok::Let | Tok::If | Tok::Match | Tok::LBrace => true,
            _ => false,
        }
    }

    /// Whether the statement that begins here has a block after an operand, apart from those of `if` and `match`.
    fn has_own_block(&self) -> bool {
        let (mut depth, mut expected_blocks, mut is_in_binders) = (0_usize, 0_usize, false);
        for pair in self.tokens[self.at..].windows(2).take(COUNT_MAX) {
            let follows_operand = ends_operand(pair[0].tok);
            let token = pair[1];
            if depth == 0 {
                let continues = is_infix(token.tok) || matches!(token.tok, Tok::Dot | Tok::Else | Tok::Minus);
                match token.tok {
                    _ if token.starts_line && follows_operand && !continues => return false,
                    Tok::RParen | Tok::RSquare | Tok::RBrace | Tok::Semicolon | Tok::FatArrow => {
                        return false;
                    }
                    Tok::Forall | Tok::Exists => is_in_binders = true,
                    Tok::Colon => is_in_binders = false,
                    Tok::If if is_in_binders && follows_operand => {}
                    Tok::If | Tok::Match => expected_blocks += 1,
                    Tok::LBrace if follows_operand && expected_blocks == 0 => return true,
                    Tok::LBrace if follows_operand => expected_blocks -= 1,
                    _ => {}
                }
            }
            match token.tok {
                Tok::LParen | Tok::LSquare | Tok::LBrace => depth += 1,
                Tok::RParen | Tok::RSquare | Tok::RBrace => depth -= 1,
                _ => {}
            }
        }
        false
    }
}
