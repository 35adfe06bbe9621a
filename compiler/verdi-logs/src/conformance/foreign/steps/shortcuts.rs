//! The runs that the search skips under the [networks of the library](crate::conformance::networks).
//!
//! Under any other network, the *plain search* tries the next line of each stream and each hidden step,
//! including losses and copies. It only asks a rule which event a firing has. The tests compare the two.
//!
//! - No loss is tried, because a packet in flight prevents no step.
//! - No copy is made; see [`delivered`](super::super::delivered).
//! - A hidden step is left out if it only uses up a packet.
//! - A closed line need not wait for the lines of other streams.

use super::super::spool::MappedLine;
use super::super::state::{Bytes, State, Successor, digest};
use super::Stepper;
use crate::conformance::invariants;
use crate::conformance::networks::{self, LibraryNetwork};
use std::hash::Hash;
use verdi_core::{PacketStore, Program, Value};
use verdi_driver::session::Session;
use verdi_hir::hir::{Hole, LogRole, Pattern, PatternKind, Ty};
use verdi_machine::{Choice, Effect, Event, LoggedEvent, NodeEvent, World};

/// The network of a program, if the shortcuts hold for it.
pub(super) fn network(session: &Session, program: &Program) -> Option<LibraryNetwork> {
    networks::of_library(session, program)
        .filter(|_| program.ordered.is_none() && !invariants::read_packets(program))
}

impl Stepper<'_> {
    /// The step that copies a packet, if the network can, and leaves that to the shortcut. It asks the guard,
    /// which excludes the statements of transactions, and the bounds, which are all 0.
    pub(in super::super) fn copying(&self, world: &World, packet: &Value) -> Option<Choice> {
        let firing = Choice { rule: self.shortcuts?.copy?, args: vec![packet.clone()] };
        let guard = self.program().network.rules[firing.rule].guard;
        let holds = |guard| self.machine.evaluate(world, guard, &firing.args).is_ok_and(|it| it.as_bool());
        (guard.is_none_or(holds) && self.machine.counters_of(&firing).is_empty()).then_some(firing)
    }

    /// Lets the packet of an event arrive again later.
    pub(super) fn keep_delivered(&self, ran: &NodeEvent, state: &mut State) {
        if let (Some(LibraryNetwork { copy: Some(_), .. }), Event::Message { src, body }) =
            (self.shortcuts, &ran.event)
        {
            let packet = LoggedEvent::packet(*src, ran.node, body.clone());
            if self.copying(&state.world, &packet).is_some() {
                state.delivered.add(packet, state.steps);
            }
        }
        state.delivered.release(self.machine, ran);
    }

    /// A state with a copy of a packet that was delivered before. `None` if one is in flight anyway.
    pub(super) fn with_copy(&self, state: &State, packet: &Value) -> Option<Successor> {
        let copied_before = state.delivered.step_of(packet).filter(|_| state.world.copies(packet) == 0)?;
        let mut from = Successor { copied_before: Some(copied_before), ..Successor::at(state.clone()) };
        self.machine.add_packet(&mut from.state.world, packet.clone());
        Some(from)
    }

    /// What tells a state from the others at the same lines. The history counts only `with_history`.
    pub(in super::super) fn fingerprint(
        &self,
        state: &State,
        positions: &[usize],
        with_history: bool,
    ) -> u128 {
        let world = &state.world;
        let hasher = &mut Bytes::default();
        state.hash_into(hasher);
        positions.hash(hasher);
        if with_history || self.shortcuts.is_none() {
            world.trace().hash(hasher);
        }

        if self.program().network.packets == PacketStore::Fifo {
            world.packets().hash(hasher);
            return hasher.digest();
        }

        // A packet that can be copied counts once, whether it is in flight or has been delivered.
        let mut sent = state.delivered.fingerprint;
        for packet in world.distinct_packets().iter().filter(|it| state.delivered.step_of(it).is_none()) {
            match self.copying(world, packet) {
                Some(_) => sent ^= digest(packet),
                None => (packet, world.copies(packet)).hash(hasher),
            }
        }
        sent.hash(hasher);
        hasher.digest()
    }

    /// Whether all that can follow a hidden step can also happen without it.
    pub(super) fn is_idle(&self, before: &State, after: &State, ran: &[NodeEvent]) -> bool {
        let [NodeEvent { node, effects, .. }] = ran else { return false };
        let [old, new] = [before, after].map(|state| &state.world);
        let adds_nothing = |effect: &Effect| match effect {
            Effect::Send { to, body } => {
                let packet = LoggedEvent::packet(*node, *to, body.clone());
                before.delivered.step_of(&packet).is_some()
                    || old.copies(&packet) > 0 && self.copying(old, &packet).is_some()
            }
            Effect::Release { .. } => false,
            Effect::Output { .. } | Effect::StartTimer(_) | Effect::StopTimer(_) => true,
        };

        let [old_last, new_last] = [before, after].map(|state| &state.last[*node as usize]);
        self.shortcuts.is_some()
            && self.program().network.packets != PacketStore::Fifo
            && old.node(*node) == new.node(*node)
            && old.vars() == new.vars()
            && old.observers().eq(new.observers())
            && old.trace().len() == new.trace().len()
            && new_last.unreported.is_empty()
            && new_last.open_requests == old_last.open_requests
            && effects.iter().all(adds_nothing)
    }

    /// The writer of a line, if the line leaves open neither that nor which message it receives.
    ///
    /// Steps of different nodes commute unless one receives what the other sends, and a closed line that can
    /// be taken has found what it receives. So it need not wait, unless its node has lines in another stream
    /// or another line could enable a hidden step that has to come first.
    pub(in super::super) fn writer_if_closed(&self, state: &State, line: &MappedLine<'_>) -> Option<u32> {
        let mut writers = self.writers(state, line);
        let (reading, node) = writers.next().filter(|_| writers.next().is_none())?;
        // All nodes share the generated names.
        if reading.evidence().flat_map(|it| &it.captures).any(|it| matches!(it.hole, Hole::Generated(..))) {
            return None;
        }
        let Some(step) = reading.step.as_ref().filter(|_| reading.is_receipt()) else { return Some(node) };

        // A number may be only the size of a collection.
        let is_told = |pattern: &Pattern| match pattern.kind {
            PatternKind::Bind(local) => {
                step.captures.iter().any(|it| it.hole == Hole::Variable(local))
                    && !matches!(pattern.ty, Ty::List(_) | Ty::Set(_) | Ty::Map(..))
            }
            PatternKind::Int(_) | PatternKind::Bool(_) | PatternKind::Str(_) => true,
            _ => false,
        };
        let is_closed = step.rule.role == LogRole::Message
            && step.captures.iter().any(|it| it.hole == Hole::Sender)
            && step.rule.source.fields.iter().all(is_told);
        is_closed.then_some(node)
    }
}
