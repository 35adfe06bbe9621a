//! The soft keywords of waits, and of the steps of tests that are about them.

use super::{BracketKind, COUNT_MAX, Layout, soft_keyword};
use crate::blocks::BlockKind;
use crate::lexer::{Lexeme, ends_operand};
use crate::token::Tok;

impl Layout<'_> {
    /// Rule 8: whether the current word is `await`, `until`, `of`, `within`, `answer` or `choosing` as a keyword.
    pub(super) fn is_of_waiting(&self, word: Tok, lexeme: Lexeme) -> bool {
        let Some(next) = self.tokens.get(self.at + 1).filter(|next| !next.starts_line) else { return false };
        let (last, is_apart) = (self.last(), next.start > lexeme.end);
        let is_name =
            matches!(next.tok, Tok::LowerName | Tok::UpperName | Tok::SelfKw) && !self.joins_operands(*next);
        let is_operand = is_name
            || matches!(next.tok, Tok::Int | Tok::Duration | Tok::Str | Tok::True | Tok::False | Tok::Bang)
            || matches!(next.tok, Tok::Forall | Tok::Exists | Tok::LParen | Tok::LSquare | Tok::Minus)
                && is_apart;
        match word {
            Tok::KwAwait if next.tok == Tok::LParen => self.is_in_statements() && !self.declares("await"),
            // No other expression has two names in a row, and the type checker knows where none may wait.
            Tok::KwAwait
                if last.is_some_and(|it| matches!(it, Tok::When | Tok::Colon))
                    && next.tok == Tok::UpperName =>
            {
                true
            }
            Tok::KwAwait => self.is_in_statements() && (is_name || next.tok == Tok::Int),
            Tok::KwUntil => {
                last == Some(Tok::KwAwait) && is_operand && !matches!(self.slice(*next), "of" | "within")
            }
            Tok::KwOf | Tok::KwWithin => {
                let is_loop = self.before_last(1) == Some(Tok::For);
                self.is_in_statements() && last.is_some_and(ends_operand) && is_operand && !is_loop
            }
            Tok::KwAnswer => last == Some(Tok::PacketRule) && next.tok == Tok::UpperName,
            Tok::KwChoosing => {
                self.top() == BracketKind::Block(BlockKind::Steps)
                    && last.is_some_and(|last| ends_operand(last) || last == Tok::RuleName)
                    && is_operand
            }
            _ => false,
        }
    }

    /// Whether the file declares something of this name that can be called.
    pub(super) fn declares(&self, name: &str) -> bool {
        self.tokens.windows(2).any(|pair| {
            matches!(self.slice(pair[0]), "fn" | "proc" | "rule" | "restrict") && self.slice(pair[1]) == name
        })
    }

    fn is_in_statements(&self) -> bool {
        self.frames.iter().any(|frame| frame.kind == BracketKind::Block(BlockKind::Statements))
    }

    /// Whether the next token is a word such as the `to` of `send x to n`, and not the node of `to.Name`.
    fn joins_operands(&self, next: Lexeme) -> bool {
        let after = self.tokens.get(self.at + 2).map(|it| it.tok);
        let joins = |word: Tok| matches!(word, Tok::KwTo | Tok::KwAt | Tok::KwFrom | Tok::KwUses);
        soft_keyword(self.slice(next)).is_some_and(joins)
            && matches!(
                after,
                Some(Tok::LowerName | Tok::UpperName | Tok::SelfKw | Tok::LParen | Tok::If | Tok::Match)
            )
    }

    /// The token after the brackets that follow the current one.
    pub(super) fn after_brackets(&self) -> Option<&Lexeme> {
        let mut depth = 0_i32;
        let mut rest = self.tokens.iter().skip(self.at + 1).take(COUNT_MAX).skip_while(|lexeme| {
            depth += i32::from(lexeme.tok == Tok::LParen) - i32::from(lexeme.tok == Tok::RParen);
            depth > 0
        });
        rest.nth(1)
    }
}
