//! Which declarations keep a transformer from being proved for any system: nodes of its own, a `lift` that
//! changes states, places that keep effects for later, and some loops. Other code is refused where it is
//! translated.

use super::Refusal;
use super::loops::{CutLoop, Loop, outer_variables, preorder_with_procs};
use verdi_core::Span;
use verdi_hir::hir::{
    Code, Expr, ExprKind, Kind, PlaceRoot, Program, StmtKind, SubjectTy, Transformer, TransformerId, Ty,
};
use verdi_hir::visit::{TreeNode, preorder};

/// The first of them.
pub(super) fn unsupported(program: &Program, id: TransformerId) -> Option<Refusal> {
    let transformer = &program.transformers[id];
    let Transformer { span, members, params, machine, .. } = transformer;
    let refusal = |span: Span, what: &str| Some(Refusal { span, what: what.to_owned() });
    let own_kind = members.kinds.values().find(|kind| !kind.wraps_subject);
    if *machine || own_kind.is_some() || members.kinds.len() != 1 {
        let what = "a transformer with nodes of its own\n\
                    Give this job to the nodes of `node for S.Node`, or use `verdic check --generic`.";
        return refusal(own_kind.map_or(*span, |kind| kind.span), what);
    }
    if !transformer.lifts_inner_state() {
        let place = transformer.lift.as_ref().map_or(*span, |(state, _)| state.body.span);
        return refusal(place, "a `lift` that changes the subject's state\nWrite `state n = n.inner`.");
    }
    for kind in members.kinds.values() {
        if let Some((span, what)) = CutLoop::all_of(kind).iter().find_map(|it| unsupported_loop(kind, it)) {
            return refusal(span, what);
        }
    }

    let fields = members.kinds.values().flat_map(|kind| kind.fields.values());
    let stored = fields.map(|field| (field.span, &field.ty));
    let types = program.types.values().flat_map(|def| &def.ctors);
    let variants = types.chain(&members.messages).chain(&members.inputs);
    let sent = variants.flat_map(|variant| variant.fields.iter().map(|(_, ty)| (variant.span, ty)));
    let given = params.iter().map(|param| (param.span, &param.ty));
    let (span, _) = stored.chain(sent).chain(given).find(|(_, ty)| has_effects_of_subject(ty))?;
    refusal(span, "a place for effects of the subject\nKeep the messages of `effects.sends` instead.")
}

/// What keeps the rounds of a loop from being taken by themselves, and where it is.
fn unsupported_loop(kind: &Kind, cut: &CutLoop<'_>) -> Option<(Span, &'static str)> {
    let outer = outer_variables(&cut.pattern, &cut.body);
    let is_over_effects = cut.kind != Loop::Deliveries;
    let left_scopes = cut.body.leaves();
    let mut found = None;
    let mut statement = cut.span;

    preorder(&cut.body, |it| {
        let what = match it {
            TreeNode::Stmt(stmt) => {
                statement = stmt.span;
                let breaks = matches!(&stmt.kind, StmtKind::Leave(label) if left_scopes.contains(label));
                (matches!(stmt.kind, StmtKind::Return(_)) || breaks && is_over_effects).then_some(
                    "an early end of a loop that serves the subject\nSkip single elements with `if` or `continue`.",
                )
            }
            TreeNode::Place(place) if matches!(place.root, PlaceRoot::Local(it) if outer.contains(&it)) => {
                Some(
                    "a change of an outer variable in a loop that serves the subject\nKeep its value in a field.",
                )
            }
            TreeNode::Expr(Expr { kind: ExprKind::Local(local), ty, .. })
                if outer.contains(local) && has_effects_of_subject(ty) =>
            {
                Some("a use of earlier effects in a loop that serves the subject\nUse them before the loop.")
            }
            TreeNode::Expr(_) | TreeNode::Place(_) | TreeNode::Pattern(_) => None,
        };
        found = found.or(what.map(|what| (statement, what)));
    });

    preorder_with_procs(kind, &cut.body, |it| {
        if let (true, TreeNode::Expr(Expr { kind: ExprKind::InnerHandler(..), span, .. })) =
            (is_over_effects, it)
        {
            let what = "a call of the subject in a loop over its effects\n\
                        Send the message, also if it is for this node.";
            found = found.or(Some((*span, what)));
        }
    });
    found
}

/// Whether the packets of a `lift` come from one set of tuples that begin with two nodes and an `int`. A set
/// is listed in ascending order, so that is the rank of the packet in its queue.
pub(super) fn has_ranks(packets: &Code) -> bool {
    let ExprKind::Comprehension(_, clauses) = &packets.body.kind else { return false };
    let [(_, source)] = &clauses.binders[..] else { return false };
    let Ty::Set(element) = &source.ty else { return false };
    let is_node = |ty: &Ty| matches!(ty, Ty::Node | Ty::Wrapper(..) | Ty::Subject(SubjectTy::Node));
    matches!(&**element, Ty::Tuple(parts) if matches!(&parts[..], [src, dst, Ty::Int, ..] if is_node(src) && is_node(dst)))
}

fn has_effects_of_subject(ty: &Ty) -> bool {
    *ty == Ty::Effects || ty.parts().any(has_effects_of_subject)
}
