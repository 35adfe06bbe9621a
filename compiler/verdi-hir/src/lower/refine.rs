//! `refines S under A`. The subject of a transformed system becomes a program of its own, to which worlds are lifted.

use super::Lowering;
use super::claims::CheckDetails;
use crate::elaborate::resolve;
use crate::hir::{self, ClaimKind, PropertyRef, Subject};
use smol_str::SmolStr;
use verdi_core::{self as core, Expect, Lift, MappingSource, RefinementMapping, Span};
use verdi_diagnostics::{Diagnostic, codes};

/// A claim that a system refines another: its subject, or its specification.
#[derive(Clone, Debug)]
pub struct Refinement {
    /// The source of the claim.
    pub span: Span,
    /// Whether the claim is that it holds or fails.
    pub expect: Expect,
    /// The subject under its network, without bounds.
    pub subject: core::Program,
    /// The name of the network.
    pub network: SmolStr,
    /// The subject with the invariants that the check claims of the lifted worlds, named as there. They hold of the
    /// lifted worlds if they hold in all worlds of the subject. `None` if there are none.
    pub with_invariants: Option<core::Program>,
    /// How worlds are mapped to it.
    pub mapping: RefinementMapping,
}

impl<'a> Lowering<'a> {
    /// Lowers the claim that the system refines `subject` under `network`.
    pub(super) fn refinement(
        &mut self,
        check: &'a hir::Check,
        subject: &'a Subject,
        network: hir::NetworkId,
        (expect, span): (Expect, Span),
    ) -> Option<Refinement> {
        let system = &self.hir.systems[self.system];
        let (transformer, inner) = system.transformed?;
        let transformer = &self.hir.transformers[transformer];
        let Some(lifting) = &system.lifting else {
            let message = format!(
                "`{}` does not define which worlds of its subject its own worlds correspond to",
                transformer.name
            );
            let note = "a transformer needs a `lift` to refine its subject";
            self.diagnostics.push(Diagnostic::error(codes::V0728, span, message).note(note));
            return None;
        };
        let name = self.hir.systems[inner].name.clone();
        if resolve(self.hir, subject).is_none_or(|(of, _)| of != inner) {
            let message = format!("`{}` can only refine `{name}`, which it transforms", system.name);
            let note = "a refinement covers one layer: with several layers, check that each refines the next";
            self.diagnostics.push(Diagnostic::error(codes::V0728, span, message).note(note));
            return None;
        }
        let state = self.fn_instance(lifting.state, Vec::new());
        let packets = self.fn_instance(lifting.packets, Vec::new());
        let invariants = match (expect, transformer.machine) {
            (Expect::Holds, false) => self.claimed_invariants(check, transformer.members.properties.len()),
            _ => Vec::new(),
        };
        let program = self.lower_subject(check, subject, network, span, &[])?;
        let with_invariants = match invariants.is_empty() {
            true => None,
            false => {
                let errors = self.diagnostics.len();
                let program = self.lower_subject(check, subject, network, span, &invariants);
                // An invariant may read a variable that the subject's network does not have. Then it is checked only
                // in the lifted worlds.
                self.diagnostics.truncate(errors);
                program
            }
        };
        if !transformer.machine && !self.same_nodes(&program) {
            let message = format!("the nodes of `{name}` must be the first nodes of `{}`", system.name);
            let note = "declare the `node for` of the transformer before its other kinds of nodes";
            self.diagnostics.push(Diagnostic::error(codes::V0728, span, message).note(note));
            return None;
        }
        let members = &self.hir.systems[inner].members;
        let lift = Lift {
            state,
            packets,
            timers: lifting.timers.clone(),
            inputs: members.inputs.len() as u32,
            outputs: members.outputs.len() as u32,
            machine: transformer.machine,
            keeps_states: transformer.lifts_inner_state(),
            handlers: self.inner_handler_functions(1).collect(),
        };
        let mapping =
            RefinementMapping { vars: self.shared_vars(network), source: MappingSource::Lift(lift) };
        let network = self.hir.networks[network].name.clone();
        Some(Refinement { span, expect, subject: program, network, with_invariants, mapping })
    }

    /// See [`RefinementMapping::vars`].
    pub(super) fn shared_vars(&self, network: hir::NetworkId) -> Vec<Option<u32>> {
        let [own, theirs] = [self.network, network].map(|id| &self.hir.networks[id].vars);
        let position =
            |var: &hir::NetVar| own.iter().position(|own| own.name == var.name && own.ty == var.ty);
        theirs.iter().map(|var| position(var).map(|at| at as u32)).collect()
    }

    /// Lowers the subject under its network, without bounds. `properties` are positions of properties, and new names
    /// for them.
    fn lower_subject(
        &mut self,
        check: &'a hir::Check,
        subject: &'a Subject,
        network: hir::NetworkId,
        span: Span,
        properties: &[(u32, SmolStr)],
    ) -> Option<core::Program> {
        let inner = self.hir.systems[self.system].transformed?.1;
        let name = self.hir.systems[inner].name.clone();
        let mut lowered = match Lowering::new(self.hir, subject, &name, self.evaluate) {
            Ok(lowered) => lowered,
            Err(diagnostics) => {
                self.diagnostics.extend(diagnostics);
                return None;
            }
        };
        // A lifted node has only the fields that the transformer can see.
        lowered.ignores_downtime = true;
        lowered.define_surroundings(network, &[]);
        let theirs = lowered.params.iter().map(|id| &lowered.core.consts[*id].value);
        let ours = self.params.iter().map(|id| &self.core.consts[*id].value);
        if theirs.zip(ours).any(|(theirs, ours)| theirs != ours) {
            let message = format!("this `{name}` has different arguments from the one that is transformed");
            self.diagnostics.push(Diagnostic::error(codes::V0728, span, message));
            return None;
        }
        lowered.replaced_bounds.clone_from(&self.replaced_bounds);
        let inputs = lowered.check_inputs(check);
        lowered.define_kinds(&inputs);
        for (property, name) in properties {
            lowered.property(
                &PropertyRef::Property(*property),
                Expect::Holds,
                span,
                &mut CheckDetails::default(),
            );
            if let Some((_, lowered)) = lowered.core.properties.iter_mut().next_back() {
                lowered.name = name.clone();
            }
        }
        lowered.finish().map_err(|diagnostics| self.diagnostics.extend(diagnostics)).ok()
    }

    /// The subject's invariants that the check claims of the lifted worlds: their positions in the subject, and their
    /// names in the transformed system. There, the `own` properties of the transformer come before them.
    fn claimed_invariants(&self, check: &hir::Check, own: usize) -> Vec<(u32, SmolStr)> {
        let named = |claim: &hir::Claim| matches!(claim.kind, ClaimKind::Holds(_) | ClaimKind::Violates(_));
        let names_none = !check.claims.iter().any(named);
        let claimed = |at: usize| {
            let claims = |claim: &hir::Claim| matches!(&claim.kind, ClaimKind::Holds(PropertyRef::Property(of)) if *of as usize == at);
            names_none || check.claims.iter().any(claims)
        };
        let lifted = self.members().properties.iter().enumerate().skip(own).filter(|(at, property)| {
            claimed(*at) && matches!(property.kind, hir::PropertyKind::Invariant { .. })
        });
        lifted.map(|(at, property)| ((at - own) as u32, property.name.clone())).collect()
    }

    /// Whether the nodes of the subject are the first of the system.
    pub(super) fn same_nodes(&self, subject: &core::Program) -> bool {
        subject
            .nodes
            .iter()
            .all(|(id, node)| self.core.nodes.get(id).is_some_and(|own| own.name == node.name))
    }
}
