//! Temporal operators and fairness in the wrong place.

use verdi_diagnostics::Diagnostic;
use verdi_diagnostics::codes::V0101;

use crate::explain::Failure;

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
