//! What the declarations of a system say of its nodes and invariants.

use smol_str::SmolStr;
use verdi_core::{KindId, Op, Span};
use verdi_hir::hir::{self, Code, Expr, ExprKind, PropertyKind, PropertyRef};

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

/// The monitors of a system or transformer, each as the invariant that it has not failed, and then its invariants.
pub(crate) fn invariants(members: &hir::Members) -> Vec<Declared<'_>> {
    let invariants = members.safety_properties().filter_map(|(name, property, code)| {
        let inductive = matches!(property, PropertyRef::Property(at)
            if matches!(members.properties[at as usize].kind, PropertyKind::Invariant { inductive: true, .. }));
        Some(Declared { name, span: members.property_span(&property)?, code, inductive })
    });
    invariants.collect()
}

/// The claims that those monitors and invariants hold which are `wanted`.
pub fn claims_of(
    members: &hir::Members,
    span: Span,
    wanted: impl Fn(&str, &PropertyRef) -> bool,
) -> Vec<hir::Claim> {
    let wanted = members.safety_properties().filter(|it| wanted(it.0, &it.1));
    wanted.map(|it| hir::Claim { span, kind: hir::ClaimKind::Holds(it.1) }).collect()
}
