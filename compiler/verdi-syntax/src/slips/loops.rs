//! The heads of loops in other languages.

use verdi_diagnostics::Diagnostic;
use verdi_diagnostics::codes::V0119;

use crate::explain::Failure;
use crate::token::{Spanned, Tok};

const OVER_A_COLLECTION: &str = "a loop iterates over a collection: `for x in xs { … }`";

impl Failure<'_> {
    /// A `for` of JavaScript, C, Go or Python.
    pub(super) fn loop_head(&self) -> Option<Diagnostic> {
        let first = self.line.start + 1;
        if self.head()?.1 != Tok::For {
            return None;
        }
        if self.tokens.get(first)?.1 == Tok::LParen && self.close_of(first).is_some_and(|it| self.at <= it) {
            return self.head_in_parentheses(first);
        }

        let body = self.next_at_level(first, |t| matches!(t.1, Tok::LBrace | Tok::Colon))?;
        let before_body =
            |is: &dyn Fn(Spanned) -> bool| self.next_at_level(first, is).filter(|at| *at < body);
        if self.at > body {
            return None;
        }
        if let Some(range) = before_body(&|t| self.slice(t) == "range").filter(|at| *at > first + 1)
            && self.tokens[range - 1].1 == Tok::ColonEq
        {
            return Some(self.head_with_range(first, range, body));
        }
        if before_body(&|t| self.slice(t) == ";").is_some() && before_body(&|t| t.1 == Tok::In).is_none() {
            return Some(self.other_head(first, body, self.counted_head(first)));
        }

        match before_body(&|t| t.1 == Tok::In || self.slice(t) == "of") {
            Some(word) if self.tok(0)? == Tok::Comma && self.at < word => {
                let span = self.span_between(first, word);
                let fixed = format!("({})", self.between(first, word));
                let error = Diagnostic::error(V0119, span, "the parts of a pair are named in parentheses");
                Some(error.fix(format!("write `for {fixed} in …`"), span, fixed))
            }
            None if before_body(&|t| t.1 == Tok::LineEnd).is_none() => {
                let word = if body == first { "loop" } else { "while" };
                let span = self.span_of(self.head()?);
                let error = Diagnostic::error(V0119, span, format!("such a loop is written with `{word}`"));
                Some(error.fix(format!("write `{word}`"), span, word))
            }
            _ => None,
        }
    }

    /// `for (x of xs)` and `for (let i = 0; i < n; i++)`.
    fn head_in_parentheses(&self, open: usize) -> Option<Diagnostic> {
        let close = self.close_of(open)?;
        let is_drawn = |t: Spanned| t.1 == Tok::In || self.slice(t) == "of";
        let is_declared = self.tokens.get(open + 2).is_some_and(|t| t.1.is_word() && !is_drawn(*t));
        let first = open + 1 + usize::from(is_declared);

        let fixed = match self.next_at_level(first, is_drawn).filter(|at| *at < close) {
            Some(at) => Some(format!("{} in {}", self.between(first, at), self.between(at + 1, close))),
            None => self.counted_head(first),
        };
        Some(self.other_head(open, close + 1, fixed))
    }

    /// What to write for `i = 0; i < n; i++`. The variable is at `name`.
    fn counted_head(&self, name: usize) -> Option<String> {
        let is_end = |t: Spanned| t.1 == Tok::LineEnd;
        let test = self.next_at_level(name, is_end).filter(|at| self.slice(self.tokens[*at]) == ";")?;
        let begin = self.next_at_level(name, |t| matches!(t.1, Tok::Assign | Tok::ColonEq))?;
        let step = self.next_at_level(test + 1, is_end)?;
        let sign = self.next_at_level(test, |t| matches!(t.1, Tok::Lt | Tok::Le)).filter(|at| *at < step)?;

        let is_block = |t: Spanned| matches!(t.1, Tok::LBrace | Tok::RParen);
        let increment = self.between(step + 1, self.next_at_level(step, is_block)?).replace(' ', "");
        let counter = self.between(name, name + 1);
        let is_by_one =
            ["@++", "++@", "@+=1", "@=@+1"].iter().any(|it| it.replace('@', &counter) == increment);
        let has_one_test = self.between(test + 1, sign) == counter;
        // A range is evaluated only once, and the body may change any other limit.
        let has_fixed_limit = matches!(self.tokens[sign + 1..step], [(_, Tok::Int, _)]);

        let range = if self.tokens[sign].1 == Tok::Lt { ".." } else { "..=" };
        let from = self.between(begin + 1, test);
        let to = self.between(sign + 1, step);
        (is_by_one && has_one_test && begin < test && has_fixed_limit)
            .then(|| format!("{counter} in {from}{range}{to}"))
    }

    /// `for _, x := range xs`. What the other forms mean depends on the type of `xs`.
    fn head_with_range(&self, first: usize, range: usize, body: usize) -> Diagnostic {
        let names = self.between(first, range - 1);
        let source = self.between(range + 1, body);
        let note = format!(
            "for a list, write `for x in {source}` or `for i in 0..{source}.len()`; for a map, \
             `for (key, value) in {source}`"
        );
        match (names.strip_prefix("_,"), self.tokens[range + 1].1) {
            (None, Tok::Int) => self.other_head(first, body, Some(format!("{names} in 0..{source}"))),
            (Some(element), _) => {
                let error = self.other_head(first, body, Some(format!("{} in {source}", element.trim())));
                error.note(format!("for the values of a map, loop over `{source}.values()`"))
            }
            (None, _) => {
                Diagnostic::error(V0119, self.span_between(first, body), OVER_A_COLLECTION).note(note)
            }
        }
    }

    /// The error for the tokens `from..to` after a `for`.
    fn other_head(&self, from: usize, to: usize, fixed: Option<String>) -> Diagnostic {
        let span = self.span_between(from, to);
        let error = Diagnostic::error(V0119, span, OVER_A_COLLECTION);
        match fixed {
            Some(fixed) => error.fix(format!("write `for {fixed}`"), span, fixed),
            None => error.note(
                "`for i in 0..n { … }` counts from 0 to n - 1. If the loop may change `n`, use `while`",
            ),
        }
    }
}
