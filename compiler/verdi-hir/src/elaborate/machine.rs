//! A machine as functions: `S.init` is its first state, and `S.apply` takes a state and an input to a state and
//! outputs.

use super::mapper::{Context, MachineLocals, Mapper};
use super::{Elaboration, Origin};
use crate::build::{any_of, block_with, define, fresh, get, pair, read, tuple, variable, wildcard};
use crate::hir::{
    Code, CtorRef, Event, Expr, ExprKind, FieldId, FnId, Kind, KindId, Local, LocalId, MachineOp, Pattern,
    PatternKind, Place, PlaceRoot, ProcId, Stmt, StmtKind, Ty,
};
use crate::visit::VisitorMut;
use cranelift_entity::PrimaryMap;
use verdi_core::Span;

impl Elaboration<'_> {
    /// The one kind of the subject.
    pub(super) fn machine(&self) -> Kind {
        self.subject.members.kinds[machine_kind()].clone()
    }

    /// `S.init`: the initial values, changed by the start handler.
    pub(super) fn add_init(&mut self) -> FnId {
        let id = match self.time.clone() {
            Some(time) => self.provisional_init(&time),
            None => self.untimed_init(),
        };
        self.program.fns[id].machine_op = Some((MachineOp::Init, self.subject_id));
        id
    }

    fn untimed_init(&mut self) -> FnId {
        let (kind, mut locals) = (self.machine(), PrimaryMap::new());
        let span = kind.span;
        let (stmts, machine) = self.starting(None, &mut locals);
        if !kind.handlers.iter().any(|handler| matches!(handler.event, Event::Start)) {
            let state = self.machine_state(span, &machine.fields);
            return self.init_fn(locals, block_with(span, stmts, state));
        }
        let start = self.machine_fn("start", Vec::new(), locals, stmts, &machine);
        let mut locals = PrimaryMap::new();
        let state = self.state_after(span, ExprKind::Call(start, Vec::new(), Vec::new()), &mut locals);
        self.init_fn(locals, state)
    }

    /// See [`super::GeneratedFn::Start`].
    pub(super) fn add_start(&mut self) -> FnId {
        let (span, mut locals) = (self.machine().span, PrimaryMap::new());
        let time = locals.push(variable("time", span, Ty::Time, false));
        let (stmts, machine) = self.starting(Some(read(span, time, Ty::Time)), &mut locals);
        self.machine_fn("S.start", vec![time], locals, stmts, &machine)
    }

    /// The statements that define the fields and run the start handler. A timed machine starts at `time`.
    fn starting(
        &mut self,
        time: Option<Expr>,
        locals: &mut PrimaryMap<LocalId, Local>,
    ) -> (Vec<Stmt>, MachineLocals) {
        let kind = self.machine();
        let span = kind.span;
        let machine = self.new_machine_locals(&kind, locals);
        let context = Context::Machine(machine.clone());
        let mut stmts = self.define_sink(span, &machine.sink);
        let clock = self.time.as_ref().map(|it| it.clock);
        stmts.extend(clock.zip(time).map(|(clock, time)| define(span, machine.field(clock), time)));
        for (id, field) in kind.fields.iter().filter(|(id, _)| Some(*id) != clock) {
            let value = self.map_initial_value(&field.init, context.clone(), locals);
            stmts.push(define(span, machine.field(id), value));
        }
        if let Some(handler) = kind.handlers.iter().find(|handler| matches!(handler.event, Event::Start)) {
            stmts.push(self.handler_attempt(handler, &[], &context, locals));
        }
        (stmts, machine)
    }

    /// `{ let (state, _) = start; state }`, without the outputs of the start handler.
    pub(super) fn state_after(
        &self,
        span: Span,
        start: ExprKind,
        locals: &mut PrimaryMap<LocalId, Local>,
    ) -> Expr {
        let (state, bound) = fresh(locals, "state", span, self.state_ty());
        let parts = pair(bound, wildcard(span, self.outputs_ty()));
        let call = Expr { span, ty: parts.ty.clone(), kind: start };
        block_with(span, vec![Stmt { span, kind: StmtKind::Let(parts, call) }], state)
    }

    pub(super) fn init_fn(&mut self, locals: PrimaryMap<LocalId, Local>, body: Expr) -> FnId {
        self.add_fn("S.init", body.span, self.state_ty(), false, Code { params: Vec::new(), locals, body })
    }

    /// `S.apply(state, input, caller)`.
    pub(super) fn add_apply(&mut self) -> FnId {
        let kind = self.machine();
        let span = kind.span;
        let mut locals = PrimaryMap::new();
        let state = locals.push(variable("state", span, self.state_ty(), false));
        let input = locals.push(variable("input", span, Ty::Input, false));
        let caller = locals.push(variable("caller", span, Ty::Caller, false));
        let machine = self.new_machine_locals(&kind, &mut locals);
        let context = Context::Machine(machine.clone());
        let mut stmts = self.define_sink(span, &machine.sink);
        stmts.extend(self.assign_fields(span, state, &machine.fields));
        for handler in kind.handlers.iter().filter(|handler| matches!(handler.event, Event::Input(_))) {
            stmts.push(self.handler_attempt(handler, &[input, caller], &context, &mut locals));
        }
        let id = self.machine_fn("S.apply", vec![state, input, caller], locals, stmts, &machine);
        self.program.fns[id].machine_op = Some((MachineOp::Apply, self.subject_id));
        self.program.fns[id].read_inputs = self.read_inputs();
        id
    }

    /// The positions of the inputs that cannot change the state, and concern only their callers. A timed machine has none: each
    /// of its inputs needs a time, and timers may have to fire first.
    fn read_inputs(&self) -> Vec<u32> {
        if self.time.is_some() {
            return Vec::new();
        }

        let inputs = 0..self.subject.members.inputs.len() as u32;
        inputs.filter(|input| crate::is_read(self.program, &self.subject, *input)).collect()
    }

    /// `S.reads(input)`.
    pub(super) fn machine_reads(&self, span: Span, input: Expr) -> ExprKind {
        let inputs = &self.subject.members.inputs;
        let pattern = |at: u32| any_of(span, CtorRef::Input(at), inputs[at as usize].fields.len(), Ty::Input);
        let reads: Vec<Pattern> = self.read_inputs().into_iter().map(pattern).collect();
        if reads.is_empty() {
            return ExprKind::Bool(false);
        }
        ExprKind::Is(Box::new(input), Pattern { span, ty: Ty::Input, kind: PatternKind::Or(reads) })
    }

    /// A proc of a machine as a function: from its state and arguments to its result, the state and the outputs.
    pub(super) fn add_machine_proc(&mut self, id: ProcId) -> FnId {
        let kind = self.machine();
        let proc = kind.procs[id].clone();
        let mut code = proc.code.clone();
        let span = proc.span;
        let state = code.locals.push(variable("state", span, self.state_ty(), false));
        let fields = self.field_locals(&kind, &mut code.locals);
        let sink = self.new_machine_sink(span, true, &mut code.locals);
        let context = Context::Machine(MachineLocals { fields: fields.clone(), sink });
        self.map_proc_body(&mut code, context, proc.result.is_some());
        code.params.insert(0, state);
        if let ExprKind::Block(stmts, _) = &mut code.body.kind {
            let assigned = self.assign_fields(span, state, &fields);
            stmts.splice(0..0, assigned);
        }
        let value = self.proc_result_ty(&proc);
        let result = Ty::Tuple(vec![value, self.state_ty(), self.outputs_ty()]);
        self.add_fn(&proc.name, span, result, false, code)
    }

    /// Adds the variables of a function that runs handlers.
    pub(super) fn new_machine_locals(
        &mut self,
        kind: &Kind,
        locals: &mut PrimaryMap<LocalId, Local>,
    ) -> MachineLocals {
        let fields = self.field_locals(kind, locals);
        MachineLocals { fields, sink: self.new_machine_sink(kind.span, false, locals) }
    }

    /// Adds a variable for each field of a machine.
    fn field_locals(&mut self, kind: &Kind, locals: &mut PrimaryMap<LocalId, Local>) -> Vec<LocalId> {
        let fields = kind.fields.values();
        fields
            .map(|field| {
                let ty = self.ty(Origin::Subject, &field.ty);
                locals.push(variable(&field.name, field.span, ty, true))
            })
            .collect()
    }

    /// A function that ends with the state and the outputs.
    pub(super) fn machine_fn(
        &mut self,
        name: &str,
        params: Vec<LocalId>,
        locals: PrimaryMap<LocalId, Local>,
        stmts: Vec<Stmt>,
        machine: &MachineLocals,
    ) -> FnId {
        let span = self.machine().span;
        let result = tuple(span, self.state_and_outputs(span, machine));
        let ty = result.ty.clone();
        self.add_fn(name, span, ty, false, Code { params, locals, body: block_with(span, stmts, result) })
    }

    pub(super) fn state_and_outputs(&mut self, span: Span, machine: &MachineLocals) -> Vec<Expr> {
        let state = self.machine_state(span, &machine.fields);
        vec![state, read(span, machine.sink.outputs, self.outputs_ty())]
    }

    /// Maps the initial value of a field, as part of a function with these variables.
    fn map_initial_value(
        &mut self,
        init: &Code,
        context: Context,
        locals: &mut PrimaryMap<LocalId, Local>,
    ) -> Expr {
        let shift = self.append_locals(init, locals);
        let mut value = init.body.clone();
        let mut mapper = Mapper::new(self, Origin::Subject, context, locals.len()).with_shift(shift);
        mapper.visit_expr(&mut value);
        mapper.finish(locals);
        value
    }

    /// `field = state.field`, for each field of a machine.
    pub(super) fn assign_fields(&mut self, span: Span, state: LocalId, fields: &[LocalId]) -> Vec<Stmt> {
        let ctor = CtorRef::Data(self.types.state, 0);
        let mut stmts = Vec::new();
        for (local, (id, ty)) in fields.iter().zip(self.machine_fields()) {
            let value = get(&read(span, state, self.state_ty()), ctor, id.as_u32(), ty.clone());
            let place = Place { root: PlaceRoot::Local(*local), ty, path: Vec::new() };
            stmts.push(Stmt { span, kind: StmtKind::Assign(place, value) });
        }
        stmts
    }

    /// The state of a machine whose fields are in these variables.
    pub(super) fn machine_state(&mut self, span: Span, fields: &[LocalId]) -> Expr {
        let values = fields.iter().zip(self.machine_fields()).map(|(local, (_, ty))| read(span, *local, ty));
        let kind = ExprKind::Make(CtorRef::Data(self.types.state, 0), values.collect());
        Expr { span, ty: self.state_ty(), kind }
    }

    fn machine_fields(&mut self) -> Vec<(FieldId, Ty)> {
        let ids: Vec<FieldId> = self.subject.members.kinds[machine_kind()].fields.keys().collect();
        ids.into_iter().map(|id| (id, self.subject_field_ty(machine_kind(), id))).collect()
    }
}

/// The id of a machine's one kind.
pub(super) fn machine_kind() -> KindId {
    KindId::from_u32(0)
}
