//! The word `settled` in claims.
//!
//! Whether a world is settled depends on all that can follow it, so no code computes that. The word may stand
//! only where it restricts a whole claim to settled worlds. The claim then has a kind of its own, and `true`
//! for the word.
//!
//! `verdi-explore/src/liveness/own_steps.rs` finds the settled worlds as bottom components of the graph.
//! `verdi-machine/src/settled.rs` decides whether a single world is settled.

use crate::check::body::BodyChecker;
use crate::check::body::build::{error, make};
use crate::hir::{Expr, ExprKind, Ty};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// A claim that may have the word.
#[derive(Clone, Copy)]
pub(super) enum SettledClaim {
    Invariant,
    Reaches,
}

impl BodyChecker<'_, '_> {
    /// Checks the condition of a claim. Also returns where it says `settled`.
    pub(super) fn claimed_condition(
        &mut self,
        claim: SettledClaim,
        e: &ast::Expr,
        what: std::fmt::Arguments<'_>,
    ) -> (Expr, Vec<Span>) {
        self.settled_words = Some(Vec::new());
        let expr = self.scoped(|body| body.check_cond(e, what));
        let words = self.settled_words.take().unwrap_or_default();

        let allowed = match claim {
            SettledClaim::Invariant => premises(&expr, &words),
            SettledClaim::Reaches => conjuncts(&expr, &words),
        };
        if let Some(word) = words.iter().find(|word| !allowed.contains(word)) {
            let report = Diagnostic::error(codes::V0424, *word, "`settled` must restrict the whole claim");
            self.report(report.note(match claim {
                SettledClaim::Invariant => "write `settled ==> …` or `settled && … ==> …`, and give claims about all worlds an invariant of their own",
                SettledClaim::Reaches => "write `settled && …`",
            }));
        }
        (expr, words)
    }

    /// The word, where no declared name hides it.
    pub(crate) fn settled(&mut self, span: Span) -> Expr {
        let Some(words) = &mut self.settled_words else {
            let report =
                Diagnostic::error(codes::V0424, span, "only an invariant or `reaches` can use `settled`");
            self.report(report.note("only the search of a check can tell whether a world is settled"));
            return error(span);
        };
        words.push(span);
        make(span, Ty::Bool, ExprKind::Bool(true))
    }
}

/// Those of `words` that are conjuncts of a condition.
fn conjuncts(expr: &Expr, words: &[Span]) -> Vec<Span> {
    match &expr.kind {
        ExprKind::And(left, right) => [conjuncts(left, words), conjuncts(right, words)].concat(),
        // The span may include parentheses.
        ExprKind::Bool(_) => words.iter().copied().filter(|word| expr.span.to(*word) == expr.span).collect(),
        _ => Vec::new(),
    }
}

/// Those of `words` that make a condition true in every world that is not settled.
fn premises(expr: &Expr, words: &[Span]) -> Vec<Span> {
    match &expr.kind {
        ExprKind::Implies(left, right) => [conjuncts(left, words), premises(right, words)].concat(),
        ExprKind::Quantifier(true, _, body) => premises(body, words),
        ExprKind::And(left, right) => {
            let sides = [premises(left, words), premises(right, words)];
            if sides.iter().any(Vec::is_empty) { Vec::new() } else { sides.concat() }
        }
        _ => Vec::new(),
    }
}
