//! `linearizable as M`. Inputs and outputs of the system are those of the machine with the same names and fields.

use super::conversion::{Common, match_events};
use super::{Lowering, lower_machine};
use crate::hir::{Subject, Variant};
use smol_str::SmolStr;
use verdi_core::{self as core, Conversion, Expect, ObserverKind, Program, PropertyKind, Span, TyId};
use verdi_diagnostics::{Diagnostic, codes};

/// The name of the property.
pub(super) const NAME: &str = "linearizable";

/// The most callers. The number of orders of concurrent operations grows with their factorial.
const CALLERS_MAX: usize = 8;

impl<'a> Lowering<'a> {
    /// Adds the observer of operations, and its property.
    pub(super) fn linearizable(&mut self, subject: &'a Subject, callers: u32, expect: Expect, span: Span) {
        if callers as usize > CALLERS_MAX {
            let message = format!("the operations of {callers} clients have too many orders");
            let report = Diagnostic::error(codes::V0721, span, message);
            self.diagnostics.push(report.note(format!("at most {CALLERS_MAX} clients can be checked")));
            return;
        }
        let system = crate::elaborate::resolve(self.hir, subject).map(|(system, _)| system);
        let name: SmolStr = system.map_or_else(|| "?".into(), |system| self.hir.systems[system].name.clone());
        let machine = match lower_machine(self.hir, subject, &name, span, self.evaluate) {
            Ok(machine) => machine,
            Err(diagnostics) => return self.diagnostics.extend(diagnostics),
        };
        let (members, own) = (system.map(|system| &self.hir.systems[system].members), self.members());
        let Some(members) = members else { return };
        let special = (self.core.special, machine.special);
        let tys = (special.0.input, special.1.input);
        let inputs = self.match_variants(&machine, tys, (&own.inputs, &members.inputs), span);
        let tys = (special.0.output, special.1.output);
        let outputs = self.match_variants(&machine, tys, (&own.outputs, &members.outputs), span);
        let sides = [("input", &own.inputs, &members.inputs), ("output", &own.outputs, &members.outputs)];
        for (what, own, others) in sides {
            if own.iter().all(|variant| others.iter().all(|other| other.name != variant.name)) {
                let message = format!("the system has no {what} in common with `{name}`");
                let report = Diagnostic::error(codes::V0729, span, message);
                self.diagnostics.push(report.note(format!("{what}s are matched by their names and fields")));
            }
        }
        let property = self.add_property(NAME, span, PropertyKind::Invariant, expect, Vec::new());
        let specification = core::Specification { machine: machine.into(), inputs, outputs };
        let kind = ObserverKind::Linearizable(specification);
        self.core.observers.push(core::Observer { name: NAME.into(), span, property, kind });
    }

    /// Matches each constructor of the system with the machine's of the same name. Reports those whose fields
    /// differ.
    fn match_variants(
        &mut self,
        machine: &Program,
        (ours, theirs): (TyId, TyId),
        (own, others): (&[Variant], &[Variant]),
        span: Span,
    ) -> Conversion {
        // A system that replicates the machine has its inputs first.
        let replicates =
            others.iter().zip(own).filter(|(other, own)| other.name == own.name).count() == others.len();
        let common = Common { nested_events: replicates, ..Common::default() };
        let (conversion, mismatches) = match_events((&self.core, ours), (machine, theirs), common);

        for mismatch in mismatches {
            let variant = &own[mismatch.own];
            let message = format!("`{}` has different fields in the machine", variant.name);
            self.diagnostics.push(
                Diagnostic::error(codes::V0729, span, message)
                    .also(variant.span, "in the system")
                    .also(others[mismatch.theirs].span, "in the machine")
                    .note("give its fields the same names and types in both"),
            );
        }
        conversion
    }
}
