//! `durable inner`: a crash keeps the wrapped node, with its waits and its timers.
//!
//! Its fields become durable. A crash still disarms every timer, so durable fields record which ones are
//! armed, and with which durations. A reboot starts these again.

use super::Elaboration;
use crate::build::{self, block, boolean, define, either, fresh, int, op, pair, run, when};
use crate::hir::{
    Code, Countdown, CtorRef, Durability, Event, Expr, ExprKind, Field, Handler, Kind, Span, Stmt, StmtKind,
    Ty,
};
use crate::visit::{TreeNode, preorder};
use crate::waits::rest::change_stmts;
use crate::waits::{assign, countdown, update};
use smol_str::{SmolStr, format_smolstr};
use verdi_core::{FieldRole, Op};

/// A timer of the subject, and the fields that remember it.
struct KeptTimer {
    timer: u32,
    /// Whether it is an `every` timer, which stays armed when it fires.
    every: bool,
    /// Whether it ends waits, each of which has its own duration.
    ends_waits: bool,
    armed: Expr,
    /// A map from the ticket of each wait, or from 0 for `start t after d`. `None` if no code gives a
    /// duration.
    durations: Option<Expr>,
}

impl Elaboration<'_> {
    /// Makes the subject's part of a wrapping node survive crashes.
    pub(super) fn keep_subject(&self, kind: &mut Kind) {
        for field in
            kind.fields.values_mut().filter(|it| it.depth > 0 && it.durability == Durability::Volatile)
        {
            field.durability = Durability::Durable;
        }

        let timers = &self.program.systems[self.system].members.timers;
        for timer in kind.timers.clone() {
            let declared = &timers[timer as usize];
            if !self.timers.contains(&timer) || declared.role.has_own_rule() {
                continue;
            }

            let span = kind.span;
            let name = &declared.name;
            let armed = (format_smolstr!("#armed_{name}"), FieldRole::Armed(timer));
            let armed = add_field(kind, armed, boolean(span, declared.every));
            let durations = key_of_durations(kind, timer).map(|key| {
                let ty = Ty::Map(Box::new(key), Box::new(Ty::Duration));
                let none = Expr { span, ty, kind: ExprKind::Map(Vec::new()) };
                add_field(kind, (format_smolstr!("#durations_{name}"), FieldRole::Durations), none)
            });
            KeptTimer { timer, every: declared.every, ends_waits: declared.ends_waits(), armed, durations }
                .keep_in(kind);
        }
    }

    /// `timers(n)` in the subject, which does not notice that its node is down.
    pub(super) fn kept_timers(&self, span: Span, node: &Expr) -> ExprKind {
        let ty = Ty::Data(self.types.timer, Vec::new());
        let list_ty = Ty::List(Box::new(ty.clone()));
        let list = |items: Vec<Expr>| Expr { span, ty: list_ty.clone(), kind: ExprKind::List(items) };
        let test = |kind: ExprKind| Expr { span, ty: Ty::Bool, kind };

        let mut all = list(Vec::new());
        for (own, outer) in (0..).zip(&self.timers) {
            for (id, kind) in &self.program.systems[self.system].members.kinds {
                let is_its_field = |field: &Field| field.depth == 0 && field.role == FieldRole::Armed(*outer);
                let Some((field, _)) = kind.fields.iter().find(|(_, field)| is_its_field(field)) else {
                    continue;
                };

                let is_of_kind = test(ExprKind::NodeIs(Box::new(node.clone()), id));
                let is_armed =
                    build::and(is_of_kind, test(ExprKind::NodeField(Box::new(node.clone()), id, field)));
                let timer = ExprKind::Make(CtorRef::Data(self.types.timer, own), Vec::new());
                let found = list(vec![Expr { span, ty: ty.clone(), kind: timer }]);
                let found = either(list_ty.clone(), is_armed, found, list(Vec::new()));
                all = op(list_ty.clone(), Op::ListConcat, vec![all, found]);
            }
        }
        all.kind
    }
}

impl KeptTimer {
    fn keep_in(&self, kind: &mut Kind) {
        for proc in kind.procs.values_mut().filter(|proc| proc.depth > 0) {
            self.record_changes(&mut proc.code);
        }

        let span = kind.span;
        begin_handlers(kind, &Event::Timeout(Some(self.timer)), |_| {
            let disarms = (!self.every).then(|| assign(&self.armed, boolean(span, false)));
            disarms.into_iter().chain(self.forget_duration(span)).collect()
        });
        begin_handlers(kind, &Event::Reboot, |code| vec![self.restart(span, code)]);
    }

    /// Lets each statement that changes the timer change the fields too.
    fn record_changes(&self, Code { locals, body, .. }: &mut Code) {
        change_stmts(body, |stmt| {
            let span = stmt.span;
            let mut stmts = Vec::new();
            match (&mut stmt.kind, &self.durations) {
                (StmtKind::Start(timer), _) if *timer == self.timer => {
                    stmts.push(assign(&self.armed, boolean(span, true)));
                }
                (StmtKind::Stop(timer), _) if *timer == self.timer => {
                    stmts.push(assign(&self.armed, boolean(span, false)));
                    stmts.extend(self.forget_duration(span));
                }
                (StmtKind::Countdown(timer, change), Some(durations)) if *timer == self.timer => {
                    let mut remember = |key: Expr, duration: &mut Expr| {
                        let (named, _) = fresh(locals, "duration", span, Ty::Duration);
                        let ExprKind::Local(local) = named.kind else { unreachable!("it is a variable") };
                        let defines = define(span, local, std::mem::replace(duration, named.clone()));
                        [defines, update(durations, Op::MapInsert, vec![key, named])]
                    };
                    match change {
                        Countdown::Set(duration) => stmts.extend(remember(int(span, 0), duration)),
                        Countdown::BeginWait(ticket, duration) => {
                            stmts.extend(remember(ticket.clone(), duration))
                        }
                        Countdown::EndWait(ticket) => {
                            stmts.push(update(durations, Op::MapRemove, vec![ticket.clone()]))
                        }
                        Countdown::Clear => stmts.extend(self.forget_duration(span)),
                        Countdown::Begin | Countdown::Require(_) => {}
                    }
                }
                _ => {}
            }

            if !stmts.is_empty() {
                stmts.push(stmt.clone());
                *stmt = run(block(span, stmts));
            }
        });
    }

    /// Forgets the duration of `start t after d`.
    fn forget_duration(&self, span: Span) -> Option<Stmt> {
        let durations = self.durations.as_ref().filter(|_| !self.ends_waits)?;
        Some(update(durations, Op::MapRemove, vec![int(span, 0)]))
    }

    /// Arms the timer after a reboot if it was armed before, and otherwise disarms it.
    fn restart(&self, span: Span, code: &mut Code) -> Stmt {
        let mut starts = Vec::new();
        if let Some(durations @ Expr { ty: Ty::Map(key_ty, _), .. }) = &self.durations {
            let (key, binds_key) = fresh(&mut code.locals, "ticket", span, (**key_ty).clone());
            let (duration, binds_duration) = fresh(&mut code.locals, "duration", span, Ty::Duration);
            let (binds_key, begins) = match self.ends_waits {
                true => (binds_key, Countdown::BeginWait(key, Box::new(duration))),
                false => (build::wildcard(span, Ty::Int), Countdown::Set(duration)),
            };
            let body = block(span, vec![countdown(span, self.timer, begins)]);
            starts.push(Stmt {
                span,
                kind: StmtKind::For(pair(binds_key, binds_duration), durations.clone(), body),
            });
        }

        starts.push(Stmt { span, kind: StmtKind::Start(self.timer) });
        let stops = self.every.then_some(Stmt { span, kind: StmtKind::Stop(self.timer) });
        when(self.armed.clone(), starts, Vec::from_iter(stops))
    }
}

/// Adds a durable field. Returns the expression that reads it.
fn add_field(kind: &mut Kind, (name, role): (SmolStr, FieldRole), init: Expr) -> Expr {
    let Expr { span, ty, .. } = init.clone();
    let durability = Durability::Durable;
    let field = Field {
        name,
        role,
        span,
        ty: ty.clone(),
        durability,
        init: build::code(init),
        is_chosen: false,
        depth: 0,
    };
    Expr { span, ty, kind: ExprKind::Field(kind.fields.push(field)) }
}

/// The type of the keys of a timer's durations. `None` if no code gives it a duration.
fn key_of_durations(kind: &Kind, timer: u32) -> Option<Ty> {
    let mut key = None;
    for proc in kind.procs.values() {
        preorder(&proc.code.body, |node| match node {
            TreeNode::Stmt(Stmt { kind: StmtKind::Countdown(of, change), .. }) if *of == timer => {
                match change {
                    Countdown::Set(_) => key = Some(Ty::Int),
                    Countdown::BeginWait(ticket, _) => key = Some(ticket.ty.clone()),
                    Countdown::Begin | Countdown::Clear | Countdown::EndWait(_) | Countdown::Require(_) => {}
                }
            }
            _ => {}
        });
    }
    key
}

/// Lets some statements run first at an event, whether or not a handler of the transformer takes it.
fn begin_handlers(kind: &mut Kind, event: &Event, first: impl Fn(&mut Code) -> Vec<Stmt>) {
    let is_for_event = |handler: &Handler| match (&handler.event, event) {
        (Event::Timeout(own), Event::Timeout(wanted)) => own == wanted,
        (own, wanted) => own.class() == wanted.class(),
    };
    if !kind.handlers.iter().any(|handler| is_for_event(handler) && handler.guard.is_none()) {
        let span = kind.span;
        let name = format_smolstr!("#{}", event.class().name());
        let code = build::code(block(span, Vec::new()));
        kind.handlers.push(Handler { name, span, fairness: None, event: event.clone(), guard: None, code });
    }

    for Handler { code, .. } in kind.handlers.iter_mut().filter(|handler| is_for_event(handler)) {
        let mut stmts = first(code);
        stmts.push(run(code.body.clone()));
        code.body = block(code.body.span, stmts);
    }
}
