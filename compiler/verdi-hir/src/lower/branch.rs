//! Conditions and branches. A condition that binds (`x is Some(y) && …`) is a chain of tests that leave a scope.

use super::function::FunctionBuilder;
use crate::hir::{Arm, Condition, Expr, ExprKind};
use verdi_core::{Label, LocalId, Operand, Rvalue, Span, TyId};

impl<'a> FunctionBuilder<'_, 'a> {
    /// Continues if a condition holds, with what it binds; otherwise leaves to `fail`.
    pub(super) fn condition(&mut self, expr: &'a Expr, fail: Label) {
        match &expr.kind {
            ExprKind::And(left, right) => {
                self.condition(left, fail);
                self.condition(right, fail);
            }
            ExprKind::Is(value, pattern) => {
                let value = self.expr(value);
                self.pattern(pattern, value, Some(fail));
            }
            _ => {
                let test = self.expr(expr);
                self.leave_unless(expr.span, test, fail);
            }
        }
    }

    /// A condition as a `bool`.
    pub(super) fn condition_value(&mut self, expr: &'a Expr) -> Operand {
        self.passes(expr.span, |builder, fail| builder.condition(expr, fail))
    }

    /// Emits some tests. The result is `true` unless `write` leaves to its label.
    pub(super) fn passes(&mut self, span: Span, write: impl FnOnce(&mut Self, Label)) -> Operand {
        let result = self.temp(self.lowering.core.special.bool);
        let (fails, holds) = (self.bool(false), self.bool(true));
        self.set(span, result, Rvalue::Use(fails));
        self.scope(span, |builder, fail| {
            write(builder, fail);
            builder.set(span, result, Rvalue::Use(holds));
        });
        Operand::Local(result)
    }

    pub(super) fn or(&mut self, span: Span, left: &'a Expr, right: &'a Expr) -> Operand {
        let result = self.temp(self.lowering.core.special.bool);
        let value = self.expr(left);
        self.set(span, result, Rvalue::Use(value));
        self.unless(span, Operand::Local(result), |builder| {
            let value = builder.expr(right);
            builder.set(span, result, Rvalue::Use(value));
        });
        Operand::Local(result)
    }

    pub(super) fn implies(&mut self, span: Span, left: &'a Expr, right: &'a Expr) -> Operand {
        let result = self.temp(self.lowering.core.special.bool);
        let holds = self.bool(true);
        self.set(span, result, Rvalue::Use(holds));
        self.scope(span, |builder, vacuous| {
            builder.condition(left, vacuous);
            let value = builder.expr(right);
            builder.set(span, result, Rvalue::Use(value));
        });
        Operand::Local(result)
    }

    pub(super) fn if_else(
        &mut self,
        expr: &'a Expr,
        condition: &'a Condition,
        then: &'a Expr,
        otherwise: Option<&'a Expr>,
    ) -> Operand {
        let ty = self.ty(&expr.ty);
        let result = self.temp(ty);
        self.scope(expr.span, |builder, end| {
            builder.scope(expr.span, |builder, fail| {
                match condition {
                    Condition::Expr(test) => builder.condition(test, fail),
                    Condition::Let(pattern, value) => {
                        let value = builder.expr(value);
                        builder.pattern(pattern, value, Some(fail));
                    }
                }
                builder.branch(then, result, ty);
                builder.leave_if_open(expr.span, end);
            });
            match otherwise {
                Some(otherwise) => builder.branch(otherwise, result, ty),
                None => {
                    let unit = builder.unit();
                    builder.store_result(expr.span, result, ty, unit);
                }
            }
        });
        Operand::Local(result)
    }

    pub(super) fn match_arms(&mut self, expr: &'a Expr, value: &'a Expr, arms: &'a [Arm]) -> Operand {
        let ty = self.ty(&expr.ty);
        let result = self.temp(ty);
        let value = self.expr(value);
        let Some((last, others)) = arms.split_last() else { return self.unit() };
        self.scope(expr.span, |builder, end| {
            for arm in others {
                builder.scope(arm.pattern.span, |builder, next| {
                    builder.pattern(&arm.pattern, value, Some(next));
                    builder.branch(&arm.body, result, ty);
                    builder.leave_if_open(expr.span, end);
                });
            }
            builder.pattern(&last.pattern, value, None);
            builder.branch(&last.body, result, ty);
        });
        Operand::Local(result)
    }

    /// Computes a branch into `result`.
    fn branch(&mut self, branch: &'a Expr, result: LocalId, ty: TyId) {
        let value = self.unfitted(branch);
        self.store_result(branch.span, result, ty, value);
    }

    /// Stores the value of a branch, unless the branch has ended. If its type differs from the result's, the result
    /// is the unit and the value is not used.
    fn store_result(&mut self, span: Span, result: LocalId, ty: TyId, value: Operand) {
        if self.ended() {
            return;
        }
        let unit = self.lowering.unit();
        let value = if ty == unit { self.unit() } else { self.fit(value, ty) };
        self.set(span, result, Rvalue::Use(value));
    }

    fn leave_if_open(&mut self, span: Span, label: Label) {
        if !self.ended() {
            self.leave(span, label);
        }
    }
}
