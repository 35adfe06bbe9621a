//! Constant propagation for ints and their collections. Core has `-1`, `0..size` and `set[1, 2]` as
//! operations, but names can be encoded only in constants.
//!
//! Only operands change. Each statement still runs, so faults and coverage stay the same.

use super::rewrite::operands_mut;
use crate::reduce::fold::fold;
use crate::*;
use std::collections::BTreeMap;

/// The most elements of a range that counts as a constant.
const RANGE_MAX: i64 = 1 << 10;

/// The program with constants in place of the locals whose ints are always the same.
pub(super) fn propagated(original: &Program) -> Program {
    let mut program = original.clone();
    let mut analysis = Analysis { program: original, known: BTreeMap::new() };
    for (func, function) in program.functions.iter_mut() {
        analysis.follow(func);
        let mut constants = BTreeMap::new();
        for (local, value) in &analysis.known[&func] {
            let constant = Const { ty: function.locals[*local].ty, value: value.clone() };
            constants.insert(*local, program.consts.push(constant));
        }
        substitute(&mut function.body, &constants);
    }
    program
}

fn substitute(block: &mut Block, constants: &BTreeMap<LocalId, ConstId>) {
    for stmt in &mut block.stmts {
        for operand in operands_mut(&mut stmt.kind) {
            if let Operand::Local(local) = *operand
                && let Some(constant) = constants.get(&local)
            {
                *operand = Operand::Const(*constant);
            }
        }
        for inner in stmt.blocks_mut() {
            substitute(inner, constants);
        }
    }
}

struct Analysis<'a> {
    program: &'a Program,
    /// The constant locals of each function that has been followed.
    known: BTreeMap<FuncId, BTreeMap<LocalId, Value>>,
}

impl Analysis<'_> {
    fn follow(&mut self, func: FuncId) {
        if self.known.contains_key(&func) {
            return;
        }
        self.known.insert(func, BTreeMap::new());

        let program = self.program;
        let function = &program.functions[func];
        let mut assignments: BTreeMap<LocalId, u32> = BTreeMap::new();
        let assigned = function.body.walk().filter_map(Stmt::assigns);
        for local in function.locals.keys().take(function.params).chain(assigned) {
            *assignments.entry(local).or_default() += 1;
        }

        // A value holds at each read only if the local has no other assignment.
        for stmt in function.body.walk() {
            if let StmtKind::Assign(local, value) = &stmt.kind
                && assignments[local] == 1
                && let Some(value) = self.evaluate(func, value).filter(consists_of_ints)
            {
                self.known.entry(func).or_default().insert(*local, value);
            }
        }
    }

    fn evaluate(&mut self, func: FuncId, value: &Rvalue) -> Option<Value> {
        match value {
            // The cases of a liveness property must differ only in these assignments.
            Rvalue::Use(Operand::Const(_)) if self.program.functions[func].context == Context::World => None,
            Rvalue::Use(operand) => self.value(func, *operand),
            Rvalue::List(items) => self.values(func, items).map(Value::list),
            Rvalue::Op(op, operands) => apply(*op, &self.values(func, operands)?),
            Rvalue::Call(callee, _) => self.result(*callee),
            _ => None,
        }
    }

    /// The result of a function, if its only `return` has a constant.
    fn result(&mut self, func: FuncId) -> Option<Value> {
        self.follow(func);
        let stmts = self.program.functions[func].body.walk();
        let mut returns = stmts.filter(|stmt| matches!(stmt.kind, StmtKind::Return(_)));
        let first = returns.next()?;
        if returns.next().is_some() { None } else { self.value(func, first.operands()[0]) }
    }

    fn value(&self, func: FuncId, operand: Operand) -> Option<Value> {
        match operand {
            Operand::Local(local) => self.known[&func].get(&local).cloned(),
            Operand::Const(id) => Some(self.program.consts[id].value.clone()),
        }
    }

    fn values(&self, func: FuncId, operands: &[Operand]) -> Option<Vec<Value>> {
        operands.iter().map(|operand| self.value(func, *operand)).collect()
    }
}

fn apply(op: Op, args: &[Value]) -> Option<Value> {
    match (op, args) {
        (Op::Range | Op::RangeInclusive, [Value::Int(from), Value::Int(to)]) => {
            let end = to.checked_add(i64::from(op == Op::RangeInclusive))?;
            let is_short = end.checked_sub(*from)? <= RANGE_MAX;
            is_short.then(|| Value::list((*from..end).map(Value::Int).collect()))
        }
        (Op::SetOf, [Value::List(items)]) => Some(Value::set(items.as_slice().to_vec())),
        _ => fold(op, args),
    }
}

/// Empty collections do not count, because the analysis of symmetry recognizes accumulators by them.
fn consists_of_ints(value: &Value) -> bool {
    match value {
        Value::List(items) | Value::Set(items) => matches!(items.as_slice(), [Value::Int(_), ..]),
        other => matches!(other, Value::Int(_)),
    }
}
