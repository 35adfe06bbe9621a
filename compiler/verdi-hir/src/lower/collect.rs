//! Comprehensions, folds and quantifiers, lowered to loops.

use super::function::FunctionBuilder;
use crate::hir::{Clauses, Expr, Pattern, PatternKind};
use verdi_core::{LocalId, Op, Operand, Rvalue, Span, Ty, TyId};

impl<'a> FunctionBuilder<'_, 'a> {
    /// `[e for …]`, or `set[e for …]` by the type of `expr`.
    pub(super) fn comprehension(
        &mut self,
        expr: &'a Expr,
        element: &'a Expr,
        clauses: &'a Clauses,
    ) -> Operand {
        let ty = self.ty(&expr.ty);
        let list_ty = self.element_list(ty);
        let list = self.gather(expr.span, list_ty, clauses, |builder| builder.expr(element));
        if list_ty == ty { list } else { self.op(expr.span, ty, Op::SetOf, vec![list]) }
    }

    /// `map[k: v for …]`.
    pub(super) fn map_comprehension(
        &mut self,
        expr: &'a Expr,
        (key, value): (&'a Expr, &'a Expr),
        clauses: &'a Clauses,
    ) -> Operand {
        let span = expr.span;
        let ty = self.ty(&expr.ty);
        let list_ty = self.element_list(ty);
        let pair_ty = self.element(list_ty);
        let list = self.gather(span, list_ty, clauses, |builder| {
            let pair = vec![builder.expr(key), builder.expr(value)];
            builder.assign(span, pair_ty, Rvalue::Make(0, pair))
        });
        self.op(span, ty, Op::MapOf, vec![list])
    }

    /// `packets.queued()`.
    pub(super) fn queued(&mut self, expr: &'a Expr, packets: &'a Expr) -> Operand {
        let span = expr.span;
        let ty = self.ty(&expr.ty);
        let pair_ty = self.element(ty);
        let packets_ty = self.ty(&packets.ty);
        let packets = self.expr(packets);

        let result = self.temp(ty);
        let earlier = self.temp(packets_ty);
        let push = |builder: &mut Self, list, element| {
            builder.set(span, list, Rvalue::Op(Op::ListPush, vec![Operand::Local(list), element]));
        };
        self.set(span, result, Rvalue::List(Vec::new()));
        self.set(span, earlier, Rvalue::List(Vec::new()));

        self.for_each(span, packets, |builder, packet| {
            let ahead = builder.temp(packets_ty);
            builder.set(span, ahead, Rvalue::List(Vec::new()));
            builder.for_each(span, Operand::Local(earlier), |builder, other| {
                builder.scope(span, |builder, next| {
                    for end in [0, 1] {
                        let ends = [packet, other].map(|it| builder.get(span, Operand::Local(it), 0, end));
                        let is_same = builder.test(span, Op::Eq, ends.into());
                        builder.leave_unless(span, is_same, next);
                    }
                    push(builder, ahead, Operand::Local(other));
                });
            });
            let pair = vec![Operand::Local(packet), Operand::Local(ahead)];
            let pair = builder.assign(span, pair_ty, Rvalue::Make(0, pair));
            push(builder, result, pair);
            push(builder, earlier, Operand::Local(packet));
        });
        Operand::Local(result)
    }

    /// `max(e for …)` or `min(e for …)`: `op` of the list of all terms.
    pub(super) fn extreme(
        &mut self,
        expr: &'a Expr,
        op: Op,
        term: &'a Expr,
        clauses: &'a Clauses,
    ) -> Operand {
        let ty = self.ty(&expr.ty);
        let list_ty = self.lowering.list_of(ty);
        let list = self.gather(expr.span, list_ty, clauses, |builder| builder.expr(term));
        self.op(expr.span, ty, op, vec![list])
    }

    fn gather(
        &mut self,
        span: Span,
        list_ty: TyId,
        clauses: &'a Clauses,
        element: impl FnOnce(&mut Self) -> Operand,
    ) -> Operand {
        let list = self.temp(list_ty);
        self.set(span, list, Rvalue::List(Vec::new()));
        self.clauses(clauses, |builder| {
            let element = element(builder);
            builder.set(span, list, Rvalue::Op(Op::ListPush, vec![Operand::Local(list), element]));
        });
        Operand::Local(list)
    }

    /// `sum(e for …)`, and `count(…)` with 1 for each term.
    pub(super) fn sum(
        &mut self,
        expr: &'a Expr,
        clauses: &'a Clauses,
        term: impl FnOnce(&mut Self) -> Operand,
    ) -> Operand {
        let (span, ty) = (expr.span, self.ty(&expr.ty));
        let total = self.temp(ty);
        let zero = if self.lowering.core.types.is_time(ty) { self.duration(span, 0) } else { self.int(0) };
        self.set(span, total, Rvalue::Use(zero));
        self.clauses(clauses, |builder| {
            let term = term(builder);
            let terms = vec![Operand::Local(total), term];
            let sum = builder.time_op(span, ty, Op::Add, &terms);
            builder.set(span, total, sum.map_or(Rvalue::Op(Op::Add, terms), Rvalue::Use));
        });
        Operand::Local(total)
    }

    /// `forall` stops at the first counterexample, `exists` at the first example.
    pub(super) fn quantifier(
        &mut self,
        span: Span,
        forall: bool,
        clauses: &'a Clauses,
        property: &'a Expr,
    ) -> Operand {
        let result = self.temp(self.lowering.core.special.bool);
        let (otherwise, found) = (self.bool(forall), self.bool(!forall));
        self.set(span, result, Rvalue::Use(otherwise));
        self.scope(span, |builder, done| {
            builder.clauses(clauses, |builder| {
                builder.scope(span, |builder, next| {
                    if forall {
                        builder.scope(property.span, |builder, fails| {
                            builder.condition(property, fails);
                            builder.leave(span, next);
                        });
                    } else {
                        builder.condition(property, next);
                    }
                    builder.set(span, result, Rvalue::Use(found));
                    builder.leave(span, done);
                });
            });
        });
        Operand::Local(result)
    }

    // ---- loops ----

    /// Runs `inner` for everything that is drawn and passes the filter.
    fn clauses(&mut self, clauses: &'a Clauses, inner: impl FnOnce(&mut Self)) {
        self.binders(clauses, 0, inner);
    }

    fn binders(&mut self, clauses: &'a Clauses, at: usize, inner: impl FnOnce(&mut Self)) {
        let Some((pattern, source)) = clauses.binders.get(at) else {
            return match &clauses.filter {
                None => inner(self),
                Some(filter) => self.scope(filter.span, |builder, skip| {
                    builder.condition(filter, skip);
                    inner(builder);
                }),
            };
        };
        let list = self.iterable(source);
        self.loop_over(pattern, source.span, list, |builder| builder.binders(clauses, at + 1, inner));
    }

    /// Runs `inner` for every element that a pattern matches.
    pub(super) fn loop_over(
        &mut self,
        pattern: &'a Pattern,
        span: Span,
        list: Operand,
        inner: impl FnOnce(&mut Self),
    ) {
        self.for_each(span, list, |builder, element| {
            builder.name_element(element, pattern);
            builder.scope(span, |builder, skip| {
                builder.pattern(pattern, Operand::Local(element), Some(skip));
                inner(builder);
            });
        });
    }

    /// Names the local of a loop's element after the variable that it is bound to, for reports.
    fn name_element(&mut self, element: LocalId, pattern: &'a Pattern) {
        if let PatternKind::Bind(variable) = pattern.kind {
            let local = self.variable(variable);
            let name = self.local_name(local);
            self.name_local(element, name);
        }
    }

    /// A list, set or map as the list that a loop runs over.
    pub(super) fn iterable(&mut self, expr: &'a Expr) -> Operand {
        let value = self.expr(expr);
        let ty = self.operand_ty(value);
        let list = self.element_list(ty);
        match self.lowering.core.types.get(ty) {
            Ty::Set(_) => self.op(expr.span, list, Op::SetToList, vec![value]),
            Ty::Map(..) => self.op(expr.span, list, Op::MapToList, vec![value]),
            _ => value,
        }
    }

    /// `List<T>` for a list or set, the list of pairs for a map.
    pub(super) fn element_list(&mut self, collection: TyId) -> TyId {
        match *self.lowering.core.types.get(collection) {
            Ty::Set(element) => self.lowering.list_of(element),
            Ty::Map(key, value) => {
                let pair = self.lowering.tuple(vec![key, value]);
                self.lowering.list_of(pair)
            }
            _ => collection,
        }
    }

    pub(super) fn element(&self, list: TyId) -> TyId {
        match *self.lowering.core.types.get(list) {
            Ty::List(element) => element,
            _ => list,
        }
    }
}
