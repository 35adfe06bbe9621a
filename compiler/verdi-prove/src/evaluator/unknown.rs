//! Unknown values: what a variable of a formula can be.

use super::{DEPTH_MAX, Evaluator, Needs, Other, Part, Result, WINDOW, WINDOW_EXACT};
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::value::{Key, List, Map, Node, OneOf, Rest, Set, Value};
use verdi_core::Span;
use verdi_hir::hir::Ty;

impl Evaluator<'_> {
    /// Truth values of which exactly one holds.
    fn exactly_one(&mut self, count: usize) -> Vec<Bit> {
        match count {
            0 => Vec::new(),
            1 => vec![Bit::TRUE],
            2 => {
                let bit = self.circuit.fresh();
                vec![bit, !bit]
            }
            _ => {
                let bits: Vec<Bit> = (0..count).map(|_| self.circuit.fresh()).collect();
                self.circuit.require_any(&bits);
                for (position, bit) in bits.iter().enumerate() {
                    for other in &bits[..position] {
                        self.circuit.require_any(&[!*bit, !*other]);
                    }
                }
                bits
            }
        }
    }

    /// Any value of a type.
    pub(crate) fn any(&mut self, ty: &Ty, span: Span, depth: usize) -> Result<Value> {
        let ty = self.resolve(ty);
        if matches!(ty, Ty::Set(_) | Ty::Map(..) | Ty::List(_)) {
            self.poll()?;
        }
        if depth > DEPTH_MAX {
            return self.refuse(span, "a recursive data type");
        }
        Ok(match &ty {
            Ty::Bool => Value::Bool(self.circuit.fresh()),
            Ty::Int | Ty::Caller if self.exact => {
                let bits = self.exactly_one(self.ints.len());
                Value::Int(OneOf(self.ints.iter().cloned().zip(bits).collect()))
            }
            Ty::Int | Ty::Caller => Value::Int(OneOf::only(self.circuit.fresh_int())),
            Ty::Node | Ty::Kind(..) => self.any_node(&ty),
            Ty::Set(element) => {
                let elements = self.members_of(element, span)?;
                let rest = self.any_rest(element);
                let own = self.universe(element, span)?;
                let has = elements.iter().map(|element| self.any_member(element, &own)).collect();
                Value::Set(Set { elements, has, rest })
            }
            Ty::Map(key, value) => {
                let keys = self.members_of(key, span)?;
                let rest = self.any_rest(key);
                let own = self.universe(key, span)?;
                let entries = keys.iter().map(|key| {
                    let has = self.any_member(key, &own);
                    if has == Bit::FALSE {
                        return Ok((has, None));
                    }
                    Ok((has, Some(self.when(has, |this| this.any(value, span, depth + 1))?)))
                });
                let entries = entries.collect::<Result<_>>()?;
                Value::Map(Map { keys, entries, rest })
            }
            Ty::List(element) => self.any_list(element, span, depth)?,
            _ => {
                let Some(constructors) = self.constructors(&ty) else {
                    return self.refuse(span, "a value of this type");
                };
                let bits = self.exactly_one(constructors.len());
                let mut choice = Vec::new();
                for ((tag, fields), when) in constructors.iter().enumerate().zip(bits) {
                    // The fields of the other constructors do not exist.
                    let fields = self.when(when, |this| {
                        fields.iter().map(|ty| this.any(ty, span, depth + 1)).collect::<Result<_>>()
                    })?;
                    choice.push(((tag as u32, fields), when));
                }
                Value::Data(OneOf(choice.into()))
            }
        })
    }

    /// A value where none is needed.
    pub(crate) fn nonsense(&mut self, ty: &Ty, span: Span) -> Result<Value> {
        self.when(Bit::FALSE, |this| this.any(ty, span, 0))
    }

    fn any_node(&mut self, ty: &Ty) -> Value {
        let mut nodes = Vec::new();
        for kind in self.kinds_of(ty) {
            nodes.extend(self.nodes(kind).map(|(node, _)| node));
            if !self.space(kind).closed {
                nodes.push(Node { kind, at: None });
            }
        }
        let bits = self.exactly_one(nodes.len());
        for (node, bit) in nodes.iter().zip(&bits) {
            match node.at {
                Some(_) => {
                    let exists = self.exists(*node);
                    // What is not reached, or belongs to a node that does not exist, may be nonsense.
                    self.circuit.require_any(&[!self.path, !*bit, exists]);
                }
                None => {
                    let needs = Needs::of_kind(node.kind);
                    self.others.push(Other { bit: *bit, claim: Bit::TRUE, needs });
                }
            }
        }
        Value::Node(OneOf(nodes.into_iter().zip(bits).collect()))
    }

    /// Whether something is in an unknown set of some elements. Nodes that do not exist are in none.
    fn any_member(&mut self, element: &Key, possible: &[Key]) -> Bit {
        if self.has_wide_collections && !possible.contains(element) {
            return Bit::FALSE;
        }
        let bit = self.circuit.fresh();
        let mut nodes = Vec::new();
        element.nodes(&mut |node| nodes.push(node));
        for node in nodes {
            let exists = self.exists(node);
            self.circuit.require_any(&[!self.path, !bit, exists]);
        }
        bit
    }

    fn any_rest(&mut self, element: &Ty) -> OneOf<Rest> {
        let element = self.resolve(element);
        OneOf::only(if self.has_others(&element, 0) { self.unknown_part() } else { Rest::Empty })
    }

    pub(crate) fn unknown_part(&mut self) -> Rest {
        let occupied = self.circuit.fresh();
        self.parts.push(Part { occupied });
        Rest::Some(self.parts.len() as u32 - 1)
    }

    /// Whether there are elements that are not considered.
    pub(crate) fn is_occupied(&mut self, rest: &OneOf<Rest>) -> Bit {
        let mut occupied = Bit::FALSE;
        for (rest, when) in &rest.0 {
            if let Rest::Some(part) = rest {
                let here = self.circuit.and(*when, self.parts[*part as usize].occupied);
                occupied = self.circuit.or(occupied, here);
            }
        }
        occupied
    }

    /// The size of an unknown part.
    pub(crate) fn part_size(&mut self, part: u32) -> Linear {
        if let Some(known) = self.part_sizes.get(&part) {
            return known.clone();
        }
        let size = self.some_if(self.parts[part as usize].occupied);
        self.part_sizes.insert(part, size.clone());
        size
    }

    /// A number that is positive if a condition holds, and 0 if not.
    pub(crate) fn some_if(&mut self, condition: Bit) -> Linear {
        if condition == Bit::FALSE {
            return Linear::constant(0);
        }
        let number = self.circuit.fresh_int();
        let zero = Linear::constant(0);
        let (negative, positive) = (self.less(&number, &zero), self.less(&zero, &number));
        let same = self.circuit.iff(positive, condition);
        self.circuit.require(!negative);
        self.circuit.require(same);
        number
    }

    fn any_list(&mut self, element: &Ty, span: Span, depth: usize) -> Result<Value> {
        let elements = self.members_of(element, span)?;
        let mut first = Vec::new();
        let mut before = Bit::TRUE;
        for _ in 0..self.window() {
            let has = self.circuit.fresh();
            self.circuit.require_any(&[!has, before]);
            first.push((has, Some(self.when(has, |this| this.any(element, span, depth + 1))?)));
            before = has;
        }
        let more = if self.exact { Bit::FALSE } else { self.circuit.and(before, Bit::TRUE) };
        let more = if more == Bit::FALSE { more } else { self.free_if(more) };
        let own = self.universe(element, span)?;
        let can_follow = |key: &Key| if own.contains(key) { more } else { Bit::FALSE };
        let later = elements.iter().map(|key| self.free_if(can_follow(key))).collect();
        let rest = self.any_following(more);
        let tail = self.changed_tail(&OneOf::only(List::NO_TAIL), more);
        let mut list = List { first, more, elements, later, rest, tail, positions: None };
        list.positions = self.any_positions(&list, element, span, depth)?;
        Ok(Value::list(list))
    }

    /// Any values that may follow in a list and are not considered.
    pub(crate) fn any_following(&mut self, more: Bit) -> OneOf<Rest> {
        if more == Bit::FALSE {
            return OneOf::only(Rest::Empty);
        }
        let rest = OneOf::only(self.unknown_part());
        let occupied = self.is_occupied(&rest);
        self.circuit.require_any(&[!occupied, more]);
        rest
    }

    pub(crate) fn window(&self) -> usize {
        if self.exact { WINDOW_EXACT } else { WINDOW }
    }

    /// Something unknown that holds only if a condition does.
    pub(crate) fn free_if(&mut self, condition: Bit) -> Bit {
        if condition == Bit::FALSE {
            return condition;
        }
        let bit = self.circuit.fresh();
        self.circuit.require_any(&[!bit, condition]);
        bit
    }
}
