//! `Spec.Name` in the mapping of `refines`: a node or a constructor of the specification.

use super::BodyChecker;
use super::build::make;
use crate::check::resolve::suggest::did_you_mean;
use crate::hir::{CtorRef, Expr, ExprKind, SystemId, Ty};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

impl BodyChecker<'_, '_> {
    /// The specification, if a qualifier names it.
    pub(super) fn specification_named(&self, qualifier: &ast::Name) -> Option<SystemId> {
        self.env.specification.as_ref().filter(|(name, _)| *name == qualifier.text).map(|(_, system)| *system)
    }

    /// The node of a kind of the specification, or the list of its nodes. These are parameters of the
    /// mapping.
    pub(super) fn specification_nodes(
        &self,
        span: Span,
        qualifier: &ast::Name,
        name: &ast::Name,
    ) -> Option<Expr> {
        let system = self.specification_named(qualifier)?;
        let local = self.find_local(&format!("{}.{}", qualifier.text, name.text))?;
        let (id, kind) =
            self.checker.program.systems[system].members.kinds.iter().find(|it| it.1.name == name.text)?;

        let node = Ty::Kind(system, id);
        let ty = if kind.count.is_some() { Ty::List(Box::new(node)) } else { node };
        Some(make(span, ty, ExprKind::Local(local)))
    }

    /// A constructor of one of the types that a specification declares. Reports if there is not exactly one.
    pub(super) fn specification_ctor(&mut self, system: SystemId, name: &ast::Name) -> Option<CtorRef> {
        let mut declared = Vec::new();
        for (id, def) in self.checker.program.types.iter().filter(|(_, def)| def.system == Some(system)) {
            declared.extend((0..).zip(&def.ctors).map(|(at, ctor)| (ctor.name.clone(), ctor.span, id, at)));
        }

        let found = Vec::from_iter(declared.iter().filter(|it| it.0 == name.text));
        if let [(_, span, id, at)] = found[..] {
            self.checker.refer(name.span, *span);
            self.checker.used.types.insert(*id);
            return Some(CtorRef::Data(*id, *at));
        }
        let amount = if found.is_empty() { "no node or constructor" } else { "several constructors" };
        let report = Diagnostic::error(
            codes::V0533,
            name.span,
            format!("the specification has {amount} `{}`", name.text),
        );
        self.report(did_you_mean(report, name.span, &name.text, declared.iter().map(|it| it.0.as_str())));
        None
    }

    /// Reports a member of a node of the specification, which is no node of the world that the mapping reads.
    pub(super) fn reads_specification(&mut self, node: &Ty, name: &ast::Name) -> bool {
        let is_foreign = matches!((node, &self.env.specification), (Ty::Kind(of, _), Some((_, system)))
            if of == system && self.env.owner != crate::check::resolve::owner::Owner::System(*system));
        if is_foreign {
            self.error(
                codes::V0533,
                name.span,
                "a mapping reads the design, not the nodes of the specification",
            );
        }
        is_foreign
    }
}
