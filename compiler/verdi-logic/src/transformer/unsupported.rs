//! Which transformers cannot be proved for any system: those that tell nodes apart by their positions, which repeat if the subject
//! has several kinds, those that keep effects for later, and those with nodes of their own.

use super::Refusal;
use verdi_core::{Op, Span};
use verdi_hir::hir::{Code, Expr, ExprKind, Program, PropertyKind, Transformer, TransformerId, Ty};
use verdi_hir::visit::Visitor;

/// The first thing that was found.
pub(super) struct Unsupported(Option<Refusal>);

impl Unsupported {
    pub(super) fn find(program: &Program, id: TransformerId) -> Option<Refusal> {
        let Transformer { span, members, params, lift, machine, .. } = &program.transformers[id];
        let mut unsupported = Self(None);
        let wraps = members.kinds.values().all(|kind| kind.wraps_subject);
        if *machine || !wraps || members.kinds.len() != 1 {
            unsupported.add(*span, "a transformer with nodes of its own");
        }
        let keeps_state = |state: &Code| match &state.body.kind {
            ExprKind::InnerState(Some(node)) => matches!(node.kind, ExprKind::Local(_)),
            _ => false,
        };
        if !lift.iter().all(|(state, _)| keeps_state(state)) {
            unsupported.add(*span, "a `lift` that changes the subject's state");
        }
        let fns = program.fns.values().filter(|function| function.transformer == Some(id));
        fns.for_each(|function| unsupported.visit_code(&function.code));
        lift.iter().filter_map(|(_, packets)| packets.as_ref()).for_each(|code| unsupported.visit_code(code));
        for kind in members.kinds.values() {
            kind.fields.values().for_each(|field| unsupported.visit_code(&field.init));
            kind.procs.values().for_each(|procedure| unsupported.visit_code(&procedure.code));
            for handler in &kind.handlers {
                handler.guard.iter().for_each(|guard| unsupported.visit_expr(guard));
                unsupported.visit_code(&handler.code);
            }
        }
        for property in &members.properties {
            if let PropertyKind::Invariant { code, .. } = &property.kind {
                unsupported.visit_code(code);
            }
        }
        let fields = members.kinds.values().flat_map(|kind| kind.fields.values());
        let stored = fields.map(|field| (field.span, &field.ty));
        let types = program.types.values().flat_map(|def| &def.ctors);
        let variants = types.chain(&members.messages).chain(&members.inputs);
        let sent = variants.flat_map(|variant| variant.fields.iter().map(|(_, ty)| (variant.span, ty)));
        let given = params.iter().map(|param| (param.span, &param.ty));
        for (span, _) in stored.chain(sent).chain(given).filter(|(_, ty)| has_effects_of_subject(ty)) {
            unsupported.add(span, "a place for effects of the subject");
        }
        unsupported.0
    }

    fn add(&mut self, span: Span, what: &str) {
        self.0.get_or_insert_with(|| Refusal { span, what: what.to_owned() });
    }
}

impl Visitor for Unsupported {
    fn visit_expr(&mut self, expr: &Expr) {
        if let ExprKind::Op(op @ (Op::NodeIndex | Op::ListIndex), args) = &expr.kind
            && (*op == Op::NodeIndex || matches!(args[0].kind, ExprKind::Nodes(_)))
        {
            self.add(expr.span, "the position of a node in a transformer");
        }
        self.walk_expr(expr);
    }
}

fn has_effects_of_subject(ty: &Ty) -> bool {
    *ty == Ty::Effects || ty.parts().any(has_effects_of_subject)
}
