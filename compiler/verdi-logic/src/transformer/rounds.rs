//! Loops that deliver messages to the subject, such as one that empties a buffer.
//!
//! A round of such a loop becomes a handler of its own, which may run at any time. Its element and the
//! variables from before the loop have any values. No event begins that handler, so its call is allowed only
//! if the subject's network delivers at any time.

use std::collections::BTreeSet;
use verdi_hir::hir::{
    Code, EventClass, Expr, ExprKind, LocalId, Pattern, PatternKind, PlaceRoot, Stmt, StmtKind, Ty,
};
use verdi_hir::visit::{TreeNode, preorder};

/// Whether the text of a loop's body calls `inner.message`.
pub(crate) fn is_round_loop(source: &Expr, body: &Expr) -> bool {
    let mut delivers = false;
    preorder(body, |it| {
        delivers |=
            matches!(it, TreeNode::Expr(Expr { kind: ExprKind::InnerHandler(EventClass::Message, _), .. }));
    });
    delivers && !matches!(source.kind, ExprKind::EffectsField(..))
}

/// A loop that delivers messages, in some code.
pub(super) struct RoundLoop<'c> {
    pub(super) code: &'c Code,
    pub(super) pattern: Pattern,
    pub(super) body: Expr,
}

impl<'c> RoundLoop<'c> {
    pub(super) fn all_in(code: &'c Code) -> Vec<Self> {
        let mut found = Vec::new();
        preorder(&code.body, |it| {
            if let TreeNode::Stmt(Stmt { kind: StmtKind::For(pattern, source, body), .. }) = it
                && is_round_loop(source, body)
            {
                found.push(Self { code, pattern: pattern.clone(), body: body.clone() });
            }
        });
        found
    }

    /// The variables from before the loop that its body uses.
    pub(super) fn outer_variables(&self) -> BTreeSet<LocalId> {
        let mut declared = BTreeSet::new();
        let mut used = BTreeSet::new();
        let mut visit = |it: TreeNode<'_>| match it {
            TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) => _ = declared.insert(*local),
            TreeNode::Expr(Expr { kind: ExprKind::Local(local), .. }) => _ = used.insert(*local),
            TreeNode::Place(place) => {
                if let PlaceRoot::Local(local) = place.root {
                    used.insert(local);
                }
            }
            TreeNode::Expr(_) | TreeNode::Stmt(_) | TreeNode::Pattern(_) => {}
        };
        preorder(&self.pattern, &mut visit);
        preorder(&self.body, &mut visit);
        &used - &declared
    }

    /// Whether the code after the loop may depend on its rounds: one returns, or assigns an outer variable.
    pub(super) fn affects_later_code(&self) -> bool {
        let outer = self.outer_variables();
        let mut affects = false;
        preorder(&self.body, |it| {
            affects |= match it {
                TreeNode::Stmt(stmt) => matches!(stmt.kind, StmtKind::Return(_)),
                TreeNode::Place(place) => {
                    matches!(place.root, PlaceRoot::Local(local) if outer.contains(&local))
                }
                TreeNode::Expr(_) | TreeNode::Pattern(_) => false,
            }
        });
        affects
    }

    /// The code of one round, and a pattern for the values with which it begins.
    pub(super) fn round(&self) -> (Code, Pattern) {
        let span = self.pattern.span;
        let mut parts = vec![self.pattern.clone()];
        for local in self.outer_variables() {
            parts.push(Pattern {
                span,
                ty: self.code.locals[local].ty.clone(),
                kind: PatternKind::Bind(local),
            });
        }
        let ty = Ty::Tuple(parts.iter().map(|it| it.ty.clone()).collect());

        // A `break` ends the round.
        let mut body = self.body.clone();
        for label in self.body.leaves() {
            body = Expr {
                span: body.span,
                ty: Ty::Tuple(Vec::new()),
                kind: ExprKind::Scope(label, Box::new(body)),
            };
        }
        (Code { body, ..self.code.clone() }, Pattern { span, ty, kind: PatternKind::Tuple(parts) })
    }
}
