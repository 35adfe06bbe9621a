//! What a firing does in a state of its node, for each sequence of values that its handler can choose.

use super::Expansion;
use super::cache::cached;
use super::listing::Listed;
use crate::indexed::{IndexedWorld, PacketOp};
use crate::machine::chooser::outcomes;
use crate::machine::event::{ExternalEffect, Reaction, external_effect, input_event};
use crate::{Effect, Event, Fault};
use std::sync::Arc;
use verdi_core::Value;

/// It is a fault if there are too many.
pub(super) type Outcomes = Result<Arc<[Outcome]>, Box<Fault>>;

#[derive(Default)]
pub(super) struct Outcome {
    /// The firing with the chosen values.
    pub(super) choice: u32,
    /// Whether no time may pass while it is enabled.
    pub(super) holds_time: bool,
    pub(super) outputs: bool,
    edits: Vec<Edit>,
    events: Vec<u32>,
    /// It happens after the edits, which may fault too.
    fault: Option<Box<Fault>>,
}

#[derive(Clone, Copy)]
enum Edit {
    State {
        node: u32,
        state: u32,
    },
    Packet(PacketOp),
    /// A position in the releases of the cache.
    Release(u32),
}

/// A node no longer waits for a peer; see [`verdi_core::Calls`].
#[derive(PartialEq, Eq, Hash)]
pub(super) struct Release {
    /// The node and the peer.
    pub(super) ends: (u32, u32),
    pub(super) ticket: Option<Value>,
}

impl Expansion<'_> {
    pub(super) fn outcomes(&mut self, firing: &Listed) -> Outcomes {
        let state = firing.script.event.as_ref().map_or(0, |(node, _)| self.world.nodes[*node as usize]);
        if let Some(known) = self.cache.outcomes.get(&(firing.id, state)) {
            return known.clone();
        }
        let found = self.find_outcomes(firing, state);
        let bytes = |it: &Outcome| (size_of::<Outcome>() + it.edits.capacity() * size_of::<Edit>()) as u64;
        self.cache.owned_bytes += found.iter().flat_map(|all| all.iter()).map(bytes).sum::<u64>();
        self.cache.outcomes.insert((firing.id, state), found.clone());
        found
    }

    fn find_outcomes(&mut self, firing: &Listed, state: u32) -> Outcomes {
        let (model, machine, script) = (self.model, self.model.machine, &firing.script);
        let without_event = |choice| Outcome {
            choice,
            edits: script.before.iter().copied().map(Edit::Packet).collect(),
            fault: script.result.clone().err().map(Box::new),
            ..Outcome::default()
        };
        let Some((node, event)) = &script.event else { return Ok([without_event(firing.choice_id)].into()) };
        let state = model.state(*node, state);
        let reactions = outcomes(|chooser| machine.react(*node, event, Arc::clone(&state), chooser))
            .ok_or_else(|| machine.chooses_too_much(&firing.choice))?;
        let found = reactions.into_iter().map(|(chosen, reaction)| {
            let mut outcome = without_event(model.choices.id(firing.choice.choosing(&chosen)));
            let pending = machine.as_pending(&firing.choice, &chosen, *node, event);
            outcome.holds_time = pending.is_some_and(|it| machine.holds_time(&it, &state));
            match reaction {
                Ok(reaction) => self.add_reaction(&mut outcome, (*node, event), reaction, &script.after),
                Err(fault) => outcome.fault = Some(Box::new(fault)),
            }
            outcome
        });
        Ok(found.collect())
    }

    /// Adds what an event does, and what its rule does `afterwards`.
    fn add_reaction(
        &mut self,
        outcome: &mut Outcome,
        (node, event): (u32, &Event),
        Reaction { state, effects, .. }: Reaction,
        afterwards: &[PacketOp],
    ) {
        let model = self.model;
        outcome.edits.push(Edit::State { node, state: model.state_id(node, state) });
        let mut events = Vec::from_iter(input_event(node, event));
        for effect in &effects {
            if let Effect::Release { peer, ticket } = effect {
                let release = Release { ends: (node, *peer), ticket: ticket.clone() };
                outcome.edits.push(Edit::Release(self.cache.releases.insert_full(release).0 as u32));
            }
            match external_effect(model.machine.program(), node, effect) {
                Some(ExternalEffect::Packet(packet)) => {
                    outcome.edits.push(Edit::Packet(PacketOp::Add(model.packets.id(packet))));
                }
                Some(ExternalEffect::Event(output)) => {
                    outcome.outputs = true;
                    events.push(output);
                }
                None => {}
            }
        }
        if model.shape.has_events {
            outcome.events = events.into_iter().map(|event| model.events.id(event)).collect();
        }
        let left = |packet: u32| {
            let left = model.machine.after_releases(node, &effects, Value::clone(&model.packets.get(packet)));
            left.map(|packet| model.packets.id(packet))
        };
        let ops = afterwards.iter().filter_map(|op| match *op {
            PacketOp::Add(packet) => left(packet).map(PacketOp::Add),
            PacketOp::Remove(packet) => left(packet).map(PacketOp::Remove),
        });
        outcome.edits.extend(ops.map(Edit::Packet));
    }

    /// The world after an outcome of a firing.
    pub(super) fn after(&mut self, firing: &Listed, outcome: &Outcome) -> Result<IndexedWorld, Fault> {
        let mut after = self.world.clone();
        after.vars = firing.script.vars.unwrap_or(after.vars);
        for edit in &outcome.edits {
            match *edit {
                Edit::State { node, state } => after.nodes[node as usize] = state,
                Edit::Packet(op) => self.move_packet(&mut after.packets, op),
                Edit::Release(release) => self.release(&mut after, release)?,
            }
        }
        match &outcome.fault {
            Some(fault) => Err(Fault::clone(fault)),
            None => Ok(self.end_step(firing, after, &outcome.events)),
        }
    }

    fn release(&mut self, world: &mut IndexedWorld, release: u32) -> Result<(), Fault> {
        if world.packets.iter().any(|packet| self.released(release, *packet) != Some(*packet)) {
            for packet in std::mem::take(&mut world.packets) {
                if let Some(left) = self.released(release, packet) {
                    self.move_packet(&mut world.packets, PacketOp::Add(left));
                }
            }
        }
        let (model, Release { ends, ticket }) = (self.model, &self.cache.releases[release as usize]);
        let (peer, state) = (ends.1, world.nodes[ends.1 as usize]);
        world.nodes[peer as usize] = cached(&mut self.cache.released_states, (release, state), || {
            let after = model.machine.after_release(*ends, ticket.as_ref(), &model.state(peer, state))?;
            Ok(after.map_or(state, |after| model.state_id(peer, after)))
        })?;
        Ok(())
    }

    /// What is left of a packet after a release.
    pub(super) fn released(&mut self, release: u32, packet: u32) -> Option<u32> {
        let (model, releases) = (self.model, &self.cache.releases);
        *self.cache.released_packets.entry((release, packet)).or_insert_with(|| {
            let (calls, it) = (model.machine.program().calls.as_ref()?, &releases[release as usize]);
            let left = calls.released(&model.packets.get(packet), it.ends, it.ticket.as_ref())?;
            Some(model.packets.id(left))
        })
    }
}
