//! `let p = e else { … }`, which becomes `let (names) = if let p = e { (names) } else { … }`.

use super::BodyChecker;
use super::build::make;
use super::expr::ValueUse;
use super::flow::diverges;
use super::taint::Taint;
use crate::build;
use crate::hir::{Condition, Expr, ExprKind, LocalId, StmtKind};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

impl BodyChecker<'_, '_> {
    #[inline(never)]
    pub(super) fn let_else(
        &mut self,
        span: Span,
        pattern: &ast::Pattern,
        written: Option<&ast::Type>,
        e: &ast::Expr,
        otherwise: &ast::Block,
    ) -> StmtKind {
        let (value, ty, ghost) = self.bound_value(written, e);
        let (pattern, matched) = self.with_bindings(|b| b.bind_pattern(pattern, &ty, ghost));
        let otherwise = self.leaving_block(otherwise, ghost);

        // Coverage finds a branch by its span, so the branch that matches gets that of the `=`.
        let sign = Span { start: pattern.span.end, end: e.span.start, ..span };
        let condition = Condition::Let(pattern, Box::new(value));
        let branches = |then: Expr| {
            let ty = then.ty.clone();
            let otherwise = Expr { ty: ty.clone(), ..otherwise };
            make(span, ty, ExprKind::If(condition, Box::new(then), Some(Box::new(otherwise))))
        };
        if matched.is_empty() {
            return StmtKind::Expr(branches(build::block(sign, Vec::new())));
        }

        let declared: Vec<LocalId> =
            matched.iter().map(|inner| self.declare_again(*inner, written.is_none())).collect();
        let value = branches(build::read_all(sign, &matched, &self.locals));
        StmtKind::Let(build::bind_all(span, &declared, &self.locals), value)
    }

    /// Checks the block after `else`. `ghost` is where ghost state was read, if that decides whether it runs.
    fn leaving_block(&mut self, block: &ast::Block, ghost: Taint) -> Expr {
        let reported = self.checker.diagnostics.len();
        let control = std::mem::replace(&mut self.ghost_control, ghost);
        let checked = self.block(block, ValueUse::Discarded);
        self.ghost_control = control;

        // A value at the end is meant as a default. That it is unused would be the wrong advice.
        let last = block.result.as_ref().map(|result| result.span);
        self.checker
            .diagnostics
            .pop_if(|report| report.code == codes::V0412 && Some(report.primary.span) == last);

        // A statement with an error may be the one that was meant to leave.
        let has_errors =
            self.holes || self.checker.diagnostics.iter().skip(reported).any(Diagnostic::is_error);
        if !has_errors && !diverges(&checked) {
            let message = "the `else` of a `let` must end with `return`, `break` or `continue`";
            let end = Span { start: block.span.end.saturating_sub(1), ..block.span };
            self.report(
                Diagnostic::error(codes::V0342, end, message)
                    .label("this block can fall through")
                    .note("to continue with a default value, use `.or(…)` or `match`"),
            );
        }
        checked
    }

    /// Declares the variable that takes over the name and value of a variable of the pattern.
    fn declare_again(&mut self, inner: LocalId, inferred: bool) -> LocalId {
        let local = self.locals[inner].clone();
        let outer = self.new_local(&local.name, local.span, local.ty, false);
        self.name_local(&local.name, outer);

        self.info[outer].ghost = self.info[inner].ghost;
        self.info[outer].inferred = inferred;
        self.info[inner].exempt = true;
        outer
    }
}
