//! Nodes from a library. One is checked once, as the only node of a system of its own, and copied into each system that has an instance.
//!
//! A copy omits the newer calls that its system does not make (`check/items/unused_calls.rs`). It also omits
//! the code that `is_given` and similar tests rule out (`check/items/given.rs`,
//! `check/items/idle_handlers.rs`).
//!
//! `verdi-driver/src/session/services.rs` handles the copies that users have made of services.

use crate::check::Checker;
use crate::check::body::foreign_services::service;
use crate::check::body::infer::subst;
use crate::check::resolve::collect::{DeclaredNode, no_code};
use crate::check::resolve::owner::Owner;
use crate::check::resolve::suggest::did_you_mean;
use crate::check::resolve::types::TypeScope;
use crate::functions::expand_constant;
use crate::hir::{
    Code, Event, Expr, ExprKind, FnDef, FnId, KindId, Param, Span, Stmt, StmtKind, SystemId, Timer, Ty,
    TyParamId, Wait, WaitFor,
};
use crate::known::services::{INVARIANT, KEEPS_WAITS, STRICT};
use crate::visit::VisitorMut;
use rustc_hash::FxHashMap;
use verdi_core::FieldRole;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_syntax::ast::{self, NodeItem};

/// A kind that is an instance.
#[derive(Clone)]
pub(crate) struct Instance<'a> {
    pub(crate) decl: &'a ast::Instance,
    module: usize,
    pub(crate) system: SystemId,
    pub(crate) kind: KindId,
    pub(crate) node: SystemId,
    type_args: Vec<(TyParamId, Ty)>,
    /// Where the calls and the timers of the node begin among those of the system.
    first_call: u32,
    first_timer: u32,
}

impl<'a> Checker<'a> {
    /// Whether a system is a node from a library.
    pub(crate) fn is_library_node(&self, id: SystemId) -> bool {
        self.program.systems[id].is_node
    }

    pub(crate) fn is_instance(&self, owner: Owner, kind: KindId) -> bool {
        self.declared_node(owner, kind).is_some_and(|node| node.decl.instance.is_some())
    }

    /// Gives each instance the fields, timers and calls of its node.
    pub(crate) fn instance_signatures(&mut self) {
        for at in 0..self.declared.nodes.len() {
            let DeclaredNode { owner, kind, decl, module } = self.declared.nodes[at];
            if owner.system().is_some_and(|id| self.is_library_node(id)) {
                self.only_calls(decl);
            }
            let Some(instance) =
                decl.instance.as_ref().and_then(|it| self.instance(module, (owner, kind), it))
            else {
                continue;
            };
            self.copy_node(&instance, &[]);
            self.declared.instances.push(instance);
        }
    }

    /// Gives them the code as well.
    pub(crate) fn instance_bodies(&mut self) {
        for instance in self.declared.instances.clone() {
            let Instance { decl, module, system, node, .. } = instance;
            let Some(given) =
                self.instance_arguments(module, Owner::System(system), (node, &instance.type_args), decl)
            else {
                continue;
            };
            let params = self.program.systems[node].params.clone();
            let is_given: Vec<bool> = given.iter().map(Option::is_some).collect();
            let mut arguments = Vec::new();
            for param in &params {
                arguments.push(self.program.fns.push(FnDef {
                    system: Some(system),
                    of_node: true,
                    result: subst(&param.ty, &instance.type_args),
                    ..super::constants::constant_def(param.name.clone(), param.span)
                }));
            }

            let strict = params.iter().position(is_strict_by_default).map(|at| arguments[at]);
            self.program.systems[system].members.kinds[instance.kind].strict = strict;

            let first_fn = self.program.fns.len();
            let fns = self.copy_node(&instance, &arguments);

            // A default may be a literal, which is one of the functions that were just copied.
            let mut copier = Copier { instance: &instance, arguments: &arguments, fns: &fns };
            for ((param, given), id) in params.into_iter().zip(given).zip(&arguments) {
                let def = &mut self.program.fns[*id];
                def.code = given.or(param.default.map(|code| copier.copied(code))).unwrap_or_else(no_code);
                expand_constant(def);
            }
            self.fold_given(&instance, &is_given, first_fn);

            let copied = self.program.fns.iter().skip(first_fn);
            let invariants = copied.filter(|(_, def)| is_invariant(def)).map(|(id, _)| id).collect();
            let keeps_waits = self.program.fns.values().skip(first_fn).any(|def| def.name == KEEPS_WAITS);
            let kind = &mut self.program.systems[system].members.kinds[instance.kind];
            kind.invariants = invariants;
            kind.keeps_waits = keeps_waits;
        }
    }

    /// Reports the members that only a node of a system can have.
    fn only_calls(&mut self, decl: &ast::NodeDecl) {
        for item in &decl.items {
            let span = match item {
                NodeItem::Input(variants) | NodeItem::Output(variants) => variants[0].name.span,
                NodeItem::Handler(ast::Handler {
                    event: ast::Event::Input { pattern, .. } | ast::Event::Message { pattern, .. },
                    ..
                }) => pattern.span,
                _ => continue,
            };
            let message = "a top-level node can have calls, but no inputs, outputs or messages";
            let note = "to have these, put the node into a system: `system Name { node … }`";
            return self.report(Diagnostic::error(codes::V0421, span, message).note(note));
        }
    }

    fn instance(
        &mut self,
        module: usize,
        (owner, kind): (Owner, KindId),
        decl: &'a ast::Instance,
    ) -> Option<Instance<'a>> {
        let name = &decl.name;
        self.offer_library_nodes(name, module);
        let nodes =
            || self.visible(module).flat_map(|it| &it.systems).filter(|(_, id)| self.is_library_node(**id));
        let Some((_, &node)) = nodes().find(|(known, _)| **known == name.text) else {
            let report = Diagnostic::error(
                codes::V0421,
                name.span,
                format!("there is no node `{}` at the top of a file", name.text),
            );
            let modelled = service(&name.text);
            let report = match modelled {
                Some(service) => {
                    report.fix(format!("the library models it as `{service}`"), name.span, service)
                }
                None => did_you_mean(report, name.span, &name.text, nodes().map(|(name, _)| name.as_str())),
            };
            let import = format!("use std.services.{{{}}}", modelled.unwrap_or(&name.text));
            self.report(report.note(format!("import it from the library: `{import}`")));
            return None;
        };
        self.refer(name.span, self.program.systems[node].span);
        let Owner::System(system) = owner else {
            self.report(Diagnostic::error(
                codes::V0421,
                decl.span,
                "only a system can have a node from a library",
            ));
            return None;
        };
        let scope = TypeScope { module, owner, params: Vec::new() };
        let mut tys: Vec<Ty> = decl.type_args.iter().map(|ty| self.resolve_type(&scope, ty)).collect();
        let params = self.program.systems[node].type_params.clone();
        if tys.len() != params.len() {
            let names: Vec<&str> = params.iter().map(|it| self.program.ty_params[*it].as_str()).collect();
            let message = match names.is_empty() {
                true => format!("`{}` takes no types", name.text),
                false => {
                    format!("`{0}` needs a type for each parameter: `{0}<{1}>`", name.text, names.join(", "))
                }
            };
            self.report(Diagnostic::error(codes::V0421, decl.span, message));
            tys = vec![Ty::Error; params.len()];
        }
        let members = &self.program.systems[system].members;
        let (first_call, first_timer) = (members.calls.len() as u32, members.timers.len() as u32);
        let type_args = params.into_iter().zip(tys).collect();
        Some(Instance { decl, module, system, kind, node, type_args, first_call, first_timer })
    }

    /// Copies what the node has so far. `arguments` has a constant for each of its parameters, once there is code.
    /// Returns the copy of each of its functions.
    fn copy_node(&mut self, instance: &Instance<'a>, arguments: &[FnId]) -> FxHashMap<FnId, FnId> {
        let has_code =
            self.declared.instances.iter().any(|it| (it.system, it.kind) == (instance.system, instance.kind));
        let own = self.program.fns.iter().filter(|(_, def)| has_code && def.system == Some(instance.node));
        let own: Vec<(FnId, FnDef)> =
            own.map(|(id, def)| (id, FnDef { system: Some(instance.system), ..def.clone() })).collect();
        let fns: FxHashMap<FnId, FnId> =
            own.into_iter().map(|(id, def)| (id, self.program.fns.push(def))).collect();
        let mut copier = Copier { instance, arguments, fns: &fns };
        for def in
            self.program.fns.iter_mut().filter(|(id, _)| fns.values().any(|it| it == id)).map(|(_, def)| def)
        {
            copier.visit_ty(def.span, &mut def.result);
            copier.visit_code(&mut def.code);
        }
        let mut node = self.program.systems[instance.node].members.clone();
        let Some(mut kind) = node.kinds.values().next().cloned() else { return fns };
        for field in kind.fields.values_mut() {
            copier.visit_ty(field.span, &mut field.ty);
            copier.visit_code(&mut field.init);
            if field.name.starts_with('_') {
                field.name = format!("{}{}", verdi_core::HIDDEN, field.name).into();
                field.role = FieldRole::Internal;
            }
        }
        for proc in kind.procs.values_mut() {
            proc.result.iter_mut().for_each(|ty| copier.visit_ty(proc.span, ty));
            copier.visit_code(&mut proc.code);
        }
        for handler in &mut kind.handlers {
            if let Event::Timeout(Some(timer)) = &mut handler.event {
                *timer += instance.first_timer;
            }
            handler.guard.iter_mut().for_each(|guard| copier.visit_expr(guard));
            copier.visit_code(&mut handler.code);
        }
        kind.timers.iter_mut().for_each(|timer| *timer += instance.first_timer);
        for call in &mut node.calls {
            call.kind = instance.kind;
            call.request
                .fields
                .iter_mut()
                .map(|(_, ty)| ty)
                .chain(&mut call.result)
                .for_each(|ty| copier.visit_ty(call.span, ty));
            call.guard.iter_mut().for_each(|guard| copier.visit_expr(guard));
            copier.visit_code(&mut call.code);
        }
        let members = &mut self.program.systems[instance.system].members;
        let first = instance.first_call as usize;
        members.calls.splice(first..first + if has_code { node.calls.len() } else { 0 }, node.calls);
        for constant in node.timers.iter_mut().flat_map(Timer::constants_mut) {
            *constant = fns.get(constant).copied().unwrap_or(*constant);
        }
        let first = instance.first_timer as usize;
        members.timers.splice(first..first + if has_code { node.timers.len() } else { 0 }, node.timers);
        let own = &mut members.kinds[instance.kind];
        (own.fields, own.procs, own.handlers, own.timers) =
            (kind.fields, kind.procs, kind.handlers, kind.timers);
        fns
    }
}

/// Whether a parameter is `strict: bool = true`. A user's copy of a service is known by it too.
fn is_strict_by_default(param: &Param) -> bool {
    let is_true = |code: &Code| matches!(code.body.kind, ExprKind::Bool(true));
    param.name == STRICT && param.default.as_ref().is_some_and(is_true)
}

fn is_invariant(function: &FnDef) -> bool {
    function.name.starts_with(INVARIANT) && function.result == Ty::Bool && function.type_params.is_empty()
}

/// Turns code of a node into code of an instance.
struct Copier<'c> {
    instance: &'c Instance<'c>,
    arguments: &'c [FnId],
    fns: &'c FxHashMap<FnId, FnId>,
}

impl Copier<'_> {
    fn copied(&mut self, mut code: Code) -> Code {
        self.visit_code(&mut code);
        code
    }
}

impl VisitorMut for Copier<'_> {
    fn visit_ty(&mut self, _: Span, ty: &mut Ty) {
        let Instance { node, system, kind, type_args, .. } = self.instance;
        ty.replace(&|ty| matches!(ty, Ty::Kind(of, _) if of == node).then_some(Ty::Kind(*system, *kind)));
        *ty = subst(ty, type_args);
    }

    fn visit_expr(&mut self, expr: &mut Expr) {
        self.walk_expr(expr);
        match &mut expr.kind {
            ExprKind::Param(at) => {
                let argument = self.arguments.get(*at as usize);
                expr.kind =
                    argument.map_or(ExprKind::Error, |id| ExprKind::Call(*id, Vec::new(), Vec::new()));
            }
            ExprKind::Call(id, ..) => *id = self.fns.get(id).copied().unwrap_or(*id),
            ExprKind::Wait(Wait { until: WaitFor::Answer(call) | WaitFor::Answers(call, _), .. }, _) => {
                *call += self.instance.first_call;
            }
            _ => {}
        }
    }

    fn visit_stmt(&mut self, stmt: &mut Stmt) {
        self.walk_stmt(stmt);
        if let StmtKind::Start(timer) | StmtKind::Stop(timer) | StmtKind::Countdown(timer, _) = &mut stmt.kind
        {
            *timer += self.instance.first_timer;
        }
    }
}
