//! `refines S under A by { … }`. The specification becomes a program of its own, and each line of the mapping
//! a function of the design.

use super::Lowering;
use super::conversion::{Common, Mismatch, match_events};
use super::inputs::Inputs;
use super::refine::Refinement;
use crate::check::differs_between_systems;
use crate::elaborate::resolve;
use crate::hir::{self, StateMapping, Subject, Variant};
use rustc_hash::FxHashMap;
use verdi_core::{
    self as core, Conversion, Expect, FieldMapping, MappingSource, RefinementMapping, Span, TyId, Value,
};
use verdi_diagnostics::{Diagnostic, codes};

/// The most steps of the specification that `steps` may allow. The search for them grows exponentially.
const STEPS_MAX: u64 = 16;

/// What a claim compares the design with.
#[derive(Clone, Copy)]
pub(super) struct Specification<'a> {
    pub(super) subject: &'a Subject,
    pub(super) network: hir::NetworkId,
    pub(super) mapping: &'a StateMapping,
}

impl<'a> Lowering<'a> {
    /// Lowers the claim that the system, which has some inputs, refines a specification.
    pub(super) fn specification(
        &mut self,
        check: &'a hir::Check,
        Specification { subject, network, mapping }: Specification<'a>,
        inputs: &Inputs,
        (expect, span): (Expect, Span),
    ) -> Option<Refinement> {
        let system = &self.hir.systems[resolve(self.hir, subject)?.0];
        let lowered = Lowering::new(self.hir, subject, &system.name, self.evaluate);
        let mut lowered = lowered.map_err(|errors| self.diagnostics.extend(errors)).ok()?;
        lowered.define_surroundings(network, &[]);

        let shared_inputs =
            self.shared_variants(&lowered, |it| (&it.members().inputs, it.core.special.input), span);
        let shared_outputs =
            self.shared_variants(&lowered, |it| (&it.members().outputs, it.core.special.output), span);
        let values = self.specification_inputs(check, (&mut lowered, mapping), &shared_inputs, inputs);
        lowered.define_kinds(&Inputs::new(values, inputs.callers()));
        lowered.define_start();
        let program = lowered.finish().map_err(|errors| self.diagnostics.extend(errors)).ok()?;

        let vars = self.shared_vars(network);
        self.refuse_vars_of_nodes(&program, (network, &vars), span);
        let steps =
            mapping.steps.as_ref().map(|code| self.constant_count(code, "the number of steps", STEPS_MAX));
        let fields = FieldMapping {
            fields: mapping
                .fields
                .iter()
                .map(|(kind, field, code)| ((*kind, *field), self.probe(code)))
                .collect(),
            nodes: program.kinds.values().map(nodes_of).collect(),
            inputs: shared_inputs,
            outputs: shared_outputs,
            steps: steps.unwrap_or(Some(1))? as usize,
        };

        let mapping = RefinementMapping { vars, source: MappingSource::Fields(fields) };
        let network = self.hir.networks[network].name.clone();
        Some(Refinement { span, expect, subject: program, network, with_invariants: None, mapping })
    }

    /// Matches the inputs or outputs that have the same name in both systems. `side` selects which.
    fn shared_variants(
        &mut self,
        specification: &Self,
        side: fn(&Self) -> (&'a [Variant], TyId),
        span: Span,
    ) -> Conversion {
        let (own, own_ty) = side(self);
        let (theirs, their_ty) = side(specification);
        let common = Common { nodes: self.system == specification.system, ..Common::default() };
        let (conversion, mut mismatches) =
            match_events((&self.core, own_ty), (&specification.core, their_ty), common);

        for (at, tag) in conversion.tags().enumerate() {
            let mut types = own[at].fields.iter().map(|(_, ty)| super::substitute(ty, &self.ty_args));
            if let Some(tag) = tag
                && types.any(|ty| differs_between_systems(self.hir, &ty))
            {
                mismatches.push(Mismatch { own: at, theirs: tag as usize });
            }
        }
        for mismatch in mismatches {
            let variant = &own[mismatch.own];
            let message =
                format!("the fields of `{}` differ between the design and its specification", variant.name);
            let report = Diagnostic::error(codes::V0533, span, message).also(variant.span, "in the design");
            let note = "a shared input or output has fields of the same names and types in both, and no nodes; \
                        rename one that is not shared";
            self.diagnostics
                .push(report.also(theirs[mismatch.theirs].span, "in the specification").note(note));
        }
        conversion
    }

    /// The values of each input of the specification. A shared one has those of the design.
    fn specification_inputs(
        &mut self,
        check: &hir::Check,
        (specification, mapping): (&mut Self, &'a StateMapping),
        shared: &Conversion,
        inputs: &Inputs,
    ) -> Vec<Vec<Value>> {
        let mut domains = FxHashMap::default();
        for domain in &mapping.domains {
            domains.insert((domain.input, domain.field), self.domain(domain).unwrap_or_default());
        }

        let mut values = Vec::new();
        for input in 0..specification.members().inputs.len() as u32 {
            values.push(match shared.tags().position(|theirs| theirs == Some(input)) {
                Some(own) => inputs.of(own as u32).iter().filter_map(|value| shared.apply(value)).collect(),
                None => specification.input_values(check, input, &domains, false),
            });
        }
        values
    }

    /// Reports a variable of both networks that holds nodes, unless both systems have the same nodes.
    fn refuse_vars_of_nodes(
        &mut self,
        specification: &core::Program,
        (network, shared): (hir::NetworkId, &[Option<u32>]),
        span: Span,
    ) {
        if self.same_nodes(specification) && specification.nodes.len() == self.core.nodes.len() {
            return;
        }
        let mut vars = self.hir.networks[network].vars.iter().zip(shared);
        if let Some((var, _)) =
            vars.find(|(var, own)| own.is_some() && differs_between_systems(self.hir, &var.ty))
        {
            let message =
                format!("both networks have the variable `{}`, but the systems have other nodes", var.name);
            let note = "check the specification under a network without it, such as `async`";
            self.diagnostics.push(Diagnostic::error(codes::V0533, span, message).note(note));
        }
    }
}

/// The only node of a kind, or the list of its nodes.
fn nodes_of(kind: &core::Kind) -> Value {
    let mut nodes = kind.nodes.iter().map(|node| Value::Node(node.as_u32()));
    if kind.single
        && let Some(only) = nodes.next()
    {
        only
    } else {
        Value::list(nodes.collect())
    }
}
