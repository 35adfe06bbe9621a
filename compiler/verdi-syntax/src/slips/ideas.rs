//! Ideas of other languages that Verdi expresses in another way: several results, absent values and channels.

use verdi_diagnostics::Diagnostic;
use verdi_diagnostics::codes::{V0119, V0120};

use crate::explain::Failure;
use crate::foreign::CHANNELS;
use crate::token::{Spanned, Tok};

impl Failure<'_> {
    /// `value, err := f()`, `let value, ok = m[k]` and `a, b = b, a`.
    pub(super) fn several_results(&self) -> Option<Diagnostic> {
        let first = self.line.start + usize::from(matches!(self.head()?.1, Tok::Let | Tok::Var));
        let is_sign = |t: Spanned| matches!(t.1, Tok::Assign | Tok::ColonEq);
        let sign = self.next_at_level(self.at, is_sign).filter(|at| *at < self.line.end)?;
        if self.tok(0)? != Tok::Comma || self.at != first + 1 {
            return None;
        }

        let name = self.between(first, self.at);
        let names = self.between(first, sign);
        let value = self.between(sign + 1, self.line.end);
        let entry = value.strip_suffix(']').and_then(|it| it.split_once('['));
        let note = if self.end_of(sign + 1) < self.line.end {
            format!("write `let ({names}) = ({value})` for new names; fields are assigned one at a time")
        } else if let Some((map, key)) = entry.filter(|(map, _)| !map.is_empty()) {
            format!("to test for an entry, write `if {map}.get({key}) is Some({name}) {{ … }}`")
        } else if self.word(1).starts_with("err") {
            format!(
                "there are no error values: write `let {name} = {value}`. A statement in a transaction answers \
                 `Ok(value)` or `Aborted`. For a timeout, add `within 1s`, which makes the answer an `Option`"
            )
        } else {
            format!("to take a tuple apart, write `let ({names}) = {value}`")
        };
        Some(Diagnostic::error(V0119, self.span(), "an expression has one value").note(note))
    }

    /// `a ?? b` and `a?.b`.
    pub(super) fn optional_operator(&self) -> Option<Diagnostic> {
        let question = self.at.checked_sub(1).filter(|at| self.tokens[*at].1 == Tok::Question)?;
        let from = self.start_of(question);
        let span = self.span_between(question, self.tokens.len().min(self.at + 1));
        match self.tok(0)? {
            Tok::Question => {
                let error =
                    Diagnostic::error(V0119, span, "the default of an `Option` is given with `.or(…)`");
                let value = self.between(from, question);
                let to = self.end_of(self.at);

                // Where the default ends is not clear before a block or another condition.
                let goes_on = |t: &Spanned| {
                    ["{", "&&", "||", "?", "==", "!=", "<", "<=", ">", ">=", "in", "not", "is"]
                        .contains(&self.slice(*t))
                };
                if from >= question || to <= self.at + 1 || self.tokens[self.at + 1..to].iter().any(goes_on) {
                    return Some(error.note("for `a ?? b`, write `a.or(b)`"));
                }
                let value = if value.starts_with("await ") { format!("({value})") } else { value };
                let fixed = format!("{value}.or({})", self.between(self.at + 1, to));
                Some(error.fix(format!("write `{fixed}`"), self.span_between(from, to), fixed))
            }
            Tok::Dot => {
                let note = format!(
                    "take the value out first: `if … is Some(x) {{ x.{} }} else {{ … }}`",
                    self.word(1)
                );
                Some(Diagnostic::error(V0119, span, "there is no `?.`").note(note))
            }
            _ => None,
        }
    }

    /// `node Api(replicas: 2)`.
    pub(super) fn node_arguments(&self) -> Option<Diagnostic> {
        (self.tok(0)? == Tok::LParen && self.word(-2) == "node").then(|| {
            Diagnostic::error(V0119, self.span(), "a node has no arguments")
                .note(format!("for two nodes of this kind, write `node {}[2]`", self.word(-1)))
                .note("its code can read the parameters of its system, as in `system Shop(limit: int)`")
        })
    }

    /// `type Status = "free" | "held"`.
    pub(super) fn literal_type(&self) -> Option<Diagnostic> {
        let is_choice = matches!(self.tok(-1), Some(Tok::Assign | Tok::Bar)) && self.tok(0)? == Tok::Str;
        (is_choice && self.head()?.1 == Tok::KwType).then(|| {
            Diagnostic::error(V0119, self.span(), "the choices of a type are names, not strings")
                .note("write them with capitals and without quotes, as in `type Status = Free | Held`")
        })
    }

    /// `chan int` and `<-done`.
    pub(super) fn channel(&self) -> Option<Diagnostic> {
        let receives = self.tok(0)? == Tok::Lt && self.tok(1) == Some(Tok::Minus);
        (receives || self.word(-1) == "chan")
            .then(|| Diagnostic::error(V0119, self.span(), "there are no channels").note(CHANNELS))
    }

    /// `with lock { … }`. In PlusCal, `with` has an `in`.
    pub(super) fn context_manager(&self) -> Option<Diagnostic> {
        let word =
            self.tokens[self.line.start..self.at].iter().take(2).find(|t| self.slice(**t) == "with")?;
        let mut head = self.tokens[self.line.clone()].iter().take_while(|t| t.1 != Tok::LBrace);
        (!head.any(|t| matches!(t.1, Tok::In | Tok::Assign))).then(|| {
            Diagnostic::error(V0120, self.span_of(*word), "there are no `with` blocks")
                .note("take a lock with `await until !locked; locked := true`, and release it with `locked := false`")
                .note("begin a transaction with `let t = await Db.Begin`, and end it with `await Db.Commit(t)`")
        })
    }
}
