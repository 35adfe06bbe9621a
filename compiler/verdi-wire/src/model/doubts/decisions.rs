//! What decides the course of a computation: its branches, and the operands of its comparisons.

use verdi_core::{FuncId, Op, Operand, Program, Span, Value};
use verdi_interp::{Interp, Tracer, apply};
use verdi_machine::{Engine, Env, Fault};

/// An operation with the operands that decide it. A comparison also stands for its negation.
#[derive(Clone, PartialEq)]
pub(super) struct Comparison(Op, Vec<Value>);

#[derive(Default)]
pub(super) struct Decisions {
    /// The branches and the rounds of loops that were entered.
    pub(super) branches: Vec<(FuncId, u32)>,
    pub(super) comparisons: Vec<Comparison>,
    /// A comparison that gets the opposite result.
    pub(super) negated: Option<Comparison>,
}

struct Recorder<'r> {
    program: &'r Program,
    /// The function that is running.
    func: FuncId,
    decisions: &'r mut Decisions,
}

impl Comparison {
    fn of(op: Op, args: &[Value]) -> Option<Self> {
        // A key that is missing could be any of the others. One that is found does not depend on them.
        let lookup = |key: &Value, keys: Vec<Value>| {
            let others = if keys.contains(key) { vec![key.clone()] } else { keys };
            Self(Op::SetContains, vec![Value::set(others), key.clone()])
        };
        let emptiness = |length: usize| Self(Op::SetIsEmpty, vec![Value::Int(length as i64)]);

        Some(match (op, args) {
            (Op::Eq | Op::Ne, _) => Self(Op::Eq, args.to_vec()),
            (Op::Lt | Op::Ge, _) => Self(Op::Lt, args.to_vec()),
            (Op::Gt | Op::Le, _) => Self(Op::Lt, args.iter().rev().cloned().collect()),
            (Op::SetIsSubset | Op::StrIsEmpty, _) => Self(op, args.to_vec()),
            (Op::ListGet | Op::ListIndex, [_, index]) => Self(op, vec![index.clone()]),
            (Op::ListIsEmpty | Op::SetIsEmpty, [Value::List(all) | Value::Set(all)]) => emptiness(all.len()),
            (Op::MapIsEmpty, [Value::Map(all)]) => emptiness(all.len()),
            (
                Op::ListContains | Op::ListIndexOf | Op::SetContains | Op::SetRemove,
                [Value::List(all) | Value::Set(all), key],
            ) => lookup(key, all.to_vec()),
            (
                Op::MapContains | Op::MapGet | Op::MapGetOr | Op::MapIndex | Op::MapRemove,
                [Value::Map(all), key, ..],
            ) => lookup(key, all.iter().map(|entry| entry.0.clone()).collect()),
            _ => return None,
        })
    }
}

impl Decisions {
    /// Calls a function, and adds its decisions.
    pub(super) fn record(
        &mut self,
        interp: &Interp,
        func: FuncId,
        args: &[Value],
        env: &mut dyn Env,
    ) -> Result<Option<Value>, Fault> {
        interp.call_traced(
            func,
            args,
            env,
            &mut Recorder { program: interp.program(), func, decisions: self },
        )
    }
}

impl Tracer for Recorder<'_> {
    fn ran(&mut self, func: FuncId, _stmt: u32) {
        self.func = func;
    }

    fn entered(&mut self, func: FuncId, stmt: u32) {
        self.decisions.branches.push((func, stmt));
    }

    fn intercept(
        &mut self,
        op: Op,
        operands: &[Operand],
        args: &[Value],
        _: Span,
    ) -> Option<Result<Value, Fault>> {
        // A ticket contains the variables of its thread, but only names a wait.
        let locals = &self.program.functions[self.func].locals;
        if operands
            .iter()
            .any(|it| matches!(it, Operand::Local(id) if self.program.is_ticket(locals[*id].ty)))
        {
            return None;
        }

        let comparison = Comparison::of(op, args)?;
        let is_negated = self.decisions.negated.as_ref() == Some(&comparison);
        self.decisions.comparisons.push(comparison);
        if is_negated && let Some(Value::Bool(result)) = apply(self.program, op, args.to_vec()) {
            return Some(Ok(Value::Bool(!result)));
        }
        None
    }
}
