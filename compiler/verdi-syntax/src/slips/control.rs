//! Conditions, threads and timers of other languages.

use verdi_diagnostics::Diagnostic;
use verdi_diagnostics::codes::{V0101, V0119, V0120};

use crate::explain::Failure;
use crate::token::{Spanned, Tok};

const LOOP_RESULT: &str = "assign the result to a `var` before `break`, or `return` it from a `proc`";

impl Failure<'_> {
    /// `start expire(key)`.
    pub(super) fn timer_arguments(&self) -> Option<Diagnostic> {
        let is_timer = matches!(self.tok(-2)?, Tok::KwTimer | Tok::KwStart | Tok::KwStop | Tok::KwTimeout);
        (is_timer && self.tok(-1)? == Tok::LowerName && self.tok(0)? == Tok::LParen).then(|| {
            Diagnostic::error(V0101, self.span(), "a timer has no arguments")
                .note("keep them in a field, or use `sleep` in a handler, which keeps its variables")
        })
    }

    /// `await until c within 1s`, and `let done = await until c`.
    pub(super) fn timed_condition(&self) -> Option<Diagnostic> {
        let mut before = self.tokens[self.line.start..self.at].iter().rev();
        let last = before.find(|t| matches!(t.1, Tok::KwAwait | Tok::KwUntil | Tok::LineEnd))?;
        let is_value = last.1 == Tok::KwAwait && self.tok(0)? == Tok::KwUntil;
        let is_timed = last.1 == Tok::KwUntil && self.word(0) == "within";
        (is_value || is_timed).then(|| {
            Diagnostic::error(V0101, self.span(), "`await until` has neither a result nor a timeout")
                .note("start a timer that sets a field, and write `await until ready || expired`")
        })
    }

    /// `let h = spawn f()`, `spawn { … }`, `let x = loop { … }` and `break x`.
    pub(super) fn thread_or_loop_as_value(&self) -> Option<Diagnostic> {
        let word = self.token(-1).filter(|token| token.1 == Tok::LowerName)?;
        let is_operand =
            matches!(self.tok(0)?, Tok::LowerName | Tok::UpperName | Tok::Int | Tok::True | Tok::False);
        let (message, note) = match (self.slice(word), self.tok(0)?) {
            ("spawn", Tok::LBrace) => {
                ("only a proc can be spawned", "put this code into a `proc`, and write `spawn name(…)`")
            }
            ("spawn", Tok::LowerName) => {
                ("`spawn` has no value", "the thread can store its result in a field, for an `await until`")
            }
            ("loop", Tok::LBrace) => ("a loop has no value", LOOP_RESULT),
            ("while", _) if is_operand => ("a loop has no value", LOOP_RESULT),
            ("break" | "continue", _) if is_operand => {
                ("`break` and `continue` take no value or label", LOOP_RESULT)
            }
            _ => return None,
        };
        let is_after_do = self.head().is_some_and(|head| self.slice(head) == "do");
        (!is_after_do).then(|| Diagnostic::error(V0101, self.span_of(word), message).note(note))
    }

    /// `if c then a else b`, `IF c THEN a ELSE b`, and `a if c else b`.
    pub(super) fn choice(&self) -> Option<Diagnostic> {
        let is = |at: usize, word: &str| {
            self.tokens.get(at).is_some_and(|t| self.slice(*t).eq_ignore_ascii_case(word))
        };
        let error = Diagnostic::error(V0120, self.span(), "a conditional is written `if c { … } else { … }`");
        if self.tok(0) == Some(Tok::If) && self.after_operand() {
            let other = self.next_at_level(self.at + 1, |t| matches!(t.1, Tok::Else | Tok::LetElse))?;
            let (from, to) = (self.start_of(self.at), self.end_of(other));
            let value = self.between(from, self.at);
            let (c, otherwise) = (self.between(self.at + 1, other), self.between(other + 1, to));
            let fixed = format!("if {c} {{ {value} }} else {{ {otherwise} }}");
            return Some(error.fix(format!("write `{fixed}`"), self.span_between(from, to), fixed));
        }
        let first = (self.line.start..self.at).rev().find(|at| is(*at, "if"))?;
        let ends = |t: Spanned| t.1 == Tok::LineEnd || self.slice(t).eq_ignore_ascii_case("then");
        let then = self.next_at_level(first + 1, ends).filter(|at| self.tokens[*at].1 != Tok::LineEnd)?;
        let to = self.next_at_level(then + 1, |t| t.1 == Tok::LineEnd).unwrap_or(self.line.end);
        let other = self.next_at_level(then + 1, |t| self.slice(t).eq_ignore_ascii_case("else"));
        let to = if is(first, "IF") && self.tokens[first].1 == Tok::UpperName {
            self.end_of(then + 1)
        } else {
            to
        };
        let c = self.between(first + 1, then);
        let fixed = match other.filter(|other| *other < to) {
            Some(other) => {
                let (value, otherwise) = (self.between(then + 1, other), self.between(other + 1, to));
                format!("if {c} {{ {value} }} else {{ {otherwise} }}")
            }
            None => format!("if {c} {{ {} }}", self.between(then + 1, to)),
        };
        if then + 1 >= to {
            return Some(error);
        }
        Some(error.fix(format!("write `{fixed}`"), self.span_between(first, to), fixed))
    }

    /// An `else` that belongs to nothing, or to a `let` whose value ends with `}`.
    pub(super) fn dangling_else(&self) -> Option<Diagnostic> {
        let here = self.tok(0).filter(|tok| matches!(tok, Tok::Else | Tok::LetElse))?;
        let (message, note) = if self.expects("let else") && self.tok(-1) == Some(Tok::RBrace) {
            (
                "a value that ends with `}` needs parentheses before the `else` of a `let`",
                "write `let pattern = (…) else { … }`",
            )
        } else if here == Tok::LetElse && matches!(self.head()?.1, Tok::Let | Tok::Var) {
            (
                "this `else` does not belong to an `if`",
                "without an `if`, it can only end the statement `let pattern = value else { … }`",
            )
        } else {
            (
                "this `else` does not belong to an `if`",
                "it follows the `}` of an `if`, without a `;` between them",
            )
        };
        Some(Diagnostic::error(V0101, self.span(), message).note(note))
    }

    /// `fn f(x: int): int = x + 1`.
    pub(super) fn body_after_equals(&self) -> Option<Diagnostic> {
        if self.tok(0)? != Tok::Assign || !self.expects("{") || self.head()?.1 != Tok::Fn {
            return None;
        }
        let to = self.next_at_level(self.at, |t| t.1 == Tok::LineEnd).unwrap_or(self.line.end);
        let fixed = format!("{{ {} }}", self.between(self.at + 1, to));
        let error = Diagnostic::error(V0119, self.span(), "the body of a function is written in braces");
        Some(error.fix(format!("write `{fixed}`"), self.span_between(self.at, to), fixed))
    }
}
