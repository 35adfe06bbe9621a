//! Operators of other languages, and wrong operators.

use verdi_diagnostics::Diagnostic;
use verdi_diagnostics::codes::{V0101, V0115, V0119};

use crate::explain::Failure;
use crate::token::{Spanned, Tok};

impl Failure<'_> {
    /// `=`, `:=` or `==` in place of another of them.
    pub(super) fn assignment_sign(&self) -> Option<Diagnostic> {
        let span = self.span();
        if self.expects(":") && !self.expects("=") && matches!(self.tok(0)?, Tok::Assign | Tok::EqEq) {
            let is_in_list = matches!(self.tok(-2), Some(Tok::LParen | Tok::Comma));
            let name = self.word(-1);
            return Some(match (is_in_list, self.expects("+")) {
                (true, true) => Diagnostic::error(
                    V0115,
                    span,
                    format!("a named argument is written `{name}: …`"),
                )
                .fix("write `:`", span, ":"),
                (true, false) => Diagnostic::error(V0115, span, format!("`{name}` needs a type"))
                    .note(format!("write it before the default, as in `{name}: int = …`")),
                (false, _) => {
                    Diagnostic::error(V0115, span, "the claim follows a `:`").fix("write `:`", span, ":")
                }
            });
        }

        match self.tok(0)? {
            tok @ (Tok::ColonEq | Tok::EqEq) if self.expects("=") => Some(
                Diagnostic::error(
                    V0115,
                    span,
                    format!("a new name gets its value with `=`, not `{}`", tok.text()),
                )
                .fix("write `=`", span, "="),
            ),
            Tok::ColonEq => Some(
                Diagnostic::error(V0115, span, "an assignment is a statement, not an expression")
                    .note("it has no value; to compare, write `==`"),
            ),
            Tok::Assign if self.after_operand() && !self.expects("=") && !self.expects("when") => Some(
                Diagnostic::error(V0115, span, "a comparison is written `==`").fix("write `==`", span, "=="),
            ),
            Tok::Compound if self.word(0) == "/=" => {
                Some(Diagnostic::error(V0119, span, "`/=` is written `!=`").fix("write `!=`", span, "!="))
            }
            Tok::Compound if matches!(self.word(0), "+=" | "-=") => Some(
                Diagnostic::error(V0115, span, "an assignment is a statement, not an expression")
                    .note("it has no value"),
            ),
            Tok::Compound => Some(
                Diagnostic::error(V0119, span, format!("there is no `{}`", self.word(0)))
                    .note("an assignment is a statement, not an expression"),
            ),
            _ => None,
        }
    }

    /// `->` in place of `=>` or `:`, `=>` in place of `==>`, `:` in place of `=>`.
    pub(super) fn arrow(&self) -> Option<Diagnostic> {
        let (sign, message) = match self.tok(0)? {
            Tok::ThinArrow | Tok::Colon if self.expects("=>") => {
                ("=>", "an arm of a `match` is written with `=>`")
            }
            Tok::ThinArrow if self.expects(":") => (":", "the result type follows a `:`"),
            Tok::ThinArrow | Tok::FatArrow if self.expects("==>") => ("==>", "implication is written `==>`"),
            _ => return None,
        };
        let span = self.span();
        Some(Diagnostic::error(V0119, span, message).fix(format!("write `{sign}`"), span, sign))
    }

    /// `and`, `or`, `not`, `is not`, and `++` as a statement.
    pub(super) fn word_operator(&self) -> Option<Diagnostic> {
        let span = self.span();
        let sign = match (self.tok(0)?, self.word(0)) {
            (Tok::LowerName, "and") if self.after_operand() => "&&",
            (Tok::LowerName, "or") if self.after_operand() => "||",
            (Tok::LowerName, "mod") if self.after_operand() => "%",
            (Tok::LowerName, "implies") if self.after_operand() => "==>",
            (Tok::LowerName, "iff") if self.after_operand() => "<=>",
            (Tok::Not, _) if self.tok(-1) == Some(Tok::Is) => {
                let both = self.span_between(self.at - 1, self.at + 1);
                let error = Diagnostic::error(V0119, both, "inequality is written `!=`");
                return Some(error.fix("write `!=`", both, "!="));
            }
            (Tok::Not, _) if self.expects("!") => return Some(self.negation()),
            (Tok::Not, _) => {
                return Some(Diagnostic::error(V0119, span, "`not` occurs only in `not in`"));
            }
            (Tok::LineEnd | Tok::RBrace | Tok::RParen, _) => return self.counting(self.at),
            (Tok::PlusPlus, _) if self.at == self.line.start => {
                let end = self.end_of(self.at);
                let place = self.between(self.at + 1, end);
                let fixed = format!("{place} := {place} + 1");
                let error = Diagnostic::error(V0119, span, "`++` does not change a variable");
                return Some(error.fix(format!("write `{fixed}`"), self.span_between(self.at, end), fixed));
            }
            (Tok::Star, _) if self.tok(-1) == Some(Tok::Star) => {
                let error = Diagnostic::error(V0119, span, "there is no exponentiation operator");
                return Some(error.note("use multiplication instead"));
            }
            (Tok::Amp | Tok::Star, sign) if self.expects("!") => {
                let error = Diagnostic::error(
                    V0119,
                    span,
                    format!("there are no references, and no `{sign}` before a value"),
                );
                return Some(error.fix("remove it", span, ""));
            }
            (Tok::Bar | Tok::OrOr, _) if self.expects("!") => {
                let error = Diagnostic::error(V0119, span, "a function is written with `fn`");
                return Some(error.note(
                    "declare it with `fn name(x: int): int { … }`, or pass `fn(x) { … }` as an argument",
                ));
            }
            // After `n--`, the first word of the next line is read as an operand.
            _ => {
                let word = self.at.checked_sub(1)?;
                let gap = self.text.get(self.token(-2)?.2 as usize..self.tokens[word].0 as usize)?;
                return self.counting(word).filter(|_| gap.contains('\n'));
            }
        };
        let message = format!("`{}` is written `{sign}`", self.word(0));
        Some(Diagnostic::error(V0119, span, message).fix(format!("write `{sign}`"), span, sign))
    }

    /// `not p`. A comparison gets parentheses, for `!` binds more tightly than `not` does elsewhere.
    fn negation(&self) -> Diagnostic {
        let ends = |t: Spanned| {
            matches!(
                t.1,
                Tok::AndAnd | Tok::OrOr | Tok::Implies | Tok::LBrace | Tok::Colon | Tok::LineEnd | Tok::Comma
            ) || matches!(self.slice(t), "and" | "or" | "then")
        };
        let from = self.at + 1;
        let closes = |t: Spanned| ends(t) || matches!(t.1, Tok::RParen | Tok::RSquare | Tok::RBrace);
        let to = self.next_at_level(from, closes).unwrap_or(self.tokens.len());
        let compares = self.next_at_level(from, |t| {
            matches!(
                t.1,
                Tok::EqEq
                    | Tok::Assign
                    | Tok::NotEq
                    | Tok::Lt
                    | Tok::Le
                    | Tok::Gt
                    | Tok::Ge
                    | Tok::In
                    | Tok::Is
                    | Tok::NotIn
            )
        });
        let error = Diagnostic::error(V0119, self.span(), "negation is written `!`");
        if compares.is_some_and(|at| at < to) {
            let fixed = format!("!({})", self.between(from, to));
            return error.fix(format!("write `{fixed}`"), self.span_between(self.at, to), fixed);
        }
        let mut sign = self.span();
        sign.end = self.token(1).map_or(sign.end, |next| next.0);
        error.fix("write `!`", sign, "!")
    }

    /// `n++` and `n--` at the end of a statement, which is before the token at `end`.
    fn counting(&self, end: usize) -> Option<Diagnostic> {
        let (sign, from) = match &self.tokens[..end] {
            [.., _, (_, Tok::PlusPlus, _)] => ("+", end - 1),
            [.., (_, Tok::Minus, _), (_, Tok::Minus, _)] => ("-", end - 2),
            _ => return None,
        };
        let span = self.span_between(from, end);
        let place = self.between(self.start_of(from), from);
        let error = Diagnostic::error(V0119, span, format!("`{sign}{sign}` does not change a variable"));
        if place.contains('\n') {
            return Some(error.note(format!("write `{sign}= 1`, here and in the line before")));
        }
        Some(error.fix(format!("write `{place} := {place} {sign} 1`"), span, format!(" := {place} {sign} 1")))
    }

    /// `Role::Leader`, `vec![…]` and `HashMap::new()`.
    pub(super) fn path(&self) -> Option<Diagnostic> {
        if self.tok(0) == Some(Tok::Bang) && self.word(-1) == "vec" {
            let span = self.span_between(self.at - 1, self.at + 1);
            let error = Diagnostic::error(V0119, span, "a list is written `[…]`");
            return Some(error.fix("remove it", span, ""));
        }
        let first = [self.at.checked_sub(1)?, self.at].into_iter().find(|at| {
            matches!(self.tokens.get(*at..at + 2), Some([a, b]) if a.1 == Tok::Colon && b.1 == Tok::Colon && a.2 == b.0)
        })?;
        let span = self.span_between(first, first + 2);
        let empty = match self.between(first.checked_sub(1)?, first).as_str() {
            "Vec" | "VecDeque" => "[]",
            "HashSet" | "BTreeSet" => "set[]",
            "HashMap" | "BTreeMap" => "map[]",
            _ => "",
        };
        if !empty.is_empty() && self.tokens.get(first + 2).is_some_and(|t| self.slice(*t) == "new") {
            let whole = self.span_between(first - 1, (first + 5).min(self.tokens.len()));
            let error = Diagnostic::error(V0119, whole, format!("an empty collection is written `{empty}`"));
            return Some(error.fix(format!("write `{empty}`"), whole, empty));
        }
        let error = Diagnostic::error(V0119, span, "members of a type or module follow a `.`");
        Some(error.fix("write `.`", span, "."))
    }

    /// `-- a comment`.
    pub(super) fn dash_comment(&self) -> Option<Diagnostic> {
        let first = (self.line.start..=self.at).rev().find(|at| {
            matches!(self.tokens.get(*at..at + 2), Some([a, b]) if a.1 == Tok::Minus && b.1 == Tok::Minus && a.2 == b.0)
        })?;
        let span = self.span_between(first, first + 2);
        let here = self.token(0).map_or(span.end, |t| t.0);
        if self.text.get(span.end as usize..here as usize)?.contains('\n') {
            return None;
        }
        let error = Diagnostic::error(V0101, span, "a comment begins with `//`");
        Some(error.fix("write `//`", span, "//"))
    }
}
