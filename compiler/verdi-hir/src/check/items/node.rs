//! The third pass: bodies of initial values, functions, procs and handlers.

use crate::check::Checker;
use crate::check::body::build::unit;
use crate::check::body::expr::ValueUse;
use crate::check::body::summaries::BodyId;
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::collect::{DeclaredNode, DeclaredSystem, DeclaredTransformer};
use crate::check::resolve::owner::Owner;
use crate::check::resolve::signatures::param_tys;
use crate::hir::{Code, FieldId, KindId, LocalId, Ty};
use cranelift_entity::EntityRef;
use indexmap::IndexMap;
use rustc_hash::FxHashSet;
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, NodeHead, NodeItem, SystemBody};

impl<'a> Checker<'a> {
    /// Checks all bodies.
    pub(crate) fn bodies(&mut self) {
        self.fn_bodies(|owner| !matches!(owner, Owner::Network(_)));
        for i in 0..self.declared.systems.len() {
            let DeclaredSystem { id, decl, module } = self.declared.systems[i];
            self.default_bodies(module, Owner::System(id), &decl.params);
            if let SystemBody::Application(e) = &decl.body {
                let subject = self.subject(module, Owner::System(id), e);
                self.program.systems[id].alias = Some(subject);
            }
        }
        for i in 0..self.declared.transformers.len() {
            let DeclaredTransformer { id, decl, module } = self.declared.transformers[i];
            self.default_bodies(module, Owner::Transformer(id), &decl.params);
            self.transformer_head(id, module, decl);
        }
        for i in 0..self.declared.nodes.len() {
            self.node_bodies(i);
        }
        for i in 0..self.declared.systems.len() {
            let DeclaredSystem { id, decl, module } = self.declared.systems[i];
            if let SystemBody::Members(items) = &decl.body {
                self.properties(module, Owner::System(id), items);
            }
        }
        for i in 0..self.declared.transformers.len() {
            let DeclaredTransformer { id, decl, module } = self.declared.transformers[i];
            self.properties(module, Owner::Transformer(id), &decl.items);
            self.lift(id, module, decl);
        }
    }

    /// Checks code that is one expression without parameters.
    pub(crate) fn const_code(&mut self, env: Env, e: &ast::Expr, ty: &Ty, what: &str) -> Code {
        let body_id = match env.network {
            Some(network) if env.context == Context::World => BodyId::CheckCode(network),
            _ => BodyId::Other(env.context.class()),
        };
        let mut body = BodyChecker::new(self, env);
        let expr = body.scoped(|b| {
            if *ty == Ty::Bool {
                b.check_cond(e, format_args!("{what}"))
            } else {
                b.check(e, ty, format_args!("{what}"))
            }
        });
        body.finish(body_id, Vec::new(), expr)
    }

    fn default_bodies(&mut self, module: usize, owner: Owner, params: &'a [ast::Param]) {
        for (i, param) in params.iter().enumerate() {
            let Some(default) = &param.default else { continue };
            let Some(ty) = self.value_params(owner).get(i).map(|param| param.ty.clone()) else { continue };
            let mut env = Env::new(module, owner, Context::Const);
            env.params_seen = i;
            let code = self.const_code(env, default, &ty, &format!("the default of `{}`", param.name.text));
            match owner {
                Owner::System(id) => self.program.systems[id].params[i].default = Some(code),
                Owner::Transformer(id) => self.program.transformers[id].params[i].default = Some(code),
                Owner::Module | Owner::Network(_) => {}
            }
        }
    }

    pub(crate) fn fn_bodies(&mut self, is_due: fn(Owner) -> bool) {
        let fns = std::mem::take(&mut self.declared.fns);
        for item in fns.iter().filter(|item| is_due(item.owner)) {
            let mut env = Env::new(item.module, item.owner, Context::Fn);
            env.kind = item.kind;
            env.ty_params = item.params.clone();
            let params = param_tys(&self.program.fns[item.id].code);
            let result = self.program.fns[item.id].result.clone();
            let mut body = BodyChecker::new(self, env);
            let ids = body.parameters(&params, &item.decl.params);
            let what = format!("the function `{}`", item.decl.name.text);
            let expr = body.body_of(&item.decl.body, &result, item.decl.name.span, &what);
            self.program.fns[item.id].code = body.finish(BodyId::Fn(item.id), ids, expr);
        }
        self.declared.fns = fns;
    }

    fn node_bodies(&mut self, index: usize) {
        let DeclaredNode { owner, kind, decl, module } = self.declared.nodes[index];
        if let NodeHead::Kind(_, Some(count)) = &decl.head {
            let code = self.const_code(
                Env::new(module, owner, Context::Const),
                count,
                &Ty::Int,
                "the number of nodes",
            );
            if let Some(members) = self.members_mut(owner) {
                members.kinds[kind].count = Some(code);
            }
        }

        self.proc_bodies(module, owner, kind, decl);
        let mut fields: FxHashSet<&str> = FxHashSet::default();
        let mut handlers = Vec::new();
        for item in &decl.items {
            match item {
                // A second field of the same name was reported, and has no id.
                NodeItem::State(state) => {
                    let field = FieldId::new(fields.len());
                    if fields.insert(&state.name.text) {
                        self.initial_value(module, owner, kind, field, state);
                    }
                }
                NodeItem::Handler(handler @ ast::Handler { event: ast::Event::Call { .. }, .. }) => {
                    self.call_body(module, owner, kind, handler);
                }
                NodeItem::Handler(handler) => handlers.extend(self.handler(module, owner, kind, handler)),
                NodeItem::Input(_)
                | NodeItem::Output(_)
                | NodeItem::DurableInner(_)
                | NodeItem::Timer(_)
                | NodeItem::Proc(_)
                | NodeItem::Fn(_)
                | NodeItem::Error(_) => {}
            }
        }

        self.shadowed_handlers(owner, &handlers);
        if let Some(members) = self.members_mut(owner) {
            members.kinds[kind].handlers = handlers;
        }
    }

    fn initial_value(
        &mut self,
        module: usize,
        owner: Owner,
        kind: KindId,
        field: FieldId,
        state: &'a ast::StateDecl,
    ) {
        let Some(ty) =
            self.members(owner).and_then(|m| m.kinds[kind].fields.get(field)).map(|f| f.ty.clone())
        else {
            return;
        };
        // The parser has reported a missing one.
        let Some(init) = &state.init else { return };
        let env = Env::new(module, owner, Context::Const).at_kind(kind);
        let what = format!("the initial value of `{}`", state.name.text);
        let code = match state.is_chosen {
            true => self.chosen_value(env, (state, init), &ty, &what),
            false => self.const_code(env, init, &ty, &what),
        };
        if let Some(members) = self.members_mut(owner) {
            members.kinds[kind].fields[field].init = code;
        }
    }

    /// Checks procs. Callees come first, so that the effects of a call are known.
    fn proc_bodies(&mut self, module: usize, owner: Owner, kind: KindId, decl: &'a ast::NodeDecl) {
        let mut procs: IndexMap<SmolStr, &'a ast::ProcDecl> = IndexMap::new();
        for item in &decl.items {
            if let NodeItem::Proc(proc) = item {
                procs.entry(proc.name.text.clone()).or_insert(proc);
            }
        }
        for name in self.callees_first(&procs) {
            let proc = procs[&name];
            self.proc_body(module, owner, kind, proc);
        }
    }

    /// The procs in postorder of a depth-first search over their calls.
    fn callees_first(&self, procs: &IndexMap<SmolStr, &'a ast::ProcDecl>) -> Vec<SmolStr> {
        let mut order: Vec<SmolStr> = Vec::new();
        let mut entered: FxHashSet<SmolStr> = FxHashSet::default();
        for first in procs.keys() {
            let mut stack = vec![(first.clone(), false)];
            while let Some((name, done)) = stack.pop() {
                if done {
                    order.push(name);
                    continue;
                }
                if !entered.insert(name.clone()) {
                    continue;
                }
                stack.push((name.clone(), true));
                let called = self.called_names(procs[&name].body.span);
                stack.extend(called.into_iter().filter(|it| procs.contains_key(it)).map(|it| (it, false)));
            }
        }
        order
    }

    /// The names that a piece of source calls, without those of methods and of what it spawns.
    fn called_names(&self, span: Span) -> Vec<SmolStr> {
        let source = self.sources.iter().find(|source| source.file == span.file);
        let text = source.and_then(|source| source.text.get(span.start as usize..span.end as usize));
        verdi_syntax::called_names(text.unwrap_or_default()).into_iter().map(SmolStr::new).collect()
    }

    fn proc_body(&mut self, module: usize, owner: Owner, kind: KindId, decl: &'a ast::ProcDecl) {
        let Some(members) = self.members(owner) else { return };
        let Some(id) = self.proc_named(owner, kind, &decl.name.text) else { return };
        let proc = &members.kinds[kind].procs[id];
        let (params, result): (_, Option<Ty>) = (param_tys(&proc.code), proc.result.clone());
        let mut body = BodyChecker::new(self, Env::new(module, owner, Context::Proc(id)).at_kind(kind));
        let ids = body.parameters(&params, &decl.params);
        let (what, contract) =
            (format!("the proc `{}`", decl.name.text), body.contract(decl, result.as_ref()));
        let expr = match &result {
            Some(result) => body.body_of(&decl.body, result, decl.name.span, &what),
            None => body.block(&decl.body, ValueUse::Discarded),
        };
        if let Some((contract, wait)) = contract.zip(body.effects.waits) {
            let report =
                Diagnostic::error(codes::V0418, contract, "a proc that waits cannot have a contract");
            body.report(report.also(wait, "it waits here").note("invariants can refer to its `threads`"));
        }
        body.effects.always_waits = body.always_waits(&expr);
        body.checker.effects.procs.insert((owner, kind, id), body.effects.clone());
        let code = body.finish(BodyId::Proc(owner, kind, id), ids, expr);
        if let Some(members) = self.members_mut(owner) {
            members.kinds[kind].procs[id].code = code;
        }
    }

    /// Whether a kind is declared without a count.
    pub(crate) fn is_single(&self, owner: Owner, kind: KindId) -> bool {
        match self.declared_node(owner, kind) {
            Some(node) => matches!(node.decl.head, NodeHead::Kind(_, None)),
            None => self
                .members(owner)
                .is_some_and(|m| m.kinds[kind].count.is_none() && !m.kinds[kind].wraps_subject),
        }
    }

    /// The source of a span, on one line.
    pub(crate) fn text_of(&self, span: Span) -> SmolStr {
        self.source_of(span).split_whitespace().collect::<Vec<_>>().join(" ").into()
    }

    /// The source of a span, as it is written.
    pub(crate) fn source_of(&self, span: Span) -> &'a str {
        let source = self.sources.iter().find(|source| source.file == span.file);
        source.and_then(|source| source.text.get(span.start as usize..span.end as usize)).unwrap_or("")
    }
}

impl BodyChecker<'_, '_> {
    /// The parameters of a function or proc.
    pub(crate) fn parameters(&mut self, params: &[(SmolStr, Ty)], written: &[ast::Param]) -> Vec<LocalId> {
        let span = |i: usize| written.get(i).map_or(Span::default(), |param| param.name.span);
        params
            .iter()
            .enumerate()
            .map(|(i, (name, ty))| self.declare_param(name, span(i), ty.clone()))
            .collect()
    }

    /// Checks the body of a handler or rule, which has no value.
    pub(crate) fn action(&mut self, block: &ast::Block) -> crate::hir::Expr {
        let body = self.block(block, ValueUse::Discarded);
        debug_assert!(body.ty == unit());
        body
    }
}
