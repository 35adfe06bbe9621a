//! Which declarations keep a transformer from being proved for any system: nodes of its own, a `lift` that
//! changes states, places that keep effects for later, and some loops. Other code is refused where it is
//! translated.

use super::Refusal;
use super::rounds::RoundLoop;
use verdi_core::Span;
use verdi_hir::hir::{Code, ExprKind, Kind, Program, SubjectTy, Transformer, TransformerId, Ty};

/// The first of them.
pub(super) fn unsupported(program: &Program, id: TransformerId) -> Option<Refusal> {
    let transformer = &program.transformers[id];
    let Transformer { span, members, params, machine, .. } = transformer;
    let refusal = |span: Span, what: &str| Some(Refusal { span, what: what.to_owned() });
    let wraps = members.kinds.values().all(|kind| kind.wraps_subject);
    if *machine || !wraps || members.kinds.len() != 1 {
        return refusal(*span, "a transformer with nodes of its own");
    }
    if !transformer.lifts_inner_state() {
        return refusal(*span, "a `lift` that changes the subject's state");
    }
    if let Some(refusal) = members.kinds.values().find_map(unsupported_loop) {
        return Some(refusal);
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

/// A loop that delivers messages, and whose rounds cannot be taken by themselves.
fn unsupported_loop(kind: &Kind) -> Option<Refusal> {
    let handlers = kind.handlers.iter().map(|handler| &handler.code);
    let codes = handlers.chain(kind.procs.values().map(|procedure| &procedure.code));
    codes.flat_map(RoundLoop::all_in).find_map(|it| {
        let mut outer = it.outer_variables().into_iter().map(|local| &it.code.locals[local].ty);
        let what = if it.affects_later_code() {
            "a loop that calls `inner.message`, and returns or assigns a variable from outside,"
        } else if outer.any(has_effects_of_subject) {
            "a loop that calls `inner.message`, and uses the effects of an earlier call,"
        } else {
            return None;
        };
        Some(Refusal { span: it.body.span, what: what.to_owned() })
    })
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
