//! Operations on lists.

use super::written;
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::evaluator::{Evaluator, Result};
use crate::value::{List, OneOf, Rest, Value};
use verdi_core::{Op, Span};
use verdi_hir::hir::{Expr, Ty};

impl Evaluator<'_> {
    pub(crate) fn list_of(&mut self, parts: &[Expr], expr: &Expr) -> Result<Value> {
        let Ty::List(element) = self.resolve(&expr.ty) else { return self.refuse(expr.span, "this list") };
        let elements = self.members_of(&element, expr.span)?;
        let mut list = List {
            first: vec![(Bit::FALSE, None); self.window()],
            more: Bit::FALSE,
            later: vec![Bit::FALSE; elements.len()],
            elements,
            rest: OneOf::only(Rest::Empty),
            tail: OneOf::only(List::NO_TAIL),
            positions: self.no_positions(),
        };
        for part in parts {
            let part = self.expr(part)?;
            list = self.pushed(&list, &part);
        }
        Ok(Value::list(list))
    }

    fn pushed(&mut self, list: &List, value: &Value) -> List {
        let mut result = list.clone();
        result.positions = self.longer_by(list, value);
        let mut before = Bit::TRUE;
        for (has, element) in &mut result.first {
            let here = self.circuit.and(before, !*has);
            *element = match element.take() {
                Some(element) => Some(Value::select(&mut self.circuit, here, value, &element)),
                None if here == Bit::FALSE => None,
                None => Some(value.clone()),
            };
            before = *has;
            *has = self.circuit.or(*has, here);
        }
        // `before` says whether all places were taken.
        if before != Bit::FALSE && self.exact {
            self.exceed_if(before);
        } else if before != Bit::FALSE {
            let (at, elsewhere) = self.locate(value, &list.elements);
            let changed = self.circuit.and(before, elsewhere);
            result.rest = self.changed_rest(&list.rest, changed);
            for (later, at) in result.later.iter_mut().zip(at) {
                let here = self.circuit.and(before, at);
                *later = self.circuit.or(*later, here);
            }
            result.more = self.circuit.or(list.more, before);
            result.tail = self.changed_tail(&list.tail, before);
        }
        result
    }

    fn without_first(&mut self, list: &List, element: &Ty, span: Span) -> Result<List> {
        let mut result = list.clone();
        result.positions = self.without(list, &OneOf::only(Linear::constant(1)), element, span)?;
        result.first.rotate_left(1);
        let Some(last) = result.first.last_mut() else { return Ok(result) };
        if list.more == Bit::FALSE {
            *last = (Bit::FALSE, None);
            return Ok(result);
        }
        *last = (list.more, Some(self.any_later(list, element, span)?));
        self.shorten(&mut result);
        Ok(result)
    }

    /// One of the elements that follow the first ones, if there are any.
    pub(super) fn any_later(&mut self, list: &List, element: &Ty, span: Span) -> Result<Value> {
        let value = self.when(list.more, |this| this.any(element, span, 0))?;
        let (at, _) = self.locate(&value, &list.elements);
        for (at, later) in at.into_iter().zip(&list.later) {
            self.circuit.require_any(&[!list.more, !at, *later]);
        }
        Ok(value)
    }

    /// `a ++ b`.
    fn joined(&mut self, a: &List, b: &List, element: &Ty, span: Span) -> Result<List> {
        let mut result = a.clone();
        for (has, value) in &b.first {
            let Some(value) = value.as_ref().filter(|_| *has != Bit::FALSE) else { continue };
            let longer = Value::list(self.when(*has, |this| Ok(this.pushed(&result, value)))?);
            let joined = Value::select(&mut self.circuit, *has, &longer, &Value::list(result.clone()));
            let Value::List(joined) = joined else { continue };
            result = *joined;
        }
        // If more follow in `b`, its first elements take up all places.
        result.more = self.circuit.or(result.more, b.more);
        let later = result.later.iter().zip(&b.later);
        result.later = later.map(|(one, other)| self.circuit.or(*one, *other)).collect();
        result.rest = self.changed_rest(&result.rest, b.more);
        result.tail = self.changed_tail(&result.tail, b.more);
        result.positions = self.followed_by(a, b, result.positions, element, span)?;
        Ok(result)
    }

    /// `list.take(count)`.
    fn taken(&mut self, list: &List, count: &OneOf<Linear>) -> List {
        let mut result = list.clone();
        for (position, (has, _)) in result.first.iter_mut().enumerate() {
            let position = OneOf::only(Linear::constant(position as i64));
            let wanted = self.compare(&position, count, Self::less);
            *has = self.circuit.and(*has, wanted);
        }
        result.positions = self.at_most(list, count);
        if list.more != Bit::FALSE {
            let places = OneOf::only(Linear::constant(list.first.len() as i64));
            let wanted = self.compare(&places, count, Self::less);
            result.more = self.circuit.and(list.more, wanted);
            self.shorten(&mut result);
        }
        result
    }

    /// `list.drop(count)`.
    fn dropped(&mut self, list: &List, count: &OneOf<Linear>, element: &Ty, span: Span) -> Result<Value> {
        let positions = self.without(list, count, element, span)?;
        // What is known of them is said at once.
        let list = &List { positions: None, ..list.clone() };
        let mut shorter = list.clone();
        let mut result = Value::list(list.clone());
        for dropped in 1..=list.first.len() {
            shorter = self.without_first(&shorter, element, span)?;
            let enough = !self.compare(count, &OneOf::only(Linear::constant(dropped as i64)), Self::less);
            result = Value::select(&mut self.circuit, enough, &Value::list(shorter.clone()), &result);
        }
        if list.more == Bit::FALSE {
            return Ok(self.with_positions(result, positions));
        }
        // Of what follows, any number may be gone as well.
        let places = OneOf::only(Linear::constant(list.first.len() as i64));
        let beyond = self.compare(&places, count, Self::less);
        let mut before = Bit::TRUE;
        for (has, _) in &mut shorter.first {
            let still = self.circuit.and(*has, before);
            *has = self.free_if(still);
            before = *has;
        }
        shorter.more = self.circuit.and(shorter.more, before);
        self.shorten(&mut shorter);
        let result = Value::select(&mut self.circuit, beyond, &Value::list(shorter), &result);
        Ok(self.with_positions(result, positions))
    }

    /// Some of the later elements are gone.
    fn shorten(&mut self, list: &mut List) {
        list.more = match &list.positions {
            Some(_) => self.is_longer_than(list, list.first.len()),
            None => self.free_if(list.more),
        };
        list.rest = self.any_following(list.more);
        list.tail = self.changed_tail(&OneOf::only(List::NO_TAIL), list.more);
        for later in &mut list.later {
            let still = self.circuit.and(*later, list.more);
            *later = self.free_if(still);
        }
    }

    pub(super) fn list_operation(
        &mut self,
        op: Op,
        list: &List,
        rest: &[Value],
        span: Span,
        ty: &Ty,
    ) -> Result<Value> {
        let element = match self.resolve(ty) {
            ty if op == Op::ListIndex => ty,
            Ty::List(element) => *element,
            // An option.
            Ty::Data(_, mut args) => args.pop().unwrap_or(Ty::Bool),
            ty => ty,
        };
        let first = list.first.first().cloned().unwrap_or((Bit::FALSE, None));
        Ok(match (op, rest) {
            (Op::ListIsEmpty, []) => Value::Bool(!first.0),
            (Op::ListFirst, []) => Value::option(first.0, first.1),
            (Op::ListPush, [value]) => Value::list(self.pushed(list, value)),
            (Op::ListPopFront, []) => Value::list(self.without_first(list, &element, span)?),
            (Op::ListClear, []) => Value::list(List {
                first: vec![(Bit::FALSE, None); list.first.len()],
                more: Bit::FALSE,
                elements: list.elements.clone(),
                later: vec![Bit::FALSE; list.later.len()],
                rest: OneOf::only(Rest::Empty),
                tail: OneOf::only(List::NO_TAIL),
                positions: self.no_positions(),
            }),
            (Op::ListContains, [value]) => {
                let mut has = Bit::FALSE;
                for (there, it) in &list.first {
                    if let Some(it) = it {
                        let same = self.same(it, value)?;
                        let here = self.circuit.and(*there, same);
                        has = self.circuit.or(has, here);
                    }
                }
                let (at, elsewhere) = self.locate(value, &list.elements);
                for (at, later) in at.into_iter().zip(&list.later) {
                    let here = self.circuit.and(at, *later);
                    has = self.circuit.or(has, here);
                }
                let occupied = self.is_occupied(&list.rest);
                let possible = self.circuit.all([elsewhere, list.more, occupied]);
                let unknown = self.is_in_rest(&list.rest, value, possible);
                Value::Bool(self.circuit.or(has, unknown))
            }
            (Op::ListLen, []) => Value::Int(self.length_of(list)),
            (Op::ListConcat, [Value::List(other)]) => Value::list(self.joined(list, other, &element, span)?),
            (Op::ListTake, [Value::Int(count)]) => Value::list(self.taken(list, count)),
            (Op::ListDrop, [Value::Int(count)]) => self.dropped(list, count, &element, span)?,
            (Op::ListLast | Op::ListPop, []) => {
                let mut popped = list.clone();
                popped.positions = self.without_last(list);
                let (mut last, mut after) = (None, list.more);
                for position in (0..list.first.len()).rev() {
                    let (has, value) = &list.first[position];
                    let is_last = self.circuit.and(*has, !after);
                    if let Some(value) = value {
                        last = Some(match last {
                            None => value.clone(),
                            Some(later) => Value::select(&mut self.circuit, is_last, value, &later),
                        });
                    }
                    popped.first[position].0 = self.circuit.and(*has, !is_last);
                    after = *has;
                }
                if list.more != Bit::FALSE && op == Op::ListPop {
                    self.shorten(&mut popped);
                } else if list.more != Bit::FALSE {
                    let later = self.last_of_more(list, &element, span)?;
                    last = last.map(|last| Value::select(&mut self.circuit, list.more, &later, &last));
                }
                if op == Op::ListPop { Value::list(popped) } else { Value::option(first.0, last) }
            }
            (Op::ListIndex | Op::ListGet, [Value::Int(index)]) => {
                let (mut found, mut result) = (Bit::FALSE, None);
                for (position, (has, value)) in list.first.iter().enumerate() {
                    let wanted = OneOf::only(Linear::constant(position as i64));
                    let here = self.compare(index, &wanted, Self::equal_ints);
                    let here = self.circuit.and(here, *has);
                    let Some(value) = value else { continue };
                    found = self.circuit.or(found, here);
                    result = Some(match result {
                        None => value.clone(),
                        Some(before) => Value::select(&mut self.circuit, here, value, &before),
                    });
                }
                if list.more != Bit::FALSE {
                    let places = OneOf::only(Linear::constant(list.first.len() as i64));
                    let beyond = !self.compare(index, &places, Self::less);
                    let beyond = self.circuit.and(list.more, beyond);
                    let here = self.is_there(list, index, beyond);
                    let later = self.later_at(list, index, &element, span)?;
                    found = self.circuit.or(found, here);
                    result = result.map(|known| Value::select(&mut self.circuit, here, &later, &known));
                }
                if op == Op::ListGet {
                    return Ok(Value::option(found, result));
                }
                self.fault_if(!found);
                match result {
                    Some(value) => value,
                    None => self.nonsense(&element, span)?,
                }
            }
            _ => return self.refuse(span, format!("`{}` of a list", written(op))),
        })
    }
}
