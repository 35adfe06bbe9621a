//! Lists the first worlds as the product of the ways in which each node starts. A start handler reads only
//! its own node, so it need not run again for each choice of the other nodes.

use super::Machine;
use super::chooser::Chooser;
use super::draw::FIRINGS_MAX;
use super::event::{ExternalEffect, external_effect};
use crate::env::RuleEnv;
use crate::world::Interned;
use crate::{Choice, Effect, Event, NodeEvent, NodeState, World};
use std::sync::Arc;
use verdi_core::{RuleId, Value};

/// One way in which a node starts.
struct NodeStart {
    chosen: Vec<Value>,
    state: Interned<NodeState>,
    event: NodeEvent,
}

/// The firings of the start rule, in the order in which the machine lists them.
pub(crate) struct Starts<'m> {
    machine: &'m Machine,
    rule: RuleId,
    /// The world after the body of the rule, before any handler.
    base: World,
    /// The ways to start of each node that has a start event.
    nodes: Vec<Vec<NodeStart>>,
    pub(crate) count: usize,
}

impl<'m> Starts<'m> {
    /// `None` if the firings in a world that has not started are no product, or are too many.
    pub(crate) fn of(machine: &'m Machine, world: &World) -> Option<Self> {
        let program = machine.program();
        let rule = program.start?;
        // The offsets of clocks depend on each other.
        if program.clocks.as_ref().is_some_and(|clocks| clocks.skew > 0) {
            return None;
        }

        let mut base = world.clone();
        let mut chooser = Chooser::first();
        let mut env = RuleEnv::new(machine, &mut base, &mut chooser, false);
        machine.engine().call(program.network.rules[rule].body, &[], &mut env).ok()?;
        drop(env.finish());

        let mut nodes = Vec::new();
        let mut count = 1_usize;
        for node in (0..base.node_count()).filter(|node| machine.has_start_event(*node)) {
            let ways = node_starts(machine, &base, node)?;
            count = count.checked_mul(ways.len()).filter(|product| (1..FIRINGS_MAX).contains(product))?;
            nodes.push(ways);
        }
        Some(Self { machine, rule, base, nodes, count })
    }

    /// The firing at a position, its events, and the world after it.
    pub(crate) fn firing(&self, position: usize) -> (Choice, Vec<NodeEvent>, World) {
        let mut world = self.base.clone();
        let mut args = Vec::new();
        let mut ran = Vec::new();
        let mut stride = self.count;
        for ways in &self.nodes {
            stride /= ways.len();
            let NodeStart { chosen, state, event } = &ways[position / stride % ways.len()];
            args.extend_from_slice(chosen);
            ran.push(event.clone());

            world.nodes[event.node as usize].clone_from(state);
            for effect in &event.effects {
                match external_effect(self.machine.program(), event.node, effect) {
                    Some(ExternalEffect::Packet(packet)) => self.machine.put(&mut world, packet),
                    Some(ExternalEffect::Event(output)) => self.machine.append_to_history(&mut world, output),
                    None => {}
                }
            }
        }

        self.machine.notify_observers(&mut world, &ran, false);
        (Choice { rule: self.rule, args }, ran, world)
    }
}

/// The ways in which a node starts. `None` if one faults, which keeps later nodes from choosing, or has a
/// release, whose effect depends on the rest of the world.
fn node_starts(machine: &Machine, base: &World, node: u32) -> Option<Vec<NodeStart>> {
    let trials = machine.outcomes(|chooser| {
        chooser.is_trial = true;
        drop(machine.react(node, &Event::Start, Arc::clone(&base.nodes[node as usize].value), chooser));
    })?;

    let mut ways = Vec::new();
    for (chosen, ()) in trials {
        machine.budget().poll(ways.len());
        let mut world = base.clone();
        let event = machine.run_event(&mut world, node, Event::Start, &mut Chooser::new(&chosen)).ok()?;
        if event.effects.iter().any(|effect| matches!(effect, Effect::Release { .. })) {
            return None;
        }
        ways.push(NodeStart { chosen, state: world.nodes[node as usize].clone(), event });
    }
    Some(ways)
}
