//! Conditions. What `is` binds on the left of `&&` and `==>` is in scope on the right, and in the block that the
//! condition guards.

use super::build::make;
use super::taint::Taint;
use super::{BodyChecker, Scope};
use crate::hir::{Expr, ExprKind, Ty};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, BinaryOp};

/// Whether a name is written like that of a type or constructor.
pub(crate) fn is_capital(name: &str) -> bool {
    name.trim_start_matches('_').starts_with(|c: char| c.is_ascii_uppercase())
}

/// A constructor of [`ExprKind`] with two operands.
type Connective = fn(Box<Expr>, Box<Expr>) -> ExprKind;

impl BodyChecker<'_, '_> {
    /// A condition whose bindings stay in the current scope.
    pub(crate) fn cond(&mut self, e: &ast::Expr) -> Expr {
        match &e.kind {
            ast::ExprKind::Binary(BinaryOp::And, _, a, b) => {
                let (a, ghost) = self.tracking_ghost(|body| body.operand(a, BinaryOp::And));
                let b = self.right_operand(b, BinaryOp::And, ghost);
                make(e.span, Ty::Bool, ExprKind::And(Box::new(a), Box::new(b)))
            }
            ast::ExprKind::Is(subject, pattern) => self.is(e, subject, pattern),
            _ => self.expr(e, Some(&Ty::Bool)),
        }
    }

    /// The same, which must be a `bool`. `what` describes its role in messages.
    pub(crate) fn check_cond(&mut self, e: &ast::Expr, what: std::fmt::Arguments<'_>) -> Expr {
        let expr = self.cond(e);
        self.expect_condition(&expr, None, what);
        expr
    }

    fn operand(&mut self, e: &ast::Expr, op: BinaryOp) -> Expr {
        self.check_cond(e, format_args!("an operand of `{}`", op.symbol()))
    }

    /// Checks an operand that short-circuiting may skip. `ghost` is where the left operand read ghost state.
    fn right_operand(&mut self, e: &ast::Expr, op: BinaryOp, ghost: Taint) -> Expr {
        let control = self.ghost_control;
        self.ghost_control = control.or(ghost);
        let operand = self.operand(e, op);
        self.ghost_control = control;
        operand
    }

    #[inline(never)]
    fn is(&mut self, e: &ast::Expr, subject: &ast::Expr, pattern: &ast::Pattern) -> Expr {
        let (subject, ghost) = self.tracking_ghost(|b| b.expr(subject, None));
        let request = self.request_pattern(pattern, &subject.ty);
        let pattern = request.unwrap_or_else(|| self.bind_pattern(pattern, &subject.ty, ghost));
        make(e.span, Ty::Bool, ExprKind::Is(Box::new(subject), pattern))
    }

    /// `a && b`, `a || b`, `a ==> b`, whose bindings end with the expression.
    #[inline(never)]
    pub(crate) fn connective(
        &mut self,
        span: Span,
        (op, kind): (BinaryOp, Connective),
        a: &ast::Expr,
        b: &ast::Expr,
    ) -> Expr {
        self.scopes.push(Scope::default());
        let (left, ghost) = self.tracking_ghost(|body| body.operand(a, op));
        if op == BinaryOp::Or {
            self.scopes.pop();
            self.scopes.push(Scope::default());
        }
        let right = self.right_operand(b, op, ghost);
        self.scopes.pop();
        make(span, Ty::Bool, kind(Box::new(left), Box::new(right)))
    }

    /// Whether `<` and the like are defined for a type.
    fn is_ordered(ty: &Ty) -> bool {
        match ty {
            Ty::Int | Ty::Str | Ty::Bool | Ty::Time | Ty::Duration | Ty::Error => true,
            Ty::List(t) => Self::is_ordered(t),
            Ty::Tuple(parts) => parts.iter().all(Self::is_ordered),
            _ => false,
        }
    }

    pub(crate) fn check_ordered(&mut self, ty: &Ty, span: Span, what: &str) {
        let ty = self.infer.resolve(ty);
        if Self::is_ordered(&ty) || matches!(ty, Ty::Infer(_)) {
            return;
        }
        let shown = self.checker.show(&ty);
        let mut error = Diagnostic::error(
            codes::V0312,
            span,
            format!("`{what}` needs ordered values, but `{shown}` has no order"),
        )
        .note("ints, strings, bools, times, durations, and lists and tuples of these are ordered");
        if matches!(ty, Ty::Node | Ty::Kind(..) | Ty::Wrapper(..)) {
            error = error.note("compare the positions of nodes: `a.index < b.index`");
        }
        self.report(error);
    }

    /// Reports a comparison of nodes of different kinds, which are never equal.
    pub(crate) fn check_comparable(&mut self, a: &Ty, b: &Ty, span: Span) {
        let (a, b) = (self.infer.resolve(a), self.infer.resolve(b));
        if Self::never_equal(&a, &b) {
            let (a, b) = (self.checker.show(&a), self.checker.show(&b));
            self.report(
                Diagnostic::error(
                    codes::V0313,
                    span,
                    format!("a node of kind `{a}` is never equal to one of kind `{b}`"),
                )
                .note("if a variable may be of either kind, give it the type `Node`"),
            );
        }
    }

    fn never_equal(a: &Ty, b: &Ty) -> bool {
        match (a, b) {
            (Ty::Kind(s, k), Ty::Kind(t, l)) => (s, k) != (t, l),
            (Ty::Tuple(x), Ty::Tuple(y)) => x.iter().zip(y).any(|(x, y)| Self::never_equal(x, y)),
            _ => false,
        }
    }
}
