//! The functions through which a transformer lets time pass for a timed machine: `S.init`, `S.due` and `S.advance`.

use super::mapper::Context;
use super::timed::{TimeFields, assign, origin};
use super::{Elaboration, GeneratedFn};
use crate::build::{
    and, any_of, block, block_with, boolean, ctor_pattern, define, either, fresh, get, int, is, named, op,
    pair, read, tuple, unpack, update, variable, when, wildcard,
};
use crate::hir::{
    Clauses, Code, CtorRef, Event, Expr, ExprKind, FieldId, FnId, FnRole, Local, LocalId, Stmt, StmtKind, Ty,
};
use cranelift_entity::PrimaryMap;
use verdi_core::{Op, Span};

/// The most timeouts in one `S.advance`. A handler may start its timer again with no delay, forever.
const TIMEOUTS_MAX: i64 = 1_000;

type Locals = PrimaryMap<LocalId, Local>;

impl Elaboration<'_> {
    /// `S.init`: the state that the machine would have if it started at the [`origin`]. It starts with its first `S.advance`.
    pub(super) fn provisional_init(&mut self, time: &TimeFields) -> FnId {
        let (span, mut locals) = (self.machine().span, Locals::new());
        let state = self.started_at(origin(span), &mut locals);
        let state = self.with_field(state, time.started, boolean(span, false));
        self.init_fn(locals, state)
    }

    /// `S.due(state)`: the earliest instant at which a timer is due.
    pub(super) fn add_due(&mut self) -> FnId {
        let time = &self.time_fields();
        let (span, mut locals, ty) = (self.machine().span, Locals::new(), self.option(Ty::Time));
        let param = locals.push(variable("state", span, self.state_ty(), false));
        let state = read(span, param, self.state_ty());
        let (mut stmts, mut first) = (Vec::new(), None);
        for (_, field) in &time.due {
            let due = self.field_of(&state, *field, ty.clone());
            first = Some(match first {
                None => due,
                Some(before) => {
                    let before = named(&mut locals, &mut stmts, "first", before);
                    let (is_armed, at) = self.is_some(due.clone(), "due", &mut locals);
                    let (has_other, other) = self.is_some(before.clone(), "other", &mut locals);
                    let stays = and(has_other, op(Ty::Bool, Op::Le, vec![other, at]));
                    either(ty.clone(), and(is_armed, op(Ty::Bool, Op::Not, vec![stays])), due, before)
                }
            });
        }
        let first = first.unwrap_or_else(|| self.due_after(span, origin(span), None));
        let code = Code { params: vec![param], locals, body: block_with(span, stmts, first) };
        let id = self.add_fn("S.due", span, ty, false, code);
        self.program.fns[id].role = FnRole::Due;
        id
    }

    /// `S.advance(state, time)`: sets the clock, and fires the timers that are due then, the earliest first.
    pub(super) fn add_advance(&mut self) -> FnId {
        let time = &self.time_fields();
        let (span, mut locals, state_ty) = (self.machine().span, Locals::new(), self.state_ty());
        let addressed = Ty::List(Box::new(Ty::Tuple(vec![Ty::Caller, Ty::Output])));
        let params = [("before", state_ty.clone()), ("time", Ty::Time)];
        let params = params.map(|(name, ty)| locals.push(variable(name, span, ty, false)));
        let (before, to) = (read(span, params[0], state_ty.clone()), read(span, params[1], Ty::Time));
        let state = locals.push(variable("state", span, state_ty.clone(), !time.due.is_empty()));
        let outputs =
            locals.push(variable("outputs", span, addressed.clone(), self.defers && !time.due.is_empty()));
        let later = op(Ty::Time, Op::Max, vec![self.field_of(&before, time.clock, Ty::Time), to.clone()]);
        let has_started = self.field_of(&before, time.started, Ty::Bool);
        let (mut stmts, started) = (Vec::new(), self.started_at(to, &mut locals));
        let later = named(&mut locals, &mut stmts, "later", later);
        let current =
            either(state_ty.clone(), has_started, self.with_field(before, time.clock, later), started);
        stmts.push(define(span, state, current));
        stmts.push(define(
            span,
            outputs,
            Expr { span, ty: addressed.clone(), kind: ExprKind::List(Vec::new()) },
        ));
        let result = tuple(span, vec![read(span, state, state_ty), read(span, outputs, addressed)]);
        if !time.due.is_empty() {
            let is_due = self.is_due(time, &read(span, state, self.state_ty()), &mut locals);
            let done = Stmt { span, kind: StmtKind::Return(Some(result.clone())) };
            let mut round = self.fire(time, (state, outputs), &mut locals);
            let is_still_due = self.is_due(time, &read(span, state, self.state_ty()), &mut locals);
            round.push(when(op(Ty::Bool, Op::Not, vec![is_still_due]), vec![done], Vec::new()));
            let ends = [0, TIMEOUTS_MAX].map(|end| int(span, end));
            let rounds = op(Ty::List(Box::new(Ty::Int)), Op::Range, ends.into());
            let kind = StmtKind::For(wildcard(span, Ty::Int), rounds, block(span, round));
            stmts.push(when(is_due, vec![Stmt { span, kind }], Vec::new()));
        }
        let ty = result.ty.clone();
        let code = Code { params: params.into(), locals, body: block_with(span, stmts, result) };
        let id = self.add_fn("S.advance", span, ty, false, code);
        self.program.fns[id].role = FnRole::Advance;
        id
    }

    /// `S.due(state) is Some(due) && due <= state.now`.
    fn is_due(&mut self, time: &TimeFields, state: &Expr, locals: &mut Locals) -> Expr {
        let first = self.first_due(state);
        let (is_armed, due) = self.is_some(first, "due", locals);
        and(is_armed, op(Ty::Bool, Op::Le, vec![due, self.field_of(state, time.clock, Ty::Time)]))
    }

    fn time_fields(&self) -> TimeFields {
        let Some(time) = &self.time else {
            unreachable!("only a timed machine has `S.due` and `S.advance` as functions")
        };
        time.clone()
    }

    fn first_due(&mut self, state: &Expr) -> Expr {
        let kind = self.call(GeneratedFn::Due, vec![state.clone()]);
        Expr { span: state.span, ty: self.option(Ty::Time), kind }
    }

    /// The statements that fire the earliest timer of the machine in `state`. Outputs that name their caller are added to `outputs`.
    fn fire(
        &mut self,
        time: &TimeFields,
        (state, outputs): (LocalId, LocalId),
        locals: &mut Locals,
    ) -> Vec<Stmt> {
        let (span, tys) = (self.machine().span, vec![self.state_ty(), self.outputs_ty()]);
        let [after, given] = [("after", 0), ("given", 1)]
            .map(|(name, at)| locals.push(variable(name, span, tys[at].clone(), false)));
        let call =
            ExprKind::Call(self.timeout_fn(time), Vec::new(), vec![read(span, state, self.state_ty())]);
        let mut stmts =
            vec![unpack(span, &[after, given], tys, call), assign(state, read(span, after, self.state_ty()))];
        if self.defers {
            let (to, to_bound) = fresh(locals, "to", span, self.option(Ty::Caller));
            let (output, output_bound) = fresh(locals, "output", span, Ty::Output);
            let (is_addressed, caller) = self.is_some(to, "caller", locals);
            let binders = vec![(pair(to_bound, output_bound), read(span, given, self.outputs_ty()))];
            let clauses = Clauses { binders, filter: Some(Box::new(is_addressed)) };
            let (ty, element) = (locals[outputs].ty.clone(), Box::new(tuple(span, vec![caller, output])));
            let more = Expr { span, ty: ty.clone(), kind: ExprKind::Comprehension(element, clauses) };
            stmts.push(Stmt { span, kind: update(outputs, ty, Op::ListConcat, more) });
        }
        stmts
    }

    /// The function that fires the earliest timer of a state. Of several that are due at once, this is the one that is declared first.
    fn timeout_fn(&mut self, time: &TimeFields) -> FnId {
        let (kind, mut locals) = (self.machine(), Locals::new());
        let (span, timer_ty) = (kind.span, Ty::Data(self.types.timer, Vec::new()));
        let state = locals.push(variable("state", span, self.state_ty(), false));
        let timer = locals.push(variable("timer", span, timer_ty.clone(), false));
        let machine = self.new_machine_locals(&kind, &mut locals);
        let mut stmts = self.define_sink(span, &machine.sink);
        let earliest = self.earliest_timer(time, &read(span, state, self.state_ty()), &mut locals);
        stmts.extend(earliest.map(|earliest| define(span, timer, earliest)));
        stmts.extend(self.assign_fields(span, state, &machine.fields));
        for (own, field) in &time.due {
            let period = self.period(span, *own).map(|period| self.map_delay(period));
            let next = self.due_after(span, read(span, machine.field(time.clock), Ty::Time), period);
            let own = any_of(span, CtorRef::Data(self.types.timer, *own), 0, timer_ty.clone());
            let fires = is(read(span, timer, timer_ty.clone()), own);
            stmts.push(when(fires, vec![assign(machine.field(*field), next)], Vec::new()));
        }
        let context = Context::Machine(machine.clone());
        for handler in kind.handlers.iter().filter(|handler| matches!(handler.event, Event::Timeout(_))) {
            stmts.push(self.handler_attempt(handler, &[timer], &context, &mut locals));
        }
        let id = self.machine_fn("S.timeout", vec![state], locals, stmts, &machine);
        self.program.fns[id].role = FnRole::Timeout;
        id
    }

    /// The `S.Timer` that fires next, in a state in which one is armed. `None` if the machine has no timers.
    fn earliest_timer(&mut self, time: &TimeFields, state: &Expr, locals: &mut Locals) -> Option<Expr> {
        let (span, ty, mut stmts) = (state.span, Ty::Data(self.types.timer, Vec::new()), Vec::new());
        let id = self.types.timer;
        let value =
            |timer| Expr { span, ty: ty.clone(), kind: ExprKind::Make(CtorRef::Data(id, timer), Vec::new()) };
        let ((last, _), others) = time.due.split_last()?;
        if others.is_empty() {
            return Some(value(*last));
        }
        let first = named(locals, &mut stmts, "first", self.first_due(state));
        let earliest = others.iter().rfold(value(*last), |rest, (timer, field)| {
            let due = self.field_of(state, *field, first.ty.clone());
            either(ty.clone(), op(Ty::Bool, Op::Eq, vec![due, first.clone()]), value(*timer), rest)
        });
        Some(block_with(span, stmts, earliest))
    }

    /// The state of the machine after it has started at an instant.
    fn started_at(&mut self, time: Expr, locals: &mut Locals) -> Expr {
        let span = time.span;
        let start = self.call(GeneratedFn::Start, vec![time]);
        self.state_after(span, start, locals)
    }

    /// `value is Some(name)`, and the variable that this binds.
    fn is_some(&self, value: Expr, name: &str, locals: &mut Locals) -> (Expr, Expr) {
        let (span, ty): (Span, Ty) = (value.span, value.ty.parts().next().cloned().unwrap_or(Ty::Error));
        let (content, bound) = fresh(locals, name, span, ty);
        let some = CtorRef::Data(self.program.builtin.option.unwrap_or_default(), 1);
        let some = ctor_pattern(span, value.ty.clone(), some, vec![bound]);
        (is(value, some), content)
    }

    fn field_of(&self, state: &Expr, field: FieldId, ty: Ty) -> Expr {
        get(state, CtorRef::Data(self.types.state, 0), field.as_u32(), ty)
    }

    /// `State(..state, field: value)`.
    fn with_field(&self, state: Expr, field: FieldId, value: Expr) -> Expr {
        let (span, ctor) = (state.span, CtorRef::Data(self.types.state, 0));
        Expr {
            span,
            ty: self.state_ty(),
            kind: ExprKind::Copy(ctor, Box::new(state), vec![(field.as_u32(), value)]),
        }
    }
}
