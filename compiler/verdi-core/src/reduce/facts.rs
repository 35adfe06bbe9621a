//! Whether each function reads packets and whether it may fault, its callees included.

use crate::{
    Ambient, FaultKind, FuncId, Function, LocalId, Op, Operand, Program, PropertyId, Rvalue, Span, Stmt,
    StmtKind, Value,
};
use cranelift_entity::{EntitySet, SecondaryMap};
use std::cell::OnceCell;

/// What a function does, each with the first place that does it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Facts {
    /// It reads the packets in flight.
    pub(super) packets: Option<Span>,
    /// It may fault, other than by a limit on work or size.
    pub(super) fault: Option<Span>,
}

impl Facts {
    fn join(&mut self, other: &Facts) {
        self.packets = self.packets.or(other.packets);
        self.fault = self.fault.or(other.fault);
    }

    /// Adds what a statement does itself. `counters` are the locals that cannot overflow.
    fn add(&mut self, program: &Program, counters: &EntitySet<LocalId>, stmt: &Stmt) {
        match &stmt.kind {
            StmtKind::Assign(local, value) => {
                let is_counter = |it: &Operand| matches!(it, Operand::Local(it) if counters.contains(*it));
                let adds_counters = matches!(value, Rvalue::Op(Op::Add, args) if args.iter().all(is_counter));
                self.add_value(program, !counters.contains(*local) && !adds_counters, value, stmt.span)
            }
            StmtKind::Assert(..) => {
                self.fault.get_or_insert(stmt.span);
            }
            StmtKind::Call(..) | StmtKind::If(..) | StmtKind::For { .. } | StmtKind::Scope(..) => {}
            StmtKind::Leave(_) | StmtKind::Return(_) | StmtKind::Node(_) | StmtKind::Rule(_) => {}
        }
    }

    fn add_value(&mut self, program: &Program, overflows: bool, value: &Rvalue, span: Span) {
        let here = Some(span);
        match value {
            Rvalue::Read(Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads) => {
                self.packets = self.packets.or(here)
            }
            Rvalue::Op(op, args) => {
                let faults = op.info().faults.iter().any(|fault| match fault {
                    FaultKind::TooLarge => false,
                    FaultKind::DivisionByZero => !by_constant(program, args),
                    FaultKind::IndexOutOfRange => !is_within(program, args),
                    FaultKind::Overflow => overflows,
                    FaultKind::MissingKey
                    | FaultKind::Empty
                    | FaultKind::Assert
                    | FaultKind::OutOfFuel
                    | FaultKind::NothingToChoose => true,
                });
                self.fault = self.fault.or(here.filter(|_| faults));
            }
            Rvalue::Choose(_) => self.fault = self.fault.or(here),
            // The facts of a callee are added by `facts`.
            Rvalue::Use(_) | Rvalue::List(_) | Rvalue::Make(..) | Rvalue::Call(..) => {}
            Rvalue::Is(..) | Rvalue::Get(..) | Rvalue::NodeIs(..) => {}
            Rvalue::Read(Ambient::SelfNode | Ambient::Field(_) | Ambient::Inputs(_)) => {}
            Rvalue::Read(Ambient::NodeField(..) | Ambient::Timers(_)) => {}
            Rvalue::Read(Ambient::Var(_) | Ambient::Trace | Ambient::Monitor(_)) => {}
        }
    }
}

/// Whether the divisor is a constant other than 0.
fn by_constant(program: &Program, args: &[Operand]) -> bool {
    matches!(args.get(1), Some(Operand::Const(id)) if program.consts[*id].value != Value::Int(0))
}

/// Whether a constant list has an element at this constant position.
fn is_within(program: &Program, args: &[Operand]) -> bool {
    let [Operand::Const(list), Operand::Const(at)] = args else { return false };
    let (list, at) = (&program.consts[*list].value, &program.consts[*at].value);
    matches!((list, at), (Value::List(items), Value::Int(at)) if (0..items.len() as i64).contains(at))
}

/// The locals that only ever hold small constants, or are changed by adding or subtracting such. A call runs out of
/// fuel before they overflow.
fn counters(program: &Program, function: &Function) -> EntitySet<LocalId> {
    let small = |operand: &Operand| match operand {
        Operand::Const(id) => {
            matches!(program.consts[*id].value, Value::Int(n) if n.unsigned_abs() < 1 << 32)
        }
        Operand::Local(_) => false,
    };
    let mut counters = EntitySet::with_capacity(function.locals.len());
    let params = function.locals.keys().take(function.params);
    let mut others: Vec<LocalId> = params.collect();
    for stmt in function.body.walk() {
        if let Some(local) = stmt.assigns() {
            let fits = match &stmt.kind {
                StmtKind::Assign(_, Rvalue::Use(value)) => small(value),
                StmtKind::Assign(_, Rvalue::Op(Op::Add | Op::Sub, args)) => {
                    args[0] == Operand::Local(local) && small(&args[1])
                }
                _ => false,
            };
            counters.insert(local);
            others.extend((!fits).then_some(local));
        }
    }
    for local in others {
        counters.remove(local);
    }
    counters
}

/// The facts of every function of a verified program.
pub(super) fn facts(program: &Program) -> SecondaryMap<FuncId, Facts> {
    let mut found: SecondaryMap<FuncId, Facts> = SecondaryMap::new();
    let (mut has_callees, mut changed, mut is_first) = (EntitySet::new(), true, true);
    while changed {
        changed = false;
        for (id, function) in &program.functions {
            if !is_first && !has_callees.contains(id) {
                continue;
            }
            let counters = counters(program, function);
            let mut facts = Facts::default();
            for stmt in function.body.walk() {
                facts.add(program, &counters, stmt);
                if let Some(callee) = stmt.callee() {
                    facts.join(&found[callee]);
                    has_callees.insert(id);
                }
            }
            changed |= facts != found[id];
            found[id] = facts;
        }
        is_first = false;
    }
    found
}

/// Whether a property of a verified program reads the packets in flight.
pub fn reads_packets(program: &Program, property: PropertyId) -> bool {
    let facts = facts(program);
    program.properties[property].parts.iter().any(|part| facts[part.func].packets.is_some())
}

/// The runtime errors that the statements of a function may have.
pub(super) struct Faults<'p> {
    program: &'p Program,
    function: &'p Function,
    /// Finding them takes a pass over the function.
    counters: OnceCell<EntitySet<LocalId>>,
}

impl<'p> Faults<'p> {
    pub(super) fn new(program: &'p Program, function: &'p Function) -> Self {
        Self { program, function, counters: OnceCell::new() }
    }

    /// See [`statement_may_fault`].
    pub(super) fn may_occur_in(&self, stmt: &Stmt) -> bool {
        let faults = |counters: &EntitySet<LocalId>| {
            let mut facts = Facts::default();
            facts.add(self.program, counters, stmt);
            facts.fault.is_some()
        };
        faults(&EntitySet::new())
            && faults(self.counters.get_or_init(|| counters(self.program, self.function)))
    }
}

/// Whether a statement of a function may fault by itself, other than by a limit on work or size.
pub fn statement_may_fault(program: &Program, function: &Function, stmt: &Stmt) -> bool {
    Faults::new(program, function).may_occur_in(stmt)
}

/// Whether a function may fault, other than by a limit on work or size.
pub fn may_fault(program: &Program, func: FuncId) -> bool {
    program.with_callees([func]).into_iter().any(|func| {
        let function = &program.functions[func];
        let (counters, mut facts) = (counters(program, function), Facts::default());
        for stmt in function.body.walk() {
            facts.add(program, &counters, stmt);
        }
        facts.fault.is_some()
    })
}
