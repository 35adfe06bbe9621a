//! Puts a constant in place of each irrelevant value that a statement stores.
//!
//! Irrelevant data may have any value, so it is always right to leave an operand as it is.

use super::relevance::{Extent, Relevance};
use crate::reduce::flow::{Followed, Place};
use crate::{FuncId, NodeAction, Op, Operand, Part, Program, Rvalue, Stmt, StmtKind, Ty, TyId, Value};
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn rewritten(program: &Program, statements: &[Followed<'_>], relevance: &Relevance) -> Program {
    // A function may have several instances.
    let mut instances: BTreeMap<*const Stmt, Vec<&[Place]>> = BTreeMap::new();
    for followed in statements {
        instances.entry(followed.stmt).or_default().push(&followed.args);
    }
    let fields = program.kinds.values().flat_map(|kind| kind.fields.values());
    let initializers: BTreeSet<FuncId> = fields.map(|field| field.init).collect();
    let constants = Constants { program, relevance };

    let mut sliced = program.clone();
    for (func, function) in &program.functions {
        let mut replacements = Vec::new();
        for stmt in function.body.walk() {
            let instances = instances.get(&std::ptr::from_ref(stmt)).map_or(&[][..], Vec::as_slice);
            let mut operands = stmt.operands();
            for (at, operand) in operands.iter_mut().enumerate().filter(|_| !instances.is_empty()) {
                let places = Vec::from_iter(instances.iter().map(|args| args[at]));
                let constant = match *operand {
                    Operand::Const(id) => {
                        let known = &program.consts[id];
                        let value = constants.without_irrelevant(&places, known.ty, &known.value);
                        (value != known.value).then_some((known.ty, value))
                    }
                    Operand::Local(local) if stores(stmt, initializers.contains(&func)) => {
                        let ty = function.locals[local].ty;
                        constants.replacement(&places, ty).map(|value| (ty, value))
                    }
                    Operand::Local(_) => None,
                };
                if let Some((ty, value)) = constant {
                    *operand = sliced.constant(ty, value);
                }
            }
            replacements.push(operands);
        }
        replace_operands(&mut sliced, func, replacements);
    }
    sliced
}

/// Whether a statement makes its operands a part of another value, or of a world.
fn stores(stmt: &Stmt, is_in_initializer: bool) -> bool {
    match stmt.kind {
        StmtKind::Assign(_, Rvalue::Make(..) | Rvalue::List(_)) => true,
        StmtKind::Assign(_, Rvalue::Op(Op::ListPush | Op::ListSet | Op::MapInsert, _)) => true,
        StmtKind::Node(NodeAction::StoreField(..)) => true,
        StmtKind::Return(_) => is_in_initializer,
        _ => false,
    }
}

/// Sets the operands of all statements of a function, which are given in the order of [`crate::Block::walk`].
fn replace_operands(program: &mut Program, func: FuncId, replacements: Vec<Vec<Operand>>) {
    let mut todo = Vec::from_iter(program.functions[func].body.stmts.iter_mut().rev());
    for operands in replacements {
        let Some(stmt) = todo.pop() else { unreachable!("there is a list for each statement") };
        match &mut stmt.kind {
            StmtKind::Assign(_, Rvalue::Op(_, own) | Rvalue::List(own) | Rvalue::Make(_, own))
            | StmtKind::Assign(_, Rvalue::Call(_, own))
            | StmtKind::Call(_, own) => *own = operands,
            StmtKind::Assign(_, Rvalue::Use(own))
            | StmtKind::Return(Some(own))
            | StmtKind::For { list: own, .. }
            | StmtKind::Node(NodeAction::StoreField(_, own)) => *own = operands[0],
            _ => {}
        }
        todo.extend(stmt.blocks_mut().rev().flat_map(|block| block.stmts.iter_mut().rev()));
    }
}

struct Constants<'a> {
    program: &'a Program,
    relevance: &'a Relevance,
}

impl Constants<'_> {
    /// The constant for an operand that is irrelevant at all its places.
    fn replacement(&self, places: &[Place], ty: TyId) -> Option<Value> {
        let is_relevant = places.iter().any(|place| self.relevance.is_relevant(*place));
        if is_relevant { None } else { self.default_of(ty) }
    }

    fn without_irrelevant(&self, places: &[Place], ty: TyId, value: &Value) -> Value {
        if let Some(constant) = self.replacement(places, ty) {
            return constant;
        }
        if places.iter().any(|place| self.relevance.extent(*place) == Extent::Whole) {
            return value.clone();
        }

        let part = |part: Part, ty: TyId, inner: &Value| {
            let places = Vec::from_iter(places.iter().filter_map(|place| self.relevance.part(*place, part)));
            self.without_irrelevant(&places, ty, inner)
        };
        match (self.program.types.get(ty), value) {
            (Ty::List(item_ty), Value::List(items)) => {
                Value::list(items.iter().map(|item| part(Part::Items, *item_ty, item)).collect())
            }
            (Ty::Map(_, item_ty), Value::Map(entries)) => {
                let entries =
                    entries.iter().map(|(key, item)| (key.clone(), part(Part::Items, *item_ty, item)));
                Value::map(entries.collect())
            }
            (Ty::Data(id), Value::Data(tag, fields)) => {
                let declared = &self.program.types.data(*id).ctors[*tag as usize].fields;
                let fields = (0..).zip(declared.iter().zip(fields.iter()));
                Value::data(
                    *tag,
                    fields.map(|(at, (it, field))| part(Part::Field(*tag, at), it.1, field)).collect(),
                )
            }
            _ => value.clone(),
        }
    }

    /// The plainest value of a type. It names no node that may be interchangeable with others.
    fn default_of(&self, ty: TyId) -> Option<Value> {
        let types = &self.program.types;
        match types.get(ty) {
            Ty::Bool => Some(Value::Bool(false)),
            Ty::Int => Some(Value::Int(0)),
            Ty::Str => Some(Value::text("")),
            Ty::Node => {
                let single = self.program.kinds.values().find(|kind| kind.nodes.len() == 1)?;
                Some(Value::Node(single.nodes[0].as_u32()))
            }
            Ty::Caller => None,
            Ty::List(_) => Some(Value::list(Vec::new())),
            Ty::Set(_) => Some(Value::set(Vec::new())),
            Ty::Map(..) => Some(Value::map(Vec::new())),
            Ty::Data(id) => {
                let ctors = &types.data(*id).ctors;
                if let Some(tag) = ctors.iter().position(|ctor| ctor.fields.is_empty()) {
                    return Some(Value::unit(tag as u32));
                }
                let fields = &ctors.first().filter(|_| !types.is_recursive(*id))?.fields;
                Some(Value::data(
                    0,
                    fields.iter().map(|(_, ty)| self.default_of(*ty)).collect::<Option<_>>()?,
                ))
            }
        }
    }
}
