//! Operations on maps.

use super::written;
use crate::bit::Bit;
use crate::evaluator::{Evaluator, Result};
use crate::value::{Map, OneOf, Rest, Set, Value};
use verdi_core::{Op, Span};
use verdi_hir::hir::{Expr, Ty};

/// The keys of a map.
pub(super) fn keys(map: &Map) -> Set {
    Set {
        elements: map.keys.clone(),
        has: map.entries.iter().map(|(has, _)| *has).collect(),
        rest: map.rest.clone(),
    }
}

impl Evaluator<'_> {
    pub(crate) fn map_of(&mut self, entries: &[(Expr, Expr)], expr: &Expr) -> Result<Value> {
        let Ty::Map(key, _) = self.resolve(&expr.ty) else { return self.refuse(expr.span, "this map") };
        let keys = self.members_of(&key, expr.span)?;
        let empty = vec![(Bit::FALSE, None); keys.len()];
        let mut map = Map { keys, entries: empty, rest: OneOf::only(Rest::Empty) };
        for (key, value) in entries {
            let (key, value) = (self.expr(key)?, self.expr(value)?);
            map = self.with_entry(&map, &key, &value);
        }
        Ok(Value::Map(map))
    }

    pub(crate) fn with_entry(&mut self, map: &Map, key: &Value, value: &Value) -> Map {
        let (at, elsewhere) = self.locate(key, &map.keys);
        let entries = map.entries.iter().zip(at).map(|((has, before), at)| {
            let value = match before {
                Some(before) => Some(Value::select(&mut self.circuit, at, value, before)),
                None if at == Bit::FALSE => None,
                None => Some(value.clone()),
            };
            (self.circuit.or(*has, at), value)
        });
        let entries = entries.collect();
        Map { keys: map.keys.clone(), entries, rest: self.changed_rest(&map.rest, elsewhere) }
    }

    pub(super) fn map_operation(
        &mut self,
        op: Op,
        map: &Map,
        rest: &[Value],
        span: Span,
        ty: &Ty,
    ) -> Result<Value> {
        Ok(match (op, rest) {
            (Op::MapKeys, []) => Value::Set(keys(map)),
            (Op::MapIsEmpty, []) => self.set_operation(Op::SetIsEmpty, &keys(map), &[], span)?,
            (Op::MapContains, [key]) => Value::Bool(self.contains(&keys(map), key)),
            (Op::MapClear, []) => Value::Map(Map {
                keys: map.keys.clone(),
                entries: vec![(Bit::FALSE, None); map.keys.len()],
                rest: OneOf::only(Rest::Empty),
            }),
            (Op::MapInsert, [key, value]) => Value::Map(self.with_entry(map, key, value)),
            (Op::MapRemove, [key]) => {
                let (at, elsewhere) = self.locate(key, &map.keys);
                let entries = map.entries.iter().zip(at);
                let entries =
                    entries.map(|((has, value), at)| (self.circuit.and(*has, !at), value.clone())).collect();
                let occupied = self.is_occupied(&map.rest);
                let changed = self.circuit.and(elsewhere, occupied);
                Value::Map(Map {
                    keys: map.keys.clone(),
                    entries,
                    rest: self.changed_rest(&map.rest, changed),
                })
            }
            (Op::MapGet | Op::MapGetOr | Op::MapIndex, [key, default @ ..]) => {
                let element = match (op, self.resolve(ty)) {
                    (Op::MapGet, Ty::Data(_, mut args)) => args.pop().unwrap_or(Ty::Bool),
                    (_, ty) => ty,
                };
                let (has, value) = self.look_up(map, key, &element, span)?;
                match (op, default) {
                    (Op::MapGet, _) => Value::option(has, value),
                    (_, [default]) => match value {
                        Some(value) => Value::select(&mut self.circuit, has, &value, default),
                        None => default.clone(),
                    },
                    _ => {
                        self.fault_if(!has);
                        match value {
                            Some(value) => value,
                            None => self.nonsense(&element, span)?,
                        }
                    }
                }
            }
            _ => return self.refuse(span, format!("`{}` of a map", written(op))),
        })
    }

    fn look_up(&mut self, map: &Map, key: &Value, element: &Ty, span: Span) -> Result<(Bit, Option<Value>)> {
        let (at, elsewhere) = self.locate(key, &map.keys);
        let (mut has, mut result) = (Bit::FALSE, None);
        for (at, (there, value)) in at.into_iter().zip(&map.entries) {
            let here = self.circuit.and(at, *there);
            let (Some(value), true) = (value, here != Bit::FALSE) else { continue };
            has = self.circuit.or(has, here);
            result = Some(match result {
                None => value.clone(),
                Some(before) => Value::select(&mut self.circuit, here, value, &before),
            });
        }
        let occupied = self.is_occupied(&map.rest);
        let possible = self.circuit.and(elsewhere, occupied);
        let unknown = self.free_if(possible);
        if unknown != Bit::FALSE {
            let value = self.when(unknown, |this| this.any(element, span, 0))?;
            has = self.circuit.or(has, unknown);
            result = Some(match result {
                None => value,
                Some(before) => Value::select(&mut self.circuit, unknown, &value, &before),
            });
        }
        Ok((has, result))
    }
}
