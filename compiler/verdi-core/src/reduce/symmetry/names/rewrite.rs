//! Gives names their own type, and encodes the constants that flow to them.

use super::classes::{Classes, Encoding};
use super::uses::NameOp;
use super::{NameDecoder, Numbering, OF};
use crate::reduce::flow::{Instance, Place, WorldPlace};
use crate::reduce::fold::fold;
use crate::*;
use cranelift_entity::PrimaryMap;
use std::collections::{BTreeMap, BTreeSet};

/// The program with the type of names in each class that is one. `None` if its runs would be ambiguous.
pub(super) fn rewrite(original: &Program, classes: Classes) -> Option<(Program, NameDecoder)> {
    let mut program = original.clone();
    let mut rewriter = Rewriter::new(original, &classes);
    rewriter.retype_nominal_data();
    for (func, function) in program.functions.iter_mut() {
        rewriter.rewrite_function(&classes.functions[&func], function);
    }

    for (kind, info) in program.kinds.iter_mut() {
        for (id, field) in info.fields.iter_mut() {
            field.ty = rewriter.retype(field.ty, classes.world[&WorldPlace::Field(kind, id)]);
        }
    }
    for (id, var) in program.network.vars.iter_mut() {
        var.ty = rewriter.retype(var.ty, classes.world[&WorldPlace::Var(id)]);
    }
    let mut binders = BTreeMap::new();
    for (id, rule) in program.network.rules.iter_mut() {
        let params = classes.functions[&rule.body].locals.values();
        let places: Vec<Place> = params.take(rule.binders.len()).copied().collect();
        for (binder, place) in rule.binders.iter_mut().zip(&places) {
            binder.ty = rewriter.retype(binder.ty, *place);
        }
        binders.insert(id, places);
    }

    // A run has only the type of a chosen value, so the type must determine the numbers.
    let mut chosen = BTreeMap::new();
    for (ty, place) in std::mem::take(&mut rewriter.chosen) {
        let (_, first) = *chosen.entry(rewriter.retype(ty, place)).or_insert((ty, place));
        if !classes.encoding.is_alike(first, place) {
            return None;
        }
    }

    program.types = rewriter.types;
    program.consts = rewriter.consts;
    Some((program, NameDecoder { encoding: classes.encoding, binders, chosen }))
}

struct Rewriter<'a> {
    original: &'a Program,
    encoding: &'a Encoding,
    nominal: &'a BTreeMap<TyId, Place>,
    types: Types,
    name_ty: TyId,
    constant_indices: BTreeSet<i64>,
    /// The new type for each old type and class.
    retyped: BTreeMap<(TyId, Place), TyId>,
    /// The copies of data types, by the original and the new types of its fields.
    copies: BTreeMap<(DataId, Vec<TyId>), DataId>,
    consts: PrimaryMap<ConstId, Const>,
    const_ids: BTreeMap<(TyId, Value), ConstId>,
    /// The old types and the places of the results of `choose`.
    chosen: Vec<(TyId, Place)>,
}

impl<'a> Rewriter<'a> {
    fn new(original: &'a Program, classes: &'a Classes) -> Self {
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

        let mut rewriter = Self {
            original,
            encoding: &classes.encoding,
            nominal: &classes.nominal,
            types,
            name_ty,
            constant_indices: classes.constant_indices(),
            retyped: BTreeMap::new(),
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
        for (ty, place) in self.nominal {
            if let Ty::Data(id) = *self.original.types.get(*ty) {
                let parts = self.retype_parts(*ty, *place);
                self.types.set_data(id, with_fields(self.original.types.data(id), &parts));
            }
        }
    }

    fn retype_parts(&mut self, old: TyId, place: Place) -> Vec<TyId> {
        let places = &self.encoding.places;
        let parts = self.original.types.labelled_parts(old).into_iter();
        parts.map(|(part, ty)| self.retype(ty, places.existing_part(place, part))).collect()
    }

    /// The new type of a place.
    fn retype(&mut self, old: TyId, place: Place) -> TyId {
        let class = self.encoding.places.class(place);
        if self.nominal.contains_key(&old) {
            return old;
        }
        if let Some(known) = self.retyped.get(&(old, class)) {
            return *known;
        }

        let parts = self.retype_parts(old, class);
        let new = match *self.original.types.get(old) {
            Ty::Int | Ty::Str if self.encoding.numbering(class).is_some() => self.name_ty,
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
        self.retyped.insert((old, class), new);
        new
    }

    fn intern(&mut self, ty: TyId, value: Value) -> Operand {
        let entry = self.const_ids.entry((ty, value.clone()));
        Operand::Const(*entry.or_insert_with(|| self.consts.push(Const { ty, value })))
    }

    fn encode(&mut self, constant: &Const, place: Place) -> Operand {
        let ty = self.retype(constant.ty, place);
        self.intern(ty, self.encoding.convert(place, &constant.value, Numbering::encode))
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

    fn rewrite_function(&mut self, instance: &Instance, function: &mut Function) {
        let mut todo: Vec<&mut Stmt> = function.body.stmts.iter_mut().rev().collect();
        for args in &instance.operands {
            // This is the order of `Block::walk`.
            let Some(stmt) = todo.pop() else { unreachable!("each list of operands is that of a statement") };
            let result = stmt.assigns().map(|local| (function.locals[local].ty, instance.locals[local]));
            self.rewrite_stmt(&mut stmt.kind, args, result);
            todo.extend(stmt.blocks_mut().flat_map(|block| &mut block.stmts).rev());
        }

        for (id, local) in function.locals.iter_mut() {
            local.ty = self.retype(local.ty, instance.locals[id]);
        }
        if let Some(result) = &mut function.result {
            *result = self.retype(*result, instance.result);
        }
    }

    /// `result` is the old type and the place of the local that the statement assigns.
    fn rewrite_stmt(&mut self, stmt: &mut StmtKind, args: &[Place], result: Option<(TyId, Place)>) {
        let original = self.original;
        let name_op = match stmt {
            StmtKind::Assign(_, Rvalue::Op(op, operands)) => NameOp::of(original, *op, operands),
            _ => None,
        };
        for (operand, place) in operands_mut(stmt).into_iter().zip(args) {
            if let Operand::Const(id) = *operand {
                *operand = self.encode(&original.consts[id], *place);
            }
        }

        let (StmtKind::Assign(_, value), Some(result)) = (stmt, result) else { return };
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
        args: &[Place],
        (old, result): (TyId, Place),
    ) -> Option<Rvalue> {
        let ty = self.retype(old, result);
        let gives_names = ty != old;
        match op {
            NameOp::Index => gives_names.then_some(Rvalue::Make(OF, operands)),
            NameOp::Shift { operand, .. } => gives_names.then_some(Rvalue::Use(operands[operand])),
            NameOp::Compare { op, operand, limit } => {
                let numbering = self.encoding.numbering(args[operand])?;
                let names = self.names_where(numbering, |number| {
                    let mut pair = [Value::Int(limit), Value::Int(limit)];
                    pair[operand] = number.clone();
                    fold(op, &pair) == Some(Value::Bool(true))
                });
                Some(Rvalue::Op(Op::SetContains, vec![names, operands[operand]]))
            }
            NameOp::Lookup(list) => {
                let numbering = self.encoding.numbering(args[1])?;
                let items =
                    self.encoding.convert(args[0], &self.original.consts[list].value, Numbering::encode);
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
