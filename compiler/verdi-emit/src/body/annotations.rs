//! Types that are written out because Rust may not be able to infer them.

use super::Body;
use super::rust_expr::RustExpr;
use verdi_hir::hir::{Expr, ExprKind, Ty};

impl<'a> Body<'_, 'a> {
    /// An expression in a position from which Rust cannot infer its type. This matters only for empty collections.
    pub(super) fn typed(&mut self, e: &'a Expr) -> RustExpr {
        let is_empty = match &e.kind {
            ExprKind::List(items) | ExprKind::Set(items) => items.is_empty(),
            ExprKind::Map(pairs) => pairs.is_empty(),
            _ => false,
        };
        if !is_empty {
            return self.expr(e);
        }
        RustExpr::atom(format!("{}::new()", self.emitter.ty(&e.ty).replacen('<', "::<", 1)))
    }

    /// The type after the pattern of a `let`, if Rust may not be able to infer it from the value.
    pub(super) fn annotation(&mut self, value: &Expr) -> String {
        if hides_its_type(value) { format!(": {}", self.emitter.ty(&value.ty)) } else { String::new() }
    }

    /// What follows the pattern of a `let`.
    pub(super) fn initializer(&mut self, value: &'a Expr) -> String {
        let ty = self.annotation(value);
        let value = match value.kind {
            ExprKind::If(..) | ExprKind::Match(..) | ExprKind::Block(..) => {
                self.at(value.span, |body| body.branch_value(value))
            }
            _ => self.owned(value),
        };
        format!("{ty} = {}", value.text())
    }

    /// An `if`, `match` or block with a value, in any other position.
    pub(super) fn typed_branch_value(&mut self, e: &'a Expr) -> RustExpr {
        if !hides_its_type(e) {
            return self.branch_value(e);
        }
        let (initializer, name) = (self.initializer(e), self.fresh("value"));
        RustExpr::block(format!("{{ let {name}{initializer}; {name} }}"))
    }
}

/// Whether an expression may leave a part of its type open, as `None` and `[]` do.
fn hides_its_type(e: &Expr) -> bool {
    match &e.kind {
        ExprKind::List(items) | ExprKind::Set(items) => items.iter().all(hides_its_type),
        ExprKind::Map(pairs) => pairs.iter().all(|(key, value)| hides_its_type(key) || hides_its_type(value)),
        ExprKind::Tuple(parts) => parts.iter().any(hides_its_type),
        ExprKind::Make(_, fields) => {
            let is_given = |arg: &Ty| fields.iter().any(|field| field.ty == *arg && !hides_its_type(field));
            matches!(&e.ty, Ty::Data(_, args) if !args.iter().all(is_given))
        }
        ExprKind::Comprehension(last, _) | ExprKind::Block(_, Some(last)) => hides_its_type(last),
        ExprKind::MapComprehension(key, value, _) => hides_its_type(key) || hides_its_type(value),
        ExprKind::If(_, then, Some(otherwise)) => hides_its_type(then) && hides_its_type(otherwise),
        ExprKind::Match(_, arms) => arms.iter().all(|arm| hides_its_type(&arm.body)),
        // It returns from the function.
        ExprKind::Block(_, None) => e.ty != Ty::Tuple(Vec::new()),
        _ => false,
    }
}
