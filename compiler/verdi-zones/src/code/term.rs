//! Times that depend on variables.

use crate::Reason;
use crate::zone::{NOW, Var};
use std::sync::Arc;
use verdi_core::Value;

/// The constructor of terms. No type of a program has so many.
const TAG: u32 = u32::MAX;

/// `plus - minus`, each of which may be missing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Difference<T> {
    pub(crate) plus: Option<T>,
    pub(crate) minus: Option<T>,
}

impl<T: Copy + PartialEq> Difference<T> {
    pub(crate) fn is_zero(self) -> bool {
        self.plus.is_none() && self.minus.is_none()
    }

    fn negated(self) -> Self {
        Self { plus: self.minus, minus: self.plus }
    }

    /// Zones bound only differences, so a sum must not have two items with the same sign.
    fn add(mut self, mut other: Self) -> Result<Self, Reason> {
        if self.plus == other.minus {
            self.plus = None;
            other.minus = None;
        }
        if self.minus == other.plus {
            self.minus = None;
            other.plus = None;
        }

        let is_difference = self.plus.and(other.plus).is_none() && self.minus.and(other.minus).is_none();
        if !is_difference {
            return Err(Reason::Sum);
        }
        Ok(Self { plus: self.plus.or(other.plus), minus: self.minus.or(other.minus) })
    }
}

/// How the machine's value follows from that of a term.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Clamp {
    /// They are equal.
    #[default]
    None,
    /// The time that is left of a countdown stops at 0.
    AtZero,
    /// The age of a packet stops at `delay`.
    AtDelay,
}

/// The sum of its variables, the offsets of its clocks and a constant. It stands where Core has microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Term {
    pub(crate) vars: Difference<Var>,
    /// The nodes whose loose clocks were read.
    pub(crate) clocks: Difference<u32>,
    pub(crate) us: i64,
    pub(crate) clamp: Clamp,
}

impl Term {
    pub(crate) fn now() -> Self {
        Self { vars: Difference { plus: Some(NOW), minus: None }, ..Self::default() }
    }

    pub(crate) fn constant(us: i64) -> Self {
        Self { us, ..Self::default() }
    }

    pub(crate) fn difference(plus: Var, minus: Var) -> Self {
        Self { vars: Difference { plus: Some(plus), minus: Some(minus) }, ..Self::default() }
    }

    pub(crate) fn is(value: &Value) -> bool {
        matches!(value, Value::Data(TAG, _))
    }

    /// Reads a term or an int.
    pub(crate) fn of(value: &Value) -> Self {
        let Value::Data(TAG, fields) = value else { return Self::constant(value.as_int()) };
        let var = |at: usize| if let Value::Int(var) = fields[at] { Some(var as Var) } else { None };
        let node = |at: usize| if let Value::Node(node) = fields[at] { Some(node) } else { None };
        Self {
            vars: Difference { plus: var(0), minus: var(1) },
            clocks: Difference { plus: node(2), minus: node(3) },
            us: fields[4].as_int(),
            clamp: [Clamp::None, Clamp::AtZero, Clamp::AtDelay][fields[5].as_int() as usize],
        }
    }

    pub(crate) fn is_constant(self) -> bool {
        self.vars.is_zero() && self.clocks.is_zero()
    }

    pub(crate) fn plus(self, other: Self) -> Result<Self, Reason> {
        Ok(Self {
            vars: self.vars.add(other.vars)?,
            clocks: self.clocks.add(other.clocks)?,
            us: self.us.checked_add(other.us).ok_or(Reason::Range)?,
            clamp: Clamp::None,
        })
    }

    pub(crate) fn minus(self, other: Self) -> Result<Self, Reason> {
        let us = other.us.checked_neg().ok_or(Reason::Range)?;
        self.plus(Self { vars: other.vars.negated(), clocks: other.clocks.negated(), us, ..other })
    }
}

/// Clocks are stored as nodes, so that a renaming of the value renames them too.
impl From<Term> for Value {
    fn from(term: Term) -> Self {
        if term.is_constant() {
            return Self::Int(term.us);
        }

        let var = |var: Option<Var>| var.map_or(Self::Bool(false), |var| Self::Int(var as i64));
        let node = |node: Option<u32>| node.map_or(Self::Bool(false), Self::Node);
        let Term { vars, clocks, us, clamp } = term;
        let fields = [
            var(vars.plus),
            var(vars.minus),
            node(clocks.plus),
            node(clocks.minus),
            Self::Int(us),
            Self::Int(clamp as i64),
        ];
        Self::Data(TAG, fields.into())
    }
}

/// Whether there is a term in a value. Sets and the keys of maps never have one.
pub(crate) fn has_terms(value: &Value) -> bool {
    match value {
        Value::Data(tag, fields) => *tag == TAG || fields.iter().any(has_terms),
        Value::List(items) => items.iter().any(has_terms),
        Value::Map(entries) => entries.iter().any(|(_, item)| has_terms(item)),
        _ => false,
    }
}

/// A value in which each term is replaced.
pub(crate) fn map_terms(value: &Value, replace: &impl Fn(Term) -> Term) -> Value {
    let mapped = |part: &Value| map_terms(part, replace);
    match value {
        _ if !has_terms(value) => value.clone(),
        Value::Data(tag, fields) if *tag != TAG => Value::data_from(*tag, fields.iter().map(mapped)),
        Value::List(items) => Value::list(items.iter().map(mapped).collect()),
        Value::Map(all) => {
            Value::Map(Arc::new(all.iter().map(|(key, it)| (key.clone(), mapped(it))).collect()))
        }
        _ => replace(Term::of(value)).into(),
    }
}

/// Whether two values can be equal for some values of their terms.
pub(crate) fn may_be_equal(one: &Value, other: &Value) -> bool {
    let all =
        |a: &[Value], b: &[Value]| a.len() == b.len() && a.iter().zip(b).all(|(a, b)| may_be_equal(a, b));
    match (one, other) {
        (Value::Data(TAG, _), _) | (_, Value::Data(TAG, _)) => true,
        (Value::Data(tag, a), Value::Data(other_tag, b)) => tag == other_tag && all(a, b),
        (Value::List(a), Value::List(b)) => all(a, b),
        (Value::Map(a), Value::Map(b)) => {
            a.len() == b.len() && a.iter().zip(b.iter()).all(|(a, b)| a.0 == b.0 && may_be_equal(&a.1, &b.1))
        }
        _ => one == other,
    }
}
