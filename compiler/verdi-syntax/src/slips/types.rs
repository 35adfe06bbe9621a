//! Types of other languages.

use verdi_diagnostics::codes::{V0117, V0119};
use verdi_diagnostics::{Diagnostic, Span};

use crate::explain::Failure;
use crate::token::{Spanned, Tok};

impl Failure<'_> {
    /// `Seq(int)`, `List[int]`, `int[]`, `[int]`, `int?`, `int -> int`, `Node | null`.
    pub(super) fn type_form(&self) -> Option<Diagnostic> {
        let here = self.tok(0)?;
        if let (Tok::KwSet | Tok::KwMap, Some(close), true) =
            (here, self.close_of(self.at + 1), self.tok(-1) == Some(Tok::Colon))
        {
            let name = if here == Tok::KwSet { "Set" } else { "Map" };
            let fixed = format!("{name}<{}>", self.between(self.at + 2, close));
            let span = self.span_between(self.at, close + 1);
            let error = Diagnostic::error(V0119, span, format!("this type is written `{fixed}`"));
            return Some(error.fix(format!("write `{fixed}`"), span, fixed));
        }

        let begins = here == Tok::LSquare && self.tok(-1) == Some(Tok::Colon) && !self.expects("[");
        let follows = self.tok(-1).is_some_and(Tok::is_word) && self.expects("<") && !self.expects("+");
        if !begins && !follows {
            return None;
        }

        let mut from = if begins { self.at } else { self.at - 1 };
        let name = self.between(from, self.at);
        let close = || self.close_of(self.at).map(|close| (close + 1, self.between(self.at + 1, close)));
        let (to, fixed) = match here {
            Tok::LSquare | Tok::LParen => match close()? {
                (to, inner) if begins => (to, format!("List<{inner}>")),
                (to, inner) if inner.is_empty() => (to, format!("List<{name}>")),
                (to, inner) => {
                    from = self.at;
                    (to, format!("<{inner}>"))
                }
            },
            Tok::Question => (self.at + 1, format!("Option<{name}>")),
            Tok::ThinArrow => {
                let to = self
                    .next_at_level(self.at, |t| t.1 == Tok::Assign)
                    .unwrap_or_else(|| self.end_of(self.at));
                (to, format!("Map<{name}, {}>", self.between(self.at + 1, to)))
            }
            Tok::Bar if matches!(self.word(1), "null" | "undefined" | "None" | "nil") => {
                (self.at + 2, format!("Option<{name}>"))
            }
            _ => return None,
        };

        let span = self.span_between(from, to);
        let message = match here {
            _ if from == self.at && !begins => "type arguments are written in `<…>`".to_owned(),
            _ => format!("this type is written `{fixed}`"),
        };
        let error = Diagnostic::error(V0119, span, message);
        Some(error.fix(format!("write `{fixed}`"), span, fixed))
    }

    /// `type Foo { a: int, b: int }`, `type Color { Red, Green }`, `type Foo = { a: int }`, `type Foo = (a: int)`.
    pub(super) fn type_body(&self) -> Option<Diagnostic> {
        self.head().filter(|t| t.1 == Tok::KwType)?;
        let opens = |t: Spanned| matches!(t.1, Tok::LBrace | Tok::LParen);
        let open = self.next_at_level(self.line.start, opens).filter(|open| *open <= self.at)?;
        let close = self.close_of(open)?;
        let mut parts = Vec::new();
        let mut from = open + 1;
        while from < close {
            let end = self.end_of(from).min(close);
            parts.push(self.between(from, end));
            from = end + 1;
        }
        parts.retain(|part| !part.is_empty());
        let fields = self.tokens.get(open + 2).is_some_and(|t| t.1 == Tok::Colon);
        let (fixed, message) = if fields {
            (
                format!("({})", parts.join(", ")),
                "the fields of a record are written in parentheses: `type Name(field: T, …)`",
            )
        } else {
            (
                format!(" = {}", parts.join(" | ")),
                "constructors are separated by `|`: `type Name = A | B(field: T)`",
            )
        };
        let assign = self.tokens.get(open.checked_sub(1)?).is_some_and(|t| t.1 == Tok::Assign);
        let name = self.tokens.get(open.checked_sub(1 + usize::from(assign))?)?;
        let mut span = self.span_between(open, close + 1);
        let error = Diagnostic::error(V0119, self.span_of(self.tokens[open]), message);
        span.start = name.2;
        Some(error.fix(format!("write `{}{fixed}`", self.slice(*name)), span, fixed))
    }

    /// `type Parcel struct { weight int }`.
    pub(super) fn go_struct(&self) -> Option<Diagnostic> {
        if self.head()?.1 != Tok::KwType || self.word(0) != "struct" || self.tok(1)? != Tok::LBrace {
            return None;
        }

        let close = self.close_of(self.at + 1)?;
        let mut fields = Vec::new();
        let mut from = self.at + 2;
        while from < close {
            let end = self.next_at_level(from, |t| t.1 == Tok::LineEnd).unwrap_or(close);
            let mut name = self.between(from, end.min(from + 1));
            if let Some(initial) = name.get_mut(..1) {
                initial.make_ascii_lowercase();
                fields.push(format!("{name}: {}", self.between(from + 1, end)));
            }
            from = end + 1;
        }

        let fixed = format!("({})", fields.join(", "));
        let span = Span { start: self.token(-1)?.2, ..self.span_of(self.tokens[close]) };
        let error =
            Diagnostic::error(V0119, self.span(), "the fields of a record are written in parentheses");
        Some(error.fix(format!("write `type {}{fixed}`", self.word(-1)), span, fixed))
    }

    /// `[]int` and `map[string]int`.
    pub(super) fn go_collection(&self) -> Option<Diagnostic> {
        let open = self.at + usize::from(self.tok(0)? == Tok::KwMap);
        let is_type = self.tok(-1)? == Tok::Colon && !self.expects("!");
        self.tokens.get(open).filter(|t| t.1 == Tok::LSquare && is_type)?;
        let close = self.close_of(open)?;
        let element =
            self.tokens.get(close + 1).filter(|t| matches!(t.1, Tok::LowerName | Tok::UpperName))?;

        let fixed = match self.between(open + 1, close) {
            key if open > self.at => format!("Map<{key}, {}>", self.slice(*element)),
            _ => format!("List<{}>", self.slice(*element)),
        };
        let span = self.span_between(self.at, close + 2);
        let error = Diagnostic::error(V0119, span, format!("this type is written `{fixed}`"));
        Some(error.fix(format!("write `{fixed}`"), span, fixed))
    }

    /// `state count int` and `fn f(n int)`.
    pub(super) fn type_without_colon(&self) -> Option<Diagnostic> {
        let is_type = self.tok(0)? == Tok::UpperName || matches!(self.word(0), "int" | "bool" | "string");
        let is_declared = self.expects(":") && !self.expects("+");
        let name = self.token(-1).filter(|t| t.1 == Tok::LowerName && is_type && is_declared)?;
        let error = Diagnostic::error(V0119, self.span(), "a type follows a `:`");
        Some(error.fix(
            format!("write `{}: {}`", self.slice(name), self.word(0)),
            self.span_of(name).after(),
            ":",
        ))
    }

    /// `message Lock, Unlock`, and `message Put { x: int }`.
    pub(super) fn union(&self) -> Option<Diagnostic> {
        self.head().filter(|t| matches!(t.1, Tok::KwMessage | Tok::KwInput | Tok::KwOutput))?;
        let span = self.span();
        if !self.expects("|") {
            return None;
        }
        match self.tok(0)? {
            Tok::Comma => {
                let error = Diagnostic::error(V0119, span, "several declarations are separated by `|`");
                Some(error.fix("write `|`", span, " |"))
            }
            Tok::LBrace => {
                let close = self.close_of(self.at)?;
                let fixed =
                    format!("({})", self.between(self.at + 1, close).trim().trim_end_matches([',', ';']));
                let error = Diagnostic::error(V0119, span, "fields are written in parentheses");
                Some(error.fix(format!("write `{fixed}`"), self.span_between(self.at, close + 1), fixed))
            }
            _ => None,
        }
    }

    /// `var x: int` without a value.
    pub(super) fn missing_value(&self) -> Option<Diagnostic> {
        let ended = self.tok(0).is_none_or(|t| matches!(t, Tok::LineEnd | Tok::RBrace));
        if !ended || !self.expects("=") || !matches!(self.head()?.1, Tok::Var | Tok::Let) {
            return None;
        }
        let before = self.span_of(self.token(-1)?);
        let colon = self.next_at_level(self.line.start, |t| t.1 == Tok::Colon)?;
        let value = initial_value(&self.between(colon + 1, self.at));
        let error = Diagnostic::error(V0117, before.after(), "a variable needs an initial value");
        Some(match value {
            Some(value) => error.fix(format!("write `= {value}`"), before.after(), format!(" = {value}")),
            None => error.note("write `= …` after its type"),
        })
    }
}

/// A likely initial value for a type.
pub(crate) fn initial_value(ty: &str) -> Option<&'static str> {
    let name = ty.split('<').next().unwrap_or_default().trim();
    Some(match name {
        "int" => "0",
        "bool" => "false",
        "string" => "\"\"",
        "List" => "[]",
        "Set" => "set[]",
        "Map" => "map[]",
        "Option" => "None",
        _ => return None,
    })
}
