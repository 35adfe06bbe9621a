//! The clauses of a check: properties and constraints.

use super::function::FunctionBuilder;
use super::inputs::Inputs;
use super::specification::Specification;
use super::{Lowering, Options};
use crate::hir::{self, ClaimKind, Code, Expr, ExprKind, PropertyRef};
use verdi_core::{self as core, Context, Expect, FuncId, PropertyKind, Span};
use verdi_diagnostics::{Diagnostic, codes};

mod liveness;

/// What comes out of a check besides its program. See [`super::LoweredCheck`].
#[derive(Default)]
pub(super) struct CheckDetails {
    pub(super) notes: Vec<String>,
    pub(super) refinements: Vec<super::Refinement>,
}

impl<'a> Lowering<'a> {
    /// Adds all that a check says about its system.
    pub(super) fn add_check(
        &mut self,
        check: &'a hir::Check,
        inputs: &Inputs,
        options: &Options,
    ) -> CheckDetails {
        let mut details = CheckDetails::default();
        if !inputs.assumed.is_empty() {
            details.notes.push(format!("these domains are assumed: {}", inputs.assumed.join(", ")));
        }
        self.properties(check, inputs, &mut details);
        self.constraint(check);
        self.bounds(check, options);
        self.core.symmetric.clone_from(&check.symmetric);
        details
    }

    /// Adds the properties that the claims name, or all of the system's if they name none.
    fn properties(&mut self, check: &'a hir::Check, inputs: &Inputs, details: &mut CheckDetails) {
        for claim in &check.claims {
            self.claim(check, claim, inputs, details);
        }
        self.linearizable_claim(check, inputs.callers());
        if !check.names_properties() {
            let members = self.members();
            for index in 0..members.properties.len() {
                self.property(&PropertyRef::Property(index as u32), Expect::Holds, check.span, details);
            }
            for index in 0..members.monitors.len() {
                self.property(&PropertyRef::Monitor(index as u32), Expect::Holds, check.span, details);
            }
        }
        if !self.core.properties.values().any(|property| property.kind == PropertyKind::NoFault) {
            self.built_in_property(PropertyKind::NoFault, Expect::Holds, check.span);
        }
    }

    /// `linearizable as M`, which `violates linearizable` can turn into a claim that it fails.
    fn linearizable_claim(&mut self, check: &'a hir::Check, callers: u32) {
        let named = |claim: &hir::Claim| match &claim.kind {
            ClaimKind::Holds(PropertyRef::Linearizable) => Some((Expect::Holds, claim.span)),
            ClaimKind::Violates(PropertyRef::Linearizable) => Some((Expect::Violates, claim.span)),
            _ => None,
        };
        let named = check.claims.iter().find_map(named);
        let mut machines = check.claims.iter().filter_map(|claim| match &claim.kind {
            ClaimKind::Linearizable(subject) => Some((subject, claim.span)),
            _ => None,
        });
        match (machines.next(), named) {
            (Some((subject, span)), named) => {
                let expect = named.map_or(Expect::Holds, |(expect, _)| expect);
                self.linearizable(subject, callers, expect, span);
            }
            (None, Some((_, span))) => {
                let report = Diagnostic::error(codes::V0729, span, "the check names no machine");
                self.diagnostics.push(report.note("add a clause such as `linearizable as Register`"));
            }
            (None, None) => {}
        }
        if let Some((_, span)) = machines.next() {
            let message = "operations can only be compared with one machine";
            self.diagnostics.push(Diagnostic::error(codes::V0729, span, message));
        }
    }

    fn claim(
        &mut self,
        check: &'a hir::Check,
        claim: &'a hir::Claim,
        inputs: &Inputs,
        details: &mut CheckDetails,
    ) {
        match &claim.kind {
            ClaimKind::Holds(property) => self.property(property, Expect::Holds, claim.span, details),
            ClaimKind::Violates(property) => self.property(property, Expect::Violates, claim.span, details),
            ClaimKind::Reaches(name, code) => {
                let parts = vec![self.property_part(name, code, &code.body)];
                self.add_property(name, claim.span, PropertyKind::Reach, Expect::Holds, parts);
            }
            ClaimKind::ReachesSettled(name, code) => {
                let parts = vec![self.property_part(name, code, &code.body)];
                self.add_property(name, claim.span, PropertyKind::SettledReach, Expect::Holds, parts);
            }
            ClaimKind::DeadlockFree => {
                self.built_in_property(PropertyKind::NoDeadlock, Expect::Holds, claim.span)
            }
            ClaimKind::Refines(subject, Some(network), expect, Some(mapping)) => {
                let specification = Specification { subject, network: *network, mapping };
                details.refinements.extend(self.specification(
                    check,
                    specification,
                    inputs,
                    (*expect, claim.span),
                ));
            }
            ClaimKind::Refines(subject, Some(network), expect, None) => {
                details.refinements.extend(self.refinement(check, subject, *network, (*expect, claim.span)));
            }
            // The type checker has reported that there is no such network.
            ClaimKind::Refines(_, None, ..) => {}
            // See `linearizable_claim`.
            ClaimKind::Linearizable(_) => {}
        }
    }

    pub(super) fn property(
        &mut self,
        property: &PropertyRef,
        expect: Expect,
        span: Span,
        details: &mut CheckDetails,
    ) {
        match property {
            PropertyRef::NoFault => self.built_in_property(PropertyKind::NoFault, expect, span),
            PropertyRef::DeadlockFree => self.built_in_property(PropertyKind::NoDeadlock, expect, span),
            PropertyRef::Linearizable => {}
            PropertyRef::Monitor(index) => self.claim_monitor(*index, expect),
            PropertyRef::Property(index) => {
                let property = &self.members().properties[*index as usize];
                match &property.kind {
                    hir::PropertyKind::Invariant { inductive, code } => {
                        if *inductive {
                            details.notes.push(format!(
                                "`{}` is checked in every reachable world; `verdic prove` shows whether it is inductive",
                                property.name
                            ));
                        }
                        self.invariant(property, PropertyKind::Invariant, code, expect);
                    }
                    hir::PropertyKind::Settled { code, .. } => {
                        self.invariant(property, PropertyKind::SettledInvariant, code, expect);
                    }
                    hir::PropertyKind::LeadsTo(binders, p, q) => {
                        self.liveness(property, (PropertyKind::LeadsTo, expect), binders, &[p, q]);
                    }
                    hir::PropertyKind::Eventually(often, binders, p) => {
                        self.liveness(property, (PropertyKind::Eventually(*often), expect), binders, &[p]);
                    }
                }
            }
        }
    }

    fn invariant(&mut self, property: &'a hir::Property, kind: PropertyKind, code: &'a Code, expect: Expect) {
        let mut parts = Vec::new();
        self.conjuncts(&property.name, code, &code.body, &mut parts);
        self.add_property(&property.name, property.span, kind, expect, parts);
    }

    /// Splits a conjunction, so that a report can point at the part that fails. A part that binds variables for those
    /// after it stays with them.
    fn conjuncts(&mut self, name: &str, code: &'a Code, expr: &'a Expr, parts: &mut Vec<core::PropertyPart>) {
        match &expr.kind {
            ExprKind::And(a, b) if !binds(a) => {
                self.conjuncts(name, code, a, parts);
                self.conjuncts(name, code, b, parts);
            }
            _ => {
                let part = self.property_part(name, code, expr);
                parts.push(part);
            }
        }
    }

    fn property_part(&mut self, name: &str, code: &'a Code, expr: &'a Expr) -> core::PropertyPart {
        let func = self.world_test(name, code, expr);
        core::PropertyPart { func, span: expr.span, bindings: None }
    }

    /// A World function `() -> bool` for an expression of some code.
    pub(super) fn world_test(&mut self, name: &str, code: &'a Code, expr: &'a Expr) -> FuncId {
        let bool = self.core.special.bool;
        let mut builder = FunctionBuilder::new(self, Context::World);
        builder.enter(code);
        let value = builder.expr(expr);
        builder.finish_with(name, expr.span, value, bool)
    }

    /// A World function for code of any type.
    pub(super) fn probe(&mut self, code: &'a Code) -> FuncId {
        let ty = self.ty(&code.body.ty);
        self.add_function("probe", Context::World, code, Some(ty))
    }

    fn built_in_property(&mut self, kind: PropertyKind, expect: Expect, span: Span) {
        let name = match kind {
            PropertyKind::NoFault => PropertyKind::NO_FAULT,
            _ => PropertyKind::DEADLOCK_FREE,
        };
        self.add_property(name, span, kind, expect, Vec::new());
    }

    pub(super) fn add_property(
        &mut self,
        name: &str,
        span: Span,
        kind: PropertyKind,
        expect: Expect,
        parts: Vec<core::PropertyPart>,
    ) -> core::PropertyId {
        self.core.properties.push(core::Property { name: name.into(), span, kind, expect, parts })
    }

    fn constraint(&mut self, check: &'a hir::Check) {
        if check.constraints.is_empty() {
            return;
        }
        let builder = FunctionBuilder::new(self, Context::World);
        let func = builder.finish_test("constraint", check.span, |builder, fails| {
            for constraint in &check.constraints {
                builder.enter(constraint);
                builder.condition(&constraint.body, fails);
            }
        });
        self.core.constraint = Some(func);
    }
}

/// Whether a condition binds variables for the conditions after it.
fn binds(expr: &Expr) -> bool {
    match &expr.kind {
        ExprKind::Is(..) => true,
        ExprKind::And(a, b) => binds(a) || binds(b),
        _ => false,
    }
}
