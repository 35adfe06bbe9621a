//! `durable inner`: a crash keeps the wrapped node, with its waits and its timers.
//!
//! Its fields become durable. A crash still disarms every timer, so durable fields record which ones are
//! armed, and a reboot starts these again. Their countdowns go on meanwhile (`lower/countdowns.rs`).

use super::Elaboration;
use crate::build::{self, block, boolean, either, op, run, when};
use crate::hir::{
    Code, CtorRef, Durability, Event, Expr, ExprKind, Field, Handler, Kind, Span, Stmt, StmtKind, Timer, Ty,
};
use crate::waits::assign;
use crate::waits::rest::change_stmts;
use smol_str::format_smolstr;
use verdi_core::{FieldRole, Op, TransformedSystem};

/// A timer of the subject, and the field that remembers it.
struct KeptTimer {
    timer: u32,
    /// Whether it is an `every` timer, which stays armed when it fires.
    every: bool,
    armed: Expr,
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

            let init = boolean(kind.span, declared.every);
            let field = kind.fields.push(Field {
                name: format_smolstr!("#armed_{}", stored_name(timers, kind, timer)),
                role: FieldRole::Armed(timer),
                span: kind.span,
                ty: Ty::Bool,
                durability: Durability::Durable,
                init: build::code(init.clone()),
                is_chosen: false,
                depth: 0,
            });
            let armed = Expr { kind: ExprKind::Field(field), ..init };
            KeptTimer { timer, every: declared.every, armed }.keep_in(kind);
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
        let disarms = (!self.every).then(|| assign(&self.armed, boolean(span, false)));
        begin_handlers(kind, &Event::Timeout(Some(self.timer)), disarms);
        begin_handlers(kind, &Event::Reboot, Some(self.restart(span)));
    }

    /// Lets each statement that starts or stops the timer change the field too.
    fn record_changes(&self, code: &mut Code) {
        change_stmts(&mut code.body, |stmt| {
            if let StmtKind::Start(timer) | StmtKind::Stop(timer) = stmt.kind
                && timer == self.timer
            {
                let is_armed = boolean(stmt.span, matches!(stmt.kind, StmtKind::Start(_)));
                *stmt = run(block(stmt.span, vec![assign(&self.armed, is_armed), stmt.clone()]));
            }
        });
    }

    /// Arms the timer after a reboot if it was armed before, and otherwise disarms it.
    fn restart(&self, span: Span) -> Stmt {
        let stops = self.every.then_some(Stmt { span, kind: StmtKind::Stop(self.timer) });
        when(
            self.armed.clone(),
            vec![Stmt { span, kind: StmtKind::Start(self.timer) }],
            Vec::from_iter(stops),
        )
    }
}

/// The name of a timer in stored data: that of the source. If a transformer's timer has the name of one that
/// it wraps, it gets `outer.` before that.
fn stored_name(timers: &[Timer], kind: &Kind, timer: u32) -> String {
    let written = |timer: &u32| timers[*timer as usize].name.trim_start_matches(TransformedSystem::INNER);
    let wrapped = kind.timers.iter().skip_while(|it| **it != timer).skip(1);
    let namesakes = wrapped.filter(|it| written(it) == written(&timer)).count();
    match timers[timer as usize].ends_waits() {
        true => timers[timer as usize].name.to_string(),
        false => "outer.".repeat(namesakes) + written(&timer),
    }
}

/// Lets a statement run first at an event, whether or not a handler of the transformer takes it.
fn begin_handlers(kind: &mut Kind, event: &Event, first: Option<Stmt>) {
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
        let mut stmts = Vec::from_iter(first.clone());
        stmts.push(run(code.body.clone()));
        code.body = block(code.body.span, stmts);
    }
}
