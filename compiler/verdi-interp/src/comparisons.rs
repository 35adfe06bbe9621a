//! The log of [`verdi_machine::Engine::call_logged`].

use crate::Tracer;
use verdi_core::{FuncId, Op, Operand, SigTy, Span, Value};
use verdi_machine::Fault;

pub(crate) struct ComparisonLog(pub(crate) fn(Value));

impl Tracer for ComparisonLog {
    fn ran(&mut self, _func: FuncId, _stmt: u32) {}

    fn entered(&mut self, _func: FuncId, _stmt: u32) {}

    fn intercept(&mut self, op: Op, _: &[Operand], args: &[Value], _: Span) -> Option<Result<Value, Fault>> {
        let log = self.0;
        let order = |one: &Value, other: &Value| Value::Int(one.cmp(other) as i64);
        match (op, op.info().params) {
            (_, [SigTy::A, SigTy::A]) => log(order(&args[0], &args[1])),
            (_, [SigTy::Set(_) | SigTy::Map(..), SigTy::A, ..]) => log(args[1].clone()),
            (Op::ListContains | Op::ListIndexOf, _) => {
                args[0].as_list().iter().for_each(|item| log(order(item, &args[1])));
            }
            (Op::SetOf | Op::MapOf | Op::ListTakeBytes, _) => log(args[0].clone()),
            _ if op.info().ordered => log_order(Vec::from_iter(args[0].as_list().iter()), log),
            _ => {}
        }
        None
    }
}

/// Logs the positions of some items in ascending order, and which neighbours in that order are equal.
fn log_order(items: Vec<&Value>, log: fn(Value)) {
    let mut sorted = Vec::from_iter(items.into_iter().zip(0..));
    sorted.sort();

    let mut previous = None;
    for (item, position) in sorted {
        log(Value::Int(position));
        log(Value::Int(i64::from(previous.replace(item) == Some(item))));
    }
}
