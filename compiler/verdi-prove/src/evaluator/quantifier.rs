//! Quantifiers, and what they range over.

mod comprehension;
mod conditions;
mod counting;

use super::statement::has_effects;
use super::world::Packet;
use super::{Evaluator, Needs, Other, Result};
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::value::{Key, Node, OneOf, Value};
use conditions::{by_variable, ends_of_others, is_part_of_another, message_of};
use verdi_core::{KindId, Op, Span};
use verdi_hir::hir::{Clauses, Expr, ExprKind, Pattern, Ty};

/// The elements of a collection.
pub(crate) struct Drawn {
    /// Those that are considered, and whether each is there.
    pub(crate) elements: Vec<(Value, Bit)>,
    /// Whether there can be others.
    pub(crate) others: Bit,
    /// Whether some of those that are considered may be there several times.
    pub(crate) repeated: Bit,
    /// What has to be considered so that one of the others is.
    pub(crate) needs: Needs,
}

impl Drawn {
    pub(crate) fn all(elements: Vec<(Value, Bit)>) -> Self {
        Self { elements, others: Bit::FALSE, repeated: Bit::FALSE, needs: Needs::default() }
    }
}

impl Evaluator<'_> {
    pub(crate) fn quantifier(&mut self, all: bool, clauses: &Clauses, body: &Expr) -> Result<Bit> {
        self.refuse_effects(clauses, Some(body))?;
        let positive = std::mem::take(&mut self.positive) && all;
        // The engine stops at the first example, so it may not reach a fault. What is assumed may not depend on it.
        let (path, fault) = (self.path, self.fault);
        self.quantifiers += 1;
        let (mut found, mut escaped) = (Vec::new(), Vec::new());
        // Where there are elements that are not considered.
        let mut elsewhere = Vec::new();
        let conditions = by_variable(clauses, &self.necessary(all, clauses, body));
        let result = self.each(
            &clauses.binders,
            &conditions,
            clauses.filter.as_deref(),
            Bit::TRUE,
            &mut elsewhere,
            &mut |this, here| {
                this.positive = positive;
                let before = std::mem::replace(&mut this.fault, Bit::FALSE);
                let holds = this.expr(body)?.as_bool();
                let mut example = if all { !holds } else { holds };
                let faults = std::mem::replace(&mut this.fault, before);
                if positive {
                    // A choice for which the property has no value is a counterexample, too.
                    example = if this.is_goal { this.circuit.or(example, faults) } else { example };
                } else {
                    escaped.push(this.circuit.and(here, faults));
                }
                let example = this.circuit.and(here, example);
                if this.quantifiers == 1 && example != Bit::FALSE {
                    this.examples.push((this.drawn.clone(), example));
                }
                found.push(example);
                Ok(())
            },
        );
        self.quantifiers -= 1;
        result?;
        let mut example = self.circuit.any(found);
        let possible = self.circuit.any(elsewhere);
        if self.is_goal {
            if !positive
                && possible != Bit::FALSE
                && repeated_parts(clauses, body).any(|part| self.can_fault(part))
            {
                let unknown = self.free_if(possible);
                escaped.push(self.circuit.and(path, unknown));
            }
            let escaped = self.circuit.any(escaped);
            self.fault = self.circuit.or(self.fault, escaped);
            self.resume(path);
        } else {
            (self.path, self.fault) = (path, fault);
        }
        if possible != Bit::FALSE && !self.pins_example(all, clauses, body)? {
            let bit = self.found_elsewhere(clauses, body, possible);
            example = self.circuit.or(example, bit);
            let needs = self.needs_of_example(all, clauses, body);
            self.note_other(Other { bit, claim: example, needs }, positive, body);
        }
        if all && !self.exact {
            self.note_sign(clauses, body, !example);
        }
        Ok(if all { !example } else { example })
    }

    /// What has to be considered for one more example, or counterexample if `all`.
    fn needs_of_example(&mut self, all: bool, clauses: &Clauses, body: &Expr) -> Needs {
        let mut needs = Needs::default();
        let conditions = self.necessary(all, clauses, body);
        for binder in &clauses.binders {
            match binder.1.kind {
                ExprKind::Packets => {
                    let known = ends_of_others(clauses, &conditions, &binder.0);
                    needs.add(&self.packet_needs(known, message_of(&conditions, &binder.0)));
                }
                _ if is_part_of_another(clauses, &conditions, binder) => {}
                _ => needs.add(&self.needs_of_domain(&binder.1)),
            }
        }
        needs
    }

    /// Notes an example that is not considered.
    fn note_other(&mut self, mut other: Other, positive: bool, body: &Expr) {
        // `forall x: forall n: p` says the same as `forall x, n: p`, so `n` is considered once for all `x`.
        let is_variable = self.quantifiers > 0 && positive && other.needs.kinds.is_empty();
        if is_variable && !self.counted.insert(std::ptr::from_ref(body) as usize) {
            other.needs = Needs::default();
        }
        if self.quantifiers == 0 || is_variable {
            self.outermost.push(other);
        } else {
            self.others.push(other);
        }
    }

    /// A property that has to hold may fault at an element that is not considered, if there are `others` and one of the `parts` that are
    /// evaluated for each can fault. It then also faults where this element is considered.
    pub(crate) fn fault_elsewhere<'e>(
        &mut self,
        others: Bit,
        needs: &Needs,
        parts: impl IntoIterator<Item = &'e Expr>,
    ) {
        if self.is_goal
            && others != Bit::FALSE
            && let Some(part) = parts.into_iter().find(|part| self.can_fault(part))
        {
            let bit = self.free_if(others);
            self.fault_if(bit);
            self.note_other(Other { bit, claim: Bit::TRUE, needs: needs.clone() }, false, part);
        }
    }

    /// Refuses clauses that change something, because the order and number of evaluations would matter.
    pub(crate) fn refuse_effects(&self, clauses: &Clauses, body: Option<&Expr>) -> Result<()> {
        let domains = clauses.binders.iter().map(|(_, domain)| domain);
        let parts = domains.chain(clauses.filter.as_deref()).chain(body);
        match parts.into_iter().find(|part| has_effects(part)) {
            Some(part) => self.refuse(part.span, "a quantifier that changes something"),
            None => Ok(()),
        }
    }

    /// Calls `f` for every combination of elements, with the condition under which it is one. Combinations are left out as soon
    /// as one of the `conditions` on the variables so far is false.
    pub(crate) fn each(
        &mut self,
        binders: &[(Pattern, Expr)],
        conditions: &[Vec<&Expr>],
        filter: Option<&Expr>,
        here: Bit,
        elsewhere: &mut Vec<Bit>,
        f: &mut dyn FnMut(&mut Self, Bit) -> Result<()>,
    ) -> Result<()> {
        let Some(((pattern, domain), rest)) = binders.split_first() else {
            let Some(filter) = filter else { return f(self, here) };
            let holds = self.expr(filter)?.as_bool();
            let here = self.circuit.and(here, holds);
            return if here == Bit::FALSE { Ok(()) } else { self.when(holds, |this| f(this, here)) };
        };
        let drawn = self.draw_choices(domain)?;
        let others = self.circuit.and(here, drawn.others);
        if others != Bit::FALSE {
            elsewhere.push(others);
        }
        for (element, there) in drawn.elements {
            if there == Bit::FALSE {
                continue;
            }
            let matches = self.matches(pattern, &element)?;
            let taken = self.circuit.and(there, matches);
            let here = self.circuit.and(here, taken);
            if here != Bit::FALSE && self.when(taken, |this| this.may_hold(&conditions[0]))? {
                let is_outermost = self.quantifiers == 1;
                if is_outermost {
                    self.drawn.push(element);
                }
                self.when(taken, |this| this.each(rest, &conditions[1..], filter, here, elsewhere, f))?;
                if is_outermost {
                    self.drawn.pop();
                }
            }
        }
        Ok(())
    }

    /// Whether none of these is false for certain. Each is evaluated even where those before it are false. What it reads there is
    /// unknown.
    fn may_hold(&mut self, conditions: &[&Expr]) -> Result<bool> {
        for condition in conditions {
            if self.perhaps(|this| this.expr(condition))?.as_bool() == Bit::FALSE {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The elements of the collection that an expression stands for.
    pub(crate) fn draw(&mut self, expr: &Expr) -> Result<Drawn> {
        if self.is_computed(expr) {
            return self.refuse(
                expr.span,
                "this use of a comprehension that does more than to select from a set or nodes",
            );
        }
        self.draw_choices(expr)
    }

    /// Whether each element of a collection is there without any node but those that its value names.
    pub(crate) fn names_its_elements(&self, collection: &Expr) -> bool {
        !self.is_computed(collection) && self.node_list(collection).is_none()
    }

    /// The same as [`Self::draw`] for quantifiers, `min` and `max`, which also take computed elements. To them it does not matter how often
    /// a value is there, in which order, and whether one of the others is equal to one that is considered.
    fn draw_choices(&mut self, expr: &Expr) -> Result<Drawn> {
        if let Some(drawn) = self.draw_node_list(expr) {
            return Ok(drawn);
        }
        match &expr.kind {
            ExprKind::Nodes(kind) => Ok(self.draw_nodes(*kind)),
            ExprKind::Packets | ExprKind::DistinctPackets => Ok(self.draw_packets()),
            ExprKind::Heads => self.refuse(expr.span, "`packets.heads()` in a condition or handler"),
            ExprKind::Trace => self.refuse(expr.span, "a property of the history"),
            ExprKind::Timers(node) => {
                let armed = self.armed_timers(node)?.into_iter();
                Ok(Drawn::all(armed.map(|(timer, armed)| (Value::data(timer, Vec::new()), armed)).collect()))
            }
            ExprKind::List(parts) => {
                let parts = parts.iter().map(|part| Ok((self.expr(part)?, Bit::TRUE)));
                Ok(Drawn::all(parts.collect::<Result<_>>()?))
            }
            ExprKind::Op(op @ (Op::Range | Op::RangeInclusive), ends) => self.draw_ints(*op, ends, expr.span),
            ExprKind::Comprehension(element, clauses) => self.draw_comprehension(element, clauses),
            _ => {
                let ty = self.resolve(&expr.ty);
                let value = self.expr(expr)?;
                self.draw_value(&value, &ty, expr.span)
            }
        }
    }

    /// What has to be considered so that a variable can be any further element of its domain.
    fn needs_of_domain(&mut self, domain: &Expr) -> Needs {
        if let Some(drawn) = self.draw_node_list(domain) {
            return drawn.needs;
        }
        match (&domain.kind, self.resolve(&domain.ty)) {
            (ExprKind::Nodes(kind), _) => self.draw_nodes(*kind).needs,
            (ExprKind::Packets | ExprKind::DistinctPackets, _) => self.packet_needs([false; 2], None),
            (ExprKind::List(_), _) => Needs::default(),
            (ExprKind::Comprehension(_, clauses), _) => self.needs_of_binders(clauses),
            (ExprKind::Op(Op::Range | Op::RangeInclusive, _), _) => {
                Needs { kinds: Vec::new(), ints: usize::from(!self.exact) }
            }
            (_, Ty::Set(element) | Ty::List(element) | Ty::Map(element, _)) => self.needs_of(&element, 0),
            _ => Needs::default(),
        }
    }

    fn draw_nodes(&mut self, kind: Option<KindId>) -> Drawn {
        let kinds: Vec<KindId> = match kind {
            Some(kind) => vec![kind],
            None => self.system.members.kinds.keys().collect(),
        };
        let open: Vec<KindId> = kinds.iter().copied().filter(|kind| !self.space(*kind).closed).collect();
        let nodes = kinds.into_iter().flat_map(|kind| self.nodes(kind));
        Drawn {
            elements: nodes.map(|(node, exists)| (Value::node(node), exists)).collect(),
            others: Bit::constant(!open.is_empty()),
            repeated: Bit::FALSE,
            needs: Needs { kinds: open, ints: 0 },
        }
    }

    pub(crate) fn draw_packets(&mut self) -> Drawn {
        let world = &self.world;
        let packets = world.packets.iter().zip(&world.copies);
        let elements = packets
            .filter(|(_, copies)| copies.any != Bit::FALSE)
            .map(|(it, copies)| (it.value(), copies.any))
            .collect();
        let needs = self.packet_needs([false; 2], None);
        Drawn { elements, others: Bit::constant(needs != Needs::default()), repeated: Bit::FALSE, needs }
    }

    /// What has to be considered so that a further packet is: the most that any needs. Its source or destination may be `known`, and
    /// its message.
    fn packet_needs(&self, known: [bool; 2], message: Option<u32>) -> Needs {
        let mut most = Needs::default();
        let fits = |packet: &&Packet| message.is_none_or(|message| packet.message == message);
        for packet in self.world.packets.iter().filter(fits) {
            let mut needs = Needs::default();
            let mut add = |node: Node| {
                if !self.space(node.kind).closed {
                    needs.kinds.push(node.kind);
                }
            };
            let ends = [packet.src, packet.dst].into_iter().zip(known);
            ends.filter(|(_, known)| !known).for_each(|(end, _)| add(end));
            packet.fields.iter().for_each(|field| field.nodes(&mut add));
            needs.ints = if self.exact { 0 } else { packet.fields.iter().map(ints).sum() };
            most.at_least(&needs);
        }
        most
    }

    fn draw_ints(&mut self, op: Op, ends: &[Expr], span: Span) -> Result<Drawn> {
        let ends = self.ends(ends, span)?;
        let mut elements = Vec::new();
        for value in self.universe(&Ty::Int, span)?.iter() {
            let Key::Int(value) = value else { continue };
            let value = OneOf::only(value.clone());
            let inside = self.in_range(&value, op, &ends);
            elements.push((Value::Int(value), inside));
        }
        let (others, ints) = if self.exact { (Bit::FALSE, 0) } else { (Bit::TRUE, 1) };
        Ok(Drawn { elements, others, repeated: Bit::FALSE, needs: Needs { kinds: Vec::new(), ints } })
    }

    /// The ends of a range.
    fn ends(&mut self, ends: &[Expr], span: Span) -> Result<[OneOf<Linear>; 2]> {
        match (self.expr(&ends[0])?, self.expr(&ends[1])?) {
            (Value::Int(from), Value::Int(to)) => Ok([from, to]),
            _ => self.refuse(span, "this range"),
        }
    }

    /// Whether an int is in `from..to`, or `from..=to`.
    fn in_range(&mut self, value: &OneOf<Linear>, op: Op, [from, to]: &[OneOf<Linear>; 2]) -> Bit {
        let below = self.compare(value, from, Self::less);
        let inside = match op {
            Op::Range => self.compare(value, to, Self::less),
            _ => !self.compare(to, value, Self::less),
        };
        self.circuit.and(!below, inside)
    }

    fn draw_value(&mut self, value: &Value, ty: &Ty, span: Span) -> Result<Drawn> {
        Ok(match (value, ty) {
            (Value::Set(set), Ty::Set(element)) => Drawn {
                elements: set.elements.iter().map(Key::value).zip(set.has.iter().copied()).collect(),
                others: self.is_occupied(&set.rest),
                repeated: Bit::FALSE,
                needs: self.needs_of(element, 0),
            },
            (Value::Map(map), Ty::Map(key, _)) => {
                let entries = map.keys.iter().zip(&map.entries);
                let pair = |(key, (has, value)): (&Key, &(Bit, Option<Value>))| {
                    Some((Value::data(0, vec![key.value(), value.clone()?]), *has))
                };
                Drawn {
                    elements: entries.filter_map(pair).collect(),
                    others: self.is_occupied(&map.rest),
                    repeated: Bit::FALSE,
                    needs: self.needs_of(key, 0),
                }
            }
            (Value::List(list), Ty::List(element)) => {
                let first = list.first.iter().filter_map(|(has, value)| Some((value.clone()?, *has)));
                let later = list.elements.iter().map(Key::value).zip(list.later.iter().copied());
                let occupied = self.is_occupied(&list.rest);
                Drawn {
                    elements: first.chain(later).collect(),
                    others: self.circuit.and(list.more, occupied),
                    repeated: list.more,
                    needs: self.needs_of(element, 0),
                }
            }
            _ => return self.refuse(span, "a quantifier over this"),
        })
    }
}

/// What is evaluated for each element of the first collection.
fn repeated_parts<'e>(clauses: &'e Clauses, body: &'e Expr) -> impl Iterator<Item = &'e Expr> {
    let domains = clauses.binders.iter().skip(1).map(|(_, domain)| domain);
    domains.chain(clauses.filter.as_deref()).chain([body])
}

/// The number of ints in a value.
fn ints(key: &Key) -> usize {
    match key {
        Key::Int(_) => 1,
        Key::Data(_, fields) => fields.iter().map(ints).sum(),
        Key::Bool(_) | Key::Text(_) | Key::Node(_) => 0,
    }
}
