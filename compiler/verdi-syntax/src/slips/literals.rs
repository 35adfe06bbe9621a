//! Values of other languages.

use verdi_diagnostics::Diagnostic;
use verdi_diagnostics::codes::{V0101, V0109, V0119};

use crate::explain::Failure;
use crate::foreign;
use crate::lexer::ends_operand;
use crate::token::Tok;

impl Failure<'_> {
    /// `1.5`.
    pub(super) fn fraction(&self) -> Option<Diagnostic> {
        let whole = self.token(-2).filter(|t| t.1 == Tok::Int)?;
        let dotted = self.tok(-1)? == Tok::Dot && matches!(self.tok(0)?, Tok::Int | Tok::Duration);
        dotted.then(|| {
            Diagnostic::error(
                V0101,
                self.span_of(whole).to(self.span()),
                "Verdi has no floating-point numbers",
            )
            .note(
                "an `int` has no fraction, and neither does a duration: one and a half seconds are `1500ms`",
            )
        })
    }

    /// `pair.0`.
    pub(super) fn tuple_index(&self) -> Option<Diagnostic> {
        (self.tok(-1)? == Tok::Dot && self.tok(0)? == Tok::Int).then(|| {
            Diagnostic::error(V0101, self.span(), "tuple elements cannot be accessed by position")
                .note("name them with a pattern, as in `let (first, second) = pair`, or use a record")
        })
    }

    /// `f"n is {n}"`.
    pub(super) fn format_string(&self) -> Option<Diagnostic> {
        let before = self.token(-1).filter(|t| t.1 == Tok::LowerName)?;
        let string = self.token(0).filter(|t| t.1 == Tok::Str && t.0 == before.2)?;
        let span = self.span_of(before).to(self.span_of(string));
        Some(Diagnostic::error(V0109, span, "a string cannot have a prefix").note(foreign::NO_FORMAT))
    }

    /// `\A a, b \in S`, with two names before one set.
    pub(super) fn binders(&self) -> Option<Diagnostic> {
        if self.tok(0)? != Tok::Comma || !self.expects("in") {
            return None;
        }
        let drawn = self.next_at_level(self.at, |t| t.1 == Tok::In)?;
        let end = self.next_at_level(drawn, |t| matches!(t.1, Tok::Colon | Tok::Comma | Tok::If))?;
        let from =
            (0..self.at).rev().find(|at| !matches!(self.tokens[*at].1, Tok::LowerName | Tok::Comma))? + 1;
        let source = self.between(drawn + 1, end);
        let names = self.between(from, drawn);
        let each: Vec<String> =
            names.split(',').map(|name| format!("{} in {}", name.trim(), source.trim())).collect();
        let fixed = each.join(", ");
        let error = Diagnostic::error(V0119, self.span(), "each name needs an `in` of its own");
        Some(error.fix(format!("write `{fixed}`"), self.span_between(from, end), fixed))
    }

    /// `xs[1:]`, `xs[:n]` and `xs[a:b]`.
    pub(super) fn slice_of_list(&self) -> Option<Diagnostic> {
        let open = self.opening().filter(|open| self.tokens[*open].1 == Tok::LSquare)?;
        if self.tok(0)? != Tok::Colon
            || !self.tokens.get(open.checked_sub(1)?).is_some_and(|t| ends_operand(t.1))
        {
            return None;
        }
        let close = self.close_of(open)?;
        let (from, to) = (self.between(open + 1, self.at), self.between(self.at + 1, close));
        let fixed = match (from.as_str(), to.as_str()) {
            (from, "") => format!(".drop({from})"),
            ("", to) => format!(".take({to})"),
            (from, to) => format!(".slice({from}, {to})"),
        };
        let span = self.span_between(open, close + 1);
        let error = Diagnostic::error(V0119, span, "a list is sliced with a method");
        Some(error.fix(format!("write `{fixed}`"), span, fixed))
    }

    /// `{1, 2}`, `{"a": 1}`, `{x in s: p}`, `<<a, b>>` and `[x in s |-> e]`.
    pub(super) fn collection(&self) -> Option<Diagnostic> {
        let open = self.opening()?;
        let (close, fixed) = match self.tokens[open].1 {
            Tok::LBrace if self.is_operand(open) => {
                let close = self.close_of(open)?;
                (close + 1, self.in_braces(open + 1, close))
            }
            Tok::LSquare => {
                let arrow = self.next_at_level(open + 1, |t| t.1 == Tok::ThinArrow)?;
                let close = self.close_of(open)?;
                let keys = self.between(open + 1, arrow - 1);
                let key = self.between(open + 1, self.next_at_level(open + 1, |t| t.1 == Tok::In)?);
                (close + 1, format!("map[{key}: {} for {keys}]", self.between(arrow + 1, close)))
            }
            Tok::Lt => {
                let ends = |at: &usize| matches!(self.tokens.get(*at..at + 2), Some([a, b]) if a.1 == Tok::Gt && b.1 == Tok::Gt);
                let close = (open + 2..self.line.end).find(ends)?;
                (close + 2, format!("[{}]", self.between(open + 2, close)))
            }
            _ => return None,
        };
        let span = self.span_between(open, close);
        let error = Diagnostic::error(
            V0119,
            span,
            "lists are written `[…]`, sets `set[…]` and maps `map[key: value]`",
        );

        // A plain name before the colon may be a key or a field.
        if let [(_, Tok::LBrace, _), (_, Tok::LowerName, _), (_, Tok::Colon, _), ..] = self.tokens[open..]
            && !fixed.contains(" for ")
        {
            let fields = self.between(open + 1, close - 1);
            return Some(
                error.note(format!("for a record, write its type: `Name({fields})`; for a map, `{fixed}`")),
            );
        }
        Some(error.fix(format!("write `{fixed}`"), span, fixed))
    }

    /// The innermost bracket around the unexpected token. For `<<`, its first character.
    fn opening(&self) -> Option<usize> {
        if self.tok(0) == Some(Tok::Lt) {
            let before = self.at.checked_sub(1)?;
            let doubled = self.tokens[before].1 == Tok::Lt && self.tokens[before].2 == self.tokens[self.at].0;
            return Some(if doubled { before } else { self.at });
        }
        let mut depth = 0_usize;
        (0..self.at).rev().find(|at| match self.tokens[*at].1 {
            Tok::RParen | Tok::RSquare | Tok::RBrace => {
                depth += 1;
                false
            }
            Tok::LParen | Tok::LSquare | Tok::LBrace if depth > 0 => {
                depth -= 1;
                false
            }
            Tok::LParen | Tok::LSquare | Tok::LBrace => true,
            _ => false,
        })
    }

    /// Whether a brace begins a value rather than a body.
    fn is_operand(&self, brace: usize) -> bool {
        let before = brace.checked_sub(1).map(|at| self.tokens[at].1);
        let begins = matches!(
            before,
            Some(
                Tok::Assign
                    | Tok::ColonEq
                    | Tok::EqEq
                    | Tok::NotEq
                    | Tok::LParen
                    | Tok::LSquare
                    | Tok::Comma
                    | Tok::In
                    | Tok::NotIn
                    | Tok::Return
                    | Tok::Bar
                    | Tok::Amp
                    | Tok::Minus
            )
        );
        let is_argument = before == Some(Tok::Colon)
            && brace
                .checked_sub(3)
                .is_some_and(|at| matches!(self.tokens[at].1, Tok::LParen | Tok::LSquare | Tok::Comma));
        (begins || is_argument) && self.tokens[self.line.start].1 != Tok::KwType
    }

    /// The contents of braces as a set or map.
    fn in_braces(&self, from: usize, to: usize) -> String {
        let at = |tok: Tok| self.next_at_level(from, |t| t.1 == tok).filter(|at| *at < to);
        let text = self.between(from, to);
        match (at(Tok::Colon), at(Tok::In), at(Tok::For)) {
            (Some(colon), None, _) | (Some(colon), _, Some(_)) if at(Tok::For).is_none_or(|f| colon < f) => {
                format!("map[{text}]")
            }
            (Some(colon), Some(drawn), None) if drawn < colon => {
                let (from, filter) = (self.between(from, colon), self.between(colon + 1, to));
                format!("set[{} for {from} if {filter}]", from.split(" in ").next().unwrap_or_default())
            }
            (Some(colon), Some(_), None) => {
                format!("set[{} for {}]", self.between(from, colon), self.between(colon + 1, to))
            }
            _ => format!("set[{text}]"),
        }
    }
}
