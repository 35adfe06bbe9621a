//! Constructors of typed expressions.

use crate::hir::{Expr, ExprKind, Ty};
use verdi_diagnostics::Span;

pub(crate) use crate::build::unit;

pub(crate) fn make(span: Span, ty: Ty, kind: ExprKind) -> Expr {
    Expr { span, ty, kind }
}

pub(crate) fn error(span: Span) -> Expr {
    make(span, Ty::Error, ExprKind::Error)
}
