//! Constructors of typed expressions.

use crate::hir::{Expr, ExprKind, Ty};
use verdi_diagnostics::Span;

pub(super) use crate::build::unit;

pub(super) fn make(span: Span, ty: Ty, kind: ExprKind) -> Expr {
    Expr { span, ty, kind }
}

pub(super) fn error(span: Span) -> Expr {
    make(span, Ty::Error, ExprKind::Error)
}
