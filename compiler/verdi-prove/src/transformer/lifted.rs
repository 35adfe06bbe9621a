//! The packets of the subject that are in flight in a world, as the `lift` of a transformer defines them.

use crate::bit::Bit;
use crate::evaluator::world::World;
use crate::evaluator::{Evaluator, Result};
use crate::value::{Key, Node, OneOf, Value};
use verdi_hir::hir::{Clauses, Code, CtorRef, Expr, ExprKind, Ty};

/// A packet of the subject.
#[derive(Clone)]
pub(super) struct Lifted {
    /// The elements that it is made of. No two packets have the same.
    pub(super) of: Vec<Value>,
    pub(super) packet: Vec<Value>,
    pub(super) there: Bit,
    /// Whether there are several copies.
    pub(super) several: Bit,
    /// If there is one for each copy of a packet of the transformer: the position of that packet.
    pub(super) position: Option<usize>,
}

impl Evaluator<'_> {
    pub(super) fn same_packet(&mut self, one: &[Value], other: &[Value]) -> Result<Bit> {
        let mut same = Bit::TRUE;
        for (one, other) in one.iter().zip(other).filter(|(one, other)| one != other || !is_definite(one)) {
            let equal = self.same(one, other)?;
            same = self.circuit.and(same, equal);
        }
        Ok(same)
    }

    /// The element and the clauses of a `lift`.
    pub(super) fn comprehension<'c>(&self, packets: &'c Code) -> Result<(&'c Expr, &'c Clauses)> {
        match &packets.body.kind {
            ExprKind::Comprehension(element, clauses) => Ok((element, clauses)),
            _ => self.refuse(packets.body.span, "a `lift` whose packets are not one comprehension"),
        }
    }

    /// The packets of the subject that are in flight in a world, and whether the `lift` faults.
    pub(super) fn lifted(&mut self, world: &World, packets: &Code) -> Result<(Vec<Lifted>, Bit)> {
        let (element, clauses) = self.comprehension(packets)?;
        let ExprKind::Make(CtorRef::SubjectPacket, parts) = &element.kind else {
            return self.refuse(element.span, "this packet of a `lift`");
        };
        let mut packets_drawn = None;
        for (position, (_, domain)) in clauses.binders.iter().enumerate() {
            match &domain.kind {
                ExprKind::Packets if packets_drawn.is_none() => packets_drawn = Some(position),
                ExprKind::Nodes(_) => {}
                // Elements of another list can be equal.
                _ if matches!(self.resolve(&domain.ty), Ty::List(_)) => {
                    return self.refuse(domain.span, "a `lift` that draws from a list");
                }
                _ => {}
            }
        }
        self.world.clone_from(world);
        self.locals = vec![None; packets.locals.len()];
        (self.path, self.fault, self.is_goal) = (Bit::TRUE, Bit::FALSE, true);
        let mut found: Vec<Lifted> = Vec::new();
        let drawn = self.combinations(clauses, &mut Vec::new(), &mut |this, there| {
            let packet = parts.iter().map(|part| this.expr(part)).collect::<Result<_>>()?;
            // Of an entry of a map, the key is enough.
            let of = this.drawn.iter().zip(&clauses.binders).map(|(value, (_, domain))| match value {
                Value::Data(OneOf(choice)) if matches!(domain.ty, Ty::Map(..)) => choice[0].0.1[0].clone(),
                value => value.clone(),
            });
            let position = packets_drawn.and_then(|it| position_in(world, &this.drawn[it]));
            let several = position.map_or(Bit::FALSE, |it| world.copies[it].several);
            found.push(Lifted { of: of.collect(), packet, there, several, position });
            Ok(())
        });
        self.is_goal = false;
        drawn?;
        let fault = std::mem::replace(&mut self.fault, Bit::FALSE);
        self.path = Bit::TRUE;
        // Elements that only differ in what was left out of them would count once.
        let is_distinct = |(at, it): (usize, &Lifted)| {
            it.of.iter().all(is_certain) && !found[..at].iter().any(|other| other.of == it.of)
        };
        if !found.iter().enumerate().all(is_distinct) {
            return self.refuse(element.span, "a `lift` that does not tell packets apart");
        }
        let is_between = |it: &Lifted| nodes(&it.of).all(|node| nodes(&it.packet).any(|end| end == node));
        if !found.iter().all(is_between) {
            return self.refuse(element.span, "a `lift` that depends on nodes which a packet does not name");
        }
        Ok((found, fault))
    }
}

/// The position of a packet of the transformer.
fn position_in(world: &World, packet: &Value) -> Option<usize> {
    world.packets.iter().position(|known| {
        let body = Key::Data(known.message, known.fields.clone());
        Key::Data(0, vec![Key::Node(known.src), Key::Node(known.dst), body]).value() == *packet
    })
}

/// The nodes that values are for certain.
fn nodes(values: &[Value]) -> impl Iterator<Item = Node> {
    let mut found = Vec::new();
    let mut open: Vec<&Value> = values.iter().collect();
    while let Some(value) = open.pop() {
        match value {
            Value::Node(choice) => found.extend(choice.single()),
            Value::Data(choice) => open.extend(choice.single().into_iter().flat_map(|(_, fields)| fields)),
            _ => {}
        }
    }
    found.into_iter()
}

/// Whether equal descriptions of a value mean equal values. All nodes that are not considered have the same description, so it has
/// to be open whether the value is one of them.
fn is_definite(value: &Value) -> bool {
    match value {
        Value::Node(choice) => choice.0.iter().all(|(node, when)| node.at.is_some() || *when != Bit::TRUE),
        Value::Data(choice) => choice.0.iter().all(|((_, fields), _)| fields.iter().all(is_definite)),
        Value::Bool(_) | Value::Int(_) | Value::Text(_) => true,
        Value::Set(_) | Value::Map(_) | Value::List(_) => false,
    }
}

/// Whether a value is the same in all worlds.
fn is_certain(value: &Value) -> bool {
    match value {
        Value::Bool(bit) => bit.known().is_some(),
        Value::Int(choice) => choice.single().is_some(),
        Value::Text(choice) => choice.single().is_some(),
        Value::Node(choice) => choice.single().is_some(),
        Value::Data(choice) => choice.single().is_some_and(|(_, fields)| fields.iter().all(is_certain)),
        Value::Set(_) | Value::Map(_) | Value::List(_) => false,
    }
}
