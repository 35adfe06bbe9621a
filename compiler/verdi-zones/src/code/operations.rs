//! The operations of Core that look at a term. All comparisons come down to [`Code::is_at_most`].

use super::Code;
use super::term::{Clamp, Term, has_terms, may_be_equal};
use crate::Reason;
use std::cmp::Ordering;
use verdi_core::{Op, Operand, Value};

/// Whether the result of an operation depends on the value of a term, which it does not only copy or count.
pub(super) fn reads_term(op: Op, args: &[Value]) -> bool {
    use Op::*;
    match op {
        Add | Sub | Mul | Div | Rem | Neg => args.iter().any(Term::is),
        Eq | Ne | Lt | Le | Gt | Ge | Min | Max => args.iter().any(has_terms),
        ListContains | ListIndexOf | ListSorted | ListMax | ListMin => args.iter().any(has_terms),
        ListTakeBytes | SetOf => has_terms(&args[0]),
        SetContains | SetInsert | SetRemove => has_terms(&args[1]),
        MapIndex | MapGet | MapGetOr | MapContains | MapInsert | MapRemove => has_terms(&args[1]),
        MapOf => args[0].as_list().iter().any(|pair| has_terms(&pair.fields()[0])),

        Not | Range | RangeInclusive | NodeIndex | StrLen | StrIsEmpty | StrConcat | OptionOr => false,
        ListLen | ListIsEmpty | ListFirst | ListLast | ListGet | ListIndex | ListSlice | ListTake => false,
        ListDrop | ListReverse | ListConcat | ListPush | ListPop | ListPopFront | ListClear | ListSet => {
            false
        }
        SetLen | SetIsEmpty | SetClear | SetSubsets | SetIsSubset | SetUnion | SetIntersect => false,
        SetDifference | SetToList | MapKeys | MapValues | MapLen | MapIsEmpty | MapClear | MapToList => false,
    }
}

impl Code {
    /// The result of an operation that [reads a term](reads_term).
    pub(super) fn apply(&self, op: Op, operands: &[Operand], args: &[Value]) -> Result<Value, Reason> {
        Ok(match (op, args) {
            // Only lowering's sign has a constant operand, and it only matters if an instant is forgotten.
            (Op::Min, [_, Value::Int(1)]) if matches!(operands[1], Operand::Const(_)) => Value::Int(0),
            (Op::Add, [a, b]) => Term::of(a).plus(Term::of(b))?.into(),
            (Op::Sub, [a, b]) => Term::of(a).minus(Term::of(b))?.into(),
            (Op::Neg, [a]) => Term::constant(0).minus(Term::of(a))?.into(),

            (Op::Le | Op::Gt, [a, b]) => Value::Bool(self.is_le(a, b)? == (op == Op::Le)),
            (Op::Ge | Op::Lt, [a, b]) => Value::Bool(self.is_le(b, a)? == (op == Op::Ge)),
            (Op::Eq | Op::Ne, [a, b]) => Value::Bool(self.is_equal(a, b)? == (op == Op::Eq)),
            (Op::Min | Op::Max, both) => self.extreme(both, op == Op::Min)?,
            (Op::ListMin | Op::ListMax, [list]) => self.extreme(list.as_list(), op == Op::ListMin)?,
            (Op::ListSorted, [list]) => self.sorted(list.as_list())?,
            (Op::ListContains, [list, item]) => Value::Bool(self.position(list.as_list(), item)?.is_some()),
            (Op::ListIndexOf, [list, item]) => {
                self.position(list.as_list(), item)?.map_or(Value::none(), |at| Value::some(Value::Int(at)))
            }

            (Op::Mul | Op::Div | Op::Rem, _) => return Err(Reason::Multiple),
            (Op::ListTakeBytes, _) => return Err(Reason::Size),
            _ => return Err(Reason::Key),
        })
    }

    fn is_le(&self, one: &Value, other: &Value) -> Result<bool, Reason> {
        if Term::is(one) || Term::is(other) {
            return self.is_at_most(Term::of(one), Term::of(other));
        }
        Ok(self.compare(one, other)?.is_le())
    }

    fn is_equal(&self, one: &Value, other: &Value) -> Result<bool, Reason> {
        // Code only compares a countdown with 0.
        if Term::is(one) && Term::of(one).clamp == Clamp::AtZero {
            return self.is_le(one, other);
        }
        Ok(may_be_equal(one, other) && self.compare(one, other)?.is_eq())
    }

    /// The canonical order of values.
    fn compare(&self, one: &Value, other: &Value) -> Result<Ordering, Reason> {
        let flat = |entries: &[(Value, Value)]| -> Vec<Value> {
            entries.iter().flat_map(|(key, item)| [key.clone(), item.clone()]).collect()
        };
        match (one, other) {
            _ if Term::is(one) || Term::is(other) => Ok(if !self.is_le(one, other)? {
                Ordering::Greater
            } else if self.is_le(other, one)? {
                Ordering::Equal
            } else {
                Ordering::Less
            }),
            (Value::Data(tag, a), Value::Data(other_tag, b)) if tag == other_tag => self.compare_all(a, b),
            (Value::List(a), Value::List(b)) => self.compare_all(a, b),
            (Value::Map(a), Value::Map(b)) => self.compare_all(&flat(a), &flat(b)),
            _ => Ok(one.cmp(other)),
        }
    }

    pub(super) fn compare_all(&self, one: &[Value], other: &[Value]) -> Result<Ordering, Reason> {
        let mut orders = one.iter().zip(other).map(|(a, b)| self.compare(a, b));
        orders.find(|order| *order != Ok(Ordering::Equal)).unwrap_or(Ok(one.len().cmp(&other.len())))
    }

    fn extreme(&self, items: &[Value], wants_least: bool) -> Result<Value, Reason> {
        let mut best = &items[0];
        for item in &items[1..] {
            if self.is_le(best, item)? != wants_least {
                best = item;
            }
        }
        Ok(best.clone())
    }

    fn sorted(&self, items: &[Value]) -> Result<Value, Reason> {
        let mut sorted: Vec<Value> = Vec::new();
        for item in items {
            let mut at = sorted.len();
            while at > 0 && !self.is_le(&sorted[at - 1], item)? {
                at -= 1;
            }
            sorted.insert(at, item.clone());
        }
        Ok(Value::list(sorted))
    }

    fn position(&self, items: &[Value], wanted: &Value) -> Result<Option<i64>, Reason> {
        for (at, item) in (0..).zip(items) {
            if self.is_equal(item, wanted)? {
                return Ok(Some(at));
            }
        }
        Ok(None)
    }
}
