//! `linearizable as M`. Inputs and outputs of the system are those of the machine with the same names and fields.

use super::{Lowering, lower_machine};
use crate::hir::{Subject, Variant};
use smol_str::SmolStr;
use verdi_core::{self as core, Expect, ObserverKind, Program, PropertyKind, Span, Ty, TyId};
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
        for (what, list) in [("input", &inputs), ("output", &outputs)] {
            if list.iter().all(Option::is_none) {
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

    /// For each constructor of the system, the machine's of the same name. Reports those whose fields differ.
    fn match_variants(
        &mut self,
        machine: &Program,
        (ours, theirs): (TyId, TyId),
        (own, others): (&[Variant], &[Variant]),
        span: Span,
    ) -> Vec<Option<u32>> {
        // A system that replicates the machine has its inputs first. Then an input inside a field is also one of the
        // machine.
        let replicates =
            others.iter().zip(own).filter(|(other, own)| other.name == own.name).count() == others.len();
        let equal = replicates.then_some((ours, theirs));
        let mut matched = Vec::with_capacity(own.len());
        for (at, variant) in own.iter().enumerate() {
            let found = others.iter().position(|other| other.name == variant.name);
            if let Some(other) = found {
                let fields = |program: &Program, ty, at: usize| -> Vec<TyId> {
                    let data = program.types.as_data(ty);
                    data.map(|(_, data)| data.ctors[at].fields.iter().map(|(_, ty)| *ty).collect())
                        .unwrap_or_default()
                };
                let (a, b) = (fields(&self.core, ours, at), fields(machine, theirs, other));
                let mut known = equal.into_iter().collect();
                let same = a.len() == b.len()
                    && a.iter().zip(&b).all(|(a, b)| same((&self.core, *a), (machine, *b), &mut known));
                if !same {
                    let message = format!("`{}` has different fields in the machine", variant.name);
                    self.diagnostics.push(
                        Diagnostic::error(codes::V0729, span, message)
                            .also(variant.span, "in the system")
                            .also(others[other].span, "in the machine"),
                    );
                }
            }
            matched.push(found.map(|other| other as u32));
        }
        matched
    }
}

/// Whether types of two programs have the same values. Types with nodes never do. `known` are pairs that are assumed
/// to be equal, for recursive types.
fn same((ours, a): (&Program, TyId), (theirs, b): (&Program, TyId), known: &mut Vec<(TyId, TyId)>) -> bool {
    if known.contains(&(a, b)) {
        return true;
    }
    known.push((a, b));
    let mut same = |a: TyId, b: TyId| same((ours, a), (theirs, b), known);
    match (ours.types.get(a), theirs.types.get(b)) {
        (Ty::Bool, Ty::Bool) | (Ty::Int, Ty::Int) | (Ty::Str, Ty::Str) | (Ty::Caller, Ty::Caller) => true,
        (Ty::List(a), Ty::List(b)) | (Ty::Set(a), Ty::Set(b)) => same(*a, *b),
        (Ty::Map(a, x), Ty::Map(b, y)) => same(*a, *b) && same(*x, *y),
        (Ty::Data(a), Ty::Data(b)) => {
            let (a, b) = (&ours.types.data(*a).ctors, &theirs.types.data(*b).ctors);
            a.len() == b.len()
                && a.iter().zip(b).all(|(a, b)| {
                    let fields = a.fields.iter().zip(&b.fields);
                    a.name == b.name
                        && a.fields.len() == b.fields.len()
                        && fields.into_iter().all(|((_, a), (_, b))| same(*a, *b))
                })
        }
        _ => false,
    }
}
