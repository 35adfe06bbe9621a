//! Constant folding.

use crate::{Op, Value};

/// The result of an operation on constants, if the operation is a simple one and does not fault.
pub(super) fn fold(op: Op, args: &[Value]) -> Option<Value> {
    match (op, args) {
        (Op::Add, [Value::Int(a), Value::Int(b)]) => a.checked_add(*b).map(Value::Int),
        (Op::Sub, [Value::Int(a), Value::Int(b)]) => a.checked_sub(*b).map(Value::Int),
        (Op::Mul, [Value::Int(a), Value::Int(b)]) => a.checked_mul(*b).map(Value::Int),
        (Op::Div, [Value::Int(a), Value::Int(b)]) => a.checked_div(*b).map(Value::Int),
        (Op::Neg, [Value::Int(a)]) => a.checked_neg().map(Value::Int),
        (Op::ListLen, [Value::List(items)]) => Some(Value::Int(items.len() as i64)),
        (Op::Not, [Value::Bool(a)]) => Some(Value::Bool(!*a)),
        (Op::Eq, [a, b]) => Some(Value::Bool(a == b)),
        (Op::Ne, [a, b]) => Some(Value::Bool(a != b)),
        (Op::Lt, [a, b]) | (Op::Gt, [b, a]) => Some(Value::Bool(a < b)),
        (Op::Le, [a, b]) | (Op::Ge, [b, a]) => Some(Value::Bool(a <= b)),
        _ => None,
    }
}
