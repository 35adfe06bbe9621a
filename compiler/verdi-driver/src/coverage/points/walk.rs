//! Finds the places to count within expressions and statements.

use super::{BranchPoint, Points, SidePoint};
use crate::coverage::report::Mark;
use crate::coverage::source::CountSource;
use verdi_core::Span;
use verdi_hir::hir::{Clauses, Condition, Expr, ExprKind, Stmt, StmtKind, WaitFor};
use verdi_hir::visit::Visitor;

/// The role of a piece of code, which decides what it means if a part of it never runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CodeRole {
    /// It acts: every branch should be taken.
    Action,
    /// It is a claim: it should be evaluated, but its parts need not become false.
    Claim,
}

/// Collects the places to count in a piece of code.
pub(super) struct Walk<'a> {
    pub(super) points: &'a mut Points,
    pub(super) role: CodeRole,
}

impl Visitor for Walk<'_> {
    fn visit_expr(&mut self, expr: &Expr) {
        match &expr.kind {
            ExprKind::Comprehension(_, clauses)
            | ExprKind::Fold(_, _, clauses)
            | ExprKind::MapComprehension(_, _, clauses)
            | ExprKind::Quantifier(_, clauses, _)
            | ExprKind::Count(clauses) => self.binders(clauses),
            ExprKind::And(left, right) => self.logic(expr.span, "&&", left, right, Mark::NeverHolds),
            ExprKind::Or(left, right) => self.logic(expr.span, "||", left, right, Mark::AlwaysHolds),
            ExprKind::Implies(left, right) => self.logic(expr.span, "==>", left, right, Mark::NeverHolds),
            ExprKind::If(condition, then, otherwise) => {
                self.branch(expr.span, condition, then, otherwise.as_deref())
            }
            ExprKind::Match(_, arms) => {
                let sides = arms.iter().map(|arm| SidePoint {
                    span: arm.pattern.span.to(arm.body.span),
                    counter: CountSource::Within(arm.body.span),
                    mark: Mark::NeverTaken,
                });
                let sides = sides.collect();
                self.points.branches.push(BranchPoint { word: "match", span: expr.span, sides });
            }
            ExprKind::Wait(wait, operands) => {
                self.points.waits.insert(expr.span, wait.until);
                let condition = operands.first().filter(|_| wait.until == WaitFor::Condition);
                self.points.enabling.extend(condition.map(|condition| condition.span));
            }
            // Lowering passes on the value of such a block in a place that may never be reached.
            ExprKind::Block(..) if verdi_hir::diverges(expr) || verdi_hir::waits(expr) => {
                self.points.synthetic.insert(expr.span);
            }
            // Only their parts can have places to count.
            _ => {}
        }
        self.walk_expr(expr);
    }

    fn visit_stmt(&mut self, stmt: &Stmt) {
        if let StmtKind::For(pattern, source, body) = &stmt.kind {
            self.points.synthetic.insert(pattern.span);
            let counter =
                CountSource::First(vec![CountSource::Within(body.span), CountSource::Elements(source.span)]);
            let sides = vec![SidePoint { span: source.span, counter, mark: Mark::NeverRuns }];
            self.points.branches.push(BranchPoint { word: "for", span: source.span, sides });
        }
        if let StmtKind::Loop(_) = stmt.kind {
            self.points.loops.insert(stmt.span);
            // The code that a round never reaches has the span of the loop, or of its last brace.
            self.points.synthetic.extend([stmt.span, Span { start: stmt.span.end - 1, ..stmt.span }]);
        }
        self.walk_stmt(stmt);
    }
}

impl Walk<'_> {
    fn binders(&mut self, clauses: &Clauses) {
        self.points.synthetic.extend(clauses.binders.iter().map(|(pattern, _)| pattern.span));
    }

    fn logic(&mut self, span: Span, word: &'static str, left: &Expr, right: &Expr, mark: Mark) {
        // Lowering assigns the value of the right side to the result, after the initial assignment.
        let kept = CountSource::Assign(span, 1);
        let is_implies = word == "==>";
        // If the right side waits, the assignment is missing.
        let counter = match self.role {
            CodeRole::Action => CountSource::First(vec![CountSource::Within(right.span), kept]),
            CodeRole::Claim => kept,
        };
        if is_implies || self.role == CodeRole::Action {
            let sides = vec![SidePoint { span: left.span, counter, mark }];
            self.points.branches.push(BranchPoint { word, span: left.span, sides });
        }
    }

    fn branch(&mut self, span: Span, condition: &Condition, then: &Expr, otherwise: Option<&Expr>) {
        let tested = match condition {
            Condition::Expr(test) => test.span,
            Condition::Let(pattern, value) => pattern.span.to(value.span),
        };
        // Without an `else`, the result is assigned when the condition is false.
        let failed =
            otherwise.map_or(CountSource::Assign(span, 0), |otherwise| CountSource::Within(otherwise.span));
        let sides = vec![
            SidePoint { span: tested, counter: CountSource::Within(then.span), mark: Mark::NeverHolds },
            SidePoint { span: tested, counter: failed, mark: Mark::AlwaysHolds },
        ];
        self.points.branches.push(BranchPoint { word: "if", span: tested, sides });
    }
}
