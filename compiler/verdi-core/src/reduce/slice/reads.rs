//! What the statements of a program and the machine read of the places of a flow.

use super::COUNTED_STEPS;
use crate::reduce::flow::{Flow, Followed, Place, WorldPlace};
use crate::{Ambient, CtorRole, FieldRole, Fire, FuncId, Function, LocalId, NodeAction, Op, Operand};
use crate::{PROCESS, PacketStore, Part, Program, RuleAction, Rvalue, SigTy, Stmt, StmtKind, Value};
use std::collections::{BTreeMap, BTreeSet};
use verdi_values::FUEL_MAX;

/// The most that a counter changes at once.
const AMOUNT_MAX: u64 = 1_000;

/// The greatest number with which a counter begins.
pub(super) const SMALL_MAX: u64 = 1 << 40;

// A step runs few functions, each of which has limited fuel.
const _: () = assert!(SMALL_MAX + 8 * FUEL_MAX * AMOUNT_MAX * COUNTED_STEPS < i64::MAX.unsigned_abs());

/// A statement that adds a small constant to an operand, or subtracts one.
pub(super) struct Counter {
    pub(super) operand: Place,
    pub(super) result: Place,
}

#[derive(Default)]
pub(super) struct Reads {
    /// The places of which everything is read.
    pub(super) whole: Vec<Place>,
    /// Those of which the constructor is read, or the size and the keys.
    pub(super) outer: Vec<Place>,
    /// If the first place is read, so is the second.
    pub(super) dependencies: Vec<(Place, Place)>,
    pub(super) counters: Vec<Counter>,
}

impl Reads {
    /// Also joins the places between which operations move values.
    pub(super) fn of(flow: &mut Flow<'_>) -> Self {
        let mut reads = Self { dependencies: flow.scalar_uses.clone(), ..Self::default() };
        reads.add_machine(flow);

        let results = read_results(flow.program);
        for followed in &flow.statements {
            reads.add_stmt(flow.program, followed, &results);
        }
        reads.add_operations(flow);

        if needs_whole_packets(flow.program) {
            reads.whole.push(flow.stored(WorldPlace::Packet));
        }
        reads.whole.extend(flow.places.pins());
        reads
    }

    fn add_machine(&mut self, flow: &mut Flow<'_>) {
        let program = flow.program;
        self.whole.push(flow.event);
        self.whole.extend(flow.shared_types.values());
        for (holder, place) in &flow.world {
            let is_read = match *holder {
                WorldPlace::Field(kind, field) => {
                    !matches!(program.kinds[kind].fields[field].role, FieldRole::Plain | FieldRole::Internal)
                }
                WorldPlace::Packet => false,
                WorldPlace::Var(_) | WorldPlace::Monitor(_) => true,
            };
            self.whole.extend(is_read.then_some(*place));
        }

        let packet = flow.stored(WorldPlace::Packet);
        let message = flow.message();
        self.outer.extend([packet, message]);
        self.whole.extend([0, 1].map(|end| flow.places.part(packet, Part::Field(0, end))));

        // Releases read the ticket of a call, its process, and the handle of a statement.
        let Some((_, messages)) = program.types.as_data(program.special.message) else { return };
        for (tag, ctor) in (0..).zip(&messages.ctors) {
            let is_statement = program.calls.as_ref().is_some_and(|calls| calls.statements.contains(&tag));
            for (at, (label, _)) in ctor.fields.iter().enumerate() {
                let is_read = match ctor.role {
                    CtorRole::Plain => false,
                    CtorRole::Request | CtorRole::Answer(_) => {
                        at + 1 == ctor.fields.len() || label == PROCESS || is_statement && at == 0
                    }
                    _ => true,
                };
                self.whole.extend(is_read.then(|| flow.places.part(message, Part::Field(tag, at as u32))));
            }
        }
    }

    fn add_stmt(&mut self, program: &Program, followed: &Followed<'_>, results: &BTreeSet<FuncId>) {
        let Followed { func, stmt, args, .. } = followed;
        match &stmt.kind {
            // These only move values. Operations are added later.
            StmtKind::Assign(_, Rvalue::Use(_) | Rvalue::List(_) | Rvalue::Make(..) | Rvalue::Op(..)) => {}
            StmtKind::Assign(_, Rvalue::Call(..)) | StmtKind::Call(..) => {}
            StmtKind::Scope(..) | StmtKind::Leave(_) | StmtKind::Node(NodeAction::StoreField(..)) => {}
            StmtKind::Return(_) if !results.contains(func) => {}

            StmtKind::Assign(_, Rvalue::Is(..) | Rvalue::Get(..)) | StmtKind::For { .. } => {
                self.outer.extend(args);
            }
            StmtKind::Return(_) if program.functions[*func].lists_packets() => self.outer.extend(args),
            StmtKind::Rule(RuleAction::AddPacket(_) | RuleAction::RemovePacket(_)) => self.outer.extend(args),
            StmtKind::Rule(RuleAction::Fire(Fire::Deliver(_))) => self.outer.extend(args),

            StmtKind::Node(NodeAction::Send { .. }) => self.whole.push(args[0]),
            StmtKind::Assign(_, Rvalue::NodeIs(..) | Rvalue::Read(_) | Rvalue::Choose(_))
            | StmtKind::If(..)
            | StmtKind::Return(_)
            | StmtKind::Assert(..)
            | StmtKind::Node(_)
            | StmtKind::Rule(_) => self.whole.extend(args.as_slice()),
        }
    }

    fn add_operations(&mut self, flow: &mut Flow<'_>) {
        let program = flow.program;
        let mut units: BTreeMap<FuncId, BTreeSet<LocalId>> = BTreeMap::new();
        for operation in &flow.operations {
            let places = operation.args.iter().copied().chain([operation.result]);
            let mut is_unit = |operand: &Operand| match *operand {
                Operand::Const(id) => {
                    matches!(&program.consts[id].value, Value::Data(_, it) if it.is_empty())
                }
                Operand::Local(local) => {
                    let function = &program.functions[operation.func];
                    units.entry(operation.func).or_insert_with(|| unit_locals(function)).contains(&local)
                }
            };

            if let Some(at) = counted_operand(program, operation.op, operation.operands) {
                let counter = Counter { operand: operation.args[at], result: operation.result };
                self.dependencies.push((counter.result, counter.operand));
                self.whole.push(operation.args[1 - at]);
                self.counters.push(counter);
            } else if matches!(operation.op, Op::Eq | Op::Ne) && operation.operands.iter().any(&mut is_unit) {
                self.outer.extend(&operation.args);
                self.whole.push(operation.result);
            } else if only_moves_elements(operation.op) {
                operation.follow_signature(&mut flow.places);
                let info = operation.op.info();
                for (place, ty) in places.zip(info.params.iter().chain([&info.result])) {
                    self.outer.extend((!ty.is_variable()).then_some(place));
                    if let SigTy::List(SigTy::Pair(..)) = ty {
                        self.outer.push(flow.places.part(place, Part::Items));
                    }
                }
            } else {
                self.whole.extend(places);
            }
        }
    }
}

/// The position of the operand that an operation changes by a small constant.
fn counted_operand(program: &Program, op: Op, operands: &[Operand]) -> Option<usize> {
    let is_amount = |at: usize| match operands[at] {
        Operand::Const(id) => program.consts[id].value.as_int().unsigned_abs() <= AMOUNT_MAX,
        Operand::Local(_) => false,
    };
    match op {
        Op::Add | Op::Sub if is_amount(1) => Some(0),
        Op::Add if is_amount(0) => Some(1),
        _ => None,
    }
}

/// Whether an operation never looks at the elements of a list, the values of a map or the content of an
/// option.
fn only_moves_elements(op: Op) -> bool {
    use Op::*;
    matches!(op, ListLen | ListIsEmpty | ListFirst | ListLast | ListGet | ListIndex | ListSlice | ListTake)
        || matches!(op, ListDrop | ListReverse | ListConcat | ListPush | ListPop | ListPopFront | ListClear)
        || matches!(op, ListSet | MapIndex | MapGet | MapGetOr | MapKeys | MapValues | MapLen | MapIsEmpty)
        || matches!(op, MapContains | MapInsert | MapRemove | MapClear | MapOf | MapToList | OptionOr)
}

/// The locals that only ever have a constructor without fields.
fn unit_locals(function: &Function) -> BTreeSet<LocalId> {
    let mut units = BTreeSet::new();
    let mut others: BTreeSet<LocalId> = function.locals.keys().take(function.params).collect();
    for stmt in function.body.walk() {
        match &stmt.kind {
            StmtKind::Assign(local, Rvalue::Make(_, fields)) if fields.is_empty() => units.extend([*local]),
            _ => others.extend(stmt.assigns()),
        }
    }
    &units - &others
}

/// The functions whose results the machine reads, and does not only store in a world.
fn read_results(program: &Program) -> BTreeSet<FuncId> {
    let mut found = BTreeSet::from_iter(program.constraint);
    for kind in program.kinds.values() {
        let dispatchers = [kind.on_start, kind.on_input, kind.on_message, kind.on_timeout, kind.on_reboot];
        found.extend(dispatchers.into_iter().flatten().chain([kind.inputs]));
    }
    for rule in program.network.rules.values() {
        found.extend(rule.binders.iter().map(|binder| binder.domain).chain(rule.guard));
    }
    for property in program.properties.values() {
        found.extend(property.parts.iter().map(|part| part.func));
    }
    found
}

/// Whether it matters which packets are equal, or how they are ordered. It does not if a rule only draws one
/// from a bag, and removes at most one copy of it.
fn needs_whole_packets(program: &Program) -> bool {
    let is_live = program.properties.values().any(|property| property.kind.is_live());
    if is_live || program.network.packets != PacketStore::Bag {
        return true;
    }

    let mut lists = BTreeSet::new();
    let mut bodies = BTreeSet::new();
    for rule in program.network.rules.values() {
        let domains = rule.binders.iter().map(|binder| binder.domain);
        let own = Vec::from_iter(domains.filter(|domain| program.functions[*domain].lists_packets()));
        if own.len() > 1 {
            return true;
        }
        lists.extend(own);
        bodies.insert(rule.body);
    }

    for (func, function) in &program.functions {
        let mut may_remove = bodies.contains(&func);
        for stmt in function.body.walk() {
            let is_harmless = match stmt.kind {
                StmtKind::Assign(
                    _,
                    Rvalue::Read(Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads),
                ) => lists.contains(&func),
                StmtKind::Rule(RuleAction::RemovePacket(packet)) => {
                    std::mem::take(&mut may_remove) && removes_drawn_packet_once(function, stmt, packet)
                }
                _ => stmt.callee().is_none_or(|callee| !lists.contains(&callee)),
            };
            if !is_harmless {
                return true;
            }
        }
    }
    false
}

fn removes_drawn_packet_once(body: &Function, removal: &Stmt, packet: Operand) -> bool {
    let Operand::Local(local) = packet else { return false };
    (local.as_u32() as usize) < body.params
        && body.body.stmts.iter().any(|stmt| std::ptr::eq(stmt, removal))
        && body.body.walk().all(|stmt| stmt.assigns() != Some(local))
}
