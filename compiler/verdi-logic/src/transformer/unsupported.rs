//! Which declarations keep a transformer from being proved for any system: nodes of its own, a `lift` that
//! changes states, and places that keep effects for later. Code is refused where it is translated.

use super::Refusal;
use verdi_core::Span;
use verdi_hir::hir::{Code, ExprKind, Program, Transformer, TransformerId, Ty};

/// The first of them.
pub(super) fn unsupported(program: &Program, id: TransformerId) -> Option<Refusal> {
    let Transformer { span, members, params, lift, machine, .. } = &program.transformers[id];
    let refusal = |span: Span, what: &str| Some(Refusal { span, what: what.to_owned() });
    let wraps = members.kinds.values().all(|kind| kind.wraps_subject);
    if *machine || !wraps || members.kinds.len() != 1 {
        return refusal(*span, "a transformer with nodes of its own");
    }
    let keeps_state = |state: &Code| match &state.body.kind {
        ExprKind::InnerState(Some(node)) => matches!(node.kind, ExprKind::Local(_)),
        _ => false,
    };
    if !lift.iter().all(|(state, _)| keeps_state(state)) {
        return refusal(*span, "a `lift` that changes the subject's state");
    }
    let fields = members.kinds.values().flat_map(|kind| kind.fields.values());
    let stored = fields.map(|field| (field.span, &field.ty));
    let types = program.types.values().flat_map(|def| &def.ctors);
    let variants = types.chain(&members.messages).chain(&members.inputs);
    let sent = variants.flat_map(|variant| variant.fields.iter().map(|(_, ty)| (variant.span, ty)));
    let given = params.iter().map(|param| (param.span, &param.ty));
    let (span, _) = stored.chain(sent).chain(given).find(|(_, ty)| has_effects_of_subject(ty))?;
    refusal(span, "a place for effects of the subject")
}

fn has_effects_of_subject(ty: &Ty) -> bool {
    *ty == Ty::Effects || ty.parts().any(has_effects_of_subject)
}
