//! The clause `domain`, and the fields of inputs that need one.

use super::checks::CheckScope;
use crate::check::Checker;
use crate::check::body::infer::subst;
use crate::check::resolve::suggest::did_you_mean;
use crate::hir::{Bound, Check, CheckOrigin, Code, Domain, ExprKind, Rule, SystemId, Ty, TyParamId};
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, ClauseKind};

impl<'a> Checker<'a> {
    pub(crate) fn domain_clause(
        &mut self,
        scope: &CheckScope,
        span: Span,
        input: &ast::Name,
        field: &ast::Name,
        values: &ast::Expr,
    ) -> Option<Domain> {
        self.domain_of_system(scope, (scope.system?, &scope.ty_args), span, (input, field), values)
    }

    /// A `domain` for an input of any system with its type arguments. The values are those of a check's
    /// scope.
    pub(crate) fn domain_of_system(
        &mut self,
        scope: &CheckScope,
        (id, ty_args): (SystemId, &[(TyParamId, Ty)]),
        span: Span,
        (input, field): (&ast::Name, &ast::Name),
        values: &ast::Expr,
    ) -> Option<Domain> {
        self.offer_domains(id, input, field);
        let at = self.input_named(id, input)? as usize;
        let inputs = &self.program.systems[id].members.inputs;
        let fields = &inputs[at].fields;
        let Some(field_at) = fields.iter().position(|(name, _)| *name == field.text) else {
            let names: Vec<SmolStr> = fields.iter().map(|(name, _)| name.clone()).collect();
            let message = format!("the input `{}` has no field `{}`", input.text, field.text);
            let report = Diagnostic::error(codes::V0505, field.span, message);
            self.report(did_you_mean(report, field.span, &field.text, names.iter().map(SmolStr::as_str)));
            return None;
        };
        let (ty, declaration) = (subst(&fields[field_at].1, ty_args), inputs[at].span);
        self.refer_to_label(field.span, declaration, &field.text);
        let code = self.domain_values(scope, values, &ty)?;
        Some(Domain { input: at as u32, field: field_at as u32, values: code, span })
    }

    /// A list or set of a field's type.
    fn domain_values(&mut self, scope: &CheckScope, values: &ast::Expr, ty: &Ty) -> Option<Code> {
        let before = self.diagnostics.len();
        let list = Ty::List(Box::new(ty.clone()));
        let set = Ty::Set(Box::new(ty.clone()));
        let code = self.const_code(scope.constant(), values, &list, "the values of a domain");
        let Ty::Set(_) = code.body.ty else { return Some(code) };
        self.diagnostics.truncate(before);
        Some(self.const_code(scope.constant(), values, &set, "the values of a domain"))
    }

    /// Reports inputs that need a domain: those with a field of a type with too many values. If another field has an
    /// empty domain there are no such inputs, and none is needed. A check that is not as written assumes values instead.
    pub(crate) fn missing_domains(
        &mut self,
        scope: &CheckScope,
        check: &mut Check,
        decl: &'a ast::CheckDecl,
        clauses: &[&ast::Clause],
    ) {
        let Some(id) = scope.system else { return };
        if check.clients.as_ref().is_some_and(is_zero) {
            return;
        }
        let rules = scope.network.iter().flat_map(|network| &self.program.networks[*network].rules);
        let draw_inputs = rules.filter(|rule| rule.binders.iter().any(|(_, ty)| *ty == Ty::Invocation));
        let happens = |input: u32| {
            let forbids = |bound: &&Bound| bound.counts_input(input) && is_zero(&bound.limit);
            let is_allowed =
                |rule: &Rule| !check.bounds.iter().filter(forbids).any(|it| it.rule == rule.name);
            !check.leaves_out(input) && draw_inputs.clone().any(is_allowed)
        };
        let mut found = Vec::new();
        for (at, input) in self.program.systems[id].members.inputs.iter().enumerate() {
            if !happens(at as u32)
                || check.domains.iter().any(|d| d.input == at as u32 && is_empty(&d.values))
            {
                continue;
            }
            for (field_at, (name, ty)) in input.fields.iter().enumerate() {
                let ty = subst(ty, &scope.ty_args);
                let given = check.domains.iter().any(|d| (d.input, d.field) == (at as u32, field_at as u32));
                let written = clauses.iter().any(|clause| match &clause.kind {
                    ClauseKind::Domain(i, f, _) => i.text == input.name && f.text == *name,
                    ClauseKind::Error => true,
                    _ => false,
                });
                if !given && !written && !self.is_enumerable(&ty) {
                    found.push((
                        (at as u32, field_at as u32),
                        input.name.clone(),
                        name.clone(),
                        input.span,
                        ty,
                    ));
                }
            }
        }

        for (position, input, field, span, ty) in found {
            if check.origin != CheckOrigin::Written {
                check.assumed_domains.push(position);
                check.domains.extend(self.borrowed_domain(scope, &input, &field));
                continue;
            }

            let message = format!("this check needs a `domain` with the values of `{input}.{field}` to try");
            let why = format!(
                "its `{field}` is of type `{}`, which has too many values to try all",
                self.show(&ty)
            );
            let report = Diagnostic::error(codes::V0506, decl.title.1, message).also(span, why);
            self.report(self.with_domain(report, decl, &format!("{input}.{field}"), &ty));
        }
    }

    /// The first domain that a check of the same file gives to a field of this name, if it has values and fits the system.
    fn borrowed_domain(&mut self, scope: &CheckScope, input: &str, field: &str) -> Option<Domain> {
        let clauses = self.sources[scope.module].module.items.iter().flat_map(|item| match item {
            ast::Item::Check(check) => check.clauses.as_slice(),
            _ => &[],
        });

        for clause in clauses {
            let ClauseKind::Domain(its_input, its_field, values) = &clause.kind else { continue };
            if its_input.text != input || its_field.text != field {
                continue;
            }

            let reported = self.diagnostics.len();
            let domain = self.domain_clause(scope, clause.span, its_input, its_field, values);
            let fits = !self.diagnostics.split_off(reported).iter().any(Diagnostic::is_error);
            if let Some(domain) = domain.filter(|domain| fits && !is_empty(&domain.values)) {
                return Some(domain);
            }
        }
        None
    }
}

fn is_zero(code: &Code) -> bool {
    matches!(code.body.kind, ExprKind::Int(0))
}

/// Whether a domain is written as `[]`.
fn is_empty(values: &Code) -> bool {
    matches!(&values.body.kind, ExprKind::List(elements) if elements.is_empty())
}
