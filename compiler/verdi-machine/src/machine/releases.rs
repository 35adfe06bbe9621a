//! What happens to packets and peers when a node stops waiting; see [`verdi_core::Calls`].

use super::Machine;
use super::chooser::Chooser;
use super::draw::draw;
use crate::packets::Packets;
use crate::{Choice, Effect, Event, Fault, World};
use std::sync::Arc;
use verdi_core::{NodeId, Value};

impl Machine {
    /// Turns the messages that stand for releases into these. A crash releases everything.
    pub(super) fn mark_releases(&self, event: &Event, effects: &mut Vec<Effect>) {
        let Some(calls) = &self.program().calls else { return };
        for effect in effects.iter_mut() {
            if let Effect::Send { to, body } = effect
                && body.tag() == calls.release
            {
                *effect = Effect::Release { peer: *to, ticket: body.fields()[0].fields().first().cloned() };
            }
        }
        if *event == Event::Crash {
            let peers = 0..self.program().nodes.len() as u32;
            effects.extend(peers.map(|peer| Effect::Release { peer, ticket: None }));
        }
    }

    /// What the releases among the effects of a node make of a packet that was in flight before them.
    pub fn after_releases(&self, node: u32, effects: &[Effect], packet: Value) -> Option<Value> {
        effects.iter().try_fold(packet, |packet, effect| match (&self.program().calls, effect) {
            (Some(calls), Effect::Release { peer, ticket }) => {
                calls.released(&packet, (node, *peer), ticket.as_ref())
            }
            _ => Some(packet),
        })
    }

    /// The ticket of an answer that arrives at once, if no other packet belongs to its wait.
    pub(crate) fn prompt_ticket<'p>(&self, packet: &'p Value) -> Option<&'p Value> {
        let calls = self.program().calls.as_ref()?;
        let kind = self.program().nodes[NodeId::from_u32(packet.fields()[0].as_node())].kind;
        let may_be_prompt = calls.prompt?.of_holders || !calls.holders.contains(&kind);
        calls.silent_ticket(&packet.fields()[2]).filter(|_| may_be_prompt)
    }

    /// The deliveries that come before all other steps; see [`verdi_core::reduce::with_prompt_answers`].
    pub(super) fn prompt_answers(&self, world: &World) -> Vec<Choice> {
        let program = self.program();
        let Some((calls, prompt)) = program.calls.as_ref().and_then(|it| Some((it, it.prompt?))) else {
            return Vec::new();
        };
        let packets = world.packets.distinct();
        let is_prompt = |packet: &Value| {
            let ends = (packet.fields()[1].as_node(), packet.fields()[0].as_node());
            self.prompt_ticket(packet).is_some_and(|ticket| {
                packets
                    .iter()
                    .all(|it| it == packet || calls.released(it, ends, Some(ticket)).as_ref() == Some(it))
            })
        };
        if !packets.iter().any(is_prompt) {
            return Vec::new();
        }
        let drawn =
            draw(&program.network.rules[prompt.deliver], &[], &|func, args| self.evaluate(world, func, args));
        let firings = drawn.enabled.into_iter().filter(|args| is_prompt(&args[0]));
        let variants =
            firings.filter_map(|args| self.variants(world, &Choice { rule: prompt.deliver, args }).ok());
        // A step that faults leads to no world in which the others could be taken.
        let mut choices: Vec<Choice> = variants
            .filter(|all| all.iter().all(|it| self.step(world, it).after.is_ok()))
            .flatten()
            .collect();
        choices.sort_unstable();
        choices
    }

    pub(super) fn release(
        &self,
        world: &mut World,
        ends: (u32, u32),
        ticket: Option<&Value>,
    ) -> Result<(), Fault> {
        let Some(calls) = &self.program().calls else { return Ok(()) };
        let before = world.packets.all();
        let after: Vec<Value> = before.iter().filter_map(|it| calls.released(it, ends, ticket)).collect();
        if after != *before {
            world.packets = Packets::new(self.program().network.packets);
            after.into_iter().for_each(|packet| self.put(world, packet));
        }
        let (asker, peer) = ends;
        if calls.holders.contains(&self.program().nodes[NodeId::from_u32(peer)].kind) {
            let ticket = ticket.map_or(Value::unit(0), |ticket| Value::data(1, vec![ticket.clone()]));
            let event = Event::Message { src: asker, body: Value::data(calls.release, vec![ticket]) };
            let slot = &mut world.nodes[peer as usize];
            let reaction = self.react(peer, &event, Arc::clone(&slot.value), &mut Chooser::default())?;
            *slot = self.tables.interner.state(reaction.state);
        }
        Ok(())
    }
}
