//! Operations on sets.

use super::written;
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::circuit::Circuit;
use crate::evaluator::{Evaluator, KindSpace, Needs, Other, Result, SizedSet};
use crate::value::{Key, OneOf, Rest, Set, Value};
use verdi_core::{KindId, Op, Span};
use verdi_hir::hir::{Expr, Ty};

impl Evaluator<'_> {
    pub(crate) fn set_of(&mut self, parts: &[Expr], expr: &Expr) -> Result<Value> {
        let Ty::Set(element) = self.resolve(&expr.ty) else { return self.refuse(expr.span, "this set") };
        let elements = self.members_of(&element, expr.span)?;
        let has = vec![Bit::FALSE; elements.len()];
        let mut set = Set { elements, has, rest: OneOf::only(Rest::Empty) };
        for part in parts {
            let part = self.expr(part)?;
            set = self.with_element(&set, &part);
        }
        Ok(Value::Set(set))
    }

    fn with_element(&mut self, set: &Set, element: &Value) -> Set {
        let (at, elsewhere) = self.locate(element, &set.elements);
        let has = set.has.iter().zip(at).map(|(has, at)| self.circuit.or(*has, at)).collect();
        Set { elements: set.elements.clone(), has, rest: self.changed_rest(&set.rest, elsewhere) }
    }

    /// The part of a set that is not considered, after an element was added to it or removed where a condition holds.
    pub(super) fn changed_rest(&mut self, rest: &OneOf<Rest>, when: Bit) -> OneOf<Rest> {
        if when == Bit::FALSE {
            return rest.clone();
        }
        if self.exact {
            self.exceed_if(when);
            return rest.clone();
        }
        let new = self.unknown_part();
        let mut result = OneOf::nothing();
        for (rest, condition) in &rest.0 {
            let kept = self.circuit.and(*condition, !when);
            result.add(&mut self.circuit, *rest, kept);
        }
        result.add(&mut self.circuit, new, when);
        result
    }

    pub(super) fn set_operation(&mut self, op: Op, set: &Set, rest: &[Value], span: Span) -> Result<Value> {
        if let [Value::Set(other)] = rest {
            self.refuse_other_elements(&set.elements, &other.elements)?;
        }
        let pointwise = |this: &mut Self, other: &Set, f: fn(&mut Circuit<'_>, Bit, Bit) -> Bit| {
            set.has.iter().zip(&other.has).map(|(a, b)| f(&mut this.circuit, *a, *b)).collect::<Vec<Bit>>()
        };
        let with =
            |has: Vec<Bit>, rest: OneOf<Rest>| Value::Set(Set { elements: set.elements.clone(), has, rest });
        Ok(match (op, rest) {
            (Op::SetIsEmpty, []) => {
                let some = self.circuit.any(set.has.iter().copied());
                let occupied = self.is_occupied(&set.rest);
                Value::Bool(!self.circuit.or(some, occupied))
            }
            (Op::SetContains, [element]) => Value::Bool(self.contains(set, element)),
            (Op::SetInsert, [element]) => Value::Set(self.with_element(set, element)),
            (Op::SetRemove, [element]) => {
                let (at, elsewhere) = self.locate(element, &set.elements);
                let has = set.has.iter().zip(at).map(|(has, at)| self.circuit.and(*has, !at)).collect();
                let occupied = self.is_occupied(&set.rest);
                let changed = self.circuit.and(elsewhere, occupied);
                with(has, self.changed_rest(&set.rest, changed))
            }
            (Op::SetClear, []) => with(vec![Bit::FALSE; set.has.len()], OneOf::only(Rest::Empty)),
            (Op::SetUnion, [Value::Set(other)]) => {
                let has = pointwise(self, other, |circuit, a, b| circuit.or(a, b));
                let rest = self.joined_rest(&set.rest, &other.rest);
                with(has, rest)
            }
            (Op::SetIntersect, [Value::Set(other)]) => {
                let has = pointwise(self, other, |circuit, a, b| circuit.and(a, b));
                with(has, self.common_rest(&set.rest, &other.rest, false))
            }
            (Op::SetDifference, [Value::Set(other)]) => {
                let has = pointwise(self, other, |circuit, a, b| circuit.and(a, !b));
                with(has, self.common_rest(&set.rest, &other.rest, true))
            }
            (Op::SetIsSubset, [Value::Set(other)]) => {
                let inside = pointwise(self, other, |circuit, a, b| circuit.or(!a, b));
                let inside = self.circuit.all(inside);
                let equal = self.same_rest(&set.rest, &other.rest);
                let occupied = self.is_occupied(&set.rest);
                let other = self.is_occupied(&other.rest);
                let unknown = self.free_if(other);
                let rest = self.circuit.any([equal, !occupied, unknown]);
                Value::Bool(self.circuit.and(inside, rest))
            }
            _ => return self.refuse(span, format!("`{}` of a set", written(op))),
        })
    }

    fn joined_rest(&mut self, a: &OneOf<Rest>, b: &OneOf<Rest>) -> OneOf<Rest> {
        match (a.single(), b.single()) {
            (Some(Rest::Empty), _) => b.clone(),
            (_, Some(Rest::Empty)) => a.clone(),
            _ if a == b => a.clone(),
            _ => {
                let (a, b) = (self.is_occupied(a), self.is_occupied(b));
                let joined = OneOf::only(self.unknown_part());
                let occupied = self.is_occupied(&joined);
                let either = self.circuit.or(a, b);
                let same = self.circuit.iff(occupied, either);
                self.circuit.require(same);
                joined
            }
        }
    }

    /// The part of an intersection, or of a difference, that is not considered.
    fn common_rest(&mut self, a: &OneOf<Rest>, b: &OneOf<Rest>, difference: bool) -> OneOf<Rest> {
        let empty = |rest: &OneOf<Rest>| rest.single() == Some(&Rest::Empty);
        if empty(a) || empty(b) || a == b {
            let keeps = if difference { empty(b) } else { a == b };
            return if keeps { a.clone() } else { OneOf::only(Rest::Empty) };
        }
        let inside = self.is_occupied(a);
        let common = OneOf::only(self.unknown_part());
        let occupied = self.is_occupied(&common);
        self.circuit.require_any(&[!occupied, inside]);
        common
    }

    /// How many of these hold, in a small instance: one alternative for each number.
    pub(crate) fn number_of(&mut self, bits: &[Bit]) -> OneOf<Linear> {
        let mut counts = vec![Bit::TRUE];
        for bit in bits {
            let mut next = vec![Bit::FALSE; counts.len() + 1];
            for (count, when) in counts.into_iter().enumerate() {
                let (with, without) = (self.circuit.and(when, *bit), self.circuit.and(when, !*bit));
                next[count] = self.circuit.or(next[count], without);
                next[count + 1] = with;
            }
            counts = next;
        }
        let counts = counts.into_iter().enumerate().filter(|(_, when)| *when != Bit::FALSE);
        OneOf(counts.map(|(count, when)| (Linear::constant(count as i64), when)).collect())
    }

    /// The number of elements, which are of a type.
    pub(super) fn set_size(&mut self, set: &Set, element: &Ty) -> OneOf<Linear> {
        if self.exact {
            return self.number_of(&set.has);
        }
        let mut size = Linear::constant(0);
        for has in &set.has {
            let one = self.indicator(*has);
            size = self.sum(&size, &one);
        }
        let kinds = &self.system.members.kinds;
        let kind = match element {
            Ty::Kind(_, kind) => Some(*kind),
            Ty::Node if kinds.len() == 1 => kinds.keys().next(),
            _ => None,
        };
        let size = self.with_rest(size, &set.rest, kind);
        if let Some(kind) = kind {
            let is_one = |it: &Key| matches!(it, Key::Node(node) if node.kind == kind);
            let members = set.elements.iter().zip(&set.has).filter(|(it, _)| is_one(it));
            let has: Vec<Bit> = members.map(|(_, has)| *has).collect();
            if self.has_full_sets {
                self.miss(kind, &has, &size);
            }
            let sized = SizedSet { kind, has, size: size.clone(), is_counted: false, path: self.path };
            self.overlap(sized, &set.rest);
        } else if *element == Ty::Node {
            self.outgrow(set, &size);
        }
        OneOf::only(size)
    }

    /// A size with that of the part that is not considered. Nodes that are considered are not in it.
    pub(crate) fn with_rest(&mut self, size: Linear, rest: &OneOf<Rest>, kind: Option<KindId>) -> Linear {
        if let Some(Rest::Empty) = rest.single() {
            return size;
        }
        let mut total = None;
        for (rest, when) in &rest.0 {
            let here = match rest {
                Rest::Empty => size.clone(),
                Rest::Some(part) => {
                    let part = self.part_size(*part);
                    if let Some(kind) = kind {
                        let considered = self.space(kind).exists.clone();
                        let mut all = part.clone();
                        for exists in considered {
                            let one = self.indicator(exists);
                            all = self.sum(&all, &one);
                        }
                        let count = self.space(kind).count.clone();
                        let beyond = self.less(&count, &all);
                        let path = self.path;
                        self.circuit.require_any(&[!path, !beyond]);
                    }
                    self.sum(&size, &part)
                }
            };
            if *when == Bit::TRUE {
                return here;
            }
            let total = total.get_or_insert_with(|| self.circuit.fresh_int()).clone();
            let same = self.equal_ints(&total, &here);
            self.circuit.require_any(&[!*when, same]);
        }
        total.unwrap_or(size)
    }

    /// A set that is smaller than the number of nodes of a kind lacks one of them.
    fn miss(&mut self, kind: KindId, has: &[Bit], size: &Linear) {
        let KindSpace { exists, count, closed, .. } = self.space(kind).clone();
        let smaller = self.less(size, &count);
        if closed || smaller == Bit::FALSE {
            return;
        }
        let path = self.path;
        let elsewhere = self.circuit.fresh();
        let claim = self.circuit.and(smaller, path);
        self.others.push(Other { bit: elsewhere, claim, needs: Needs::of_kind(kind) });
        let mut missing = vec![!smaller, !path, elsewhere];
        missing.extend(exists.iter().zip(has).map(|(exists, has)| self.circuit.and(*exists, !*has)));
        self.circuit.require_any(&missing);
    }

    /// A set of any nodes that is larger than the number of nodes of a kind has one of another kind.
    fn outgrow(&mut self, set: &Set, size: &Linear) {
        let occupied = self.is_occupied(&set.rest);
        let path = self.path;
        for kind in self.system.members.kinds.keys() {
            let count = self.space(kind).count.clone();
            let larger = self.less(&count, size);
            if larger == Bit::FALSE {
                continue;
            }
            let is_other = |element: &Key| matches!(element, Key::Node(node) if node.kind != kind);
            let others = set.elements.iter().zip(&set.has).filter(|(element, _)| is_other(element));
            let mut found: Vec<Bit> =
                [!larger, !path].into_iter().chain(others.map(|(_, has)| *has)).collect();
            for other in self.system.members.kinds.keys().filter(|other| *other != kind) {
                let elsewhere = if self.space(other).closed { Bit::FALSE } else { self.free_if(occupied) };
                if elsewhere != Bit::FALSE {
                    let claim = self.circuit.and(larger, path);
                    self.others.push(Other { bit: elsewhere, claim, needs: Needs::of_kind(other) });
                }
                found.push(elsewhere);
            }
            self.circuit.require_any(&found);
        }
    }

    /// Two sets of nodes that are together larger than the number of nodes that can be in them have a node in common.
    pub(crate) fn overlap(&mut self, set: SizedSet, rest: &OneOf<Rest>) {
        let occupied = self.is_occupied(rest);
        for other in self.sized.clone() {
            if other.kind != set.kind || other.size == set.size {
                continue;
            }
            if set.is_counted || other.is_counted {
                self.exceed(&set, &other);
                self.exceed(&other, &set);
            }
            let mut both = self.sum(&set.size, &other.size);
            if self.adds_to_sizes {
                let outside = self.in_neither(&set, &other);
                both = self.sum(&both, &outside);
            }
            let count = self.space(set.kind).count.clone();
            let overlap = self.less(&count, &both);
            if overlap == Bit::FALSE {
                continue;
            }
            let mut common = Vec::new();
            for (one, other) in set.has.iter().zip(&other.has) {
                common.push(self.circuit.and(*one, *other));
            }
            let elsewhere = self.free_if(occupied);
            common.push(elsewhere);
            if elsewhere != Bit::FALSE {
                // How many are in neither set changes when more nodes are considered, so a claim cannot depend on it.
                let meet =
                    if self.adds_to_sizes { self.circuit.any(common.iter().copied()) } else { overlap };
                let claim = self.circuit.all([meet, set.path, other.path]);
                self.others.push(Other { bit: elsewhere, claim, needs: Needs::of_kind(set.kind) });
            }
            self.circuit.require_any(&[&[!overlap, !set.path, !other.path], common.as_slice()].concat());
        }
        self.sized.push(set);
    }

    /// How many of the nodes that are considered are in neither of two sets.
    fn in_neither(&mut self, one: &SizedSet, other: &SizedSet) -> Linear {
        let mut number = Linear::constant(0);
        let exist = self.space(one.kind).exists.clone();
        for ((exists, one), other) in exist.into_iter().zip(&one.has).zip(&other.has) {
            let is_outside = self.circuit.all([exists, !*one, !*other]);
            let counted = self.indicator(is_outside);
            number = self.sum(&number, &counted);
        }
        number
    }

    /// A set of nodes that is larger than another one has a node that the other one has not.
    fn exceed(&mut self, larger: &SizedSet, smaller: &SizedSet) {
        let exceeds = self.less(&smaller.size, &larger.size);
        if exceeds == Bit::FALSE || self.space(larger.kind).closed {
            return;
        }
        let elsewhere = self.circuit.fresh();
        let claim = self.circuit.all([exceeds, larger.path, smaller.path]);
        self.others.push(Other { bit: elsewhere, claim, needs: Needs::of_kind(larger.kind) });
        let mut only_there = vec![!exceeds, !larger.path, !smaller.path, elsewhere];
        for (larger, smaller) in larger.has.iter().zip(&smaller.has) {
            only_there.push(self.circuit.and(*larger, !*smaller));
        }
        self.circuit.require_any(&only_there);
    }
}
