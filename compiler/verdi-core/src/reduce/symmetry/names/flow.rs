//! Where the ints of a program flow, and which of them must remain numbers.

use super::Numbering;
use super::kinds::Kinds;
use super::shapes::{ShapeId, Shapes, Shift};
use crate::*;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

/// Something that holds values.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Place {
    Local(FuncId, LocalId),
    Result(FuncId),
    Field(KindId, FieldId),
    Var(VarId),
}

impl Place {
    pub(super) fn parameter(func: FuncId, position: usize) -> Self {
        Self::Local(func, LocalId::from_u32(position as u32))
    }
}

/// The shapes of all values of a program.
pub(super) struct Flow<'a> {
    program: &'a Program,
    kinds: Kinds,
    /// Each use of a constant.
    pub(super) constants: Vec<(ShapeId, ConstId)>,
    pub(super) shapes: Shapes,
    pub(super) places: BTreeMap<Place, ShapeId>,
    /// The shapes of the operands of each statement, by function and then in the order of [`Block::walk`].
    /// Each use of a constant has its own shape.
    pub(super) operands: Vec<Vec<ShapeId>>,
}

impl<'a> Flow<'a> {
    pub(super) fn of(program: &'a Program) -> Self {
        let mut flow = Self {
            program,
            kinds: Kinds::of(program),
            constants: Vec::new(),
            shapes: Shapes::new(program),
            places: BTreeMap::new(),
            operands: Vec::new(),
        };
        flow.add_places();
        flow.link_binders();
        flow.pin_external_values();
        for (func, function) in &program.functions {
            for stmt in function.body.walk() {
                flow.follow_stmt(func, stmt);
            }
        }

        flow.shapes.solve();
        flow
    }

    /// The indices of the names in all constants. Any other name belongs to a node.
    pub(super) fn constant_indices(&self) -> BTreeSet<i64> {
        let indices = RefCell::new(BTreeSet::new());
        for (shape, id) in &self.constants {
            self.shapes.convert(*shape, &self.program.consts[*id].value, |numbering, number| {
                indices.borrow_mut().insert(numbering.index(number));
                number.clone()
            });
        }
        indices.into_inner()
    }

    fn add_places(&mut self) {
        let program = self.program;
        for (func, function) in &program.functions {
            let locals = function.locals.iter().map(|(id, local)| (Place::Local(func, id), local.ty));
            for (place, ty) in locals.chain(function.result.map(|ty| (Place::Result(func), ty))) {
                self.places.insert(place, self.shapes.instantiate(ty));
            }
        }

        let fields = program.kinds.iter().flat_map(|(kind, info)| {
            info.fields.iter().map(move |(id, field)| (Place::Field(kind, id), field.init))
        });
        let vars = program.network.vars.iter().map(|(id, var)| (Place::Var(id), var.init));
        for (place, init) in fields.chain(vars) {
            let shape = self.places[&Place::Result(init)];
            self.places.insert(place, shape);
        }
    }

    /// The machine passes what a binder draws to the later functions of its rule.
    fn link_binders(&mut self) {
        let program = self.program;
        for rule in program.network.rules.values() {
            for (at, binder) in rule.binders.iter().enumerate() {
                let drawn = self.item(self.places[&Place::Result(binder.domain)]);
                let domains = rule.binders[at + 1..].iter().map(|later| later.domain);
                for func in domains.chain(rule.guard).chain([rule.body]) {
                    self.link(Place::parameter(func, at), drawn);
                }
            }
        }
    }

    /// Pins the values that are used outside of the program's functions.
    fn pin_external_values(&mut self) {
        let program = self.program;
        // The machine advances instants.
        let mut tys: Vec<TyId> = program.types.all().filter(|ty| program.types.is_time(*ty)).collect();
        // A specification is another program, which has numbers.
        if program.limits_operations() {
            tys.extend([program.special.input, program.special.output]);
        }
        // Notes on fairness show inputs.
        if program.properties.values().any(|property| property.kind.needs_graph()) {
            tys.push(program.special.input);
        }
        for ty in tys {
            let shape = self.shapes.instantiate(ty);
            self.shapes.pin(shape);
        }

        // Searches do not rename the states of monitors.
        for monitor in program.observers.values().filter_map(Observer::monitor) {
            let state = self.places[&Place::Result(monitor.init)];
            self.shapes.pin(state);
            for func in monitor.on_event.into_iter().chain(monitor.on_step) {
                self.link(Place::parameter(func, 0), state);
                self.link(Place::Result(func), state);
            }
        }
    }

    fn link(&mut self, place: Place, shape: ShapeId) {
        self.shapes.unify(self.places[&place], shape);
    }

    fn link_own_field(&mut self, func: FuncId, field: FieldId, shape: ShapeId) {
        if let Context::Node(kind) = self.program.functions[func].context {
            self.link(Place::Field(kind, field), shape);
        }
    }

    fn link_item(&mut self, list: ShapeId, shape: ShapeId) {
        let item = self.item(list);
        self.shapes.unify(item, shape);
    }

    fn link_field(&mut self, data: ShapeId, tag: u32, field: usize, shape: ShapeId) {
        let field = self.shapes.field(data, tag, field);
        self.shapes.unify(field, shape);
    }

    fn item(&self, list: ShapeId) -> ShapeId {
        self.shapes.parts(list)[0]
    }

    fn add_operand(&mut self, func: FuncId, operand: Operand) -> ShapeId {
        let program = self.program;
        match operand {
            Operand::Local(local) => self.places[&Place::Local(func, local)],
            Operand::Const(id) => {
                let shape = self.shapes.instantiate(program.consts[id].ty);
                self.constants.push((shape, id));

                // Shifting a large number may overflow, and shifting a name never does.
                if !is_small(&program.consts[id].value) {
                    self.shapes.pin(shape);
                }
                shape
            }
        }
    }

    fn follow_stmt(&mut self, func: FuncId, stmt: &Stmt) {
        let args: Vec<ShapeId> = stmt.operands().into_iter().map(|it| self.add_operand(func, it)).collect();
        if let Some(callee) = stmt.callee() {
            for (at, arg) in args.iter().enumerate() {
                self.link(Place::parameter(callee, at), *arg);
            }
        }

        match &stmt.kind {
            StmtKind::Assign(local, value) => {
                let result = self.places[&Place::Local(func, *local)];
                self.follow_value(func, value, &args, result);
            }
            StmtKind::For { element, .. } => self.link(Place::Local(func, *element), self.item(args[0])),
            StmtKind::Return(Some(_)) => self.link(Place::Result(func), args[0]),
            StmtKind::Node(NodeAction::StoreField(field, _)) => self.link_own_field(func, *field, args[0]),
            StmtKind::Rule(RuleAction::StoreVar(var, _)) => self.link(Place::Var(*var), args[0]),
            // Messages, packets, inputs and outputs have one shape each.
            StmtKind::Node(_) | StmtKind::Rule(_) => {}
            StmtKind::Call(..) | StmtKind::If(..) | StmtKind::Assert(..) => {}
            StmtKind::Scope(..) | StmtKind::Leave(_) | StmtKind::Return(None) => {}
        }
        self.operands.push(args);
    }

    fn follow_value(&mut self, func: FuncId, value: &Rvalue, args: &[ShapeId], result: ShapeId) {
        match value {
            Rvalue::Use(_) => self.shapes.unify(args[0], result),
            Rvalue::Op(op, operands) => self.follow_op(func, *op, operands, args, result),
            Rvalue::List(_) => {
                for arg in args {
                    self.link_item(result, *arg);
                }
            }
            Rvalue::Make(tag, _) => {
                for (at, arg) in args.iter().enumerate() {
                    self.link_field(result, *tag, at, *arg);
                }
            }
            Rvalue::Get(_, tag, field) => self.link_field(args[0], *tag, *field as usize, result),
            Rvalue::Call(callee, _) => self.link(Place::Result(*callee), result),
            Rvalue::Choose(_) => self.link_item(args[0], result),
            Rvalue::Read(Ambient::Field(field)) => self.link_own_field(func, *field, result),
            Rvalue::Read(Ambient::NodeField(_, kind, field)) => {
                self.link(Place::Field(*kind, *field), result)
            }
            Rvalue::Read(Ambient::Var(var)) => self.link(Place::Var(*var), result),
            Rvalue::Read(Ambient::Monitor(_)) => self.shapes.pin(result),
            Rvalue::Read(Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads | Ambient::Trace) => {}
            Rvalue::Read(Ambient::SelfNode | Ambient::Timers(_) | Ambient::Inputs(_)) => {}
            Rvalue::Is(..) | Rvalue::NodeIs(..) => {}
        }
    }

    fn follow_op(&mut self, func: FuncId, op: Op, operands: &[Operand], args: &[ShapeId], result: ShapeId) {
        let program = self.program;
        match NameOp::of(program, op, operands) {
            Some(NameOp::Index) => {
                let kind = self.kinds.only(func, operands[0]);
                match kind.and_then(|kind| Numbering::of(program, kind)) {
                    Some(numbering) => self.shapes.add_source(result, numbering),
                    None => self.shapes.pin(result),
                }
            }
            Some(NameOp::Shift { operand, by }) => {
                self.shapes.add_shift(Shift { from: args[operand], to: result, by })
            }
            Some(NameOp::Lookup(_)) => {
                self.link_item(args[0], result);
                self.shapes.add_position(args[1]);
            }
            Some(NameOp::Compare { .. }) => {}
            None => {
                let info = op.info();
                let mut variables = [None; 2];
                for (sig, shape) in info.params.iter().zip(args).chain([(&info.result, &result)]) {
                    self.match_signature(*sig, *shape, &mut variables);
                }
                // Names are not an ordered type, and have other sizes than numbers.
                if info.ordered || op == Op::ListTakeBytes {
                    self.shapes.pin(args[0]);
                }
            }
        }
    }

    /// `variables` are the shapes of the signature's `A` and `B`.
    fn match_signature(&mut self, sig: SigTy, shape: ShapeId, variables: &mut [Option<ShapeId>; 2]) {
        match sig {
            SigTy::Bool | SigTy::Node => {}
            // The operation reads or builds this string.
            SigTy::Str => self.shapes.pin(shape),
            // The operation computes with this int, or counts.
            SigTy::Int => self.shapes.pin(shape),
            SigTy::A => self.shapes.unify(*variables[0].get_or_insert(shape), shape),
            SigTy::B => self.shapes.unify(*variables[1].get_or_insert(shape), shape),
            SigTy::List(item) | SigTy::Set(item) | SigTy::Option(item) => {
                self.match_signature(*item, self.item(shape), variables);
            }
            SigTy::Map(first, second) | SigTy::Pair(first, second) => {
                self.match_signature(*first, self.shapes.parts(shape)[0], variables);
                self.match_signature(*second, self.shapes.parts(shape)[1], variables);
            }
        }
    }
}

/// An operation on ints that has a counterpart for names.
#[derive(Clone, Copy)]
pub(super) enum NameOp {
    /// The `index` of a node.
    Index,
    /// The operand at this position, plus a constant.
    Shift { operand: usize, by: i64 },
    /// An element of this constant list, as in `Worker[id]`.
    Lookup(ConstId),
    /// An inequality between the operand at this position and a constant, as in `owner >= 0`.
    Compare { op: Op, operand: usize, limit: i64 },
}

impl NameOp {
    pub(super) fn of(program: &Program, op: Op, operands: &[Operand]) -> Option<Self> {
        let int = |at: usize| {
            let Operand::Const(id) = operands.get(at)? else { return None };
            let Value::Int(int) = program.consts[*id].value else { return None };
            i32::try_from(int).ok().map(i64::from)
        };
        Some(match (op, int(0), int(1)) {
            (Op::NodeIndex, ..) => Self::Index,
            (Op::Add, _, Some(by)) => Self::Shift { operand: 0, by },
            (Op::Add, Some(by), _) => Self::Shift { operand: 1, by },
            (Op::Sub, _, Some(by)) => Self::Shift { operand: 0, by: -by },
            (Op::Lt | Op::Le | Op::Gt | Op::Ge, _, Some(limit)) => Self::Compare { op, operand: 0, limit },
            (Op::Lt | Op::Le | Op::Gt | Op::Ge, Some(limit), _) => Self::Compare { op, operand: 1, limit },
            (Op::ListIndex, ..) if let Operand::Const(list) = operands[0] => Self::Lookup(list),
            _ => return None,
        })
    }
}

/// Whether all ints in a value fit into 32 bits.
fn is_small(value: &Value) -> bool {
    match value {
        Value::Int(int) => i32::try_from(*int).is_ok(),
        Value::List(items) | Value::Set(items) => items.iter().all(is_small),
        Value::Map(entries) => entries.iter().all(|(key, item)| is_small(key) && is_small(item)),
        Value::Data(_, fields) => fields.iter().all(is_small),
        Value::Bool(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => true,
    }
}
