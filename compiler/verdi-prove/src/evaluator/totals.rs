//! Totals: how many packets are in flight, and sums over packets and nodes.
//!
//! A proof considers only a few packets and nodes, so it does not know a total. But a step says what it sends and takes, so
//! totals before and after it differ by a known amount.

use super::elsewhere::Reads;
use super::single_fields::{SingleField, single_fields_of};
use super::{Evaluator, Needs, Result};
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::circuit::Answer;
use crate::structure::shape;
use crate::value::{Node, OneOf, Value};
use verdi_core::{KindId, Op, PacketStore};
use verdi_hir::hir::{Clauses, Expr, ExprKind, FieldId, Pattern, PatternKind, Ty};

/// A change of the packets in flight since the start, or since the world before a step.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Change {
    /// `None` if it can be any.
    packet: Option<Value>,
    when: Bit,
    effect: Effect,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    Sent,
    Taken,
    /// Any number of such packets were sent to nodes that are not considered.
    SentToOthers,
}

/// What is added up.
#[derive(Clone, Copy)]
pub(crate) struct Summands<'e> {
    /// A variable for the packet or node, and the condition on it.
    pub(crate) condition: Option<(&'e Pattern, Option<&'e Expr>)>,
    /// What is added for each. `None` if they are counted.
    pub(crate) value: Option<&'e Expr>,
}

/// What is known of the sign of a field of nodes.
#[derive(Debug, Default)]
pub(crate) struct Signs {
    /// Whether sums of it over nodes that are not considered are negative.
    negative_sums: Vec<Bit>,
    /// Each of these implies that it is negative for no node.
    never_negative: Vec<Bit>,
}

/// The field that an expression reads of each node of a kind.
fn field_of_each(binder: &(Pattern, Expr), expr: &Expr) -> Option<(KindId, FieldId)> {
    let (PatternKind::Bind(variable), ExprKind::Nodes(Some(_))) = (&binder.0.kind, &binder.1.kind) else {
        return None;
    };
    match &expr.kind {
        ExprKind::NodeField(node, kind, field) if matches!(node.kind, ExprKind::Local(it) if it == *variable) => {
            Some((*kind, *field))
        }
        _ => None,
    }
}

/// A total before the step.
#[derive(Debug)]
pub(crate) struct Total {
    /// See [`Evaluator::meaning`].
    expr: usize,
    /// The values of what it reads besides the packets.
    read: Vec<Value>,
    before: Linear,
}

impl Evaluator<'_> {
    /// A number for an expression: two that mean the same have the same one.
    pub(crate) fn meaning(&mut self, expr: &Expr) -> usize {
        let address = std::ptr::from_ref(expr) as usize;
        if let Some(known) = self.meanings.get(&address) {
            return *known;
        }
        let meaning = match shape(expr) {
            Some(shape) => *self.shapes.entry(shape).or_insert(address),
            None => address,
        };
        self.meanings.insert(address, meaning);
        meaning
    }

    /// Notes that a packet between nodes that are considered was sent or taken.
    pub(crate) fn note_change(&mut self, position: usize, effect: Effect, when: Bit) {
        if self.has_totals && !self.exact && when != Bit::FALSE {
            let packet = Some(self.world.packets[position].value());
            self.world.changes.push(Change { packet, when, effect });
        }
    }

    /// Notes that a message was sent where it becomes no packet that is considered.
    pub(crate) fn note_sent(&mut self, message: &Value, to: Node, when: Bit, effect: Effect) {
        let (Some(src), Value::Data(constructors)) = (self.node, message) else { return };
        if !self.has_totals || self.exact || when == Bit::FALSE {
            return;
        }
        let members = &self.system.members;
        let tags = constructors.0.iter().map(|((tag, _), _)| *tag as usize);
        let types: Vec<&Ty> = tags.flat_map(|tag| &members.messages[tag].fields).map(|(_, ty)| ty).collect();
        if to.at.is_some() && types.into_iter().all(|ty| self.needs_of(ty, 0) == Needs::default()) {
            // All such packets are considered.
            return;
        }
        let packet = Value::data(0, vec![Value::node(src), Value::node(to), message.clone()]);
        // In a set, it may be there already.
        let effect = if self.network.packets == PacketStore::Set { Effect::SentToOthers } else { effect };
        self.world.changes.push(Change { packet: Some(packet), when, effect });
    }

    /// Notes that any messages were sent.
    pub(crate) fn note_any_sent(&mut self, when: Bit) {
        if self.has_totals && !self.exact && when != Bit::FALSE {
            self.world.changes.push(Change { packet: None, when, effect: Effect::SentToOthers });
        }
    }

    /// The total over all packets in flight. `None` if what it reads may differ where this is not seen.
    pub(crate) fn total_of_packets(&mut self, expr: &Expr, summands: Summands<'_>) -> Result<Option<Linear>> {
        if !self.has_totals || self.exact {
            return Ok(None);
        }
        let parts: Vec<&Expr> =
            summands.condition.and_then(|it| it.1).into_iter().chain(summands.value).collect();
        let patterns: Vec<&Pattern> = summands.condition.iter().map(|it| it.0).collect();
        let Some(read) =
            self.reads_of(&patterns, &parts, None).and_then(|reads: Reads| self.read_now(&reads))
        else {
            return Ok(None);
        };
        let expr = self.meaning(expr);
        let known = self.totals.iter().find(|it| it.expr == expr && it.read == read);
        let mut total = match known.map(|known| known.before.clone()) {
            Some(before) => before,
            None => {
                let before = match self.is_initial && self.only_first_nodes_send() {
                    true => Linear::constant(0),
                    false => self.circuit.fresh_int(),
                };
                self.totals.push(Total { expr, read, before: before.clone() });
                before
            }
        };
        for change in self.world.changes.clone() {
            let mut here = change.when;
            if let (Some(packet), Some((pattern, filter))) = (&change.packet, summands.condition) {
                let matches = self.matches(pattern, packet)?;
                here = self.circuit.and(here, matches);
                here = self.passes(filter, here)?;
            }
            if here == Bit::FALSE {
                continue;
            }
            let amount = match (change.effect, summands.value) {
                (Effect::SentToOthers, None) => self.any_number_if(here),
                (Effect::SentToOthers, Some(_)) => self.circuit.fresh_int(),
                (_, None) => self.indicator(here),
                (_, Some(value)) => {
                    let value = self.element_value(here, value)?;
                    self.int_if(here, &value)
                }
            };
            let sign = if change.effect == Effect::Taken { -1 } else { 1 };
            total = total.plus(&amount, sign).unwrap_or_else(|| self.circuit.fresh_int());
        }
        Ok(Some(total))
    }

    /// `sum(e for …)`.
    pub(crate) fn sum_of(&mut self, element: &Expr, clauses: &Clauses, expr: &Expr) -> Result<OneOf<Linear>> {
        let [(pattern, domain)] = clauses.binders.as_slice() else {
            return self.refuse(expr.span, "a `sum` over combinations");
        };
        self.refuse_effects(clauses, Some(element))?;
        let filter = clauses.filter.as_deref();
        let is_of_packets = matches!(domain.kind, ExprKind::Packets);
        if is_of_packets && !self.exact {
            let summands = Summands { condition: Some((pattern, filter)), value: Some(element) };
            return match self.total_of_packets(expr, summands)? {
                Some(total) => Ok(OneOf::only(total)),
                None => self.refuse(expr.span, "this `sum` over packets"),
            };
        }
        let drawn = self.draw(domain)?;
        self.fault_elsewhere(drawn.others, &drawn.needs, filter);
        let mut summands = Vec::new();
        for (drawn, there) in drawn.elements {
            let matches = self.matches(pattern, &drawn)?;
            let here = self.circuit.and(there, matches);
            let here = self.passes(filter, here)?;
            summands.push((here, self.element_value(here, element)?));
        }
        if is_of_packets {
            // Of several copies, an instance has two.
            let copies = self.world.copies.iter().filter(|copies| copies.any != Bit::FALSE);
            let several: Vec<Bit> = copies.map(|copies| copies.several).collect();
            for (position, several) in several.into_iter().enumerate() {
                let (here, value) = summands[position].clone();
                summands.push((self.circuit.and(here, several), value));
            }
        }
        if self.exact {
            return Ok(self.sum_in_instance(&summands));
        }
        let mut sum = Linear::constant(0);
        for (here, value) in &summands {
            let amount = self.int_if(*here, value);
            sum = self.sum(&sum, &amount);
        }
        if drawn.others == Bit::FALSE && drawn.repeated == Bit::FALSE {
            return Ok(OneOf::only(sum));
        }
        let (ExprKind::Nodes(Some(kind)), Some(read), false) = (
            &domain.kind,
            single_fields_of(pattern, filter.into_iter().chain([element])),
            self.can_fault(element),
        ) else {
            return self.refuse(expr.span, "this `sum` over many elements");
        };
        let rest = self.sum_elsewhere(*kind, expr, &read, &summands);
        self.note_sum_of_field(&clauses.binders[0], element, &rest);
        Ok(OneOf::only(self.sum(&sum, &rest)))
    }

    /// The sum of values that each have a condition. There are few numbers in an instance, so each possible sum is considered.
    fn sum_in_instance(&mut self, summands: &[(Bit, OneOf<Linear>)]) -> OneOf<Linear> {
        let mut sum = OneOf::only(Linear::constant(0));
        for (here, value) in summands {
            let mut next = OneOf::nothing();
            for (before, when) in sum.0 {
                let without = self.circuit.and(when, !*here);
                next.add(&mut self.circuit, before.clone(), without);
                for (value, has) in &value.0 {
                    let with = self.circuit.all([when, *here, *has]);
                    let after = self.sum(&before, value);
                    next.add(&mut self.circuit, after, with);
                }
            }
            sum = next;
        }
        sum
    }

    /// Notes the sum of a field over the nodes that are not considered. It is not negative if the field never is.
    fn note_sum_of_field(&mut self, binder: &(Pattern, Expr), element: &Expr, rest: &Linear) {
        let Some(field) = field_of_each(binder, element) else { return };
        let zero = Linear::constant(0);
        let negative = self.less(rest, &zero);
        self.signs.entry(field).or_default().negative_sums.push(negative);
        self.relate_signs(field);
    }

    /// Notes under which condition a field of no node is negative, if that is what `forall` says.
    pub(crate) fn note_sign(&mut self, clauses: &Clauses, body: &Expr, holds: Bit) {
        let ([binder], None, ExprKind::Op(Op::Ge, sides)) =
            (clauses.binders.as_slice(), &clauses.filter, &body.kind)
        else {
            return;
        };
        let ([field, Expr { kind: ExprKind::Int(0), .. }], true) = (sides.as_slice(), self.has_totals) else {
            return;
        };
        let Some(field) = field_of_each(binder, field) else { return };
        self.signs.entry(field).or_default().never_negative.push(holds);
        self.relate_signs(field);
    }

    fn relate_signs(&mut self, field: (KindId, FieldId)) {
        let Signs { negative_sums, never_negative } = &self.signs[&field];
        for sum in negative_sums {
            for never in never_negative {
                self.circuit.require_any(&[!*sum, !*never]);
            }
        }
    }

    /// The part of a sum that belongs to nodes which are not considered. No step changes it but for the fields that are `read` besides.
    fn sum_elsewhere(
        &mut self,
        kind: KindId,
        expr: &Expr,
        read: &[SingleField],
        summands: &[(Bit, OneOf<Linear>)],
    ) -> Linear {
        if self.is_initial
            && let Some(known) = self.initial_sum_elsewhere(kind, summands)
        {
            return known;
        }
        let key = self.meaning(expr);
        let read = match self.values_of_fields(read).as_slice() {
            [(read, _)] if read.iter().all(Value::is_precise) => read.clone(),
            _ => return self.circuit.fresh_int(),
        };
        let known = self.sums_elsewhere.entry(key).or_default();
        if let Some((_, known)) = known.iter().find(|(it, _)| *it == read) {
            return known.clone();
        }
        let rest = self.circuit.fresh_int();
        known.push((read, rest.clone()));
        rest
    }

    /// The same in the initial world, if all nodes start with the same value, or all but the first with 0.
    fn initial_sum_elsewhere(&mut self, kind: KindId, summands: &[(Bit, OneOf<Linear>)]) -> Option<Linear> {
        let space = self.space(kind).clone();
        let (_, first) = summands.first()?;
        if let Some(value) = first.single()
            && summands.iter().zip(&space.exists).all(|((here, it), exists)| here == exists && it == first)
        {
            let mut rest = self.product(&space.count, value)?;
            for exists in &space.exists {
                let here = self.int_if(*exists, first);
                rest = rest.plus(&here, -1)?;
            }
            return Some(rest);
        }
        let zero = OneOf::only(Linear::constant(0));
        let mut some = Vec::new();
        for (here, value) in summands {
            let none = self.compare(value, &zero, Self::equal_ints);
            some.push(self.circuit.and(*here, !none));
        }
        self.are_only_at_first(kind, &some).then(|| Linear::constant(0))
    }

    /// The product of two numbers that never change. Of unknown ones, only that it is always the same.
    pub(crate) fn product(&mut self, a: &Linear, b: &Linear) -> Option<Linear> {
        if let Some(factor) = b.constant_value() {
            return a.times(factor);
        }
        if let Some(factor) = a.constant_value() {
            return b.times(factor);
        }
        let key = if a < b { (a.clone(), b.clone()) } else { (b.clone(), a.clone()) };
        if let Some(known) = self.products.get(&key) {
            return Some(known.clone());
        }
        let product = self.circuit.fresh_int();
        self.products.insert(key, product.clone());
        Some(product)
    }

    fn element_value(&mut self, here: Bit, value: &Expr) -> Result<OneOf<Linear>> {
        match self.when(here, |this| this.expr(value))? {
            Value::Int(value) => Ok(value),
            _ => self.refuse(value.span, "this `sum`"),
        }
    }

    /// A number where a condition holds, and 0 elsewhere.
    fn int_if(&mut self, here: Bit, value: &OneOf<Linear>) -> Linear {
        match (here, value.single()) {
            (Bit::FALSE, _) => return Linear::constant(0),
            (Bit::TRUE, Some(value)) => return value.clone(),
            _ => {}
        }
        let amount = self.circuit.fresh_int();
        let none = self.equal_ints(&amount, &Linear::constant(0));
        self.circuit.require_any(&[here, none]);
        let same = self.compare(&OneOf::only(amount.clone()), value, Self::equal_ints);
        self.circuit.require_any(&[!here, same]);
        amount
    }

    /// A number from 0 on, which is 0 if a condition does not hold.
    fn any_number_if(&mut self, condition: Bit) -> Linear {
        let some = self.free_if(condition);
        self.some_if(some)
    }

    /// Whether no node sends a packet at the start but the first one of each kind. Nodes that are considered stand for all others.
    fn only_first_nodes_send(&mut self) -> bool {
        let changes = self.world.changes.clone();
        changes.into_iter().all(|change| match &change.packet {
            Some(packet) => match self.field(packet, 0, 0) {
                Some(Value::Node(OneOf(src))) => self.is_only_at_first(src[0].0, change.when),
                _ => false,
            },
            None => false,
        })
    }

    /// Whether these are true in the initial world of no node of a kind but the first one.
    pub(crate) fn are_only_at_first(&mut self, kind: KindId, holds: &[Bit]) -> bool {
        let nodes: Vec<Node> = self.nodes(kind).map(|(node, _)| node).collect();
        nodes.into_iter().zip(holds).all(|(node, holds)| self.is_only_at_first(node, *holds))
    }

    /// Whether something is true in the initial world of no node of a kind but the first one, given a node that is considered.
    pub(crate) fn is_only_at_first(&mut self, node: Node, holds: Bit) -> bool {
        let space = self.space(node.kind).clone();
        let Some(at) = node.at.filter(|_| !space.closed) else { return true };
        let is_first = self.equal_ints(&space.index[at as usize], &Linear::constant(0));
        // One that is considered is the first, so there have to be others.
        if space.exists.len() == 1 {
            return false;
        }
        let Answer::Unsatisfiable(core) = self.circuit.solve(&[holds, !is_first]) else { return false };
        self.impossible_at_start.push(core);
        true
    }
}
