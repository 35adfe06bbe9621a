//! Liveness properties. Each has the same parts for every combination of values that its binders can have.

use crate::hir::{self, Binders, Code};
use crate::lower::function::FunctionBuilder;
use crate::lower::{Lowering, collection_limit};
use verdi_core::{self as core, Context, Expect, PropertyKind, TyId, Value, show};
use verdi_diagnostics::{Diagnostic, codes};

/// The most combinations of values.
const CASES_MAX: usize = 1024;

impl<'a> Lowering<'a> {
    pub(super) fn liveness(
        &mut self,
        property: &'a hir::Property,
        (kind, expect): (PropertyKind, Expect),
        binders: &'a Binders,
        codes: &[&'a Code],
    ) {
        let mut cases = self.cases(binders);
        if let Some(filter) = &binders.filter {
            cases = self.filtered(cases, filter).unwrap_or_default();
        }

        let mut parts = Vec::new();
        for case in cases {
            for &code in codes {
                parts.push(self.case(property, code, binders, &case));
            }
        }
        self.add_property(&property.name, property.span, kind, expect, parts);
    }

    /// All combinations of values for the binders, with their types.
    fn cases(&mut self, binders: &'a Binders) -> Vec<Vec<(TyId, Value)>> {
        let mut cases = vec![Vec::new()];
        for ((_, ty), domain) in binders.names.iter().zip(&binders.domains) {
            let element = self.ty(ty);
            let list = self.list_of(element);
            let Some(value) = self.constant_value(domain, list) else { return Vec::new() };
            let values = value.as_list();
            if cases.len() * values.len() > CASES_MAX {
                let message = format!("a liveness property can have at most {CASES_MAX} cases");
                self.diagnostics.push(Diagnostic::error(codes::V0721, domain.body.span, message));
                return Vec::new();
            }
            let with = |case: &Vec<(TyId, Value)>| {
                let longer = |value: &Value| case.iter().cloned().chain([(element, value.clone())]).collect();
                values.iter().map(longer).collect::<Vec<_>>()
            };
            cases = cases.iter().flat_map(with).collect();
        }
        cases
    }

    /// The cases that pass a filter. `None` after an error.
    fn filtered(
        &mut self,
        cases: Vec<Vec<(TyId, Value)>>,
        filter: &'a Code,
    ) -> Option<Vec<Vec<(TyId, Value)>>> {
        let bool = self.core.special.bool;
        let mut passing = Vec::new();
        for case in cases {
            let known = self.diagnostics.len();
            let mut builder = self.code_of_case(Context::Pure, filter, &case);
            let function = builder.take_function("filter", filter.body.span, Some(bool));
            for error in self.diagnostics[known..].iter_mut().filter(|it| it.code == codes::V0724) {
                error.notes.push(
                    "a filter selects the cases once; a condition on the state belongs before `~>`".into(),
                );
            }

            if self.result_of(function, &collection_limit())?.as_bool() {
                passing.push(case);
            }
        }
        Some(passing)
    }

    /// Lowers a condition whose parameters have these values.
    fn code_of_case(
        &mut self,
        context: Context,
        code: &'a Code,
        case: &[(TyId, Value)],
    ) -> FunctionBuilder<'_, 'a> {
        let bool = self.core.special.bool;
        let mut builder = FunctionBuilder::new(self, context);
        builder.enter(code);
        for (&param, (ty, value)) in code.params.iter().zip(case) {
            let local = builder.variable(param);
            let value = builder.constant(*ty, value.clone());
            builder.set(code.body.span, local, core::Rvalue::Use(value));
        }
        builder.code_body(code, Some(bool));
        builder
    }

    /// The part for code whose parameters have these values.
    fn case(
        &mut self,
        property: &'a hir::Property,
        code: &'a Code,
        binders: &'a Binders,
        case: &[(TyId, Value)],
    ) -> core::PropertyPart {
        let names = binders.names.iter().map(|(name, _)| name);
        let values =
            names.zip(case).map(|(name, (ty, value))| format!("{name} = {}", show(&self.core, *ty, value)));
        let values = values.collect::<Vec<_>>().join(", ");
        let name = if values.is_empty() {
            property.name.to_string()
        } else {
            format!("{}: {values}", property.name)
        };
        let bool = self.core.special.bool;
        let func = self.code_of_case(Context::World, code, case).finish(&name, code.body.span, Some(bool));

        let bindings = (!values.is_empty()).then(|| values.into());
        core::PropertyPart { func, span: code.body.span, bindings }
    }
}
