//! Expressions: one function for each form, the larger ones in files of their own.

use super::build::{error, make, unit};
use super::cond;
use super::effects::EffectFree;
use super::taint::Taint;
use super::{BodyChecker, Scope};
use crate::hir::{Arm, Clauses, Condition, Expr, ExprKind, FoldKind, Ty};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, ElseBranch, QuantifierKind};

/// Whether the value of a block or branch is used.
#[derive(Clone, Copy)]
pub(crate) enum ValueUse<'t> {
    /// It is used, where this type is expected if one is known.
    Used(Option<&'t Ty>),
    /// It is a statement, and its value is discarded.
    Discarded,
}

impl BodyChecker<'_, '_> {
    /// Checks an expression whose value is used. `hint` is the expected type, if known. It helps to choose among
    /// constructors of the same name; it is the caller that enforces it.
    pub(crate) fn expr(&mut self, e: &ast::Expr, hint: Option<&Ty>) -> Expr {
        match &e.kind {
            ast::ExprKind::Int(i) => make(e.span, Ty::Int, ExprKind::Int(*i)),
            ast::ExprKind::Duration(us) => self.duration_literal(e.span, *us),
            ast::ExprKind::Bool(b) => make(e.span, Ty::Bool, ExprKind::Bool(*b)),
            ast::ExprKind::Str(s) => make(e.span, Ty::Str, ExprKind::Str(s.clone())),
            ast::ExprKind::Name(name) if self.is_jump(name) => self.jump_as_value(name),
            ast::ExprKind::Name(name) => self.name(name, hint),
            ast::ExprKind::Tuple(parts) => self.tuple(e.span, parts, hint),
            ast::ExprKind::List(parts) => self.list(e.span, parts, hint),
            ast::ExprKind::Set(parts) => self.set(e.span, parts, hint),
            ast::ExprKind::Map(pairs) => self.map(e.span, pairs, hint),
            ast::ExprKind::Comprehension(kind, body, clauses) => {
                self.comprehension(e.span, *kind, body, clauses, hint)
            }
            ast::ExprKind::MapComprehension(k, v, clauses) => {
                self.map_comprehension(e.span, k, v, clauses, hint)
            }
            ast::ExprKind::Count(clauses) => self.count(e.span, clauses),
            ast::ExprKind::Fold(kind, body, clauses) => self.fold(e.span, *kind, body, clauses),
            ast::ExprKind::Quantifier(kind, clauses, body) => self.quantifier(e.span, *kind, clauses, body),
            ast::ExprKind::Unary(op, a) => self.unary(e.span, *op, a),
            ast::ExprKind::Binary(op, at, a, b) => self.binary(e.span, *op, *at, a, b, hint),
            ast::ExprKind::Is(..) => self.scoped(|b| b.cond(e)),
            ast::ExprKind::Field(a, name) if self.lacks_await(e.span, a, name) => error(e.span),
            ast::ExprKind::Field(a, name) => self.field(e.span, a, name, hint),
            ast::ExprKind::Index(a, i) => self.index(e.span, a, i),
            ast::ExprKind::Call(callee, args) => self.call(e.span, callee, args, hint),
            ast::ExprKind::If(c, then, other) => {
                self.if_expr(e.span, c, then, other.as_deref(), ValueUse::Used(hint))
            }
            ast::ExprKind::Match(a, arms) => self.match_expr(e.span, a, arms, ValueUse::Used(hint)),
            ast::ExprKind::Block(block) => self.braces(e.span, block, hint),
            ast::ExprKind::Await { quorum, call, within } => {
                self.await_expr(e.span, quorum.as_deref(), call, within.as_deref())
            }
            ast::ExprKind::Function(_) => self.misplaced_function(e.span, hint),
            ast::ExprKind::Lambda(..) => self.function_as_value(e),
            ast::ExprKind::Error => error(e.span),
        }
    }

    /// Runs `f`; also returns where it first read ghost state.
    pub(crate) fn tracking_ghost<R>(&mut self, f: impl FnOnce(&mut Self) -> R) -> (R, Taint) {
        let before = std::mem::take(&mut self.taint);
        let result = f(self);
        let ghost = self.taint;
        self.taint = before.or(ghost);
        (result, ghost)
    }

    /// Runs `f`, in which effects are not allowed.
    pub(crate) fn without_effects<R>(&mut self, place: EffectFree, f: impl FnOnce(&mut Self) -> R) -> R {
        self.effect_free.push(place);
        let result = f(self);
        self.effect_free.pop();
        result
    }

    // ---- branches ----

    #[inline(never)]
    pub(crate) fn if_expr(
        &mut self,
        span: Span,
        c: &ast::Condition,
        then: &ast::Block,
        other: Option<&ElseBranch>,
        value_use: ValueUse<'_>,
    ) -> Expr {
        let control = self.ghost_control;
        self.scopes.push(Scope::default());
        let condition = self.condition(c);
        let then = self.block(then, value_use);
        self.scopes.pop();
        let other = match other {
            None => None,
            Some(ElseBranch::Block(block)) => Some(Box::new(self.block(block, value_use))),
            Some(ElseBranch::If(e)) => Some(Box::new(self.branch_value(e, value_use))),
        };
        self.ghost_control = control;
        let ty = match (value_use, &other) {
            (ValueUse::Discarded, _) => unit(),
            (ValueUse::Used(_), Some(other)) => {
                self.join_branches(&then.ty, other, "the branches of an `if`")
            }
            (ValueUse::Used(_), None) => {
                let resolved = self.infer.shallow(&then.ty);
                if !matches!(resolved, Ty::Infer(_) | Ty::Error) && resolved != unit() {
                    self.report(
                        Diagnostic::error(codes::V0314, span, "an `if` without `else` has no value")
                            .label("a value is expected here")
                            .note("add an `else` branch with another value"),
                    );
                    Ty::Error
                } else {
                    unit()
                }
            }
        };
        make(span, ty, ExprKind::If(condition, Box::new(then), other))
    }

    /// Adds the condition's bindings to the current scope. If it reads ghost state, that decides whether what follows
    /// runs.
    pub(crate) fn condition(&mut self, c: &ast::Condition) -> Condition {
        match c {
            ast::Condition::Expr(e) => {
                let (expr, ghost) = self.tracking_ghost(|b| b.cond(e));
                self.expect_condition(&expr, None, format_args!("a condition"));
                self.ghost_control = self.ghost_control.or(ghost);
                Condition::Expr(Box::new(expr))
            }
            ast::Condition::Let(p, e) => {
                let (expr, ghost) = self.tracking_ghost(|b| b.expr(e, None));
                let pattern = self.bind_inferred(p, &expr.ty, ghost, true);
                self.ghost_control = self.ghost_control.or(ghost);
                Condition::Let(pattern, Box::new(expr))
            }
        }
    }

    /// The common type of the branches before and `other`; reports if there is none.
    pub(crate) fn join_branches(&mut self, before: &Ty, other: &Expr, what: &str) -> Ty {
        if let Some(ty) = self.infer.join(before, &other.ty) {
            return ty;
        }
        let (a, b) = (self.show(before), self.show(&other.ty));
        let no_value = unit();
        if self.infer.shallow(&other.ty) == no_value || self.infer.shallow(before) == no_value {
            self.error(codes::V0314, other.span, format!("either all or none of {what} must have a value"));
        } else {
            self.report(
                Diagnostic::error(
                    codes::V0301,
                    other.span,
                    format!("{what} have different types: `{a}` and `{b}`"),
                )
                .label(format!("this is of type `{b}`")),
            );
        }
        Ty::Error
    }

    /// Checks a branch whose value may or may not be used.
    pub(crate) fn branch_value(&mut self, e: &ast::Expr, value_use: ValueUse<'_>) -> Expr {
        match value_use {
            ValueUse::Used(hint) => self.expr(e, hint),
            ValueUse::Discarded => self.expr_for_effect(e),
        }
    }

    #[inline(never)]
    pub(crate) fn match_expr(
        &mut self,
        span: Span,
        a: &ast::Expr,
        arms: &[ast::Arm],
        value_use: ValueUse<'_>,
    ) -> Expr {
        let control = self.ghost_control;
        let (subject, ghost) = self.tracking_ghost(|b| b.expr(a, None));
        self.ghost_control = control.or(ghost);
        let mut ty: Option<Ty> = None;
        let mut hir_arms = Vec::new();
        for arm in arms {
            self.scopes.push(Scope::default());
            let pattern = self.bind_pattern(&arm.pattern, &subject.ty, ghost);
            let body = match &arm.body {
                ast::ArmBody::Expr(e) => self.branch_value(e, value_use),
                ast::ArmBody::Block(block) => self.block(block, value_use),
            };
            self.scopes.pop();
            if let ValueUse::Used(_) = value_use {
                ty = Some(match ty {
                    None => body.ty.clone(),
                    Some(before) => self.join_branches(&before, &body, "the arms of a `match`"),
                });
            }
            hir_arms.push(Arm { pattern, body });
        }
        self.ghost_control = control;
        self.offer_missing_first(arms);
        let ty = match value_use {
            ValueUse::Discarded => unit(),
            ValueUse::Used(_) => ty.unwrap_or_else(|| self.infer.fresh()),
        };
        make(span, ty, ExprKind::Match(Box::new(subject), hir_arms))
    }

    // ---- clauses ----

    /// Binders and filter. Their names go into the current scope.
    pub(crate) fn clauses(&mut self, clauses: &ast::Clauses) -> Clauses {
        let mut binders = Vec::new();
        for (pattern, domain) in &clauses.binders {
            let domain = self.expr(domain, None);
            let element = self.element_ty(&domain, "draw from");
            let pattern = self.bind_pattern(pattern, &element, Taint::default());
            binders.push((pattern, domain));
        }
        let filter =
            clauses.filter.as_ref().map(|it| Box::new(self.check_cond(it, format_args!("a filter"))));
        Clauses { binders, filter }
    }

    /// Checks clauses, and runs `f` where their names are in scope. Neither may have effects.
    fn with_clauses<R>(&mut self, clauses: &ast::Clauses, f: impl FnOnce(&mut Self) -> R) -> (Clauses, R) {
        self.without_effects(EffectFree::Clauses, |b| b.scoped(|b| (b.clauses(clauses), f(b))))
    }

    /// The element type of a collection that must be a list.
    pub(crate) fn list_element(&mut self, domain: &Expr) -> Ty {
        let element = self.element_ty(domain, "draw from");
        if let Ty::Set(_) | Ty::Map(..) = self.infer.shallow(&domain.ty) {
            self.error(
                codes::V0316,
                domain.span,
                "a liveness property can only draw from a list, such as the nodes of a kind",
            );
        }
        element
    }

    /// The element type of a list or set, or the pair type of a map.
    pub(crate) fn element_ty(&mut self, domain: &Expr, what: &str) -> Ty {
        match self.infer.shallow(&domain.ty) {
            Ty::List(t) | Ty::Set(t) => *t,
            Ty::Map(k, v) => Ty::Tuple(vec![*k, *v]),
            Ty::Error => Ty::Error,
            other => {
                let shown = self.show(&other);
                let mut error = Diagnostic::error(
                    codes::V0316,
                    domain.span,
                    format!("cannot {what} a value of type `{shown}`"),
                )
                .label("a list, a set or a map is expected here");
                if matches!(other, Ty::Kind(..)) {
                    error = error.note(
                        "a kind that is declared without a count has a single node: its name stands for that node, \
                         not for a list",
                    );
                } else if other == Ty::Int {
                    error = error.note("to count, write a range: `0..n`");
                }
                self.report(error);
                Ty::Error
            }
        }
    }

    #[inline(never)]
    fn comprehension(
        &mut self,
        span: Span,
        kind: ast::CollectionKind,
        body: &ast::Expr,
        clauses: &ast::Clauses,
        hint: Option<&Ty>,
    ) -> Expr {
        let hint = self.element_hint(hint);
        let (clauses, body) = self.with_clauses(clauses, |b| b.expr(body, hint.as_ref()));
        let element = Box::new(body.ty.clone());
        let ty = match kind {
            ast::CollectionKind::List => Ty::List(element),
            ast::CollectionKind::Set => Ty::Set(element),
        };
        make(span, ty, ExprKind::Comprehension(Box::new(body), clauses))
    }

    #[inline(never)]
    fn map_comprehension(
        &mut self,
        span: Span,
        k: &ast::Expr,
        v: &ast::Expr,
        clauses: &ast::Clauses,
        hint: Option<&Ty>,
    ) -> Expr {
        let (key_hint, value_hint) = self.entry_hints(hint);
        let (clauses, (k, v)) =
            self.with_clauses(clauses, |b| (b.expr(k, key_hint.as_ref()), b.expr(v, value_hint.as_ref())));
        let ty = Ty::Map(Box::new(k.ty.clone()), Box::new(v.ty.clone()));
        make(span, ty, ExprKind::MapComprehension(Box::new(k), Box::new(v), clauses))
    }

    #[inline(never)]
    fn count(&mut self, span: Span, clauses: &ast::Clauses) -> Expr {
        let (clauses, ()) = self.with_clauses(clauses, |b| {
            // `count(x in xs)` does not use its names.
            let names: Vec<_> = b.scopes.last().map(|s| s.values().copied().collect()).unwrap_or_default();
            names.into_iter().for_each(|id| b.info[id].exempt = true);
        });
        make(span, Ty::Int, ExprKind::Count(clauses))
    }

    #[inline(never)]
    fn fold(&mut self, span: Span, kind: ast::FoldKind, body: &ast::Expr, clauses: &ast::Clauses) -> Expr {
        let (clauses, body) = self.with_clauses(clauses, |b| b.expr(body, None));
        let (kind, name) = match kind {
            ast::FoldKind::Sum => (FoldKind::Sum, "sum"),
            ast::FoldKind::Max => (FoldKind::Max, "max"),
            ast::FoldKind::Min => (FoldKind::Min, "min"),
        };
        let sum = if self.infer.shallow(&body.ty) == Ty::Duration { Ty::Duration } else { Ty::Int };
        if kind == FoldKind::Sum {
            self.expect(&body, &sum, format_args!("each value in a `sum`"));
        } else {
            self.deferred.push(super::DeferredCheck::Ordered(body.ty.clone(), body.span, name));
        }
        let ty = if kind == FoldKind::Sum { sum } else { body.ty.clone() };
        make(span, ty, ExprKind::Fold(kind, Box::new(body), clauses))
    }

    #[inline(never)]
    fn quantifier(
        &mut self,
        span: Span,
        kind: QuantifierKind,
        clauses: &ast::Clauses,
        body: &ast::Expr,
    ) -> Expr {
        let (clauses, body) = self.with_clauses(clauses, |b| {
            b.check_cond(body, format_args!("the claim of a `forall` or `exists`"))
        });
        make(span, Ty::Bool, ExprKind::Quantifier(kind == QuantifierKind::Forall, clauses, Box::new(body)))
    }

    /// Whether an expression looks like a constructor or collection: its type is best inferred from the other operand.
    pub(crate) fn is_constructor_like(e: &ast::Expr) -> bool {
        let name = match &e.kind {
            ast::ExprKind::Name(name) => name,
            ast::ExprKind::Call(callee, _) => match &callee.kind {
                ast::ExprKind::Name(name) => name,
                _ => return false,
            },
            ast::ExprKind::List(_) | ast::ExprKind::Set(_) | ast::ExprKind::Map(_) => return true,
            _ => return false,
        };
        cond::is_capital(&name.text)
    }
}
