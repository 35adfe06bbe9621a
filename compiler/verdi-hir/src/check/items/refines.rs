//! `refines S under n`, and the mapping `by { … }` from a design to its specification.

use super::checks::CheckScope;
use crate::check::Checker;
use crate::check::body::infer::subst;
use crate::check::body::summaries::BodyId;
use crate::check::body::{BodyChecker, Context};
use crate::check::resolve::owner::Owner;
use crate::check::resolve::suggest::{did_you_mean, listed};
use crate::hir::{
    Check, ClaimKind, Code, Expect, FieldId, KindId, Program, StateMapping, Subject, SystemId, Ty, TyParamId,
};
use smol_str::{SmolStr, format_smolstr};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, ClauseKind, RefinementLine};

/// The only setting of a mapping.
const STEPS: &str = "steps";

/// The system that a design is compared with.
struct Specification {
    system: SystemId,
    ty_args: Vec<(TyParamId, Ty)>,
    /// Its name in the claim, by which the mapping qualifies its nodes and constructors.
    name: SmolStr,
}

impl<'a> Checker<'a> {
    pub(crate) fn refines(
        &mut self,
        scope: &CheckScope,
        span: Span,
        (subject, network, expect): (&'a ast::Expr, &'a ast::NetworkUse, Expect),
        lines: Option<&'a [RefinementLine]>,
    ) -> ClaimKind {
        let subject = self.subject(scope.module, Owner::Module, subject);
        let network = self.used_network(scope.module, Owner::Module, network);

        if lines.is_none() && scope.system.is_some_and(|id| self.program.systems[id].transformed.is_none()) {
            let report = Diagnostic::error(codes::V0515, span, "this `refines` needs a mapping");
            let note = "only a transformer has its own: add `by { Kind.field = … }` for each field of the other system";
            self.report(report.note(note));
        }
        if let Some(clocks) = &scope.clocks {
            let report =
                Diagnostic::error(codes::V0526, span, "a refinement cannot be checked with `clocks`");
            self.report(
                report
                    .also(clocks.span, "time passes here")
                    .note("check the properties of the transformed system"),
            );
        }

        let mapping = lines.map(|lines| {
            let specification = self.specification(&subject).filter(|_| scope.system.is_some());
            let specification = specification.filter(|it| self.can_be_specification(it.system, span));
            specification.map(|it| self.state_mapping(scope, &it, span, lines)).unwrap_or_default()
        });
        ClaimKind::Refines(subject, network, expect, mapping)
    }

    /// `None` if the subject has an error.
    fn specification(&mut self, subject: &Subject) -> Option<Specification> {
        let (system, tys) = self.bottom(subject)?;
        let declared = &self.program.systems[system];
        let written = if let Subject::System(id, ..) = subject { *id } else { system };
        let ty_args = declared.type_params.iter().copied().zip(tys).collect();
        Some(Specification { system, ty_args, name: self.program.systems[written].name.clone() })
    }

    /// Reports a system that has state which a mapping cannot give.
    fn can_be_specification(&mut self, system: SystemId, span: Span) -> bool {
        let system = &self.program.systems[system];
        let members = system.written.as_deref().map_or(&system.members, |it| &it.members);
        let mut bodies = members.kinds.values().flat_map(|kind| {
            kind.handlers.iter().map(|it| &it.code.body).chain(kind.procs.values().map(|it| &it.code.body))
        });

        let what = if system.transformed.is_some() {
            "is transformed"
        } else if !members.calls.is_empty() || bodies.any(crate::waits::waits) || system.written.is_some() {
            "has calls or waits"
        } else if !members.timers.is_empty() {
            "has timers"
        } else {
            return true;
        };
        let message = format!("`{}` {what}, so it cannot be a specification", system.name);
        let note = "let each action of a specification be an input that the design does not have";
        self.report(Diagnostic::error(codes::V0533, span, message).note(note));
        false
    }

    fn state_mapping(
        &mut self,
        scope: &CheckScope,
        specification: &Specification,
        span: Span,
        lines: &'a [RefinementLine],
    ) -> StateMapping {
        let mut mapping = StateMapping::default();
        let mut given: Vec<(KindId, FieldId, Span)> = Vec::new();
        let mut is_complete = true;
        for line in lines {
            match line {
                RefinementLine::Field { kind, index, field, value } => {
                    let Some((kind, id)) = self.mapped_field(specification, kind, index.as_ref(), field)
                    else {
                        is_complete = false;
                        continue;
                    };
                    if let Some((.., first)) = given.iter().find(|it| (it.0, it.1) == (kind, id)) {
                        let report =
                            Diagnostic::error(codes::V0533, field.span, "this field is mapped twice");
                        self.report(report.also(*first, "first mapped here"));
                    }
                    given.push((kind, id, field.span));
                    let code = self.mapped_value(scope, specification, (kind, id), index.as_ref(), value);
                    mapping.fields.push((kind, id, code));
                }
                RefinementLine::Setting(name, value) if name.text == STEPS && mapping.steps.is_none() => {
                    mapping.steps =
                        Some(self.const_code(scope.constant(), value, &Ty::Int, "the number of steps"));
                }
                RefinementLine::Setting(name, _) => {
                    let message =
                        format!("a mapping has lines such as `Kind.field = …`, and one `{STEPS} = …`");
                    self.report(Diagnostic::error(codes::V0533, name.span, message));
                    is_complete = false;
                }
                RefinementLine::Error => is_complete = false,
            }
        }

        if is_complete {
            self.unmapped_fields(specification, &mapping, span);
        }
        mapping
    }

    /// The field on the left side of a line. `None` after an error.
    fn mapped_field(
        &mut self,
        specification: &Specification,
        kind: &ast::Name,
        index: Option<&ast::Name>,
        field: &ast::Name,
    ) -> Option<(KindId, FieldId)> {
        let kinds = self.program.systems[specification.system].members.kinds.clone();
        let Some((id, declared)) = kinds.iter().find(|(_, it)| it.name == kind.text) else {
            let message = format!("`{}` has no kind of node `{}`", specification.name, kind.text);
            let report = Diagnostic::error(codes::V0533, kind.span, message);
            self.report(did_you_mean(
                report,
                kind.span,
                &kind.text,
                kinds.values().map(|it| it.name.as_str()),
            ));
            return None;
        };
        self.refer(kind.span, declared.span);
        if declared.count.is_some() != index.is_some() {
            let (has, wanted) = if index.is_some() { ("one node", "") } else { ("several nodes", "[i]") };
            let message = format!("`{0}` has {has}: write `{0}{wanted}.{1}`", kind.text, field.text);
            self.report(Diagnostic::error(codes::V0533, kind.span, message));
            return None;
        }

        let Some((at, found)) = declared.fields.iter().find(|(_, it)| it.name == field.text) else {
            let message =
                format!("`{}` of `{}` has no field `{}`", kind.text, specification.name, field.text);
            let report = Diagnostic::error(codes::V0533, field.span, message);
            let names = declared.fields.values().map(|it| it.name.as_str());
            self.report(did_you_mean(report, field.span, &field.text, names));
            return None;
        };
        self.refer(field.span, found.span);
        self.used.fields.insert((Owner::System(specification.system), id, at.as_u32()));
        if differs_between_systems(&self.program, &subst(&found.ty, &specification.ty_args)) {
            let message = format!("the type of `{}` means something else in the design", field.text);
            let note =
                "instead of `Node`, name a kind of the specification; it cannot keep messages or inputs";
            self.report(
                Diagnostic::error(codes::V0533, field.span, message)
                    .also(found.span, "declared here")
                    .note(note),
            );
            return None;
        }
        Some((id, at))
    }

    /// The right side of a line; see [`StateMapping::fields`].
    fn mapped_value(
        &mut self,
        scope: &CheckScope,
        Specification { system, ty_args, name }: &Specification,
        (kind, field): (KindId, FieldId),
        index: Option<&ast::Name>,
        value: &ast::Expr,
    ) -> Code {
        let kinds = self.program.systems[*system].members.kinds.clone();
        let mut env = scope.world();
        env.specification = Some((name.clone(), *system));
        let id = env.network.map_or(BodyId::Other(Context::World.class()), BodyId::CheckCode);
        let mut body = BodyChecker::new(self, env);

        let (index, index_span) = index.map_or(("_".into(), value.span), |it| (it.text.clone(), it.span));
        let mut params = vec![body.declare_param(&index, index_span, Ty::Int)];
        for (id, declared) in &kinds {
            let node = Ty::Kind(*system, id);
            let ty = if declared.count.is_some() { Ty::List(Box::new(node)) } else { node };
            params.push(body.declare_param(&format_smolstr!("{name}.{}", declared.name), value.span, ty));
        }
        params.iter().for_each(|param| body.info[*param].exempt = true);

        let declared = &kinds[kind].fields[field];
        let what = format_args!("the value of `{}`", declared.name);
        let expr = body.check(value, &subst(&declared.ty, ty_args), what);
        body.finish(id, params, expr)
    }

    fn unmapped_fields(&mut self, specification: &Specification, mapping: &StateMapping, span: Span) {
        let mut missing = Vec::new();
        for (id, kind) in &self.program.systems[specification.system].members.kinds {
            let index = if kind.count.is_some() { "[i]" } else { "" };
            for (at, field) in &kind.fields {
                if mapping.fields.iter().all(|it| (it.0, it.1) != (id, at)) {
                    missing.push(format!("{}{index}.{}", kind.name, field.name));
                }
            }
        }

        if let Some(first) = missing.first() {
            let message = format!("the mapping lacks {}", listed(missing.iter().map(String::as_str)));
            let note = format!("give every field of `{}` a value, as in `{first} = …`", specification.name);
            self.report(Diagnostic::error(codes::V0533, span, message).note(note));
        }
    }

    /// Whether a clause is a `domain` for an input that the design lacks, in a check with a mapping.
    pub(crate) fn may_be_of_specification(
        &self,
        scope: &CheckScope,
        clauses: &[&ast::Clause],
        clause: &ast::Clause,
    ) -> bool {
        let ClauseKind::Domain(input, ..) = &clause.kind else { return false };
        clauses.iter().any(|it| matches!(it.kind, ClauseKind::Refines { mapping: Some(_), .. }))
            && scope.system.is_some_and(|design| !has_input(&self.program, design, input))
    }

    /// Adds a `domain` to each mapping whose specification has its input. Returns whether there is one.
    pub(crate) fn specification_domain(
        &mut self,
        scope: &CheckScope,
        check: &mut Check,
        clause: &ast::Clause,
    ) -> bool {
        let ClauseKind::Domain(input, field, values) = &clause.kind else { return false };
        let mut is_found = false;
        for claim in &mut check.claims {
            if let ClaimKind::Refines(subject, _, _, Some(mapping)) = &mut claim.kind
                && let Some(Specification { system, ty_args, .. }) = self.specification(subject)
                && has_input(&self.program, system, input)
            {
                is_found = true;
                mapping.domains.extend(self.domain_of_system(
                    scope,
                    (system, &ty_args),
                    clause.span,
                    (input, field),
                    values,
                ));
            }
        }
        is_found
    }
}

fn has_input(program: &Program, system: SystemId, name: &ast::Name) -> bool {
    program.systems[system].members.inputs.iter().any(|input| input.name == name.text)
}

/// Whether a type has values that only make sense within one system, although it does not name that system.
pub(crate) fn differs_between_systems(program: &Program, ty: &Ty) -> bool {
    let mut open = vec![ty];
    let mut seen = Vec::new();
    while let Some(ty) = open.pop() {
        match ty {
            Ty::Node
            | Ty::Message
            | Ty::Packet
            | Ty::Input
            | Ty::Output
            | Ty::Timer
            | Ty::Event
            | Ty::Invocation => {
                return true;
            }
            Ty::Data(id, _) if !seen.contains(id) => {
                seen.push(*id);
                open.extend(program.types[*id].ctors.iter().flat_map(|ctor| &ctor.fields).map(|(_, ty)| ty));
            }
            _ => {}
        }
        open.extend(ty.parts());
    }
    false
}
