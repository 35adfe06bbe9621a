//! Makes explicit what the rest of a handler needs after a wait: the call that it answers, its caller, and the timer that it runs for.

use super::rest::{Locals, change_exprs, change_stmts, prune, waits, with_own_variables};
use super::{REPLY, Rewriter, Tickets, assign, countdown, send};
use crate::build::{self, block, boolean, fresh, named, op, run, unit, when, wildcard};
use crate::hir::{
    Call, Code, Countdown, Durability, Event, Expr, ExprKind, Handler, KindId, Pattern, ProcId, Stmt,
    StmtKind, Ty, Wait, WaitFor,
};
use crate::visit::{TreeNode, preorder};
use smol_str::format_smolstr;
use std::collections::BTreeSet;
use verdi_core::{FieldRole, Op};

/// Makes `end` the last thing that a handler does, wherever it returns. It is given the value.
fn end_with(code: &mut Code, has_value: bool, mut end: impl FnMut(&mut Locals, Option<Expr>) -> Vec<Stmt>) {
    let Code { locals, body, .. } = code;
    change_stmts(body, |stmt| {
        let StmtKind::Return(value) = &mut stmt.kind else { return };
        let mut stmts = end(locals, value.take());
        stmts.push(stmt.clone());
        *stmt = run(block(stmt.span, stmts));
    });
    let stmts = match has_value {
        true => end(locals, Some(body.clone())),
        false => std::iter::once(run(body.clone())).chain(end(locals, None)).collect(),
    };
    *body = block(body.span, stmts);
    prune(body);
}

impl Rewriter<'_> {
    /// Adds a handler for the request of each call of a kind.
    pub(super) fn add_call_handlers(&mut self, kind: KindId) {
        let own = (0..).zip(&self.system.calls).filter(|(_, call)| call.kind == kind);
        let own: Vec<(u32, Call)> = own.map(|(at, call)| (at, call.clone())).collect();
        for (at, call) in own {
            let blocks = call.guard.is_some() && !self.tests_guards_in_bodies();
            let handler = self.call_handler(at, call);
            let otherwise = blocks.then(|| not_enabled(&handler));
            self.kind.handlers.extend(std::iter::once(handler).chain(otherwise));
        }
    }

    /// Whether something may have to run before the guard of a call, or after one that is false.
    pub(super) fn tests_guards_in_bodies(&self) -> bool {
        !self.system.releases() || self.watches() && self.system.tickets != Tickets::Reused
    }

    fn call_handler(&mut self, at: u32, call: Call) -> Handler {
        let Call { request, result, span, line, fairness, mut guard, mut code, .. } = call;
        let (asker, fields) = (code.params[0], code.params.split_off(1));
        let asker = build::read(span, asker, Ty::Node);
        code.params.push(code.locals.push(build::variable("", span, Ty::Message, false)));
        let (binds_process, mut stmts) = self.admit_request(&asker, &mut code, &mut guard);

        let system = &*self.system;
        let (ticket, binds_ticket) =
            fresh(&mut code.locals, "#ticket", span, system.option_of(system.ticket_ty()));
        let mut patterns: Vec<Pattern> =
            fields.iter().map(|it| build::bind(span, *it, code.locals[*it].ty.clone())).collect();
        patterns.extend(binds_process);
        patterns.push(binds_ticket);

        let (given, binds_given) = fresh(&mut code.locals, "#ticket", span, system.ticket_ty());
        let pair = system.some(build::tuple(span, vec![asker.clone(), given]));
        let none = system.none(span, self.asker_ty());
        let reply = build::either(pair.ty.clone(), system.is_some(ticket, binds_given), pair, none);
        let reply = named(&mut code.locals, &mut stmts, REPLY, reply);
        system.reuse_handles(at, &mut code, &reply);
        end_with(&mut code, result.is_some(), |locals, value| {
            let mut stmts = Vec::new();
            let value = value.map(|value| named(locals, &mut stmts, "#answer", value));
            let (ticket, binds) = fresh(locals, "#ticket", span, system.ticket_ty());
            let is_awaited = system.is_some(reply.clone(), build::pair(wildcard(span, Ty::Node), binds));
            let answer = send(system.answer(at), value.into_iter().chain([ticket]).collect(), asker.clone());
            stmts.push(when(is_awaited, vec![answer], Vec::new()));
            stmts
        });
        match guard.take_if(|_| self.tests_guards_in_bodies()) {
            Some(guard) => {
                let [first, later] = [(); 2].map(|()| with_own_variables(&guard, &mut code.locals));
                let wait = Wait { until: WaitFor::Condition, timeout_us: None, line, number: 0 };
                let wait = Expr { span, ty: unit(), kind: ExprKind::Wait(wait, vec![later]) };
                // Only a deployed node gets as far as the wait.
                let mut blocked = vec![Stmt::not_enabled(span)];
                blocked.extend((!system.releases()).then(|| run(wait)));
                stmts.push(when(op(Ty::Bool, Op::Not, vec![first]), blocked, Vec::new()));
                stmts.push(when(guard, vec![run(code.body)], Vec::new()));
            }
            None => stmts.push(run(code.body)),
        }
        code.body = block(span, stmts);
        let pattern = build::ctor_pattern(span, Ty::Message, system.request(at), patterns);
        Handler {
            name: format_smolstr!("on call {}", request.name),
            span,
            fairness,
            event: Event::Message(pattern, None),
            guard,
            code,
        }
    }

    /// Names the caller of each `output` in a handler that waits or in a proc. Such procs get it as their last parameter.
    pub(super) fn pass_callers(&mut self) {
        let mut outputting: BTreeSet<ProcId> = BTreeSet::new();
        while let Some((id, _)) = self
            .kind
            .procs
            .iter()
            .find(|(id, proc)| !outputting.contains(id) && outputs(&proc.code.body, &outputting))
        {
            outputting.insert(id);
        }
        for id in &outputting {
            let code = &mut self.kind.procs[*id].code;
            let caller = code.locals.push(build::variable("#caller", code.body.span, Ty::Caller, false));
            code.params.push(caller);
            pass_caller(&mut code.body, &ExprKind::Local(caller), &outputting);
        }
        for handler in &mut self.kind.handlers {
            let caller = match handler.event {
                Event::Input(_) => ExprKind::Local(handler.code.params[0]),
                _ => ExprKind::FirstCaller,
            };
            pass_caller(&mut handler.code.body, &caller, &outputting);
        }
    }

    /// A timer does not fire while its handler waits. Until then, a field says whether it is to be armed.
    pub(super) fn hold_timers(&mut self) {
        let held = self.kind.handlers.iter().filter_map(|handler| match handler.event {
            Event::Timeout(timer) if waits(&handler.code.body) => timer,
            _ => None,
        });
        for timer in held.collect::<BTreeSet<u32>>() {
            let (span, name) = (self.kind.span, format!("#held_{}", self.timers[timer as usize].name));
            let held = self.field(
                &name,
                FieldRole::Held(timer),
                Durability::Volatile,
                self.system.none(span, Ty::Bool),
            );
            let (system, every) = (&*self.system, self.timers[timer as usize].every);
            let hold = |is_armed: bool| assign(&held, system.some(boolean(span, is_armed)));
            let handlers = self.kind.handlers.iter_mut().map(|handler| &mut handler.code);
            for code in handlers.chain(self.kind.procs.values_mut().map(|proc| &mut proc.code)) {
                change_stmts(&mut code.body, |stmt| {
                    if let StmtKind::Start(it) | StmtKind::Stop(it) = stmt.kind
                        && it == timer
                    {
                        // The test has the place of the statement, which has run whatever the outcome is.
                        let tested = Expr { span: stmt.span, ..held.clone() };
                        let is_held = system.is_some(tested, wildcard(span, Ty::Bool));
                        let starts = matches!(stmt.kind, StmtKind::Start(_));
                        let change = if starts { Countdown::Begin } else { Countdown::Clear };
                        *stmt = when(
                            is_held,
                            vec![hold(starts), countdown(span, timer, change)],
                            vec![stmt.clone()],
                        );
                    }
                });
            }
            let is_own = |it: &&mut Handler| {
                matches!(it.event, Event::Timeout(Some(it)) if it == timer) && waits(&it.code.body)
            };
            for Handler { code, .. } in self.kind.handlers.iter_mut().filter(is_own) {
                end_with(code, false, |_, _| {
                    let is_armed = op(Ty::Bool, Op::Eq, vec![held.clone(), system.some(boolean(span, true))]);
                    let start = Stmt { span, kind: StmtKind::Start(timer) };
                    vec![when(is_armed, vec![start], Vec::new()), assign(&held, system.none(span, Ty::Bool))]
                });
                let stop =
                    [Stmt { span, kind: StmtKind::Stop(timer) }, countdown(span, timer, Countdown::Begin)];
                let stop = stop.into_iter().filter(|_| every);
                code.body = block(span, stop.chain([hold(every), run(code.body.clone())]).collect());
            }
        }
    }
}

/// A handler that takes the same events, and has nothing to choose from.
fn not_enabled(handler: &Handler) -> Handler {
    let span = handler.span;
    let code = Code { body: block(span, vec![Stmt::not_enabled(span)]), ..handler.code.clone() };
    Handler { name: "#not enabled".into(), guard: None, code, ..handler.clone() }
}

/// The proc that an expression itself calls, with the arguments.
fn called(expr: &ExprKind) -> Option<ProcId> {
    match expr {
        ExprKind::CallProc(id, _) | ExprKind::Wait(Wait { until: WaitFor::Proc(id), .. }, _) => Some(*id),
        _ => None,
    }
}

fn outputs(body: &Expr, procs: &BTreeSet<ProcId>) -> bool {
    let mut found = false;
    preorder(body, |node| {
        found |= matches!(node, TreeNode::Stmt(Stmt { kind: StmtKind::Output(_, None), .. }))
            || matches!(node, TreeNode::Expr(expr) if called(&expr.kind).is_some_and(|id| procs.contains(&id)));
    });
    found
}

fn pass_caller(body: &mut Expr, caller: &ExprKind, procs: &BTreeSet<ProcId>) {
    let caller = |span| Expr { span, ty: Ty::Caller, kind: caller.clone() };
    change_stmts(body, |stmt| {
        if let StmtKind::Output(_, to @ None) = &mut stmt.kind {
            *to = Some(caller(stmt.span));
        }
    });
    change_exprs(body, |expr| {
        if called(&expr.kind).is_some_and(|id| procs.contains(&id))
            && let ExprKind::CallProc(_, args) | ExprKind::Wait(_, args) = &mut expr.kind
        {
            args.push(caller(expr.span));
        }
    });
}
