//! What the declarations of a system say of its nodes and invariants.

use smol_str::SmolStr;
use verdi_core::{KindId, Op, Span};
use verdi_hir::hir::{self, Code, Expr, ExprKind, PropertyKind};

/// The kind that has as many nodes as a parameter has elements.
pub(crate) fn listed_kind(members: &hir::Members, param: u32) -> Option<KindId> {
    let counts = |kind: &hir::Kind| match kind.count.as_ref().map(|code| &code.body.kind) {
        Some(ExprKind::Op(Op::ListLen, args)) => {
            matches!(args.as_slice(), [Expr { kind: ExprKind::Param(it), .. }] if *it == param)
        }
        _ => false,
    };
    members.kinds.iter().find(|(_, kind)| counts(kind)).map(|(id, _)| id)
}

/// A declared invariant.
#[derive(Clone, Copy)]
pub(crate) struct Declared<'s> {
    pub(crate) name: &'s SmolStr,
    pub(crate) span: Span,
    pub(crate) code: &'s Code,
    /// Whether no other invariants may help to prove it but those that are inductive, too.
    pub(crate) inductive: bool,
}

/// The invariants of a system or transformer.
pub(crate) fn invariants(members: &hir::Members) -> Vec<Declared<'_>> {
    let declared = members.properties.iter();
    let invariants = declared.filter_map(|property| match &property.kind {
        PropertyKind::Invariant { code, inductive } => {
            Some(Declared { name: &property.name, span: property.span, code, inductive: *inductive })
        }
        PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..) => None,
    });
    invariants.collect()
}
