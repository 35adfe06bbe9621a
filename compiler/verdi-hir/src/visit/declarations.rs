//! Visits all code of a declaration, except for that of its functions.

use super::VisitorMut;
use crate::hir::{Code, Members, Network, PropertyKind, Subject, System, Transformer};

fn each<'c>(visitor: &mut impl VisitorMut, codes: impl IntoIterator<Item = &'c mut Code>) {
    for code in codes {
        visitor.visit_code(code);
    }
}

/// The code of a declared system outside its members.
pub(crate) fn system_head(visitor: &mut impl VisitorMut, system: &mut System) {
    each(visitor, system.params.iter_mut().flat_map(|param| &mut param.default));

    let mut layer = system.alias.as_mut();
    while let Some(subject) = layer.take() {
        match subject {
            Subject::System(_, _, args) => each(visitor, args.iter_mut().flatten()),
            Subject::Transformed(_, inner, args) => {
                each(visitor, args.iter_mut().flatten());
                layer = Some(inner);
            }
            Subject::Error => {}
        }
    }
}

/// The code of a transformer outside its members.
pub(crate) fn transformer_head(visitor: &mut impl VisitorMut, transformer: &mut Transformer) {
    each(visitor, transformer.params.iter_mut().flat_map(|param| &mut param.default));
    if let Some((state, packets)) = &mut transformer.lift {
        visitor.visit_code(state);
        each(visitor, packets);
    }
}

pub(crate) fn network(visitor: &mut impl VisitorMut, network: &mut Network) {
    each(visitor, network.vars.iter_mut().map(|var| &mut var.init));
    for rule in &mut network.rules {
        each(visitor, rule.domains.iter_mut().chain(&mut rule.guards).chain([&mut rule.body]));
    }
    each(visitor, &mut network.resume_guards);
}

pub(crate) fn members(visitor: &mut impl VisitorMut, members: &mut Members) {
    for kind in members.kinds.values_mut() {
        each(visitor, &mut kind.count);
        each(visitor, kind.fields.values_mut().map(|field| &mut field.init));
        each(visitor, kind.procs.values_mut().map(|proc| &mut proc.code));
        for handler in &mut kind.handlers {
            visitor.walk_exprs(handler.guard.as_mut_slice());
            visitor.visit_code(&mut handler.code);
        }
    }
    for call in &mut members.calls {
        visitor.walk_exprs(call.guard.as_mut_slice());
        visitor.visit_code(&mut call.code);
    }

    each(visitor, &mut members.requires);
    for property in &mut members.properties {
        match &mut property.kind {
            PropertyKind::Invariant { code, .. } | PropertyKind::Settled { code, .. } => {
                visitor.visit_code(code)
            }
            PropertyKind::LeadsTo(binders, from, to) => each(visitor, binders.codes_mut().chain([from, to])),
            PropertyKind::Eventually(_, binders, code) => each(visitor, binders.codes_mut().chain([code])),
        }
    }
    for monitor in &mut members.monitors {
        each(visitor, monitor.fields.values_mut().map(|field| &mut field.init));
        for handler in &mut monitor.handlers {
            visitor.walk_exprs(handler.guard.as_mut_slice());
            visitor.visit_code(&mut handler.code);
        }
    }

    if let Some(proof) = &mut members.proof {
        each(visitor, proof.state.iter_mut().map(|var| &mut var.init));
        each(visitor, &mut proof.requires);
        each(visitor, proof.claims.iter_mut().map(|claim| &mut claim.code));
        proof.annotations.visit(visitor, |_| true);
    }
}
