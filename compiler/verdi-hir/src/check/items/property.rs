//! Properties, monitors and requirements.

use super::settled::SettledClaim;
use crate::check::Checker;
use crate::check::body::build::{error, make};
use crate::check::body::summaries::BodyId;
use crate::check::body::taint::Taint;
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::owner::Owner;
use crate::check::resolve::signatures::index_of;
use crate::check::resolve::suggest::did_you_mean;
use crate::hir::{
    Binders, Code, Eventuality, Expr, ExprKind, Field, FieldId, KindId, Monitor, MonitorEvent,
    MonitorHandler, Pattern, Property, PropertyKind, Ty,
};
use cranelift_entity::PrimaryMap;
use indexmap::IndexMap;
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, SystemItem};

/// Properties that every system has.
const BUILTIN_PROPERTIES: &[&str] =
    &[verdi_core::PropertyKind::NO_FAULT, verdi_core::PropertyKind::DEADLOCK_FREE];

impl<'a> Checker<'a> {
    pub(crate) fn properties(&mut self, module: usize, owner: Owner, items: &'a [SystemItem]) {
        let mut known: IndexMap<SmolStr, Span> = IndexMap::new();
        // They come after the monitors, which they can read.
        let mut properties = Vec::new();
        for item in items {
            match item {
                SystemItem::Property(decl) => {
                    self.capital(&decl.name, "property", false);
                    if BUILTIN_PROPERTIES.contains(&decl.name.text.as_str()) {
                        let message = format!("`{}` is a built-in property", decl.name.text);
                        self.report(Diagnostic::error(codes::V0215, decl.name.span, message));
                    }
                    if self.is_new(known.get(&decl.name.text).copied(), &decl.name, "property") {
                        known.insert(decl.name.text.clone(), decl.name.span);
                        properties.push(decl);
                    }
                }
                SystemItem::Requires(e) => {
                    let env = Env::new(module, owner, Context::Requirement);
                    let code = self.const_code(env, e, &Ty::Bool, "a requirement");
                    if let Some(members) = self.members_mut(owner) {
                        members.requires.push(code);
                    }
                }
                SystemItem::Monitor(decl) => {
                    if self.is_new(known.get(&decl.name.text).copied(), &decl.name, "monitor") {
                        known.insert(decl.name.text.clone(), decl.name.span);
                        self.monitor(module, owner, decl);
                    }
                }
                SystemItem::Lift(lift) => {
                    if !matches!(owner, Owner::Transformer(_)) {
                        let message = "only a transformer can have a `lift`";
                        self.report(Diagnostic::error(codes::V0413, lift.span, message));
                    }
                }
                SystemItem::Type(_)
                | SystemItem::Fn(_)
                | SystemItem::Message(_)
                | SystemItem::Node(_)
                | SystemItem::Error(_) => {}
            }
        }
        properties.into_iter().for_each(|decl| self.property(module, owner, decl));
    }

    fn property(&mut self, module: usize, owner: Owner, decl: &'a ast::PropertyDecl) {
        let at = self.members(owner).map_or(0, |members| members.properties.len()) as u32;
        let (draws, binders) = self.draws(module, owner, at, decl);
        let reads_monitors = matches!(decl.kind, ast::PropertyKind::Invariant { .. });
        let env = Env { reads_monitors, ..Env::new(module, owner, Context::World) };
        let what = format!("the property `{}`", decl.name.text);
        let mut claim = |e: &ast::Expr| self.condition_of_case(env.clone(), at, e, (&what, &binders));
        let kind = match &decl.kind {
            ast::PropertyKind::Invariant { inductive, body } => {
                self.invariant(env, at, &decl.name, body, *inductive)
            }
            ast::PropertyKind::LeadsTo(p, q) => {
                let p = claim(p);
                PropertyKind::LeadsTo(draws, p, claim(q))
            }
            ast::PropertyKind::Eventually(often, p) => {
                let often = match often {
                    ast::Eventuality::Once => Eventuality::Once,
                    ast::Eventuality::Repeatedly => Eventuality::Repeatedly,
                    ast::Eventuality::Forever => Eventuality::Forever,
                };
                PropertyKind::Eventually(often, draws, claim(p))
            }
        };
        let property =
            Property { name: decl.name.text.clone(), span: decl.name.span, doc: decl.doc.clone(), kind };
        if let Some(members) = self.members_mut(owner) {
            members.properties.push(property);
        }
    }

    fn invariant(
        &mut self,
        env: Env,
        at: u32,
        name: &ast::Name,
        e: &ast::Expr,
        inductive: bool,
    ) -> PropertyKind {
        let id = BodyId::Property(env.owner, at);
        let mut body = BodyChecker::new(self, env);
        let (expr, words) =
            body.claimed_condition(SettledClaim::Invariant, e, format_args!("the property `{}`", name.text));
        let code = body.finish(id, Vec::new(), expr);

        let Some(&word) = words.first() else { return PropertyKind::Invariant { inductive, code } };
        if inductive {
            let report =
                Diagnostic::error(codes::V0424, word, "a proof cannot tell whether a world is settled");
            self.report(report.note("remove `inductive`"));
        }
        PropertyKind::Settled { words, code }
    }

    /// The binders of a liveness property, and their names with spans and types for its bodies.
    fn draws(
        &mut self,
        module: usize,
        owner: Owner,
        at: u32,
        decl: &'a ast::PropertyDecl,
    ) -> (Binders, Vec<(SmolStr, Span, Ty)>) {
        let (mut domains, mut binders) = (Vec::new(), Vec::new());
        for (pattern, domain) in decl.cases.iter().flat_map(|cases| &cases.binders) {
            let mut body = BodyChecker::new(self, Env::new(module, owner, Context::World));
            let expr = body.expr(domain, None);
            let element = body.list_element(&expr);
            let code = body.finish(BodyId::Property(owner, at), Vec::new(), expr);
            let message = "a liveness property can only draw a value into a name";
            let Some((name, span)) = self.drawn_name(pattern, message) else { continue };
            domains.push(code);
            binders.push((name, span, element));
        }

        let env = Env::new(module, owner, Context::World);
        let filter = decl.cases.as_ref().and_then(|cases| cases.filter.as_deref());
        let filter = filter.map(|filter| self.condition_of_case(env, at, filter, ("a filter", &binders)));
        let names = binders.iter().map(|(name, _, ty)| (name.clone(), ty.clone())).collect();
        (Binders { names, domains, filter }, binders)
    }

    /// A condition with the binders of a liveness property as its parameters. `what` names it in errors.
    fn condition_of_case(
        &mut self,
        env: Env,
        at: u32,
        e: &ast::Expr,
        (what, binders): (&str, &[(SmolStr, Span, Ty)]),
    ) -> Code {
        let (owner, mut body) = (env.owner, BodyChecker::new(self, env));
        let params = body.binders(binders);
        let expr = body.check_cond(e, format_args!("{what}"));
        body.finish(BodyId::Property(owner, at), params, expr)
    }

    // ---- monitors ----

    fn monitor(&mut self, module: usize, owner: Owner, decl: &'a ast::MonitorDecl) {
        let mut fields: PrimaryMap<FieldId, Field> = PrimaryMap::new();
        let mut known: IndexMap<SmolStr, Span> = IndexMap::new();
        let scope = Env::new(module, owner, Context::Const).types();
        for state in &decl.state {
            self.capital(&state.name, "field", false);
            let mut field = self.state_field(&scope, state);
            if let Some(init) = &state.init {
                let what = format!("the initial value of `{}`", state.name.text);
                let env = Env { initializes_monitor: true, ..Env::new(module, owner, Context::Const) };
                field.init = self.const_code(env, init, &field.ty.clone(), &what);
            }
            if self.is_new(known.get(&state.name.text).copied(), &state.name, "field") {
                known.insert(state.name.text.clone(), state.name.span);
                fields.push(field);
            }
        }
        let state: Vec<(SmolStr, Span, Ty)> =
            fields.values().map(|field| (field.name.clone(), field.span, field.ty.clone())).collect();
        let handlers = decl
            .handlers
            .iter()
            .map(|handler| self.monitor_handler(module, owner, &state, handler))
            .collect();
        if let Some(members) = self.members_mut(owner) {
            let (name, span) = (decl.name.text.clone(), decl.name.span);
            let body = make(span, Ty::Bool, ExprKind::Monitor(members.monitors.len() as u32, None));
            let holds = Code { params: Vec::new(), locals: PrimaryMap::new(), body };
            members.monitors.push(Monitor { name, span, fields, handlers, holds });
        }
    }

    fn monitor_handler(
        &mut self,
        module: usize,
        owner: Owner,
        state: &[(SmolStr, Span, Ty)],
        decl: &'a ast::MonitorHandler,
    ) -> MonitorHandler {
        let mut env = Env::new(module, owner, Context::Monitor);
        env.monitor = state.to_vec();
        let mut body = BodyChecker::new(self, env);
        let mut params = Vec::new();
        let mut event = match &decl.event {
            ast::MonitorEvent::Step(_) => MonitorEvent::Step,
            ast::MonitorEvent::Input(pattern, at) => {
                let (pattern, kind) = body.watched(pattern, at.as_ref(), &Ty::Input, &mut params);
                MonitorEvent::Input(pattern, kind)
            }
            ast::MonitorEvent::Output(pattern, at) => {
                let (pattern, kind) = body.watched(pattern, at.as_ref(), &Ty::Output, &mut params);
                MonitorEvent::Output(pattern, kind)
            }
        };
        let guard = decl.guard.as_ref().map(|guard| body.guard(guard));
        let expr = body.action(&decl.body);
        let id = BodyId::Other(Context::Monitor.class());
        let (code, guard) = body.finish_handler(id, params, expr, guard, event.pattern_mut());
        MonitorHandler { event, guard, code }
    }
}

impl BodyChecker<'_, '_> {
    /// `Monitor.field`, if the qualifier names a monitor and nothing else.
    pub(crate) fn monitor_field(
        &mut self,
        span: Span,
        qualifier: &ast::Name,
        name: &ast::Name,
    ) -> Option<Expr> {
        let monitors = &self.checker.members(self.env.owner)?.monitors;
        let position = monitors.iter().position(|it| it.name == qualifier.text)?;
        let (declaration, fields) = (monitors[position].span, monitors[position].fields.clone());
        if self.names_value(qualifier) {
            return None;
        }
        self.checker.refer(qualifier.span, declaration);
        let Some((id, field)) = fields.iter().find(|it| it.1.name == name.text) else {
            let message = format!("the monitor `{}` has no field `{}`", qualifier.text, name.text);
            let report = Diagnostic::error(codes::V0207, name.span, message);
            self.report(did_you_mean(
                report,
                name.span,
                &name.text,
                fields.values().map(|it| it.name.as_str()),
            ));
            return Some(error(span));
        };
        self.checker.refer(name.span, field.span);
        if !self.env.reads_monitors {
            self.error(codes::V0410, span, "only an invariant can read the state of a monitor");
            return Some(error(span));
        }
        Some(make(span, field.ty.clone(), ExprKind::Monitor(position as u32, Some(id))))
    }

    /// Reports that the initial value of a monitor's field reads a field of a node, which is of type `ty`.
    pub(crate) fn report_state_in_monitor_init(&mut self, span: Span, field: &ast::Name, ty: &Ty) {
        let shown = self.show(ty);
        let read = self.checker.text_of(span);
        let message = "the initial value of a monitor cannot read the state of a node";
        self.report(
            Diagnostic::error(codes::V0404, span, message)
                .label("this is computed before there is a world")
                .note(format!("write the value that `{}` has after `on start`", field.text))
                .note(format!(
                    "if that varies, begin with `Option<{shown}> = None`, and store `Some({read})` in `on step`; \
                     the first step then has no earlier value"
                )),
        );
    }

    /// The pattern of a monitor's event, and the kind that its node must have.
    fn watched(
        &mut self,
        pattern: &ast::Pattern,
        at: Option<&ast::Binder>,
        ty: &Ty,
        params: &mut Vec<crate::hir::LocalId>,
    ) -> (Pattern, Option<KindId>) {
        let mut kind = None;
        let mut node_ty = Ty::Node;
        if let Some(written) = at.and_then(|binder| binder.ty.as_ref()) {
            let scope = self.env.types();
            let stated = self.checker.resolve_type(&scope, written);
            kind = self.checker.kind_of(self.env.owner, &stated).map(|(_, kind)| kind);
            if !self.infer.coerce(&stated, &Ty::Node) {
                self.mismatch(written.span, &stated, &Ty::Node, format_args!("the place of an event"));
            }
            node_ty = stated;
        }
        let node = match at {
            Some(binder) => self.declare(&binder.name, node_ty, false),
            None => self.new_local("", pattern.span, node_ty, false),
        };
        params.push(node);
        params.push(self.new_local("", pattern.span, ty.clone(), false));
        assert!(index_of(node) == 0);
        (self.bind_pattern(pattern, ty, Taint::default()), kind)
    }
}
