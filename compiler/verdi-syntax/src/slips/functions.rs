//! Mistakes in function literals and function types.

use verdi_diagnostics::Diagnostic;
use verdi_diagnostics::codes::{V0101, V0117, V0119, V0121, V0122};

use crate::explain::Failure;
use crate::token::Tok;

const LITERAL: &str = "a function literal is written `fn(x) { x + 1 }`";
const TYPE: &str = "a function type is written `fn(int, string): bool`";

impl Failure<'_> {
    /// A mistake between the `fn` of a literal or type and its body or result.
    pub(super) fn function_head(&self) -> Option<Diagnostic> {
        if self.tok(-1)? == Tok::Fn {
            return self.expects("(").then(|| self.missing_parameters());
        }
        if self.tok(-2)? == Tok::Fn && self.tok(0) == Some(Tok::Lt) {
            return Some(self.misplaced_declaration(self.at - 2));
        }
        if self.tok(-1)? != Tok::RParen {
            return self.named_parameter_type();
        }

        // After the parameters of a declaration, both a body and a result type can follow.
        let keyword = self.fn_of_parameters(self.at - 1)?;
        match (self.expects("{"), self.expects(":")) {
            (true, false) => Some(self.after_literal_parameters(keyword)),
            (false, true) => Some(self.missing_result_type()),
            _ => None,
        }
    }

    /// The index of the `fn` whose parameters are the innermost open bracket before the token `at`.
    fn fn_of_parameters(&self, at: usize) -> Option<usize> {
        let mut depth = 0_i32;
        let open = self.tokens[..at].iter().rposition(|token| {
            depth += i32::from(matches!(token.1, Tok::RParen | Tok::RSquare | Tok::RBrace));
            depth -= i32::from(matches!(token.1, Tok::LParen | Tok::LSquare | Tok::LBrace));
            depth < 0
        })?;
        match &self.tokens[..open] {
            [.., (_, Tok::Fn, _)] => Some(open - 1),
            [.., (_, Tok::Fn, _), (_, Tok::LowerName | Tok::UpperName, _)] => Some(open - 2),
            _ => None,
        }
    }

    /// `fn { 1 }`, and `fn := 1`.
    fn missing_parameters(&self) -> Diagnostic {
        let span = self.span_between(self.at - 1, self.at);
        let is_value = self.expects("lower");
        if is_value && matches!(self.tok(0), Some(Tok::Assign | Tok::ColonEq | Tok::Comma | Tok::RParen)) {
            return Diagnostic::error(V0121, span, "`fn` is a keyword and cannot be a name here")
                .note("choose another name, such as `fn_` or `the_fn`");
        }

        let note = if is_value { LITERAL } else { TYPE };
        Diagnostic::error(V0101, span, "expected parameters in parentheses after this `fn`").note(note)
    }

    /// `fn name(…): T { … }` in a body, or after an incomplete line.
    fn misplaced_declaration(&self, keyword: usize) -> Diagnostic {
        let span = self.span_of(self.tokens[keyword]);
        if keyword == self.line.start {
            Diagnostic::error(V0101, span, "a function cannot be declared inside a body")
                .note("declare it beside the handlers, or at the top of the file")
        } else {
            Diagnostic::error(V0101, span, "expected an expression, found the declaration of a function")
        }
    }

    /// `fn(x): int { x }`, `fn(x) -> int { x }` and `fn(x) => x`.
    fn after_literal_parameters(&self, keyword: usize) -> Diagnostic {
        if self.tokens[keyword + 1].1 == Tok::LowerName {
            return self.misplaced_declaration(keyword);
        }

        let ends_type = |tok: Tok| matches!(tok, Tok::LBrace | Tok::LineEnd | Tok::If | Tok::Match | Tok::Fn);
        let body =
            self.next_at_level(self.at, |t| ends_type(t.1)).filter(|at| self.tokens[*at].1 == Tok::LBrace);
        match (self.tok(0), body) {
            (Some(Tok::Colon | Tok::ThinArrow), Some(body)) if body > self.at + 1 => {
                let span = self.span_between(self.at, body);
                Diagnostic::error(V0119, span, "a function literal does not declare its result type")
                    .fix("remove it", span, "")
                    .note("the type is inferred")
            }
            _ => Diagnostic::error(V0122, self.span(), "expected the body of this function, in braces")
                .note(LITERAL),
        }
    }

    /// The types `fn(int) -> bool` and `fn(int)`.
    fn missing_result_type(&self) -> Diagnostic {
        let mut span = self.span();
        if !matches!(self.tok(0), Some(Tok::ThinArrow | Tok::FatArrow | Tok::LambdaArrow)) {
            return Diagnostic::error(V0117, span, "a function type needs a result type").note(TYPE);
        }

        let error = Diagnostic::error(V0119, span, "the result type follows a `:`");
        span.start = self.tokens[self.at - 1].2;
        error.fix("write `:`", span, ":")
    }

    /// The type `fn(x: int): bool`.
    fn named_parameter_type(&self) -> Option<Diagnostic> {
        let is_label = self.tok(0)? == Tok::Colon && matches!(self.tok(-2)?, Tok::LParen | Tok::Comma);
        if !is_label || !self.expects("<") || self.expects("+") {
            return None;
        }

        self.fn_of_parameters(self.at)?;
        let span = self.span_between(self.at - 1, self.at);
        Some(Diagnostic::error(V0119, span, "the parameters of a function type have no names").note(TYPE))
    }
}
