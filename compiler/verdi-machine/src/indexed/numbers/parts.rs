//! Where states and packets have the numbers of tickets.

use super::{Held, NumberedWait, Numbers};
use crate::indexed::portable::{join, nameless};
use crate::{Choice, Footprint, IndexedMachine, NodeState};
use verdi_core::{Ambient, Field, FieldRole, PacketStore, Program, PropertyKind, Rule, Rvalue, Ty, Value};

fn number(ticket: &Value) -> u32 {
    ticket.fields()[0].as_int() as u32
}

fn with_number(ticket: &Value, number: u32) -> Value {
    let mut fields = ticket.fields().to_vec();
    fields[0] = Value::Int(number.into());
    Value::data(0, fields)
}

/// Whether a field has an entry for some of the waits of its node.
fn is_by_ticket(program: &Program, field: &Field) -> bool {
    matches!(program.types.get(field.ty), Ty::Map(key, _) if program.is_ticket(*key))
}

/// Whether all tickets in a field are its keys, or those of [`FieldRole::Replies`].
fn has_known_tickets(program: &Program, field: &Field) -> bool {
    let rest = match program.types.get(field.ty) {
        Ty::Map(_, value) if is_by_ticket(program, field) => *value,
        _ => field.ty,
    };
    field.is_own(FieldRole::Replies)
        || !field.is_own(FieldRole::Tickets) && !program.types.contains(rest, |ty| program.is_ticket(ty))
}

/// Whether a rule can compare packets. Their order follows the numbers.
fn may_compare_packets(program: &Program, rule: &Rule) -> bool {
    let domains = rule.binders.iter().map(|binder| binder.domain);
    let first = rule.binders.first().and_then(|binder| program.functions[binder.domain].sole_value());
    let draws_any = matches!(first, Some(Rvalue::Read(Ambient::DistinctPackets)));
    let mut others = domains.skip(usize::from(draws_any)).chain(rule.guard).chain([rule.body]);
    others.any(|func| Footprint::of(program, func).reads_packet_contents)
}

impl IndexedMachine<'_> {
    /// A packet whose ticket has another number.
    fn packet_with_number(&self, packet: u32, number: u32) -> Option<Value> {
        let (calls, mut parts) =
            (self.machine.program().calls.as_ref()?, self.packets.get(packet).fields().to_vec());
        let (ticket, mut fields) =
            (with_number(calls.ticket(&parts[2])?, number), parts[2].fields().to_vec());
        *fields.last_mut()? = if calls.is_answer(&parts[2]) { ticket } else { Value::some(ticket) };
        parts[2] = Value::data(parts[2].tag(), fields);
        Some(Value::data(0, parts))
    }

    fn asker(&self, reply: &Value) -> Held {
        (reply.fields()[0].as_node(), self.ticket_to_id(&reply.fields()[1]))
    }
}

impl Numbers for IndexedMachine<'_> {
    fn allows_renumbering(&self) -> bool {
        let (program, shape) = (self.machine.program(), &self.shape);
        // A deadlock may depend on whether a step leads back to the same world, with the same numbers.
        // A world at the greatest depth may have been reached sooner with other numbers, which would hide the bound.
        shape.has_tickets
            && shape.depth_max.is_none()
            && shape.packets == PacketStore::Bag
            && !shape.properties.contains(&PropertyKind::NoDeadlock)
            && !shape.predicates.iter().any(|predicate| predicate.packet_contents)
            && !program.network.rules.values().any(|rule| may_compare_packets(program, rule))
            && program
                .kinds
                .values()
                .flat_map(|kind| kind.fields.values())
                .all(|it| has_known_tickets(program, it))
    }

    fn has_numbers(&self, node: u32, state: u32) -> bool {
        self.machine.program().kind_of(node).own_field(FieldRole::Waits).is_some_and(|field| {
            let waits = self.states.field(self.shape.kinds[node as usize], state, field);
            waits.as_map().iter().any(|(ticket, _)| number(ticket) != 0)
        })
    }

    fn waits(&self, node: u32, state: u32, groups: &[Option<u32>]) -> Vec<NumberedWait> {
        let program = self.machine.program();
        let Some(waits) = program.kind_of(node).own_field(FieldRole::Waits) else { return Vec::new() };
        let waits = self.states.field(self.shape.kinds[node as usize], state, waits);
        if waits.as_map().is_empty() {
            return Vec::new();
        }

        let state = self.state(node, state);
        let fields = || program.kind_of(node).fields.values().zip(&state.fields);
        let others = fields().filter(|(field, _)| !is_by_ticket(program, field));
        let rest =
            others.fold(nameless(&Value::Node(node), groups), |hash, it| join(hash, nameless(it.1, groups)));
        let wait = |(ticket, _): &(Value, Value)| {
            let (place, mut hash, mut asker) = (self.ticket_to_id(&with_number(ticket, 0)), rest, None);
            for (field, entries) in fields().filter(|(field, _)| is_by_ticket(program, field)) {
                match entries.as_map().iter().find(|(key, _)| key == ticket) {
                    Some((_, reply)) if field.is_own(FieldRole::Replies) => asker = Some(self.asker(reply)),
                    entry => hash = join(hash, entry.map_or(0, |(_, value)| nameless(value, groups))),
                }
            }
            NumberedWait {
                ticket: (node, self.ticket_to_id(ticket)),
                place,
                number: number(ticket),
                hash,
                asker,
            }
        };
        waits.as_map().iter().map(wait).collect()
    }

    fn wait_of(&self, packet: u32, groups: &[Option<u32>]) -> Option<(Held, u64)> {
        let ticket = crate::Tickets::of_packet(self, packet)?;
        Some(((ticket.asker, ticket.id), nameless(&self.packet_with_number(packet, 0)?, groups)))
    }

    fn renumbered_state(&self, node: u32, state: u32, numbers: &[(Held, u32)]) -> u32 {
        let (program, mut state) = (self.machine.program(), NodeState::clone(&self.state(node, state)));
        let new = |node: u32, ticket: &Value| {
            let held = (node, self.ticket_to_id(ticket));
            numbers
                .iter()
                .find(|it| it.0 == held)
                .map_or_else(|| ticket.clone(), |it| with_number(ticket, it.1))
        };
        for (field, entries) in program.kind_of(node).fields.values().zip(&mut state.fields) {
            let value = |value: &Value| match field.is_own(FieldRole::Replies).then(|| value.fields()) {
                Some([asker, ticket]) => Value::data(0, vec![asker.clone(), new(asker.as_node(), ticket)]),
                _ => value.clone(),
            };
            if is_by_ticket(program, field) {
                *entries =
                    Value::map(entries.as_map().iter().map(|it| (new(node, &it.0), value(&it.1))).collect());
            }
        }
        self.state_id(node, state)
    }

    fn renumbered_packet(&self, packet: u32, number: u32) -> u32 {
        self.packet_with_number(packet, number).map_or(packet, |new| self.packets.id(new))
    }

    fn real_run(&self, steps: &[Vec<Choice>], groups: &[Option<u32>]) -> Vec<Choice> {
        self.follow(steps, groups)
            .unwrap_or_else(|| unreachable!("the numbers of tickets matter in {steps:?}"))
    }
}
