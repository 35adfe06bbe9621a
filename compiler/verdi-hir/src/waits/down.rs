//! `on down` and `is_down`: how a node learns that a caller has crashed.
//!
//! A *watcher* keeps the callers whose crashes it has not handled in a durable set. The rule `down` takes one
//! of them out, and runs the handler. Each request to a watcher says which process has sent it.
//!
//! | tickets | a request has | a caller enters the set |
//! | --- | --- | --- |
//! | released | whether its process is dead | in the step of its crash, which also marks the requests |
//! | numbered | the number of its process | when the watcher sees a higher number; see [`processes`] |
//!
//! Proofs, transformers and emitted code use numbered tickets. `verdi-core/src/calls.rs` defines what a crash
//! does to packets. `verdi-driver/src/check/replay/processes.rs` replays runs that were saved without the
//! rule `down`.

mod processes;
mod threads;

use super::rest::{Locals, change_exprs, with_own_variables};
use super::{Rewriter, Shared, Tickets, assign, countdown, update};
use crate::build::{self, and, block, boolean, fresh, named, op, run, unit, when};
use crate::hir::{
    Clauses, Code, Countdown, CtorRef, Durability, Event, Expr, ExprKind, FnId, FnRole, Handler, KindId,
    Members, Pattern, ProcId, Program, Span, Stmt, SystemId, Ty, TypeDef, TypeId, Variant, WaitFor, Watch,
    Watchers,
};
use smol_str::{SmolStr, format_smolstr};
use std::collections::BTreeSet;
use verdi_core::{CtorRole, DataRole, FieldRole, Op, PROCESS, TimerRole, Value};

pub(super) use processes::crash_message;

/// The variable from which `is_down` tells whether the process of a request is dead.
const SENDER: &str = "#sender";

/// The procs that were added to a kind.
#[derive(Clone, Copy, Default)]
pub(super) struct DownProcs {
    /// Of a watcher: handles the crash of a caller.
    notice: Option<ProcId>,
    /// Of a watcher: takes note of the process that has sent a request. It returns whether `on down` has run.
    admit: Option<ProcId>,
    /// Of a watched kind with numbered tickets: returns the number of its process.
    own_process: Option<ProcId>,
}

impl Members {
    /// The kinds whose crashes a handler of `watcher` is for, in a system as it is written.
    pub fn watched_kinds(&self, watcher: KindId, watch: &Watch) -> BTreeSet<KindId> {
        let is_meant = |call: u32| {
            let call = &self.calls[call as usize];
            call.kind == watcher && (watch.calls.is_empty() || watch.calls.contains(&call.request.name))
        };

        let calls_it = |id: &KindId| {
            let mut waits = self.waits_of(*id).into_iter().map(|wait| wait.until);
            waits.any(|it| matches!(it, WaitFor::Answer(call) | WaitFor::Answers(call, _) if is_meant(call)))
        };
        self.kinds.keys().filter(|id| watch.kind.is_none_or(|only| only == *id)).filter(calls_it).collect()
    }
}

/// Who watches whom in a system as it is written.
pub(super) fn watchers(members: &Members) -> Watchers {
    let mut found = Watchers::new();
    for (id, kind) in &members.kinds {
        for handler in &kind.handlers {
            let Event::Down(watch) = &handler.event else { continue };
            found.entry(id).or_default().extend(members.watched_kinds(id, watch));
        }
    }
    found.retain(|_, watched| !watched.is_empty());
    found
}

/// Declares the type of what a step of `down` chooses, and the process of requests that were stored without
/// one. `None` if nobody watches.
pub(super) fn declare(program: &mut Program, system: SystemId, members: &Members) -> Option<TypeId> {
    let watchers = watchers(members);
    if watchers.is_empty() {
        return None;
    }
    for call in members.calls.iter().filter(|call| watchers.contains_key(&call.kind)) {
        program.field_defaults.insert((call.request.span, PROCESS.into()), Value::Int(0));
    }

    let name = SmolStr::new_static("#Notice");
    let span = program.systems[system].span;
    let fields = vec![("#caller".into(), Ty::Node)];
    let ctors = vec![Variant { name: name.clone(), role: CtorRole::Plain, span, fields }];
    let role = DataRole::Notice;
    Some(program.types.push(TypeDef { name, role, span, system: Some(system), params: Vec::new(), ctors }))
}

impl Shared {
    /// The type of the field in which a request to a kind has its process, if that kind watches.
    pub(super) fn process_ty(&self, server: KindId) -> Option<Ty> {
        self.watchers.contains_key(&server).then_some(if self.releases() { Ty::Bool } else { Ty::Int })
    }

    fn notice_of(&self, caller: &Expr) -> Expr {
        let ty = self.notice.unwrap_or_else(|| unreachable!("a system with a watcher has this type"));
        let kind = ExprKind::Make(CtorRef::Data(ty, 0), vec![caller.clone()]);
        Expr { span: caller.span, ty: Ty::Data(ty, Vec::new()), kind }
    }
}

impl Rewriter<'_> {
    /// Turns the handlers of crashes into procs, and adds what this kind needs to watch or to be watched.
    pub(super) fn add_watching(&mut self) {
        let is_down = |handler: &mut Handler| matches!(handler.event, Event::Down(_));
        let handlers: Vec<Handler> = self.kind.handlers.extract_if(.., is_down).collect();
        self.proc_names = self.kind.procs.values().map(|proc| (proc.name.clone(), 1)).collect();

        if !self.system.releases() {
            self.add_process_numbers();
        }
        if let Some(span) = handlers.first().map(|it| it.span).filter(|_| self.watches()) {
            self.down.notice = Some(self.add_notice_proc(handlers));
            self.down.admit = Some(self.add_admit_proc());
            self.add_down_handler(span);
        }
    }

    /// Notes when this node runs, after its handlers were cut. A crash resets the field.
    pub(super) fn note_running(&mut self) {
        if !self.watches() && self.down.own_process.is_none() {
            return;
        }
        let span = self.kind.span;
        let starts = assign(&self.is_running(span), boolean(span, true));
        let runs_again = self.runs_again(span);

        self.begin_handlers_with(Event::Start, starts);
        self.begin_handlers_with(Event::Reboot, runs_again);
    }

    /// Ends the time after a crash.
    fn runs_again(&mut self, span: Span) -> Stmt {
        match self.down.own_process {
            Some(proc) => run(call(span, Ty::Int, proc, Vec::new())),
            None => assign(&self.is_running(span), boolean(span, true)),
        }
    }

    /// Lets a statement run first at each start, or at each reboot.
    fn begin_handlers_with(&mut self, event: Event, first: Stmt) {
        let span = first.span;
        let mut is_covered = false;
        for handler in self.kind.handlers.iter_mut().filter(|it| it.event.class() == event.class()) {
            let body = &mut handler.code.body;
            *body = block(body.span, vec![first.clone(), run(body.clone())]);
            is_covered |= handler.guard.is_none();
        }
        if !is_covered {
            let name = format_smolstr!("#{}", event.class().name());
            let code = build::code(block(span, vec![first]));
            self.kind.handlers.push(Handler { name, span, fairness: None, event, guard: None, code });
        }
    }

    pub(super) fn watches(&self) -> bool {
        self.system.watchers.contains_key(&self.id)
    }

    /// The callers whose crashes are not handled yet.
    fn crashed(&mut self, span: Span) -> Expr {
        let none = Expr { span, ty: Ty::Set(Box::new(Ty::Node)), kind: ExprKind::Set(Vec::new()) };
        self.field("#crashed", FieldRole::Crashed, Durability::Durable, none)
    }

    fn has_crashed(&mut self, caller: &Expr) -> Expr {
        op(Ty::Bool, Op::SetContains, vec![self.crashed(caller.span), caller.clone()])
    }

    fn is_running(&mut self, span: Span) -> Expr {
        self.field("#is_running", FieldRole::Running, Durability::Volatile, boolean(span, false))
    }

    fn down_timer(&mut self) -> u32 {
        self.timer("#down", TimerRole::Down, 0)
    }

    /// Whether this node notices the crashes of another. It does not notice its own.
    fn is_watched(&self, node: &Expr) -> Expr {
        let watched = &self.system.watchers[&self.id];
        let is_of_kind = is_among(node, watched);
        if !watched.contains(&self.id) {
            return is_of_kind;
        }
        let own = Expr { kind: ExprKind::SelfNode, ..node.clone() };
        and(is_of_kind, op(Ty::Bool, Op::Ne, vec![node.clone(), own]))
    }

    /// Adds a caller to the set. Crashes that are not handled yet count as one, from the first.
    fn note_crash(&mut self, caller: &Expr) -> Stmt {
        let span = caller.span;
        let at_once = Expr { span, ty: Ty::Duration, kind: ExprKind::Duration(0) };
        let begins = Countdown::BeginWait(self.system.notice_of(caller), Box::new(at_once));
        let stmts = vec![
            update(&self.crashed(span), Op::SetInsert, vec![caller.clone()]),
            countdown(span, self.down_timer(), begins),
        ];
        when(not(self.has_crashed(caller)), stmts, Vec::new())
    }

    /// What a release from `source` does at a watcher. Only a crash releases no particular ticket.
    pub(super) fn after_release(&mut self, source: &Expr, ticket: &Expr, locals: &mut Locals) -> Stmt {
        let no_ticket = self.system.none(source.span, self.system.ticket_ty());
        let is_crash = op(Ty::Bool, Op::Eq, vec![ticket.clone(), no_ticket]);

        let mut stmts = vec![self.note_crash(source)];
        stmts.extend(self.mark_threads(source, locals));
        when(and(is_crash, self.is_watched(source)), stmts, Vec::new())
    }

    /// Each handler becomes a proc that calls the next one if it does not take the event.
    fn add_notice_proc(&mut self, handlers: Vec<Handler>) -> ProcId {
        let mut next: Option<ProcId> = None;
        for Handler { span, event, guard, mut code, .. } in handlers.into_iter().rev() {
            let Event::Down(watch) = event else { continue };
            let watched = self.system.written.watched_kinds(self.id, &watch);
            if watched.is_empty() {
                continue;
            }

            let caller = build::read(span, code.params[0], Ty::Node);
            let is_meant = (watched != self.system.watchers[&self.id]).then(|| is_among(&caller, &watched));
            if let Some(test) = is_meant.into_iter().chain(guard).reduce(and) {
                let otherwise = next.map(|proc| run(call(span, unit(), proc, vec![caller])));
                code.body = block(span, vec![when(test, vec![run(code.body)], Vec::from_iter(otherwise))]);
            }
            next = Some(self.add_proc("on_down", span, None, code));
        }

        let span = self.kind.span;
        let mut locals = Locals::new();
        let caller = fresh(&mut locals, "caller", span, Ty::Node).0;
        let mut stmts = vec![
            update(&self.crashed(span), Op::SetRemove, vec![caller.clone()]),
            countdown(span, self.down_timer(), Countdown::EndWait(self.system.notice_of(&caller))),
        ];
        stmts.extend(next.map(|proc| run(call(span, unit(), proc, vec![caller]))));
        let code = Code { params: locals.keys().collect(), locals, body: block(span, stmts) };
        self.add_proc("notice_crash", span, None, code)
    }

    fn notice(&self, caller: &Expr) -> Stmt {
        let proc = self.down.notice.unwrap_or_else(|| unreachable!("a watcher has this proc"));
        run(call(caller.span, unit(), proc, vec![caller.clone()]))
    }

    /// The handler for a step of the rule `down`. A node that has crashed itself notices nothing.
    fn add_down_handler(&mut self, head: Span) {
        let span = self.kind.span;
        let mut locals = Locals::new();
        let (each, binds) = fresh(&mut locals, "#caller", span, Ty::Node);
        let notice = self.system.notice_of(&each);
        let filter = Some(Box::new(self.is_running(span)));
        let clauses = Clauses { binders: vec![(binds, self.crashed(span))], filter };
        let ty = Ty::List(Box::new(notice.ty.clone()));
        let notices = Expr { span, ty, kind: ExprKind::Comprehension(Box::new(notice.clone()), clauses) };

        let mut stmts = Vec::new();
        let ExprKind::Make(ctor, _) = notice.kind else { unreachable!("a notice is a constructor") };
        let chosen = Expr { span, ty: notice.ty, kind: ExprKind::Choose(Box::new(notices)) };
        let chosen = named(&mut locals, &mut stmts, "#notice", chosen);
        stmts.push(self.notice(&build::get(&chosen, ctor, 0, Ty::Node)));

        let event = Event::Timeout(Some(self.down_timer()));
        let code = Code { params: Vec::new(), locals, body: block(span, stmts) };
        let handler =
            Handler { name: "on down".into(), span: head, fairness: None, event, guard: None, code };
        self.kind.handlers.push(handler);
    }

    /// A request of a new process needs the handler to have run. In a check it waits for the rule `down`.
    /// Where no such step can come first, the handler runs in the step of the request.
    fn add_admit_proc(&mut self) -> ProcId {
        let span = self.kind.span;
        let mut locals = Locals::new();
        let ty = self.system.process_ty(self.id).unwrap_or_else(unit);
        let caller = fresh(&mut locals, "caller", span, Ty::Node).0;
        let process = fresh(&mut locals, "process", span, ty).0;
        let params = locals.keys().collect();

        let mut stmts = Vec::new();
        let is_alive = if self.system.releases() {
            not(process)
        } else {
            stmts.push(self.learn_process(&caller, &process));
            op(Ty::Bool, Op::Eq, vec![process, self.latest_process(&caller)])
        };
        let is_early = and(is_alive, self.has_crashed(&caller));
        let is_early = named(&mut locals, &mut stmts, "is_early", is_early);

        let mut first = Vec::new();
        if self.system.tickets == Tickets::Reused {
            first.push(when(self.is_running(span), vec![Stmt::not_enabled(span)], Vec::new()));
        }
        first.push(self.notice(&caller));
        stmts.push(when(is_early.clone(), first, Vec::new()));

        // Some networks deliver to a node that has crashed, and never reboot it.
        stmts.push(self.runs_again(span));

        let code = Code { params, locals, body: build::block_with(span, stmts, is_early) };
        self.add_proc("admit_process", span, Some(Ty::Bool), code)
    }

    /// Gives `is_down` its meaning in the handler of a call. Returns the pattern for the process of its
    /// request, if it has one, and the statements with which it must begin.
    pub(super) fn admit_request(
        &mut self,
        asker: &Expr,
        code: &mut Code,
        guard: &mut Option<Expr>,
    ) -> (Option<Pattern>, Vec<Stmt>) {
        let span = asker.span;
        let Some((ty, admit)) = self.system.process_ty(self.id).zip(self.down.admit) else {
            for expr in guard.iter_mut().chain([&mut code.body]) {
                self.replace_is_down(expr, &boolean(span, false));
            }
            return (None, Vec::new());
        };
        let (process, binds) = fresh(&mut code.locals, PROCESS, span, ty);

        // The guard runs before the statements.
        let sender = self.sender(asker, &process);
        if let Some(guard) = guard {
            let is_down = self.is_down(asker, &sender);
            self.replace_is_down(guard, &is_down);
        }

        let mut stmts = Vec::new();
        let has_noticed = call(span, Ty::Bool, admit, vec![asker.clone(), process]);
        stmts.push(match guard.as_ref().filter(|_| !self.tests_guards_in_bodies()) {
            Some(guard) => {
                let is_blocked = and(has_noticed, not(with_own_variables(guard, &mut code.locals)));
                when(is_blocked, vec![Stmt::not_enabled(span)], Vec::new())
            }
            None => run(has_noticed),
        });

        let mut names_sender = Vec::new();
        let sender = named(&mut code.locals, &mut names_sender, SENDER, sender);
        let is_down = self.is_down(asker, &sender);
        if self.replace_is_down(&mut code.body, &is_down) {
            stmts.extend(names_sender);
        }
        (Some(binds), stmts)
    }

    /// What a thread keeps of the process of its request: the number, or else the caller while it lives.
    fn sender(&self, asker: &Expr, process: &Expr) -> Expr {
        if !self.system.releases() {
            return process.clone();
        }
        let nobody = self.system.none(asker.span, Ty::Node);
        build::either(nobody.ty.clone(), process.clone(), nobody, self.system.some(asker.clone()))
    }

    fn is_down(&mut self, asker: &Expr, sender: &Expr) -> Expr {
        let is_dead = match self.system.releases() {
            true => op(Ty::Bool, Op::Eq, vec![sender.clone(), self.system.none(asker.span, Ty::Node)]),
            false => op(Ty::Bool, Op::Lt, vec![sender.clone(), self.latest_process(asker)]),
        };
        and(is_dead, not(self.has_crashed(asker)))
    }

    /// Returns whether the code has `is_down`.
    fn replace_is_down(&self, code: &mut Expr, meaning: &Expr) -> bool {
        let mut is_found = false;
        change_exprs(code, |expr| {
            if matches!(expr.kind, ExprKind::Call(id, ..) if self.system.is_down_fns.contains(&id)) {
                let mut meaning = meaning.clone();
                change_exprs(&mut meaning, |part| part.span = expr.span);
                *expr = meaning;
                is_found = true;
            }
        });
        is_found
    }

    /// The process in a request for a call, if its server watches. `stmts` gets the code that finds it.
    pub(super) fn process_in_request(
        &mut self,
        span: Span,
        call_index: u32,
        (locals, stmts): (&mut Locals, &mut Vec<Stmt>),
    ) -> Option<Expr> {
        let watched = self.system.watchers.get(&self.system.calls[call_index as usize].kind)?;
        Some(match self.down.own_process.filter(|_| watched.contains(&self.id)) {
            Some(proc) => named(locals, stmts, PROCESS, call(span, Ty::Int, proc, Vec::new())),
            None if self.system.releases() => boolean(span, false),
            None => build::int(span, 0),
        })
    }
}

/// The functions that stand for `is_down`.
pub(super) fn is_down_fns(program: &Program) -> BTreeSet<FnId> {
    program.fns.iter().filter(|(_, def)| def.role == FnRole::IsDown).map(|(id, _)| id).collect()
}

/// Whether a node is of one of some kinds, of which there is at least one.
fn is_among(node: &Expr, kinds: &BTreeSet<KindId>) -> Expr {
    let test = |kind: ExprKind| Expr { span: node.span, ty: Ty::Bool, kind };
    let each = kinds.iter().map(|kind| test(ExprKind::NodeIs(Box::new(node.clone()), *kind)));
    let any = each.reduce(|one, other| test(ExprKind::Or(Box::new(one), Box::new(other))));
    any.unwrap_or_else(|| boolean(node.span, false))
}

fn not(test: Expr) -> Expr {
    op(Ty::Bool, Op::Not, vec![test])
}

fn call(span: Span, ty: Ty, proc: ProcId, args: Vec<Expr>) -> Expr {
    Expr { span, ty, kind: ExprKind::CallProc(proc, args) }
}
