//! The tickets of waits as ids; see [`verdi_core::Calls`].
//!
//! A crash also changes the requests without tickets that it has sent to a watcher, and the watcher itself.
//! These have the *ticket of the process*, which no other release covers. A statement that nobody waits for
//! has the ticket of its handle instead.

use super::{IndexedMachine, Numbers, PacketOp, Threads, Update};
use verdi_core::{Calls, FieldId, FieldRole, Value};

/// The ticket of a wait, as the packets between two nodes have it, or the state of the peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Ticket {
    /// The node that waits.
    pub asker: u32,
    /// The node that it has called.
    pub peer: u32,
    /// The id of the ticket's value.
    pub id: u32,
}

/// A node no longer waits for some answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Release {
    /// The node.
    pub asker: u32,
    /// `None` means all peers.
    pub peer: Option<u32>,
    /// The [`Ticket::id`]. `None` means all tickets.
    pub ticket: Option<u32>,
}

impl Release {
    /// The release of everything that a node waits for, which follows its crash.
    pub fn all_of(asker: u32) -> Self {
        Self { asker, peer: None, ticket: None }
    }

    /// Whether it releases a ticket.
    #[inline]
    pub fn covers(self, ticket: Ticket) -> bool {
        self.asker == ticket.asker
            && self.ticket.is_none_or(|id| id == ticket.id)
            && self.peer.is_none_or(|peer| peer == ticket.peer)
    }
}

/// Which parts of worlds have which tickets, and what they are without them.
pub trait Tickets {
    /// Their numbers.
    fn numbers(&self) -> &dyn Numbers;

    /// The threads that wait with them.
    fn threads(&self) -> &dyn Threads;

    /// The ticket of a packet.
    fn of_packet(&self, packet: u32) -> Option<Ticket>;

    /// What is left of a packet when its ticket is released: a request without a ticket, and nothing of an answer.
    /// The request may then have the ticket of its process.
    fn released_packet(&self, packet: u32) -> Option<u32>;

    /// The tickets of the calls that one of the [holders](super::Shape::holders) has not answered yet, and of
    /// the processes that it watches.
    fn of_state(&self, node: u32, state: u32) -> Vec<Ticket>;

    /// The state of the peer of a ticket when that is released.
    fn released_state(&self, ticket: Ticket, state: u32) -> u32;

    /// The id of a ticket with each node `i` replaced by `renaming[i]`.
    fn renamed(&self, renaming: &[u32], id: u32) -> u32;
}

impl Update {
    /// Adds a release of a handler, whose rule has made the first `of_rule` changes of packets. All releases of a step happen at once, so what
    /// the handler has sent before this one is changed here.
    pub fn release(&mut self, tickets: &dyn Tickets, of_rule: usize, release: Release) {
        self.releases.push(release);
        self.before_releases = of_rule as u32;
        if self.packets.len() > of_rule {
            let sent = self.packets.split_off(of_rule);
            self.extend_released(tickets, &sent);
        }
    }

    /// Adds changes of packets that were named before the releases, which have to follow these.
    pub fn extend_released(&mut self, tickets: &dyn Tickets, ops: &[PacketOp]) {
        let releases = &self.releases;
        let is_released = |packet: u32| {
            !releases.is_empty()
                && tickets.of_packet(packet).is_some_and(|ticket| releases.iter().any(|it| it.covers(ticket)))
        };
        let left = |mut packet| {
            while is_released(packet) {
                packet = tickets.released_packet(packet)?;
            }
            Some(packet)
        };
        self.packets.extend(ops.iter().filter_map(|op| match *op {
            PacketOp::Add(packet) => left(packet).map(PacketOp::Add),
            PacketOp::Remove(packet) => left(packet).map(PacketOp::Remove),
        }));
    }
}

impl IndexedMachine<'_> {
    /// The id of the value of a ticket.
    pub fn ticket_to_id(&self, ticket: &Value) -> u32 {
        self.tickets.id(ticket.clone())
    }

    /// The kind of a holder, and its field with this role.
    fn field_of(&self, node: u32, role: FieldRole) -> Option<(u32, FieldId)> {
        Some((self.shape.kinds[node as usize], self.machine.program().kind_of(node).own_field(role)?))
    }

    /// No ticket of a wait has its value, which has no fields.
    fn ticket_of_process(&self, asker: u32, peer: u32) -> Ticket {
        Ticket { asker, peer, id: self.ticket_to_id(&Value::unit(0)) }
    }

    /// The state of a watcher after the crash of a caller.
    fn state_after_crash(&self, Ticket { asker, peer, .. }: Ticket, state: u32) -> u32 {
        let reaction = self.machine.react_to_release((asker, peer), None, self.state(peer, state));
        self.state_id(peer, reaction.unwrap_or_else(|_| unreachable!("a release runs no code of the user")))
    }

    fn ticket_of_reply(&self, peer: u32, reply: &Value) -> Ticket {
        Ticket { asker: reply.fields()[0].as_node(), peer, id: self.ticket_to_id(&reply.fields()[1]) }
    }
}

impl Tickets for IndexedMachine<'_> {
    fn numbers(&self) -> &dyn Numbers {
        self
    }

    fn threads(&self) -> &dyn Threads {
        self
    }

    fn of_packet(&self, packet: u32) -> Option<Ticket> {
        let (calls, packet) = (self.machine.program().calls.as_ref()?, self.packets.get(packet));
        let [src, dst, body] = [0, 1, 2].map(|field| &packet.fields()[field]);
        if let Some(ticket) = calls.ticket_of_handle(body) {
            return Some(Ticket {
                asker: dst.as_node(),
                peer: src.as_node(),
                id: self.ticket_to_id(&ticket),
            });
        }

        let Some(ticket) = calls.ticket(body) else {
            return calls
                .has_living_sender(&packet)
                .then(|| self.ticket_of_process(src.as_node(), dst.as_node()));
        };
        let id = self.ticket_to_id(ticket);
        let (asker, peer) = if calls.is_answer(body) { (dst, src) } else { (src, dst) };
        Some(Ticket { asker: asker.as_node(), peer: peer.as_node(), id })
    }

    fn released_packet(&self, packet: u32) -> Option<u32> {
        let (calls, packet) = (self.machine.program().calls.as_ref()?, self.packets.get(packet));
        let body = &packet.fields()[2];
        match calls.ticket(body) {
            None if calls.ticket_of_handle(body).is_some() => None,
            None => Some(self.packets.id(Calls::with_dead_sender(&packet))),
            Some(_) => (!calls.is_answer(body)).then(|| self.packets.id(calls.abandoned(&packet))),
        }
    }

    fn of_state(&self, node: u32, state: u32) -> Vec<Ticket> {
        let mut tickets = Vec::new();
        if let Some((kind, field)) = self.field_of(node, FieldRole::Replies) {
            let replies = self.states.field(kind, state, field);
            tickets.extend(replies.as_map().iter().map(|(_, reply)| self.ticket_of_reply(node, reply)));
        }

        if let Some((kind, field)) = self.field_of(node, FieldRole::Crashed) {
            let crashed = self.states.field(kind, state, field);
            let watched = self.machine.program().calls.iter().flat_map(|calls| &calls.watched);
            for &(caller, watcher) in watched {
                if watcher == node && caller != node && !crashed.as_set().contains(&Value::Node(caller)) {
                    tickets.push(self.ticket_of_process(caller, node));
                }
            }
        }
        tickets
    }

    fn released_state(&self, ticket: Ticket, state: u32) -> u32 {
        let is_of_wait = ticket != self.ticket_of_process(ticket.asker, ticket.peer);
        let Some((kind, field)) = self.field_of(ticket.peer, FieldRole::Replies).filter(|_| is_of_wait)
        else {
            return self.state_after_crash(ticket, state);
        };

        let mut replies = self.states.field(kind, state, field).as_map().to_vec();
        replies.retain(|(_, reply)| self.ticket_of_reply(ticket.peer, reply) != ticket);
        self.states.with_field(kind, state, field, Value::map(replies))
    }

    fn renamed(&self, renaming: &[u32], id: u32) -> u32 {
        super::renaming::renamed(renaming, &self.tickets.get(id)).map_or(id, |new| self.tickets.id(new))
    }
}
