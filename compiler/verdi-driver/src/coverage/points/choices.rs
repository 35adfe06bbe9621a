//! A handler with nothing to choose from is not enabled, although its first statements are tried.

use super::{FunctionPoint, Points};
use crate::coverage::source::CountSource;
use verdi_core::Span;
use verdi_hir::hir::{Expr, ExprKind, Stmt, StmtKind};
use verdi_hir::visit::{TreeNode, preorder};

impl Points {
    /// The place whose execution shows that a handler has run.
    pub(in crate::coverage) fn witness_of(&self, handler: &FunctionPoint) -> CountSource {
        let rest = self.after_choices.get(&handler.span).copied().map(CountSource::Within);
        CountSource::First(rest.into_iter().chain([handler.counter.clone()]).collect())
    }

    /// Records where the choices among the first bindings of a handler end.
    pub(super) fn add_choices(&mut self, head: Span, body: &Expr) {
        let ExprKind::Block(stmts, _) = &body.kind else { return };
        for stmt in stmts {
            let StmtKind::Let(_, value) = &stmt.kind else { return };
            let mut chooses = false;
            let mut may_end_step = false;
            preorder(value, |node| match node {
                TreeNode::Expr(Expr { kind: ExprKind::Choose(_), .. }) => chooses = true,
                TreeNode::Expr(Expr { kind: ExprKind::Wait(..) | ExprKind::CallProc(..), .. })
                | TreeNode::Stmt(Stmt { kind: StmtKind::Return(_), .. }) => may_end_step = true,
                _ => {}
            });

            if may_end_step {
                return;
            }
            if chooses {
                self.after_choices.insert(head, Span { start: stmt.span.end, ..body.span });
            }
        }
    }
}
