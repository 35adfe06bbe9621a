//! Finds the code that is not worth compiling: the cases for messages and waits that no code constructs.
//!
//! A model calls few of a service's operations, and compiling the others can take longer than its search.
//! This is only a prediction. Compiled code still tests for a cold case, and fails if it enters one, so
//! that the reference engine runs the call.

use crate::layout::deeper;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{
    Block, FieldRole, FuncId, Function, Operand, Program, Rvalue, Stmt, StmtKind, Ty, TyId, Value,
};

/// A data type, and the position of one of its constructors.
type Constructor = (TyId, u32);

/// The number of statements at the start of a case that test for its constructor.
const TEST_STMTS: usize = 2;

/// The constructors that only cold code uses.
#[derive(Default)]
pub(crate) struct ColdCases(BTreeSet<Constructor>);

impl ColdCases {
    /// Follows the code from all functions that no other one calls. A case is entered once its constructor
    /// has been used.
    pub(crate) fn of(program: &Program) -> Self {
        let Some(calls) = &program.calls else { return Self::default() };
        let mut cold = Self(messages_and_waits(program));
        cold.0.remove(&(program.special.message, calls.release));
        for constant in program.consts.values() {
            cold.remove_used_in(program, constant.ty, &constant.value);
        }

        let all_stmts = program.functions.values().flat_map(|function| function.body.walk());
        let mut unreached: BTreeSet<FuncId> = all_stmts.filter_map(Stmt::callee).collect();
        let body = |func: FuncId| (func, &program.functions[func].body);
        let roots = program.functions.keys().filter(|func| !unreached.contains(func));
        let mut todo: Vec<(FuncId, &Block)> = roots.map(body).collect();
        let mut deferred: BTreeMap<Constructor, Vec<(FuncId, &Block)>> = BTreeMap::new();

        while let Some((func, block)) = todo.pop() {
            let function = &program.functions[func];
            if let Some(constructor) = cold.case_of(function, block) {
                deferred.entry(constructor).or_default().push((func, block));
                continue;
            }
            for stmt in &block.stmts {
                todo.extend(stmt.blocks().map(|inner| (func, inner)));
                todo.extend(stmt.callee().filter(|callee| unreached.remove(callee)).map(body));
                if let StmtKind::Assign(local, Rvalue::Make(tag, _)) = &stmt.kind {
                    let constructor = (function.locals[*local].ty, *tag);
                    cold.0.remove(&constructor);
                    todo.extend(deferred.remove(&constructor).unwrap_or_default());
                }
            }
        }
        cold
    }

    /// The statements of a block that are compiled: all of them, or only the test of a cold case.
    pub(crate) fn compiled<'b>(&self, function: &Function, block: &'b Block) -> &'b [Stmt] {
        let len = if self.case_of(function, block).is_some() { TEST_STMTS } else { block.stmts.len() };
        &block.stmts[..len]
    }

    /// The statements of a function that are compiled, at any depth.
    pub(crate) fn all_compiled<'f>(&self, function: &'f Function) -> Vec<&'f Stmt> {
        let mut all = Vec::new();
        let mut todo = vec![&function.body];
        while let Some(block) = todo.pop() {
            for stmt in self.compiled(function, block) {
                all.push(stmt);
                todo.extend(stmt.blocks());
            }
        }
        all
    }

    /// The cold constructor without which a block is left at once, if there is one.
    fn case_of(&self, function: &Function, block: &Block) -> Option<Constructor> {
        let [test, branch] = block.stmts.first_chunk::<TEST_STMTS>()?;
        let StmtKind::Assign(result, Rvalue::Is(Operand::Local(value), tag)) = &test.kind else {
            return None;
        };
        let StmtKind::If(condition, _, otherwise) = &branch.kind else { return None };

        let leaves = matches!(otherwise.stmts.as_slice(), [Stmt { kind: StmtKind::Leave(_), .. }]);
        let constructor = (function.locals[*value].ty, *tag);
        (leaves && *condition == Operand::Local(*result) && self.0.contains(&constructor))
            .then_some(constructor)
    }

    /// Removes the constructors that occur in a value.
    fn remove_used_in(&mut self, program: &Program, ty: TyId, value: &Value) {
        deeper(|| match (program.types.get(ty), value) {
            (Ty::List(item_ty) | Ty::Set(item_ty), Value::List(items) | Value::Set(items)) => {
                for item in items.iter() {
                    self.remove_used_in(program, *item_ty, item);
                }
            }
            (Ty::Map(key_ty, item_ty), Value::Map(entries)) => {
                for (key, item) in entries.iter() {
                    self.remove_used_in(program, *key_ty, key);
                    self.remove_used_in(program, *item_ty, item);
                }
            }
            (Ty::Data(id), Value::Data(tag, _)) => {
                self.0.remove(&(ty, *tag));
                let declared = &program.types.data(*id).ctors[*tag as usize].fields;
                for ((_, field_ty), field) in declared.iter().zip(value.fields()) {
                    self.remove_used_in(program, *field_ty, field);
                }
            }
            _ => {}
        });
    }
}

/// All constructors of messages and of waits. Values of other types also come from the machine, or from
/// primitive operations.
fn messages_and_waits(program: &Program) -> BTreeSet<Constructor> {
    let waits = program.kinds.values().filter_map(|kind| {
        let field = &kind.fields[kind.own_field(FieldRole::Waits)?];
        if let Ty::Map(_, wait) = program.types.get(field.ty) { Some(*wait) } else { None }
    });
    let constructors = |ty: TyId| {
        let count = program.types.as_data(ty).map_or(0, |(_, data)| data.ctors.len());
        (0..count as u32).map(move |tag| (ty, tag))
    };
    waits.chain([program.special.message]).flat_map(constructors).collect()
}
