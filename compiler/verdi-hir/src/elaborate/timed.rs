//! Timed machines: those that read `now` or have timers.
//!
//! Their clock and timers become part of `S.State`, so they change only when the transformer calls `S.advance`. `now` reads a field,
//! and `start` and `stop` assign the instant at which a timer is due. [`super::advance`] has the functions that fire timers.

use super::machine::machine_kind;
use super::mapper::{MachineLocals, Mapper};
use super::{Elaboration, Origin};
use crate::build::{any_of, block, boolean, code, either, is, op, read, when};
use crate::hir::{
    Countdown, CtorRef, Delay, Event, Expr, ExprKind, Field, FieldId, LocalId, Members, Place, PlaceRoot,
    Stmt, StmtKind, Ty,
};
use crate::reads::clock_read_by;
use verdi_core::{Durability, FieldRole, Op, Span};

/// `S.timed`.
pub fn is_timed(machine: &Members) -> bool {
    time_use(machine).is_some()
}

/// A place that makes a machine timed, if it is.
pub(super) fn time_use(machine: &Members) -> Option<Span> {
    let kind = machine.kinds.values().next()?;
    let timeout = kind.handlers.iter().find(|it| matches!(it.event, Event::Timeout(_)));
    clock_read_by(kind).or(timeout.map(|it| it.span)).or((!kind.timers.is_empty()).then_some(kind.span))
}

/// The fields that a timed machine has after its declared ones.
#[derive(Clone)]
pub(super) struct TimeFields {
    /// See [`time_use`].
    pub(super) place: Span,
    /// `now`.
    pub(super) clock: FieldId,
    /// Whether the machine has been given a time. Until then, its other fields are provisional.
    pub(super) started: FieldId,
    /// Each timer, with the field that says when it is due, or `None` if it is not armed.
    pub(super) due: Vec<(u32, FieldId)>,
}

/// The instant that stands in for the time in `S.init`.
pub(super) fn origin(span: Span) -> Expr {
    Expr { span, ty: Ty::Time, kind: ExprKind::Duration(0) }
}

impl Elaboration<'_> {
    /// Adds the [`TimeFields`] to the copy of a machine, if it is timed.
    pub(super) fn add_time_fields(&mut self) {
        let Some(place) = time_use(&self.subject.members) else { return };
        let span = self.subject.members.kinds[machine_kind()].span;
        let clock = self.add_field("now", origin(span));
        let started = self.add_field("started", boolean(span, true));
        let mut due = Vec::new();
        for timer in self.subject.members.kinds[machine_kind()].timers.clone() {
            let now = Expr { span, ty: Ty::Time, kind: ExprKind::Now(None) };
            let first = self.due_after(span, now, self.period(span, timer));
            let name = format!("{}_due", self.subject.members.timers[timer as usize].name);
            due.push((timer, self.add_field(&name, first)));
        }
        self.time = Some(TimeFields { place, clock, started, due });
    }

    /// A name that is taken gets `_` after it.
    fn add_field(&mut self, name: &str, value: Expr) -> FieldId {
        let fields = &mut self.subject.members.kinds[machine_kind()].fields;
        let mut name = name.to_owned();
        while fields.values().any(|field| field.name == name) {
            name.push('_');
        }
        fields.push(Field {
            name: name.into(),
            role: FieldRole::Plain,
            depth: 0,
            span: value.span,
            ty: value.ty.clone(),
            durability: Durability::Volatile,
            init: code(value),
            is_chosen: false,
        })
    }

    /// The declared duration of a timer, as code of the subject. Of a range it is the least: replicas cannot choose.
    fn declared_delay(&self, span: Span, timer: u32) -> Option<Expr> {
        let kind = match self.subject.members.timers[timer as usize].delays?[0] {
            Delay::Fixed(us) => ExprKind::Duration(i64::try_from(us).unwrap_or(i64::MAX)),
            Delay::Computed(constant) => ExprKind::Call(constant, Vec::new(), Vec::new()),
        };
        Some(Expr { span, ty: Ty::Duration, kind })
    }

    /// The same, if the timer is periodic.
    pub(super) fn period(&self, span: Span, timer: u32) -> Option<Expr> {
        self.declared_delay(span, timer).filter(|_| self.subject.members.timers[timer as usize].every)
    }

    /// Makes such a duration code of the new system.
    pub(super) fn map_delay(&mut self, mut delay: Expr) -> Expr {
        if let ExprKind::Call(constant, ..) = &mut delay.kind {
            *constant = self.function(Origin::Subject, *constant);
        }
        delay
    }

    /// `Some(now + delay)`, or `None` without a delay.
    pub(super) fn due_after(&self, span: Span, now: Expr, delay: Option<Expr>) -> Expr {
        let due: Vec<Expr> = delay.map(|delay| op(Ty::Time, Op::Add, vec![now, delay])).into_iter().collect();
        let ctor = CtorRef::Data(self.program.builtin.option.unwrap_or_default(), due.len() as u32);
        Expr { span, ty: self.option(Ty::Time), kind: ExprKind::Make(ctor, due) }
    }

    /// `due is None`.
    fn is_unarmed(&self, due: Expr) -> Expr {
        let none = CtorRef::Data(self.program.builtin.option.unwrap_or_default(), 0);
        let none = any_of(due.span, none, 0, due.ty.clone());
        is(due, none)
    }

    /// `timers(n)` in a property of a timed machine.
    pub(super) fn armed_timers(&mut self, span: Span, node: &Expr, time: &TimeFields) -> ExprKind {
        let timer_ty = Ty::Data(self.types.timer, Vec::new());
        let ty = Ty::List(Box::new(timer_ty.clone()));
        let list = |elements| Expr { span, ty: ty.clone(), kind: ExprKind::List(elements) };
        let mut all = list(Vec::new());
        for (timer, field) in &time.due {
            let due = self.lifted_field(node.clone(), machine_kind(), *field);
            let is_unarmed = self.is_unarmed(Expr { span, ty: self.option(Ty::Time), kind: due });
            let timer = ExprKind::Make(CtorRef::Data(self.types.timer, *timer), Vec::new());
            let armed = list(vec![Expr { span, ty: timer_ty.clone(), kind: timer }]);
            let own = either(ty.clone(), is_unarmed, list(Vec::new()), armed);
            all = op(ty.clone(), Op::ListConcat, vec![all, own]);
        }
        all.kind
    }
}

impl Mapper<'_, '_> {
    /// `now` or `n.now` in the subject.
    pub(super) fn subject_now(&mut self, node: Option<Box<Expr>>) -> ExprKind {
        match (self.elaboration.time.as_ref().map(|time| time.clock), node) {
            (None, node) => ExprKind::Now(node),
            (Some(clock), None) => self.subject_field(clock),
            (Some(clock), Some(node)) => self.elaboration.lifted_field(*node, machine_kind(), clock),
        }
    }

    /// A statement of a machine that starts or stops a timer. Any other is returned as it is.
    pub(super) fn machine_timer_stmt(
        &mut self,
        span: Span,
        kind: StmtKind,
        machine: &MachineLocals,
    ) -> StmtKind {
        let elaboration = &mut *self.elaboration;
        let (StmtKind::Start(timer) | StmtKind::Stop(timer) | StmtKind::Countdown(timer, _)) = kind else {
            return kind;
        };
        let Some(time) = &elaboration.time else { return kind };
        let Some((_, field)) = time.due.iter().find(|(own, _)| *own == timer) else { return kind };
        let (due, now) = (machine.field(*field), read(span, machine.field(time.clock), Ty::Time));
        match kind {
            StmtKind::Countdown(_, Countdown::Set(delay)) => {
                assign(due, elaboration.due_after(span, now, Some(delay))).kind
            }
            StmtKind::Start(_) => {
                let Some(delay) = elaboration.declared_delay(span, timer) else {
                    return StmtKind::Expr(block(span, Vec::new()));
                };
                let delay = elaboration.map_delay(delay);
                let first = elaboration.due_after(span, now, Some(delay));
                let is_unarmed = elaboration.is_unarmed(read(span, due, first.ty.clone()));
                when(is_unarmed, vec![assign(due, first)], Vec::new()).kind
            }
            // The other changes of countdowns belong to waits, which a machine does not have.
            _ => assign(due, elaboration.due_after(span, now, None)).kind,
        }
    }
}

/// `local := value`.
pub(super) fn assign(local: LocalId, value: Expr) -> Stmt {
    let place = Place { root: PlaceRoot::Local(local), ty: value.ty.clone(), path: Vec::new() };
    Stmt { span: value.span, kind: StmtKind::Assign(place, value) }
}
