//! Operators. The types of the operands select the operation of [`verdi_core::Op`].

use super::build::{error, make};
use super::method::shape_fits;
use super::{BodyChecker, DeferredCheck};
use crate::hir::{Expr, ExprKind, Ty};
use verdi_core::{Op, Surface};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, BinaryOp, UnaryOp};

/// The operations that an operator may denote.
fn rows(symbol: &str, arity: usize) -> impl Iterator<Item = Op> {
    Op::ALL.iter().copied().filter(move |op| {
        let info = op.info();
        info.params.len() == arity && matches!(info.surface, Surface::Operator(own) if own == symbol)
    })
}

fn compares(op: BinaryOp) -> bool {
    use BinaryOp::{Eq, Ge, Gt, In, Le, Lt, Ne, NotIn};
    matches!(op, Eq | Ne | Lt | Le | Gt | Ge | In | NotIn)
}

fn is_comparison(e: &ast::Expr) -> bool {
    matches!(e.kind, ast::ExprKind::Binary(op, ..) if compares(op)) || matches!(e.kind, ast::ExprKind::Is(..))
}

impl BodyChecker<'_, '_> {
    #[inline(never)]
    pub(crate) fn unary(&mut self, span: Span, op: UnaryOp, a: &ast::Expr) -> Expr {
        let (symbol, hint) = match op {
            UnaryOp::Not => ("!", Ty::Bool),
            UnaryOp::Neg => ("-", Ty::Int),
        };
        let a = self.expr(a, Some(&hint));
        let hint =
            if op == UnaryOp::Neg && self.infer.shallow(&a.ty) == Ty::Duration { Ty::Duration } else { hint };
        match op {
            UnaryOp::Not => self.expect_condition(&a, Some(span), format_args!("the operand of `!`")),
            UnaryOp::Neg => _ = self.expect(&a, &hint, format_args!("the operand of `-`")),
        }
        match rows(symbol, 1).next() {
            Some(row) => make(span, hint, ExprKind::Op(row, vec![a])),
            None => error(span),
        }
    }

    #[inline(never)]
    pub(crate) fn binary(
        &mut self,
        span: Span,
        op: BinaryOp,
        at: Span,
        a: &ast::Expr,
        b: &ast::Expr,
        hint: Option<&Ty>,
    ) -> Expr {
        match op {
            BinaryOp::And => self.connective(span, (op, ExprKind::And), a, b),
            BinaryOp::Or => self.connective(span, (op, ExprKind::Or), a, b),
            BinaryOp::Implies => self.connective(span, (op, ExprKind::Implies), a, b),
            BinaryOp::In | BinaryOp::NotIn => self.membership(span, op, a, b),
            BinaryOp::Eq | BinaryOp::Ne => self.equality(span, op, at, a, b),
            BinaryOp::Lt
            | BinaryOp::Le
            | BinaryOp::Gt
            | BinaryOp::Ge
            | BinaryOp::Range
            | BinaryOp::RangeInclusive
            | BinaryOp::Union
            | BinaryOp::Intersect
            | BinaryOp::Add
            | BinaryOp::Sub
            | BinaryOp::Concat
            | BinaryOp::Mul
            | BinaryOp::Div
            | BinaryOp::Rem => self.operation(span, op, at, a, b, hint),
        }
    }

    /// Checks both operands. If only one looks like a constructor it comes second, with the type of the other as a
    /// hint.
    fn operands(&mut self, a: &ast::Expr, b: &ast::Expr, hint: Option<&Ty>) -> (Expr, Expr) {
        if Self::is_constructor_like(a) && !Self::is_constructor_like(b) {
            let b = self.expr(b, hint);
            let a = self.expr(a, Some(&b.ty));
            return (a, b);
        }
        let a = self.expr(a, hint);
        let b = self.expr(b, Some(&a.ty));
        (a, b)
    }

    fn equality(&mut self, span: Span, op: BinaryOp, at: Span, a: &ast::Expr, b: &ast::Expr) -> Expr {
        if a.span.start == span.start && is_comparison(a) {
            return error(span);
        }
        let (a, b) = self.operands(a, b, None);
        let before = (self.infer.resolve(&a.ty), self.infer.resolve(&b.ty));
        if self.infer.join(&a.ty, &b.ty).is_none() {
            let (x, y) = (self.show(&a.ty), self.show(&b.ty));
            let mut report = Diagnostic::error(codes::V0301, at, format!("cannot compare `{x}` with `{y}`"))
                .also(a.span, format!("this is of type `{x}`"))
                .also(b.span, format!("this is of type `{y}`"));
            if matches!(before.0, Ty::Message | Ty::Input | Ty::Output)
                || matches!(before.1, Ty::Message | Ty::Input | Ty::Output)
            {
                report = report.note("to test the constructor, write `is`: `p.body is Lock`");
            }
            let is_deeper = |one: &Ty, other: &Ty| match (one, other) {
                (Ty::Data(outer, _), Ty::Data(inner, _)) => outer != inner,
                (one, _) => matches!(one, Ty::Data(..)),
            };
            if is_deeper(&before.0, &before.1) {
                report = self.with_unwrapping(report, &a.ty, a.span);
            }
            self.report(report);
        } else {
            self.deferred.push(DeferredCheck::Compared(before.0, before.1, span));
        }
        let row = if op == BinaryOp::Eq { Op::Eq } else { Op::Ne };
        make(span, Ty::Bool, ExprKind::Op(row, vec![a, b]))
    }

    /// `x in xs` is `xs.contains(x)`. Where it matters, [`crate::order`] makes `x` run first.
    fn membership(&mut self, span: Span, op: BinaryOp, a: &ast::Expr, b: &ast::Expr) -> Expr {
        let xs = self.expr(b, None);
        let contains = match self.infer.shallow(&xs.ty) {
            Ty::List(t) => Some((Op::ListContains, *t)),
            Ty::Set(t) => Some((Op::SetContains, *t)),
            Ty::Map(k, _) => Some((Op::MapContains, *k)),
            _ => None,
        };
        let Some((row, element)) = contains else {
            self.expr(a, None);
            self.element_ty(&xs, "search");
            return make(span, Ty::Bool, ExprKind::Error);
        };
        let x = self.expr(a, Some(&element));
        if self.infer.join(&x.ty, &element).is_none() {
            self.mismatch(x.span, &x.ty, &element, format_args!("the element to search for"));
        } else {
            self.deferred.push(DeferredCheck::Compared(x.ty.clone(), element, span));
        }
        let found = make(span, Ty::Bool, ExprKind::Op(row, vec![xs, x]));
        if op == BinaryOp::NotIn { make(span, Ty::Bool, ExprKind::Op(Op::Not, vec![found])) } else { found }
    }

    fn operation(
        &mut self,
        span: Span,
        op: BinaryOp,
        at: Span,
        a: &ast::Expr,
        b: &ast::Expr,
        hint: Option<&Ty>,
    ) -> Expr {
        // The parser has reported a chain of comparisons. A comparison in parentheses begins after the whole
        // expression.
        if compares(op) && a.span.start == span.start && is_comparison(a) {
            return error(span);
        }
        let ordering = matches!(op, BinaryOp::Lt | BinaryOp::Le | BinaryOp::Gt | BinaryOp::Ge);
        let (a, b) = self.operands(a, b, hint.filter(|_| !ordering));
        let (left, right) = (self.infer.shallow(&a.ty), self.infer.shallow(&b.ty));
        // The other factor of an int may have been a duration.
        if left == Ty::Error && right == Ty::Error
            || op == BinaryOp::Mul && (left == Ty::Error || right == Ty::Error)
        {
            return error(span);
        }
        if !ordering && [&left, &right].into_iter().any(|ty| matches!(ty, Ty::Time | Ty::Duration)) {
            return self.time_operation(span, (op, at), a, b);
        }
        // If the type of one operand is unknown, the other one decides.
        let known = if matches!(left, Ty::Infer(_) | Ty::Error) { &right } else { &left };
        let mut fitting = rows(op.symbol(), 2).filter(|row| shape_fits(&row.info().params[0], known));
        let Some(row) = fitting.next() else {
            self.no_operator(op, at, &a, &b);
            return error(span);
        };
        let both = vec![a, b];
        self.apply(row, span, both, &format!("an operand of `{}`", op.symbol()))
    }

    fn no_operator(&mut self, op: BinaryOp, at: Span, a: &Expr, b: &Expr) {
        let (x, y) = (self.show(&a.ty), self.show(&b.ty));
        let (left, symbol) = (self.infer.shallow(&a.ty), op.symbol());
        let mut report =
            Diagnostic::error(codes::V0308, at, format!("`{symbol}` is not defined for `{x}` and `{y}`"))
                .also(a.span, format!("this is of type `{x}`"))
                .also(b.span, format!("this is of type `{y}`"));
        let help = match (op, &left) {
            (BinaryOp::Add, Ty::List(_) | Ty::Str) => Some(("`++` joins lists and strings", "++")),
            (BinaryOp::Add, Ty::Set(_)) => Some(("`|` joins sets", "|")),
            (BinaryOp::Union, Ty::Bool) => Some(("the logical or is `||`", "||")),
            (BinaryOp::Intersect, Ty::Bool) => Some(("the logical and is `&&`", "&&")),
            (BinaryOp::Concat, Ty::Int) => Some(("`+` adds numbers", "+")),
            (BinaryOp::Concat, Ty::Set(_)) => Some(("`|` joins sets", "|")),
            _ => None,
        };
        if let Some((help, text)) = help {
            report = report.fix(help, at, text);
        }
        if left == Ty::Str
            && matches!(op, BinaryOp::Add | BinaryOp::Rem)
            && self.infer.shallow(&b.ty) != Ty::Str
        {
            report.fix = None;
            report = report.note(super::foreign_words::NO_CONVERSION);
        }
        let report = self.with_unwrapping(report, &a.ty, a.span);
        self.report(report);
    }

    /// Applies an operation to arguments, whose types must fit its signature.
    pub(crate) fn apply(&mut self, op: Op, span: Span, args: Vec<Expr>, what: &str) -> Expr {
        let info = op.info();
        let vars = [self.infer.fresh_soft(), self.infer.fresh_soft()];
        for (param, arg) in info.params.iter().zip(&args) {
            let expected = self.instantiate(param, &vars);
            self.expect(arg, &expected, format_args!("{what}"));
        }
        if info.ordered {
            let name = match info.surface {
                Surface::Operator(name) | Surface::Method(name) | Surface::Function(name) => name,
                _ => info.name,
            };
            self.deferred.push(DeferredCheck::Ordered(vars[0].clone(), span, name));
        }
        let result = self.instantiate(&info.result, &vars);
        self.infer.harden(&vars);
        let ty = self.infer.resolve(&result);
        make(span, ty, ExprKind::Op(op, args))
    }

    /// `xs[i]`, `m[k]`.
    #[inline(never)]
    pub(crate) fn index(&mut self, span: Span, a: &ast::Expr, i: &ast::Expr) -> Expr {
        let a = self.expr(a, None);
        let key_hint = match self.infer.shallow(&a.ty) {
            Ty::Map(k, _) => Some(*k),
            Ty::List(_) => Some(Ty::Int),
            _ => None,
        };
        let i = self.expr(i, key_hint.as_ref());
        let known = self.infer.shallow(&a.ty);
        if known == Ty::Error {
            return error(span);
        }
        match rows("[]", 2)
            .find(|row| shape_fits(&row.info().params[0], &known) && !matches!(known, Ty::Infer(_)))
        {
            Some(row) => {
                let what = if row == Op::MapIndex { "the key" } else { "the index" };
                self.apply(row, span, vec![a, i], what)
            }
            None => {
                self.not_indexable(a.span, &known);
                error(span)
            }
        }
    }

    pub(crate) fn not_indexable(&mut self, span: Span, ty: &Ty) {
        let shown = self.show(ty);
        let mut report =
            Diagnostic::error(codes::V0308, span, format!("a value of type `{shown}` has no `[…]`"));
        report = match ty {
            Ty::Set(_) => report.note("a set has no order: to search it, write `x in s`"),
            Ty::Kind(..) => {
                report.note("a kind that is declared without a count has a single node: remove the index")
            }
            _ => report.note("`[…]` takes the index of a list or the key of a map"),
        };
        self.report(report);
    }
}
