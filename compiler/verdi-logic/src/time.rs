//! What a proof assumes about time, and instants and durations as ints.

use verdi_core::{DataStyle, Micros, Ty, TyId, Types, Value};
use verdi_hir::hir;

/// How time passes.
#[derive(Clone, Copy, Debug)]
pub struct Time<'p> {
    /// `None` if it does not pass.
    pub clocks: Option<Clocks<'p>>,
    /// What the int 1 stands for in the small worlds of [`scope`](crate::scope) and [`finite`](crate::finite). It divides all durations. No
    /// proof depends on it: these count microseconds.
    pub unit_us: i64,
}

impl Default for Time<'_> {
    fn default() -> Self {
        Self { clocks: None, unit_us: 1_000_000 }
    }
}

/// The part of a clause `clocks` that a proof uses.
#[derive(Clone, Copy, Debug)]
pub struct Clocks<'p> {
    /// The clause, with the rules that it adds.
    pub clause: &'p hir::Clocks,
    /// How far the clocks may be apart at first.
    pub skew_us: i64,
    /// Whether they may slip, any number of times.
    pub slips: bool,
}

/// A value of an engine with an int for each instant and duration. `int` gets their microseconds, and which of the two they are.
pub fn time_to_ints(types: &Types, ty: TyId, value: &Value, int: &dyn Fn(i64, DataStyle) -> i64) -> Value {
    replace_time(types, ty, value, &|it, style| Value::Int(int(Micros::of(it).us, style)))
}

/// A value as an engine has it. Its instants and durations are given as numbers of units.
pub fn time_from_ints(types: &Types, ty: TyId, value: &Value, unit_us: i64) -> Value {
    replace_time(types, ty, value, &|it, _| Micros::exact(it.as_int().saturating_mul(unit_us)).into())
}

fn replace_time(types: &Types, ty: TyId, value: &Value, with: &dyn Fn(&Value, DataStyle) -> Value) -> Value {
    let inner = |ty: TyId, value: &Value| replace_time(types, ty, value, with);
    match (types.get(ty), value) {
        _ if let Some(style) = types.style(ty).filter(|_| types.is_time(ty)) => with(value, style),
        (Ty::List(of), Value::List(all)) => Value::list(all.iter().map(|it| inner(*of, it)).collect()),
        (Ty::Set(of), Value::Set(all)) => Value::set(all.iter().map(|it| inner(*of, it)).collect()),
        (Ty::Map(key, of), Value::Map(all)) => {
            Value::map(all.iter().map(|it| (inner(*key, &it.0), inner(*of, &it.1))).collect())
        }
        (Ty::Data(id), Value::Data(tag, fields))
            if let Some(ctor) = types.data(*id).ctors.get(*tag as usize).filter(|_| !fields.is_empty()) =>
        {
            Value::data(*tag, fields.iter().zip(&ctor.fields).map(|(it, field)| inner(field.1, it)).collect())
        }
        _ => value.clone(),
    }
}
