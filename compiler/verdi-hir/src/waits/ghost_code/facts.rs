//! Repeats after a wait what a guard, an `assert` or a `keeps` has said of the variables of a thread.
//!
//! Only the thread itself can change its variables. So a fact that reads nothing else stays true until the
//! thread assigns one of them, whatever steps come between. A fact is repeated only in the rest of its own
//! block, which no run enters without passing the fact.

use super::{Anchors, with_ghost_code};
use crate::hir::{Expr, ExprKind, Place, PlaceRoot, Program, Span, Stmt, StmtKind};
use crate::visit::{TreeNode, VisitorMut, preorder, preorder_with_calls};
use crate::waits::rest::{bound_variables, free_variables};

impl Anchors<'_> {
    pub(super) fn carry_facts(&mut self, guard: Option<&Expr>, body: &mut Expr) {
        let mut carrier = Carrier { anchors: self, facts: Vec::new(), waits: 0 };
        if let Some(guard) = guard {
            carrier.learn(guard);
        }
        carrier.visit_expr(body);
    }
}

struct Carrier<'c, 'a> {
    anchors: &'c mut Anchors<'a>,
    /// The facts of the open blocks. `None` stands for one that may no longer hold.
    facts: Vec<Option<Expr>>,
    /// The number of waits that were visited.
    waits: usize,
}

impl Carrier<'_, '_> {
    /// Adds the conjuncts of a condition, up to the first that binds a name.
    fn learn(&mut self, condition: &Expr) {
        let mut open = vec![condition];
        while let Some(part) = open.pop() {
            match &part.kind {
                ExprKind::And(left, right) => open.extend([&**right, &**left]),
                ExprKind::Is(_, pattern) if !bound_variables(pattern).is_empty() => break,
                _ if reads_only_variables(self.anchors.program, part) => self.facts.push(Some(part.clone())),
                _ => {}
            }
        }
    }

    /// Adds what is asserted or assumed at an anchor.
    fn learn_at(&mut self, anchor: Span) {
        let annotations = &*self.anchors.annotations;
        let mut conditions = annotations.assumptions.get(&anchor).cloned().unwrap_or_default();
        for (_, ghost) in annotations.statements.get(&anchor).into_iter().flatten() {
            if let StmtKind::Assert(claim, _) = &ghost.kind {
                conditions.push(claim.clone());
            }
        }

        for condition in &conditions {
            self.learn(condition);
        }
    }

    /// Drops the facts about a place.
    fn forget(&mut self, place: &Place) {
        let PlaceRoot::Local(local) = place.root else { return };
        for fact in &mut self.facts {
            fact.take_if(|fact| free_variables(fact).contains(&local));
        }
    }

    /// Drops the facts about all that some code or its ghost code assigns.
    fn forget_assigned(&mut self, code: &Expr) {
        let code = with_ghost_code(code, self.anchors.annotations);
        preorder(&code, |node| {
            if let TreeNode::Place(place) = node {
                self.forget(place);
            }
        });
    }

    fn visit_block(&mut self, stmts: &mut Vec<Stmt>, result: Option<&mut Expr>) {
        let outer = self.facts.len();
        for mut stmt in std::mem::take(stmts) {
            let span = stmt.span;
            let earlier_waits = self.waits;
            self.visit_stmt(&mut stmt);
            stmts.push(stmt);

            if self.waits > earlier_waits && self.facts.iter().any(Option::is_some) {
                stmts.push(self.anchors.assuming(span, self.facts.iter().flatten().cloned().collect()));
            }
        }

        if let Some(result) = result {
            self.visit_expr(result);
        }
        self.facts.truncate(outer);
    }
}

impl VisitorMut for Carrier<'_, '_> {
    fn visit_expr(&mut self, expr: &mut Expr) {
        self.waits += usize::from(matches!(expr.kind, ExprKind::Wait(..)));
        match &mut expr.kind {
            ExprKind::Block(stmts, result) => self.visit_block(stmts, result.as_deref_mut()),
            _ => self.walk_expr(expr),
        }
    }

    fn visit_stmt(&mut self, stmt: &mut Stmt) {
        match &stmt.kind {
            // An earlier round may have run all of the body.
            StmtKind::For(_, _, body) | StmtKind::Loop(body) => self.forget_assigned(body),
            StmtKind::Expr(anchor @ Expr { kind: ExprKind::Block(stmts, None), .. }) if stmts.is_empty() => {
                self.forget_assigned(anchor);
                self.learn_at(anchor.span);
            }
            _ => {}
        }
        self.walk_stmt(stmt);
    }

    fn visit_place(&mut self, place: &mut Place) {
        self.forget(place);
        self.walk_place(place);
    }
}

/// Whether an expression changes nothing, and its value depends only on variables and constants.
pub(super) fn reads_only_variables(program: &Program, expr: &Expr) -> bool {
    let mut is_local = true;
    preorder_with_calls(program, [expr], |node| {
        is_local &= match node {
            TreeNode::Expr(part) => ignores_state(&part.kind),
            TreeNode::Stmt(stmt) => matches!(stmt.kind, StmtKind::Let(..)),
            TreeNode::Place(_) | TreeNode::Pattern(_) => true,
        };
    });
    is_local
}

/// Whether an expression reads no state, unless its parts or the function that it calls do.
fn ignores_state(kind: &ExprKind) -> bool {
    matches!(
        kind,
        ExprKind::Int(_)
            | ExprKind::Bool(_)
            | ExprKind::Str(_)
            | ExprKind::Local(_)
            | ExprKind::Param(_)
            | ExprKind::SelfNode
            | ExprKind::SingleNode(_)
            | ExprKind::Nodes(_)
            | ExprKind::NodeIs(..)
            | ExprKind::Tuple(_)
            | ExprKind::List(_)
            | ExprKind::Set(_)
            | ExprKind::Map(_)
            | ExprKind::Make(..)
            | ExprKind::Copy(..)
            | ExprKind::Get(..)
            | ExprKind::Op(..)
            | ExprKind::Call(..)
            | ExprKind::And(..)
            | ExprKind::Or(..)
            | ExprKind::Implies(..)
            | ExprKind::Is(..)
            | ExprKind::If(..)
            | ExprKind::Match(..)
            | ExprKind::Block(..)
            | ExprKind::Quantifier(..)
            | ExprKind::Count(_)
            | ExprKind::Fold(..)
            | ExprKind::Comprehension(..)
            | ExprKind::MapComprehension(..)
    )
}
