use crate::code::{At, Instr, NO_STMT};
use crate::detail::detail;
use crate::ops::{self, PARAMS_MAX};
use crate::{Interp, Tracer};
use smol_str::SmolStr;
use verdi_core::{
    Ambient, FaultKind, Fire, FuncId, LocalId, NodeAction, Op, Operand, Program, RuleAction, Rvalue, Span,
    Ty, TyId,
};
use verdi_machine::{Effect, Env, Fault};
use verdi_values::{FUEL_CHUNK, FUEL_MAX, List, Value, nesting};

/// A call from outside that is running, with all that it calls.
pub(crate) struct Run<'a, F> {
    interp: &'a Interp,
    program: &'a Program,
    env: &'a mut dyn Env,
    tracer: &'a mut F,
    /// The callers of the current function, the innermost last.
    callers: Vec<Frame>,
    current: Frame,
    /// The locals of all frames.
    locals: Vec<Value>,
    /// The running loops of all frames, the innermost last.
    loops: Vec<Loop>,
    fuel: u64,
    /// The fuel at the last [`Instr::RepeatChoice`].
    fuel_before_list: u64,
}

/// A function that is running.
#[derive(Clone, Copy)]
struct Frame {
    func: FuncId,
    /// The next instruction.
    next: At,
    /// The position of its first local.
    locals: usize,
    /// The number of loops that were running when it was called.
    loops: usize,
    /// The caller's local for the result.
    result: Option<LocalId>,
}

/// A running loop.
struct Loop {
    list: List,
    /// The position of the next element.
    next: usize,
}

/// Where the run continues after an instruction.
enum Flow {
    Next,
    To(At),
    /// The outermost function has returned.
    Done(Option<Value>),
}

impl<'a, F: Tracer> Run<'a, F> {
    pub(crate) fn new(interp: &'a Interp, env: &'a mut dyn Env, tracer: &'a mut F) -> Self {
        let current = Frame { func: FuncId::from_u32(0), next: 0, locals: 0, loops: 0, result: None };
        Self {
            interp,
            program: &interp.program,
            env,
            tracer,
            callers: Vec::new(),
            current,
            locals: Vec::new(),
            loops: Vec::new(),
            fuel: FUEL_MAX,
            fuel_before_list: FUEL_MAX,
        }
    }

    /// Runs a function to its end.
    pub(crate) fn call(mut self, func: FuncId, args: &[Value]) -> Result<Option<Value>, Fault> {
        self.locals.extend_from_slice(args);
        self.open_frame(func, 0, None);
        loop {
            let code = &self.interp.code(self.current.func);
            let at = self.current.next;
            self.current.next += 1;
            if self.fuel == 0 {
                return Err(fault(code.spans[at], FaultKind::OutOfFuel));
            }
            self.fuel -= 1;
            let (instr, func, stmt) = (&code.instrs[at], self.current.func, code.stmts[at]);
            let takes_element = matches!(instr, Instr::LoopNext { .. });
            if stmt != NO_STMT && !takes_element {
                self.tracer.ran(func, stmt);
            }
            match self.step(instr, code.spans[at])? {
                Flow::Next if takes_element || matches!(instr, Instr::Branch { .. }) => {
                    self.tracer.entered(func, stmt);
                }
                Flow::Next => {}
                Flow::To(at) => self.current.next = at,
                Flow::Done(value) => return Ok(value),
            }
        }
    }

    /// Makes a function the current one. Its arguments are in place, from the position `locals` on.
    fn open_frame(&mut self, func: FuncId, locals: usize, result: Option<LocalId>) {
        self.locals.resize_with(locals + self.program.functions[func].locals.len(), || Value::Bool(false));
        self.current = Frame { func, next: 0, locals, loops: self.loops.len(), result };
    }

    fn step(&mut self, instr: &Instr, span: Span) -> Result<Flow, Fault> {
        match instr {
            Instr::Assign(local, Rvalue::Op(op, args)) => {
                let value = self.op(*local, *op, args, span)?;
                self.set(*local, value);
            }
            Instr::Assign(local, value) => {
                let value = self.rvalue(*local, value, span)?;
                self.tracer.assigned(&value);
                self.release();
                self.set(*local, value);
            }
            Instr::TakeField(local, field) => {
                let value = self.env.take_field(*field);
                self.set(*local, value);
            }

            Instr::Call(result, func, args) => self.enter(*result, *func, args),
            Instr::Return(value) => return Ok(self.leave(*value)),
            Instr::Jump { to, leaves } => {
                self.leave_loops(self.loops.len() - leaves);
                return Ok(Flow::To(*to));
            }
            Instr::Branch { cond, otherwise } => {
                return Ok(if self.get(*cond).as_bool() { Flow::Next } else { Flow::To(*otherwise) });
            }
            Instr::RepeatChoice { chosen, end } => return Ok(self.repeat_choice(*chosen, *end)),
            Instr::SetFlag(flag) => self.set_flag(*flag),
            Instr::LoopStart(list) => {
                let list = self.get(*list).as_list().clone();
                self.release();
                self.loops.push(Loop { list, next: 0 });
            }
            Instr::LoopNext { element, end } => return Ok(self.next_element(*element, *end)),
            Instr::Assert(cond, why) => {
                if !self.get(*cond).as_bool() {
                    return Err(Fault { kind: FaultKind::Assert, span, detail: why.clone() });
                }
            }
            Instr::Node(action) => self.node_action(action),
            Instr::Rule(action) => self.rule_action(action)?,
        }
        Ok(Flow::Next)
    }

    fn set_flag(&mut self, flag: usize) {
        self.fuel += 1;
        if let Some(milestones) = &self.interp.milestones {
            milestones.set_flag(flag);
        }
    }

    fn repeat_choice(&mut self, chosen: LocalId, end: At) -> Flow {
        self.fuel += 1;
        self.fuel_before_list = self.fuel;
        let Some((value, fuel)) = self.env.repeat_choice(self.ty(Operand::Local(chosen))) else {
            return Flow::Next;
        };
        self.fuel -= fuel;
        self.set(chosen, value);
        Flow::To(end)
    }

    fn node_action(&mut self, action: &NodeAction) {
        match action {
            NodeAction::StoreField(field, value) => {
                self.env.store_field(*field, self.read(*value));
                self.release();
            }
            NodeAction::Send { to, body } => {
                let effect = Effect::Send { to: self.get(*to).as_node(), body: self.read(*body) };
                self.env.effect(effect);
            }
            NodeAction::Output { to, body } => {
                let to = to.map(|to| self.get(to).as_caller());
                let effect = Effect::Output { to, body: self.read(*body) };
                self.env.effect(effect);
            }
            NodeAction::StartTimer(timer) => self.env.effect(Effect::StartTimer(self.get(*timer).tag())),
            NodeAction::StopTimer(timer) => self.env.effect(Effect::StopTimer(self.get(*timer).tag())),
        }
    }

    fn rule_action(&mut self, action: &RuleAction) -> Result<(), Fault> {
        match action {
            RuleAction::StoreVar(var, value) => self.env.store_var(*var, self.read(*value)),
            RuleAction::AddPacket(packet) => self.env.add_packet(self.read(*packet)),
            RuleAction::RemovePacket(packet) => self.env.remove_packet(&self.read(*packet)),
            RuleAction::Fire(fire) => self.fire(fire)?,
        }
        Ok(())
    }

    fn fire(&mut self, fire: &Fire) -> Result<(), Fault> {
        match fire {
            Fire::Input { invocation, at } => {
                self.env.fire_input(self.read(*invocation), self.get(*at).as_node())
            }
            Fire::Deliver(packet) => self.env.fire_deliver(self.read(*packet)),
            Fire::Timeout { timer, at } => self.env.fire_timeout(self.read(*timer), self.get(*at).as_node()),
            Fire::Crash(node) => self.env.fire_crash(self.get(*node).as_node()),
            Fire::Reboot(node) => self.env.fire_reboot(self.get(*node).as_node()),
        }
    }

    fn enter(&mut self, result: Option<LocalId>, func: FuncId, args: &[Operand]) {
        let locals = self.locals.len();
        for arg in args {
            self.locals.push(self.read(*arg));
        }
        self.release();
        self.tracer.called(func, &self.locals[locals..], &*self.env);
        self.callers.push(self.current);
        self.open_frame(func, locals, result);
    }

    /// Ends the current function.
    fn leave(&mut self, value: Option<Operand>) -> Flow {
        let value = value.map(|value| self.read(value));
        self.leave_loops(self.current.loops);
        self.locals.truncate(self.current.locals);
        let result = self.current.result;
        let Some(caller) = self.callers.pop() else { return Flow::Done(value) };
        self.tracer.returned(self.current.func, value.as_ref(), &*self.env);
        self.current = caller;
        if let (Some(local), Some(value)) = (result, value) {
            self.set(local, value);
        }
        Flow::Next
    }

    fn next_element(&mut self, element: LocalId, end: At) -> Flow {
        let Some(innermost) = self.loops.last_mut() else { return Flow::To(end) };
        match innermost.list.get(innermost.next).cloned() {
            Some(value) => {
                innermost.next += 1;
                self.env.enter_loop(self.current.func, element, &value);
                self.set(element, value);
                Flow::Next
            }
            None => {
                self.close_loop(false);
                Flow::To(end)
            }
        }
    }

    /// Leaves loops early until only this many are running.
    fn leave_loops(&mut self, open: usize) {
        while self.loops.len() > open {
            self.close_loop(true);
        }
    }

    fn close_loop(&mut self, left: bool) {
        if self.loops.pop().is_some_and(|closed| closed.next > 0) {
            self.env.exit_loop(left);
        }
    }

    fn rvalue(&mut self, dest: LocalId, value: &Rvalue, span: Span) -> Result<Value, Fault> {
        Ok(match value {
            Rvalue::Use(operand) => self.read(*operand),
            Rvalue::List(items) => Value::list(self.read_all(items)),
            Rvalue::Make(tag, fields) => {
                let value = Value::data_from(*tag, fields.iter().map(|field| self.read(*field)));
                self.check_nesting(dest, &value, span)?;
                value
            }
            Rvalue::Is(operand, tag) => Value::Bool(self.get(*operand).tag() == *tag),
            Rvalue::Get(operand, _, field) => self.get(*operand).fields()[*field as usize].clone(),
            Rvalue::NodeIs(node, kind) => Value::Bool(self.program.node_is(self.get(*node).as_node(), *kind)),
            Rvalue::Read(ambient) => match ambient {
                Ambient::SelfNode => Value::Node(self.env.self_node()),
                Ambient::Field(field) => self.env.field(*field),
                Ambient::NodeField(node, kind, field) => {
                    self.env.node_field(self.get(*node).as_node(), *kind, *field)
                }
                Ambient::Timers(node) => self.env.timers(self.get(*node).as_node()),
                Ambient::Inputs(node) => self.env.inputs(self.get(*node).as_node()),
                Ambient::Var(var) => self.env.var(*var),
                Ambient::Packets => self.tracer.arrange_packets(self.env.packets(), span),
                Ambient::DistinctPackets => self.env.distinct_packets(),
                Ambient::Heads => self.tracer.arrange_packets(self.env.heads(), span),
                Ambient::Trace => self.env.trace(),
                Ambient::Monitor(observer) => self.env.monitor(*observer),
            },
            Rvalue::Choose(list) => {
                let (ty, list) = (self.ty(Operand::Local(dest)), self.read(*list));
                let chosen = self.env.choose(ty, list.as_list(), self.fuel_before_list - self.fuel);
                chosen.ok_or_else(|| fault(span, FaultKind::NothingToChoose))?
            }
            Rvalue::Op(..) | Rvalue::Call(..) => unreachable!("`Run::step` and `flatten` do these"),
        })
    }

    /// Faults if a value of a recursive data type nests too deep. The check costs fuel.
    fn check_nesting(&mut self, dest: LocalId, value: &Value, span: Span) -> Result<(), Fault> {
        let ty = self.ty(Operand::Local(dest));
        if let Ty::Data(id) = self.program.types.get(ty)
            && self.interp.recursive.contains(id)
        {
            let parts = nesting::check(value).map_err(|kind| fault(span, kind))?;
            self.fuel = self.fuel.saturating_sub(parts as u64);
        }
        Ok(())
    }

    fn op(&mut self, dest: LocalId, op: Op, operands: &[Operand], span: Span) -> Result<Value, Fault> {
        let mut args: [Value; PARAMS_MAX] = [const { Value::Bool(false) }; PARAMS_MAX];
        for (arg, operand) in args.iter_mut().zip(operands) {
            *arg = self.read(*operand);
        }
        self.release();
        if op.info().walks {
            let elements: usize = args.iter().map(Value::size).sum();
            if elements >= FUEL_CHUNK && !self.interp.code(self.current.func).accumulators.contains(&dest) {
                self.fuel = self.fuel.saturating_sub((elements / FUEL_CHUNK) as u64);
            }
        }
        if let Some(result) = self.tracer.intercept(op, operands, &args[..operands.len()], span) {
            return result;
        }
        ops::eval(self.program, op, &mut args).map_err(|kind| {
            let key = operands.get(1).map(|operand| self.ty(*operand));
            let detail = detail(self.program, kind, op, &args[..operands.len()], key);
            Fault { kind, span, detail }
        })
    }

    fn ty(&self, operand: Operand) -> TyId {
        match operand {
            Operand::Local(local) => self.program.functions[self.current.func].locals[local].ty,
            Operand::Const(id) => self.program.consts[id].ty,
        }
    }

    fn get(&self, operand: Operand) -> &Value {
        match operand {
            Operand::Local(local) => &self.locals[self.current.locals + local.as_u32() as usize],
            Operand::Const(id) => &self.program.consts[id].value,
        }
    }

    fn read(&self, operand: Operand) -> Value {
        self.get(operand).clone()
    }

    fn read_all(&self, operands: &[Operand]) -> Vec<Value> {
        operands.iter().map(|operand| self.read(*operand)).collect()
    }

    /// Drops the values that the current instruction has read for the last time.
    fn release(&mut self) {
        for local in &self.interp.code(self.current.func).last[self.current.next - 1] {
            self.locals[self.current.locals + local.as_u32() as usize] = Value::Bool(false);
        }
    }

    fn set(&mut self, local: LocalId, value: Value) {
        self.locals[self.current.locals + local.as_u32() as usize] = value;
    }
}

fn fault(span: Span, kind: FaultKind) -> Fault {
    Fault { kind, span, detail: SmolStr::default() }
}
