//! Calls of functions, procs, methods and constructors, and built-in forms of calls.

use super::build::{error, make, unit};
use super::cond::is_capital;
use super::infer::subst;
use super::summaries::FnCall;
use super::{BodyChecker, Context};
use crate::check::functions::literals::PURE_NOTE;
use crate::check::resolve::scope::CtorOrKind;
use crate::check::resolve::signatures::param_tys;
use crate::check::resolve::suggest::did_you_mean;
use crate::hir::{CtorRef, EventClass, Expr, ExprKind, FnId, ProcId, SubjectTy, Ty, TyParamId};
use smol_str::SmolStr;
use verdi_core::{ColdSort, Op, Surface};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

impl BodyChecker<'_, '_> {
    #[inline(never)]
    pub(crate) fn call(
        &mut self,
        span: Span,
        callee: &ast::Expr,
        args: &[ast::Arg],
        hint: Option<&Ty>,
    ) -> Expr {
        match &callee.kind {
            ast::ExprKind::Name(name) => {
                self.offer_values(name, hint);
                if is_capital(&name.text) {
                    self.call_ctor(span, name, args, hint)
                } else {
                    self.call_lower_case(span, name, args)
                }
            }
            ast::ExprKind::Field(receiver, name) => self.call_member(span, receiver, name, args, hint),
            ast::ExprKind::Error => error(span),
            ast::ExprKind::List(elements) if elements.is_empty() => {
                let report =
                    Diagnostic::error(codes::V0309, callee.span, "an invariant already means \"always\"");
                self.report(report.fix("remove `[]`", callee.span, ""));
                error(span)
            }
            _ => {
                self.expr(callee, None);
                self.error(
                    codes::V0309,
                    callee.span,
                    "only a function, a proc, a method or a constructor can be called",
                );
                error(span)
            }
        }
    }

    fn call_ctor(&mut self, span: Span, name: &ast::Name, args: &[ast::Arg], hint: Option<&Ty>) -> Expr {
        if let Some(report) = self.missing_ctor_or_kind(name, hint) {
            return self.foreign_function(report, span, name, args);
        }
        match self.ctor_or_kind(name, hint) {
            Some(CtorOrKind::Ctor(ctor)) => self.construct(span, name.span, ctor, Some(args), hint),
            Some(CtorOrKind::Kind(_)) => {
                self.report(
                    Diagnostic::error(
                        codes::V0309,
                        span,
                        format!("`{}` is a kind of node and cannot be called", name.text),
                    )
                    .note(format!("its first node is `{}[0]`", name.text)),
                );
                error(span)
            }
            None => self.failed(span, args),
        }
    }

    /// Checks the arguments of a call that is already in error, to report errors in them.
    pub(crate) fn failed(&mut self, span: Span, args: &[ast::Arg]) -> Expr {
        let values = args.iter().filter(|arg| !self.is_function(&arg.value));
        let values: Vec<&ast::Arg> = values.collect();
        for arg in values {
            self.expr(&arg.value, None);
        }
        error(span)
    }

    fn call_member(
        &mut self,
        span: Span,
        receiver: &ast::Expr,
        name: &ast::Name,
        args: &[ast::Arg],
        hint: Option<&Ty>,
    ) -> Expr {
        if let ast::ExprKind::Name(qualifier) = &receiver.kind {
            if self.offer_constructors_of(name, qualifier) {
                return self.failed(span, args);
            }
            if let Some(expr) = self.subject_member(span, qualifier, name, Some(args)) {
                return expr;
            }
            // Advice on the arguments would assume that there is such a function.
            if super::foreign_words::value_note(&qualifier.text).is_some() && !self.names_value(qualifier) {
                let reported = self.checker.diagnostics.len();
                self.name(qualifier, None);
                if self.checker.diagnostics.len() > reported {
                    return error(span);
                }
            }
            if self.lacks_await(span, receiver, name) {
                return self.failed(span, args);
            }
            if is_capital(&qualifier.text) && is_capital(&name.text) {
                return match self.qualified(qualifier, name) {
                    Some(ctor) => self.construct(span, span, ctor, Some(args), hint),
                    None => self.failed(span, args),
                };
            }
            if self.is_self(qualifier)
                && (self.find_proc(&name.text).is_some() || self.find_fn(&name.text).is_some())
            {
                let whole = qualifier.span.to(name.span);
                let message =
                    format!("a node calls its own procs and functions without `{}.`", qualifier.text);
                self.report(Diagnostic::error(codes::V0404, whole, message).fix(
                    format!("write `{}(…)`", name.text),
                    whole,
                    name.text.as_str(),
                ));
                return self.failed(span, args);
            }
            if qualifier.text == "inner" && self.in_transformer() && self.find_local("inner").is_none() {
                return self.call_inner(span, name, args);
            }
        }
        let receiver = self.expr(receiver, None);
        if Self::is_packets(&receiver) && self.env.context == Context::Rule && name.text == "heads" {
            return self.heads(span, name, args);
        }
        if Self::is_packets(&receiver) && self.env.context != Context::Rule && name.text == "queued" {
            self.call_args("`queued`", span, &[], args);
            let element = Ty::Tuple(vec![Ty::Packet, receiver.ty.clone()]);
            return make(span, Ty::List(Box::new(element)), ExprKind::Queued(Box::new(receiver)));
        }
        if let Some(packets) = self.packets_of_thread(span, &receiver, name, args) {
            return packets;
        }
        self.method(span, receiver, name, args)
    }

    fn heads(&mut self, span: Span, name: &ast::Name, args: &[ast::Arg]) -> Expr {
        if !args.is_empty() {
            self.error(codes::V0303, span, "`heads` takes no arguments");
        }
        self.effects.heads.get_or_insert(name.span);
        make(span, Ty::List(Box::new(Ty::Packet)), ExprKind::Heads)
    }

    fn call_lower_case(&mut self, span: Span, name: &ast::Name, args: &[ast::Arg]) -> Expr {
        if let Some(call) = self.call_parameter(span, name, args) {
            return call;
        }
        if let Some(local) = self.find_local(&name.text) {
            self.info[local].used = true;
            if self.locals[local].ty == Ty::Error {
                return self.failed(span, args);
            }
            self.error(
                codes::V0309,
                name.span,
                format!("`{}` is a variable and cannot be called", name.text),
            );
            return self.failed(span, args);
        }
        if let Some(old) = self.old(span, name, args) {
            return old;
        }
        if let Some(proc) = self.find_proc(&name.text) {
            return self.call_proc(span, name, proc, args);
        }
        let found = self.find_fn(&name.text);
        if let Some(id) = found.filter(|id| !self.checker.program.fns[*id].is_constant) {
            return self.call_fn(span, name, id, args);
        }
        if let Some(expr) = self.call_builtin(span, name, args) {
            return expr;
        }
        if let Some(id) = found {
            let message = format!("`{}` is a {} and cannot be called", name.text, self.checker.noun_of(id));
            let report = Diagnostic::error(codes::V0309, name.span, message);
            self.report(report.fix(format!("write `{}`", name.text), span, name.text.as_str()));
            return self.failed(span, args);
        }
        let known = if self.checker.suggests_names() { self.callable_names() } else { Vec::new() };
        let report = Diagnostic::error(
            codes::V0203,
            name.span,
            format!("there is no function or proc `{}`", name.text),
        );
        let mut report = did_you_mean(report, name.span, &name.text, known.iter().map(SmolStr::as_str));
        report = self.checker.with_import_hint(report, self.env.module, &name.text);
        if let Some(kind) = self.kind_with_proc(&name.text) {
            report = report.note(format!(
                "`{}` is a proc of `{kind}`, so only the handlers and procs of that node can call it",
                name.text
            ));
        }
        self.foreign_function(report, span, name, args)
    }

    /// Reports an unknown function. `len(xs)` gets the same correction as `xs.len()`.
    fn foreign_function(
        &mut self,
        report: Diagnostic,
        span: Span,
        name: &ast::Name,
        args: &[ast::Arg],
    ) -> Expr {
        match args.split_first() {
            Some((first, rest)) if !self.is_function(&first.value) => {
                let first = self.expr(&first.value, None);
                self.foreign_call(report, span, name, Some(&first), rest, true)
            }
            _ => self.foreign_call(report, span, name, None, args, true),
        }
    }

    fn kind_with_proc(&self, name: &str) -> Option<SmolStr> {
        let members = self.checker.members(self.env.owner)?;
        let has = |kind: &&crate::hir::Kind| kind.procs.values().any(|proc| proc.name == name);
        members.kinds.values().find(has).map(|kind| kind.name.clone())
    }

    /// The values of all `params`, in order; `None` after an error.
    pub(crate) fn call_args(
        &mut self,
        what: &str,
        span: Span,
        params: &[(SmolStr, Ty)],
        args: &[ast::Arg],
    ) -> Option<Vec<Expr>> {
        if self.refuse_spread(args) {
            return None;
        }
        self.call_span = span;
        let matched = self.match_args(what, params, args);

        // Literals come last, because the other arguments give their parameters types.
        let given = matched.slots.iter().enumerate().filter_map(|(at, arg)| Some((at, (*arg)?)));
        let mut given: Vec<(usize, &ast::Arg)> = given.collect();
        given.cold_sort_by_key(|(at, arg)| {
            let is_literal = matches!(arg.value.kind, ast::ExprKind::Function(_));
            params[*at].1.is_function().then_some((is_literal, arg.span))
        });

        let mut values = vec![None; params.len()];
        for (at, arg) in given {
            let (name, ty) = &params[at];
            values[at] = Some(self.check(&arg.value, ty, format_args!("`{name}` of {what}")));
        }
        self.missing_args(what, span, params, &matched);
        values.into_iter().collect()
    }

    fn call_fn(&mut self, span: Span, name: &ast::Name, id: FnId, args: &[ast::Arg]) -> Expr {
        self.checker.used.fns.insert(id);
        let def = &self.checker.program.fns[id];
        let type_params: Vec<TyParamId> = def.type_params.clone();
        let result = def.result.clone();
        let params = param_tys(&def.code);
        let vars: Vec<Ty> = type_params.iter().map(|_| self.infer.fresh_soft()).collect();
        let map: Vec<(TyParamId, Ty)> = type_params.into_iter().zip(vars.iter().cloned()).collect();
        let here = |ty: &Ty| self.env.here(subst(ty, &map));
        let params: Vec<(SmolStr, Ty)> = params.into_iter().map(|(name, ty)| (name, here(&ty))).collect();
        let result = here(&result);
        self.effects.calls.push(FnCall { span: name.span, callee: id });
        self.callee = self.checker.program.fns[id].span;
        self.checker.refer(name.span, self.callee);
        let values = self.call_args(&format!("`{}`", name.text), span, &params, args);
        self.infer.harden(&vars);
        let ty = self.infer.resolve(&result);
        make(span, ty, values.map_or(ExprKind::Error, |values| ExprKind::Call(id, vars, values)))
    }

    fn call_proc(&mut self, span: Span, name: &ast::Name, id: ProcId, args: &[ast::Arg]) -> Expr {
        let Some(kind) = self.env.kind else { return error(span) };
        self.checker.used.procs.insert((self.env.owner, kind, id));
        let Some(members) = self.checker.members(self.env.owner) else { return error(span) };
        let proc = &members.kinds[kind].procs[id];
        let (params, result, declaration) = (param_tys(&proc.code), proc.result.clone(), proc.span);
        self.checker.refer(name.span, declaration);
        if !matches!(self.env.context, Context::Handler | Context::Proc(_)) || !self.effect_free.is_empty() {
            let message = format!("the proc `{}` cannot be called here", name.text);
            let note = "a proc may change the node's state, so only handlers and procs can call one, and not in a \
                        guard or a comprehension";
            let note =
                if self.ghost.is_current { crate::check::proofs::ghost_code::GHOST_NOTE } else { note };
            let note = if self.is_in_literal() { PURE_NOTE } else { note };
            self.report(Diagnostic::error(codes::V0401, name.span, message).note(note));
            return self.failed(span, args);
        }
        if self.proc_waits(id) == Some(true) && self.awaited != Some(name.span) {
            let report =
                Diagnostic::error(codes::V0419, name.span, format!("the proc `{}` waits", name.text));
            let report = report.note("other events can happen during a wait, so every wait needs `await`");
            self.report(report.fix("write `await` before it", name.span, format!("await {}", name.text)));
        }
        self.callee = declaration;
        let (values, ghost) =
            self.tracking_ghost(|b| b.call_args(&format!("`{}`", name.text), span, &params, args));
        self.proc_call_effects(name, kind, id, ghost);
        let ty = result.unwrap_or_else(unit);
        make(span, ty, values.map_or(ExprKind::Error, |values| ExprKind::CallProc(id, values)))
    }

    /// `max(a, b)`, `packet(…)`, `inputs(n)`, `timers(n)`.
    fn call_builtin(&mut self, span: Span, name: &ast::Name, args: &[ast::Arg]) -> Option<Expr> {
        let key = name.text.as_str();
        let at_network = self.env.context == Context::Rule;
        match key {
            "packet" if self.env.context == Context::RefinementMapping => {
                return Some(self.construct(span, name.span, CtorRef::SubjectPacket, Some(args), None));
            }
            "is_called" => return Some(self.call_is_called(span, args)),
            "is_concurrent" => return Some(self.call_is_concurrent(span, args)),
            "has_queues" => return Some(self.call_has_queues(span, args)),
            "has_timeout" => return Some(self.call_has_timeout(span, args)),
            "is_down" => return Some(self.call_is_down(span, args)),
            "is_given" => return Some(self.call_is_given(span, args)),
            "packet" if at_network => {
                return Some(self.construct(span, name.span, CtorRef::Packet, Some(args), None));
            }
            "inputs" if at_network => {
                let node = self.call_args("`inputs`", span, &[("node".into(), Ty::Node)], args)?.pop()?;
                return Some(make(
                    span,
                    Ty::List(Box::new(Ty::Invocation)),
                    ExprKind::Inputs(Box::new(node)),
                ));
            }
            "waiting" if matches!(self.env.context, Context::World | Context::Monitor | Context::Fn) => {
                self.effects.world.get_or_insert(span);
                let node = self.call_args("`waiting`", span, &[("node".into(), Ty::Node)], args)?.pop()?;
                return Some(make(span, Ty::Int, ExprKind::Waiting(Box::new(node))));
            }
            "threads" if matches!(self.env.context, Context::World | Context::Monitor | Context::Fn) => {
                return Some(self.threads(span, args));
            }
            "timers" if self.env.context == Context::Requirement => {
                self.read_by_requirement(span, "the timers of a node");
                return Some(make(span, Ty::Error, ExprKind::Error));
            }
            "timers" if at_network || matches!(self.env.context, Context::World | Context::Monitor) => {
                let node = self.call_args("`timers`", span, &[("node".into(), Ty::Node)], args)?.pop()?;
                return Some(make(span, Ty::List(Box::new(Ty::Timer)), ExprKind::Timers(Box::new(node))));
            }
            _ => {}
        }
        let mut named = Op::ALL
            .iter()
            .copied()
            .filter(|op| matches!(op.info().surface, Surface::Function(own) if own == key))
            .peekable();
        named.peek()?;
        let Some(op) = named.find(|op| op.info().params.len() == args.len()) else {
            let message = format!("`{key}` takes two values, or a comprehension: `{key}(e for x in xs)`");
            let report = Diagnostic::error(codes::V0303, span, message);
            return Some(self.foreign_function(report, span, name, args));
        };
        let mut values: Vec<Expr> = Vec::new();
        for arg in args {
            let hint = values.first().map(|first| first.ty.clone());
            values.push(self.positional(arg, hint.as_ref()));
        }
        Some(self.apply(op, span, values, &format!("an argument of `{key}`")))
    }

    /// `inner.start()`, `inner.message(…)` and the like.
    fn call_inner(&mut self, span: Span, name: &ast::Name, args: &[ast::Arg]) -> Expr {
        let param = |name: &str, ty: Ty| (SmolStr::new(name), ty);
        let (class, params) = match name.text.as_str() {
            "start" => (EventClass::Start, vec![]),
            "reboot" => (EventClass::Reboot, vec![]),
            "input" => (
                EventClass::Input,
                vec![param("input", Ty::Subject(SubjectTy::Input)), param("caller", Ty::Caller)],
            ),
            "message" => (
                EventClass::Message,
                vec![param("message", Ty::Subject(SubjectTy::Message)), param("source", Ty::Node)],
            ),
            "timeout" => (EventClass::Timeout, vec![param("timer", Ty::Subject(SubjectTy::Timer))]),
            _ => {
                let message = format!("the wrapped node has no handler `{}`", name.text);
                let report = Diagnostic::error(codes::V0208, name.span, message);
                let known = ["start", "input", "message", "timeout", "reboot"];
                self.report(did_you_mean(report, name.span, &name.text, known));
                return self.failed(span, args);
            }
        };
        if !matches!(self.env.context, Context::Handler | Context::Proc(_)) || !self.effect_free.is_empty() {
            self.error(
                codes::V0401,
                span,
                "only handlers and procs can run the handlers of the wrapped node",
            );
            return self.failed(span, args);
        }
        self.real_effect(span, "running a handler of the wrapped node");
        match self.call_args(&format!("`inner.{}`", name.text), span, &params, args) {
            Some(values) => make(span, Ty::Effects, ExprKind::InnerHandler(class, values)),
            None => make(span, Ty::Effects, ExprKind::Error),
        }
    }
}
