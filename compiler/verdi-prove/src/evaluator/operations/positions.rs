//! Lengths of lists, and what they have at positions that are considered.

use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::evaluator::{Evaluator, Result};
use crate::value::{List, OneOf, Positions, Value};
use verdi_core::Span;
use verdi_hir::hir::Ty;

impl Evaluator<'_> {
    /// What is known of a list that may be any.
    pub(crate) fn any_positions(
        &mut self,
        list: &List,
        element: &Ty,
        span: Span,
        depth: usize,
    ) -> Result<Option<Positions>> {
        if !self.order_of_lists.lengths {
            return Ok(None);
        }
        let length = self.circuit.fresh_int();
        let negative = self.less(&length, &Linear::constant(0));
        self.circuit.require(!negative);
        let taken = list.first.iter().map(|(has, _)| *has).chain([list.more]);
        for (position, has) in taken.enumerate() {
            let is_longer = self.less(&Linear::constant(position as i64), &length);
            let same = self.circuit.iff(is_longer, has);
            self.circuit.require(same);
        }
        let length = OneOf::only(length);
        let mut at = Vec::new();
        for position in self.positions() {
            let here = OneOf::only(position.clone());
            let there = self.is_inside(&here, &length);
            let value = self.when(there, |this| this.any(element, span, depth + 1))?;
            for (first, (has, known)) in list.first.iter().enumerate() {
                let Some(known) = known else { continue };
                let is_here = self.equal_ints(&position, &Linear::constant(first as i64));
                let same = self.same(&value, known)?;
                self.circuit.require_any(&[!is_here, !*has, same]);
            }
            let is_first = self.less(&position, &Linear::constant(list.first.len() as i64));
            let is_later = self.circuit.and(there, !is_first);
            self.require_later(list, &value, is_later);
            at.push(Some(value));
        }
        Ok(Some(Positions { length, at }))
    }

    /// What is known of the empty list.
    pub(super) fn no_positions(&self) -> Option<Positions> {
        let at = vec![None; self.positions().len()];
        self.order_of_lists.lengths.then(|| Positions { length: OneOf::only(Linear::constant(0)), at })
    }

    /// The positions that are considered, besides the first ones.
    fn positions(&self) -> Vec<Linear> {
        if self.order_of_lists.positions { self.ints().to_vec() } else { Vec::new() }
    }

    /// A list with what is known of it.
    pub(super) fn with_positions(&mut self, list: Value, positions: Option<Positions>) -> Value {
        let (Value::List(mut list), Some(_)) = (list.clone(), &positions) else { return list };
        list.positions = positions;
        for position in 0..list.first.len() {
            list.first[position].0 = self.is_longer_than(&list, position);
        }
        if list.more != Bit::FALSE {
            list.more = self.is_longer_than(&list, list.first.len());
        }
        Value::List(list)
    }

    /// Whether a list has an element at a position, which is not negative.
    pub(super) fn is_longer_than(&mut self, list: &List, position: usize) -> Bit {
        let length = self.length_of(list);
        self.compare(&OneOf::only(Linear::constant(position as i64)), &length, Self::less)
    }

    /// The list with another element at a position.
    pub(crate) fn with_element_at(&mut self, list: &List, position: &OneOf<Linear>, value: &Value) -> List {
        let mut result = list.clone();
        let replaced = |this: &mut Self, at: Linear, before: &Value| {
            let here = this.compare(position, &OneOf::only(at), Self::equal_ints);
            Value::select(&mut this.circuit, here, value, before)
        };
        for (first, (_, element)) in result.first.iter_mut().enumerate() {
            *element = element.take().map(|it| replaced(self, Linear::constant(first as i64), &it));
        }
        let places = OneOf::only(Linear::constant(list.first.len() as i64));
        let is_later = !self.compare(position, &places, Self::less);
        let is_later = self.circuit.and(is_later, list.more);
        let (at, _) = self.locate(value, &list.elements);
        for (later, at) in result.later.iter_mut().zip(at) {
            // The same value may stand elsewhere in the list, so those that were there may still be.
            let here = self.circuit.and(is_later, at);
            let still = self.free_if(is_later);
            let kept = self.circuit.select(is_later, still, Bit::TRUE);
            let kept = self.circuit.and(*later, kept);
            *later = self.circuit.or(kept, here);
        }
        // The value that is replaced may be one that is not considered, too.
        result.rest = self.changed_rest(&list.rest, is_later);
        result.tail = self.changed_tail(&list.tail, is_later);
        if let Some(positions) = &mut result.positions {
            for (at, element) in self.positions().into_iter().zip(&mut positions.at) {
                *element = element.take().map(|it| replaced(self, at, &it));
            }
        }
        result
    }

    pub(super) fn length_of(&mut self, list: &List) -> OneOf<Linear> {
        match &list.positions {
            Some(positions) => positions.length.clone(),
            None if self.exact => {
                let has: Vec<Bit> = list.first.iter().map(|(has, _)| *has).collect();
                self.number_of(&has)
            }
            None => OneOf::only(self.circuit.fresh_int()),
        }
    }

    /// The tail of a list that changes where a condition holds.
    pub(crate) fn changed_tail(&mut self, tail: &OneOf<u32>, when: Bit) -> OneOf<u32> {
        if when == Bit::FALSE {
            return tail.clone();
        }
        self.tails += 1;
        let mut result = OneOf::nothing();
        for (tail, condition) in &tail.0 {
            let kept = self.circuit.and(*condition, !when);
            result.add(&mut self.circuit, *tail, kept);
        }
        result.add(&mut self.circuit, self.tails, when);
        result
    }

    /// Requires that a value is among those that follow in a list, where a condition holds.
    fn require_later(&mut self, list: &List, value: &Value, when: Bit) {
        let (at, elsewhere) = self.locate(value, &list.elements);
        for (at, later) in at.into_iter().zip(&list.later) {
            self.circuit.require_any(&[!when, !at, *later]);
        }
        let occupied = self.is_occupied(&list.rest);
        self.circuit.require_any(&[!when, !elsewhere, occupied]);
    }

    /// Whether a position is one of a list of this length.
    fn is_inside(&mut self, position: &OneOf<Linear>, length: &OneOf<Linear>) -> Bit {
        let negative = self.compare(position, &OneOf::only(Linear::constant(0)), Self::less);
        let below = self.compare(position, length, Self::less);
        self.circuit.and(!negative, below)
    }

    /// Whether a list has an element at a position that is `beyond` the first ones.
    pub(super) fn is_there(&mut self, list: &List, position: &OneOf<Linear>, beyond: Bit) -> Bit {
        match &list.positions {
            Some(positions) => {
                let below = self.compare(position, &positions.length, Self::less);
                self.circuit.and(beyond, below)
            }
            None => self.free_if(beyond),
        }
    }

    /// The element at a position, if the list has one there that is not among the first ones.
    pub(super) fn later_at(
        &mut self,
        list: &List,
        position: &OneOf<Linear>,
        element: &Ty,
        span: Span,
    ) -> Result<Value> {
        let known = list.positions.iter().flat_map(|positions| &positions.at);
        let known: Vec<(Linear, Value)> =
            self.positions().into_iter().zip(known).filter_map(|(at, it)| Some((at, it.clone()?))).collect();
        if let Some((_, value)) = known.iter().find(|(at, _)| position.single() == Some(at)) {
            return Ok(value.clone());
        }
        let mut result = self.any_later(list, element, span)?;
        for (at, value) in known {
            let here = self.compare(position, &OneOf::only(at), Self::equal_ints);
            result = Value::select(&mut self.circuit, here, &value, &result);
        }
        Ok(result)
    }

    /// The last element of a list that has more than the first ones.
    pub(super) fn last_of_more(&mut self, list: &List, element: &Ty, span: Span) -> Result<Value> {
        let length = self.length_of(list);
        let last = self.added(&length, &OneOf::only(Linear::constant(1)), -1);
        self.later_at(list, &last, element, span)
    }

    /// With one more element at the end.
    pub(super) fn longer_by(&mut self, list: &List, value: &Value) -> Option<Positions> {
        let Positions { length, at } = list.positions.clone()?;
        let at = self.positions().into_iter().zip(at).map(|(position, before)| {
            let here = self.compare(&length, &OneOf::only(position), Self::equal_ints);
            Some(match before {
                Some(before) => Value::select(&mut self.circuit, here, value, &before),
                None => value.clone(),
            })
        });
        let at = at.collect();
        let length = self.added(&length, &OneOf::only(Linear::constant(1)), 1);
        Some(Positions { length, at })
    }

    /// Without its last element, if it has one.
    pub(super) fn without_last(&mut self, list: &List) -> Option<Positions> {
        let Positions { length, at } = list.positions.clone()?;
        let shorter = self.added(&length, &OneOf::only(Linear::constant(1)), -1);
        let some = list.first.first().map_or(Bit::FALSE, |(has, _)| *has);
        Some(Positions { length: self.choose(some, &shorter, &length), at })
    }

    /// Its first `count` elements.
    pub(super) fn at_most(&mut self, list: &List, count: &OneOf<Linear>) -> Option<Positions> {
        let Positions { length, at } = list.positions.clone()?;
        let zero = OneOf::only(Linear::constant(0));
        let (is_shorter, none) =
            (self.compare(count, &length, Self::less), self.compare(count, &zero, Self::less));
        let length = self.choose(is_shorter, count, &length);
        Some(Positions { length: self.choose(none, &zero, &length), at })
    }

    /// Without its first `count` elements.
    pub(super) fn without(
        &mut self,
        list: &List,
        count: &OneOf<Linear>,
        element: &Ty,
        span: Span,
    ) -> Result<Option<Positions>> {
        let Some(Positions { length, .. }) = list.positions.clone() else { return Ok(None) };
        let zero = OneOf::only(Linear::constant(0));
        let negative = self.compare(count, &zero, Self::less);
        let count = self.choose(negative, &zero, count);
        let is_longer = self.compare(&count, &length, Self::less);
        let rest = self.added(&length, &count, -1);
        let length = self.choose(is_longer, &rest, &zero);
        let mut at = Vec::new();
        for position in self.positions() {
            let before = self.added(&count, &OneOf::only(position), 1);
            at.push(self.element_at_position(list, &before, element, span)?);
        }
        Ok(Some(Positions { length, at }))
    }

    /// The element at a position. It is nonsense if there is none.
    fn element_at_position(
        &mut self,
        list: &List,
        position: &OneOf<Linear>,
        element: &Ty,
        span: Span,
    ) -> Result<Option<Value>> {
        let mut result = match list.more {
            Bit::FALSE => None,
            _ => Some(self.later_at(list, position, element, span)?),
        };
        for (first, (_, value)) in list.first.iter().enumerate() {
            let Some(value) = value else { continue };
            let here = self.compare(position, &OneOf::only(Linear::constant(first as i64)), Self::equal_ints);
            result = Some(match result {
                Some(other) => Value::select(&mut self.circuit, here, value, &other),
                None => value.clone(),
            });
        }
        Ok(result)
    }

    /// What is known of `a ++ b`, given that of `a` with the first elements of `b`.
    pub(super) fn followed_by(
        &mut self,
        a: &List,
        b: &List,
        known: Option<Positions>,
        element: &Ty,
        span: Span,
    ) -> Result<Option<Positions>> {
        let Some(known) = known else { return Ok(None) };
        if b.more == Bit::FALSE {
            return Ok(Some(known));
        }
        let (before, more) = (self.length_of(a), self.length_of(b));
        let sum = self.added(&before, &more, 1);
        let places = self.added(&before, &OneOf::only(Linear::constant(b.first.len() as i64)), 1);
        let mut at = Vec::new();
        for (position, known) in self.positions().into_iter().zip(known.at) {
            let position = OneOf::only(position);
            let in_b = self.added(&position, &before, -1);
            let later = self.later_at(b, &in_b, element, span)?;
            let is_first = self.compare(&position, &places, Self::less);
            let is_later = self.circuit.and(b.more, !is_first);
            at.push(Some(match known {
                Some(known) => Value::select(&mut self.circuit, is_later, &later, &known),
                None => later,
            }));
        }
        Ok(Some(Positions { length: self.choose(b.more, &sum, &known.length), at }))
    }

    /// Whether two lists have the same length, and the same elements at the positions that are considered.
    pub(crate) fn same_positions(&mut self, a: &List, b: &List) -> Result<Bit> {
        let (Some(one), Some(other)) = (&a.positions, &b.positions) else { return Ok(Bit::TRUE) };
        let mut same = self.compare(&one.length, &other.length, Self::equal_ints);
        for ((position, a), b) in self.positions().into_iter().zip(&one.at).zip(&other.at) {
            let (Some(a), Some(b)) = (a, b) else { continue };
            let there = self.is_inside(&OneOf::only(position), &one.length);
            let equal = self.same(a, b)?;
            let equal = self.circuit.or(!there, equal);
            same = self.circuit.and(same, equal);
        }
        Ok(same)
    }

    /// `a + b * factor`.
    fn added(&mut self, a: &OneOf<Linear>, b: &OneOf<Linear>, factor: i64) -> OneOf<Linear> {
        self.combine(a, b, |a, b| a.plus(b, factor))
    }

    fn choose(&mut self, condition: Bit, yes: &OneOf<Linear>, no: &OneOf<Linear>) -> OneOf<Linear> {
        OneOf::select(&mut self.circuit, condition, yes, no)
    }
}
