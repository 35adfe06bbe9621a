//! Temporal operators and fairness in the wrong place.

use verdi_diagnostics::codes::V0101;
use verdi_diagnostics::{Diagnostic, Span};

use crate::blocks::BlockKind;
use crate::explain::Failure;
use crate::token::Tok;

impl Failure<'_> {
    /// `eventually a ==> eventually b`. Inside an expression, the operator is read as a name.
    pub(super) fn nested_temporal(&self) -> Option<Diagnostic> {
        let at = self.at.checked_sub(1).filter(|at| *at > self.line.start)?;
        let operator = self.tokens[at];
        let is_in_claim = matches!(self.slice(self.head()?), "liveness" | "invariant");
        let follows_operator = !matches!(self.slice(self.tokens[at - 1]), ":" | "always" | "eventually");
        let is_temporal = matches!(self.slice(operator), "eventually" | "always");
        if !(is_in_claim && is_temporal && follows_operator) {
            return None;
        }

        let message = format!("`{}` cannot stand inside an expression", self.slice(operator));
        let note = "temporal operators cannot be nested. To say that `b` follows whenever `a` is true, write \
                    `liveness name: a ~> b`";
        Some(Diagnostic::error(V0101, self.span_of(operator), message).note(note))
    }

    /// `invariant name: always p` and `invariant name: eventually p`.
    pub(super) fn temporal_invariant(&self) -> Option<Diagnostic> {
        let head = self.head().filter(|it| it.1 == Tok::KwInvariant && self.tok(-2) == Some(Tok::Colon))?;
        let word = self.span_of(self.token(-1)?);
        match (self.word(-1), self.word(0)) {
            ("eventually", _) | ("always", "eventually") => {
                let error = Diagnostic::error(V0101, word, "what must happen eventually is no invariant");
                Some(error.fix("write `liveness`", self.span_of(head), "liveness"))
            }
            ("always", _) => {
                let error = Diagnostic::error(V0101, word, "an invariant is always claimed, in every world");
                Some(error.fix("remove `always`", Span { end: self.span().start, ..word }, ""))
            }
            _ => None,
        }
    }

    /// `fair Open` and `WF_vars(Open)` in a check.
    pub(super) fn fairness_clause(&self) -> Option<Diagnostic> {
        let word = self.word(0);
        let is_fairness = matches!(word, "fair" | "fairness" | "weak" | "strong")
            || word.starts_with("WF")
            || word.starts_with("SF");
        (is_fairness && self.at == self.line.start && self.innermost_block() == BlockKind::Check).then(|| {
            Diagnostic::error(V0101, self.span(), "a check has no clause for fairness")
                .note("inputs, deliveries and timeouts are weakly fair already, so you can remove this")
                .note("to change that for one handler, write `strong fair on …` or `unfair on …`")
        })
    }

    /// `unfair input Cancel`.
    pub(super) fn misplaced_fairness(&self) -> Option<Diagnostic> {
        let word = self.token(-1).filter(|token| matches!(self.slice(*token), "fair" | "unfair"))?;
        let event = match self.word(0) {
            "input" => "input",
            "timer" => "timeout",
            "message" => "message",
            _ => return None,
        };

        let fairness = self.slice(word);
        let message = format!("`{fairness}` belongs before the handler, not before the declaration");
        let note = format!("write `{fairness} on {event} {} {{ … }}`", self.word(1));
        Some(Diagnostic::error(V0101, self.span_of(word), message).note(note))
    }
}
