//! Gives names their own type, and encodes the constants that flow to them.

use super::flow::{Flow, NameOp, Place};
use super::shapes::{ShapeId, Shapes};
use super::{NameDecoder, Numbering, OF};
use crate::reduce::fold::fold;
use crate::*;
use cranelift_entity::PrimaryMap;
use std::collections::{BTreeMap, BTreeSet};

/// The program with the type of names wherever `flow` has found one. `None` if its runs would be ambiguous.
pub(super) fn rewrite(original: &Program, flow: Flow<'_>) -> Option<(Program, NameDecoder)> {
    let mut program = original.clone();
    let mut rewriter = Rewriter::new(original, &flow);
    rewriter.retype_nominal_data();
    for (func, function) in program.functions.iter_mut() {
        rewriter.rewrite_function(func, function);
    }

    for (kind, info) in program.kinds.iter_mut() {
        for (id, field) in info.fields.iter_mut() {
            field.ty = rewriter.retype_place(Place::Field(kind, id));
        }
    }
    for (id, var) in program.network.vars.iter_mut() {
        var.ty = rewriter.retype_place(Place::Var(id));
    }
    let mut binders = BTreeMap::new();
    for (id, rule) in program.network.rules.iter_mut() {
        let shapes: Vec<ShapeId> =
            (0..rule.binders.len()).map(|at| flow.places[&Place::parameter(rule.body, at)]).collect();
        for (binder, shape) in rule.binders.iter_mut().zip(&shapes) {
            binder.ty = rewriter.retype(*shape);
        }
        binders.insert(id, shapes);
    }

    // A run has only the type of a chosen value, so the type must determine the numbers.
    let mut chosen = BTreeMap::new();
    for shape in std::mem::take(&mut rewriter.chosen) {
        let first = *chosen.entry(rewriter.retype(shape)).or_insert(shape);
        if !flow.shapes.encode_alike(first, shape) {
            return None;
        }
    }

    program.types = rewriter.types;
    program.consts = rewriter.consts;
    Some((program, NameDecoder { shapes: flow.shapes, binders, chosen }))
}

struct Rewriter<'a> {
    original: &'a Program,
    shapes: &'a Shapes,
    places: &'a BTreeMap<Place, ShapeId>,
    /// The shapes of the operands of the statements that are still to be rewritten.
    operands: &'a [Vec<ShapeId>],
    types: Types,
    name_ty: TyId,
    constant_indices: BTreeSet<i64>,
    /// The new type of each shape, by its root.
    retyped: BTreeMap<ShapeId, TyId>,
    /// The copies of data types, by the original and the new types of its fields.
    copies: BTreeMap<(DataId, Vec<TyId>), DataId>,
    consts: PrimaryMap<ConstId, Const>,
    const_ids: BTreeMap<(TyId, Value), ConstId>,
    /// The shapes of the results of `choose`.
    chosen: Vec<ShapeId>,
}

impl<'a> Rewriter<'a> {
    fn new(original: &'a Program, flow: &'a Flow<'_>) -> Self {
        let special = original.special;
        let ctor = |name: &str, ty: TyId| Ctor {
            name: name.into(),
            role: CtorRole::Plain,
            fields: vec![("".into(), ty)],
        };
        let ctors = vec![ctor("Below", special.int), ctor("Of", special.node), ctor("Above", special.int)];
        let mut types = original.types.clone();
        let data = types.add_data(Data {
            name: "#Name".into(),
            role: DataRole::Plain,
            style: DataStyle::Named,
            ctors,
        });
        let name_ty = types.intern(Ty::Data(data));

        let shapes = &flow.shapes;
        let mut rewriter = Self {
            original,
            shapes,
            places: &flow.places,
            operands: &flow.operands,
            types,
            name_ty,
            constant_indices: flow.constant_indices(),
            retyped: shapes.nominal().map(|shape| (shape, shapes.ty(shape))).collect(),
            copies: BTreeMap::new(),
            consts: PrimaryMap::new(),
            const_ids: BTreeMap::new(),
            chosen: Vec::new(),
        };

        // The analysis of symmetry looks these up when it folds a comparison.
        rewriter.intern(special.bool, Value::Bool(false));
        rewriter.intern(special.bool, Value::Bool(true));
        rewriter
    }

    fn retype_nominal_data(&mut self) {
        let shapes = self.shapes;
        for shape in shapes.nominal() {
            if let Ty::Data(id) = *self.original.types.get(shapes.ty(shape)) {
                let parts = self.retype_parts(shape);
                self.types.set_data(id, with_fields(self.original.types.data(id), &parts));
            }
        }
    }

    fn retype_place(&mut self, place: Place) -> TyId {
        self.retype(self.places[&place])
    }

    fn retype_parts(&mut self, shape: ShapeId) -> Vec<TyId> {
        let shapes = self.shapes;
        shapes.parts(shape).iter().map(|part| self.retype(*part)).collect()
    }

    /// The new type of a shape.
    fn retype(&mut self, shape: ShapeId) -> TyId {
        let root = self.shapes.root(shape);
        if let Some(known) = self.retyped.get(&root) {
            return *known;
        }

        let old = self.shapes.ty(root);
        let parts = self.retype_parts(root);
        let new = match *self.original.types.get(old) {
            Ty::Int | Ty::Str if self.shapes.numbering(root).is_some() => self.name_ty,
            Ty::List(_) => self.types.intern(Ty::List(parts[0])),
            Ty::Set(_) => self.types.intern(Ty::Set(parts[0])),
            Ty::Map(..) => self.types.intern(Ty::Map(parts[0], parts[1])),
            Ty::Data(id) if parts != self.original.types.parts(old) => {
                let data = with_fields(self.original.types.data(id), &parts);
                let copy = *self.copies.entry((id, parts)).or_insert_with(|| self.types.add_data(data));
                self.types.intern(Ty::Data(copy))
            }
            Ty::Bool | Ty::Int | Ty::Str | Ty::Node | Ty::Caller | Ty::Data(_) => old,
        };
        self.retyped.insert(root, new);
        new
    }

    fn intern(&mut self, ty: TyId, value: Value) -> Operand {
        let entry = self.const_ids.entry((ty, value.clone()));
        Operand::Const(*entry.or_insert_with(|| self.consts.push(Const { ty, value })))
    }

    fn encode(&mut self, shape: ShapeId, value: &Value) -> Operand {
        let ty = self.retype(shape);
        self.intern(ty, self.shapes.convert(shape, value, Numbering::encode))
    }

    /// The set of all possible names whose numbers pass a test.
    fn names_where(&mut self, numbering: &Numbering, test: impl Fn(&Value) -> bool) -> Operand {
        let mut indices = self.constant_indices.clone();
        indices.extend(0..numbering.node_count);
        let numbers = indices.into_iter().map(|index| Value::Int(index + numbering.offset));
        let numbers = numbering.values.as_deref().map_or_else(|| numbers.collect(), <[Value]>::to_vec);
        let names =
            Value::set(numbers.into_iter().filter(test).map(|number| numbering.encode(&number)).collect());

        let ty = self.types.intern(Ty::Set(self.name_ty));
        self.intern(ty, names)
    }

    fn rewrite_function(&mut self, func: FuncId, function: &mut Function) {
        for (id, local) in function.locals.iter_mut() {
            local.ty = self.retype_place(Place::Local(func, id));
        }
        if let Some(result) = &mut function.result {
            *result = self.retype_place(Place::Result(func));
        }

        // This is the order of `Block::walk`.
        let mut todo: Vec<&mut Stmt> = function.body.stmts.iter_mut().rev().collect();
        while let Some(stmt) = todo.pop() {
            self.rewrite_stmt(func, &mut stmt.kind);
            todo.extend(stmt.blocks_mut().flat_map(|block| &mut block.stmts).rev());
        }
    }

    fn rewrite_stmt(&mut self, func: FuncId, stmt: &mut StmtKind) {
        let original = self.original;
        let remaining = self.operands;
        let args = &remaining[0];
        self.operands = &remaining[1..];

        let name_op = match stmt {
            StmtKind::Assign(_, Rvalue::Op(op, operands)) => NameOp::of(original, *op, operands),
            _ => None,
        };
        for (operand, shape) in operands_mut(stmt).into_iter().zip(args) {
            if let Operand::Const(id) = *operand {
                *operand = self.encode(*shape, &original.consts[id].value);
            }
        }

        let StmtKind::Assign(local, value) = stmt else { return };
        let result = self.places[&Place::Local(func, *local)];
        if matches!(value, Rvalue::Choose(_)) {
            self.chosen.push(result);
        }
        if let Some(new) = name_op.and_then(|op| self.rewrite_op(op, value.operands(), args, result)) {
            *value = new;
        }
    }

    /// The counterpart of an operation, if it works on names.
    fn rewrite_op(
        &mut self,
        op: NameOp,
        operands: Vec<Operand>,
        args: &[ShapeId],
        result: ShapeId,
    ) -> Option<Rvalue> {
        let ty = self.retype(result);
        let gives_names = ty != self.shapes.ty(result);
        match op {
            NameOp::Index => gives_names.then_some(Rvalue::Make(OF, operands)),
            NameOp::Shift { operand, .. } => gives_names.then_some(Rvalue::Use(operands[operand])),
            NameOp::Compare { op, operand, limit } => {
                let numbering = self.shapes.numbering(args[operand])?;
                let names = self.names_where(numbering, |number| {
                    let mut pair = [Value::Int(limit), Value::Int(limit)];
                    pair[operand] = number.clone();
                    fold(op, &pair) == Some(Value::Bool(true))
                });
                Some(Rvalue::Op(Op::SetContains, vec![names, operands[operand]]))
            }
            NameOp::Lookup(list) => {
                let numbering = self.shapes.numbering(args[1])?;
                let items =
                    self.shapes.convert(args[0], &self.original.consts[list].value, Numbering::encode);
                let names = (0..).map(|position| numbering.encode(&Value::Int(position)));
                let table = Value::map(names.zip(items.as_list().iter().cloned()).collect());
                let table_ty = self.types.intern(Ty::Map(self.name_ty, ty));
                Some(Rvalue::Op(Op::MapIndex, vec![self.intern(table_ty, table), operands[1]]))
            }
        }
    }
}

/// A data type with other types for the fields of all its constructors.
fn with_fields(data: &Data, tys: &[TyId]) -> Data {
    let mut data = data.clone();
    for ((_, field), ty) in data.ctors.iter_mut().flat_map(|ctor| &mut ctor.fields).zip(tys) {
        *field = *ty;
    }
    data
}

/// The operands of a statement, in the order of [`Stmt::operands`].
pub(super) fn operands_mut(stmt: &mut StmtKind) -> Vec<&mut Operand> {
    match stmt {
        StmtKind::Assign(_, value) => match value {
            Rvalue::Op(_, all) | Rvalue::List(all) | Rvalue::Make(_, all) | Rvalue::Call(_, all) => {
                all.iter_mut().collect()
            }
            Rvalue::Use(one) | Rvalue::Is(one, _) | Rvalue::Get(one, ..) => vec![one],
            Rvalue::NodeIs(one, _) | Rvalue::Choose(one) => vec![one],
            Rvalue::Read(ambient) => match ambient {
                Ambient::NodeField(node, ..) | Ambient::Timers(node) | Ambient::Inputs(node) => vec![node],
                Ambient::SelfNode | Ambient::Field(_) | Ambient::Var(_) | Ambient::Monitor(_) => Vec::new(),
                Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads | Ambient::Trace => Vec::new(),
            },
        },
        StmtKind::Call(_, args) => args.iter_mut().collect(),
        StmtKind::If(one, ..) | StmtKind::For { list: one, .. } | StmtKind::Assert(one, _) => vec![one],
        StmtKind::Scope(..) | StmtKind::Leave(_) => Vec::new(),
        StmtKind::Return(value) => value.iter_mut().collect(),
        StmtKind::Node(action) => match action {
            NodeAction::StoreField(_, one) | NodeAction::StartTimer(one) | NodeAction::StopTimer(one) => {
                vec![one]
            }
            NodeAction::Send { to, body } => vec![to, body],
            NodeAction::Output { to, body } => to.iter_mut().chain([body]).collect(),
        },
        StmtKind::Rule(action) => match action {
            RuleAction::StoreVar(_, one) | RuleAction::AddPacket(one) | RuleAction::RemovePacket(one) => {
                vec![one]
            }
            RuleAction::Fire(Fire::Input { invocation: what, at } | Fire::Timeout { timer: what, at }) => {
                vec![what, at]
            }
            RuleAction::Fire(Fire::Deliver(one) | Fire::Crash(one) | Fire::Reboot(one)) => vec![one],
        },
    }
}
