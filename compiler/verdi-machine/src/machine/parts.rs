//! Worlds and steps piece by piece, for a search that keeps track of time by itself.

use super::Machine;
use super::chooser::{Chooser, Pick};
use crate::env::RuleEnv;
use crate::packets::Packets;
use crate::world::Interned;
use crate::{Choice, Fault, Milestone, NodeState, Step, World};
use std::cell::RefCell;
use std::sync::Arc;
use verdi_core::{ActsOn, TyId, Value};

/// All that a [`World`] consists of.
#[derive(Clone, Debug)]
pub struct WorldParts {
    /// The state of each node. One that a step has not written keeps its allocation.
    pub nodes: Vec<Arc<NodeState>>,
    /// See [`World::packets`].
    pub packets: Vec<Value>,
    /// The variables of the network.
    pub vars: Vec<Value>,
    /// See [`World::trace`].
    pub trace: Vec<Value>,
    /// The state of each observer, or the fault that ended it.
    pub observers: Vec<Result<Value, Fault>>,
    /// How many more firings each counter of the bounds allows.
    pub remaining: Vec<u32>,
}

/// What a step uses up, and time waits for once it is at its limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TimedSubject {
    /// The packet that it delivers.
    Packet(Value),
    /// The countdowns of a node that have this key: a timer, or the ticket of a wait.
    Countdown(u32, Value),
}

impl World {
    /// Its parts.
    pub fn parts(&self) -> WorldParts {
        WorldParts {
            nodes: self.nodes.iter().map(|node| Arc::clone(&node.value)).collect(),
            packets: Arc::unwrap_or_clone(self.packets.all()),
            vars: self.vars.value.to_vec(),
            trace: self.trace.value.to_vec(),
            observers: self.observers.value.to_vec(),
            remaining: self.remaining.to_vec(),
        }
    }
}

impl Machine {
    /// The world that consists of some parts.
    pub fn assemble(&self, parts: WorldParts) -> World {
        let interner = &self.tables.interner;
        let mut world = World {
            nodes: parts.nodes.into_iter().map(|state| interner.state(state)).collect(),
            packets: Packets::new(self.program().network.packets),
            vars: interner.vars(parts.vars),
            remaining: parts.remaining.into(),
            trace: Interned { id: 0, value: Arc::default() },
            observers: interner.observers(parts.observers),
        };

        for packet in parts.packets {
            self.put(&mut world, packet);
        }
        for event in parts.trace {
            self.append_to_history(&mut world, event);
        }
        world
    }

    /// The node of each counter in [`WorldParts::remaining`], unless all nodes share it. The counters of a
    /// bound are adjacent, in the order of their nodes.
    pub fn counter_nodes(&self) -> Vec<Option<u32>> {
        self.tables.bounds.nodes()
    }

    /// The counters that a firing decrements, as the positions of a bound and of its counter.
    pub fn counters_of(&self, firing: &Choice) -> Vec<(usize, usize)> {
        self.tables.bounds.counters(firing.rule, &firing.args).collect()
    }

    /// Takes the step of a firing in which `pick` answers each `choose`. Its choice includes the answers.
    pub fn step_picking(&self, world: &World, firing: &Choice, pick: Pick<'_>) -> Step<World> {
        let choice = RefCell::new(firing.clone());
        let pick_and_note = |ty: TyId, among: &[Value]| {
            pick(ty, among).inspect(|it| choice.borrow_mut().args.push(Choice::typed(ty, it.clone())))
        };

        let mut after = world.clone();
        let (moved, ran, result) =
            self.run_choosing(&mut after, firing, &mut Chooser::picking(&pick_and_note));
        Step { choice: choice.into_inner(), moved, ran, after: result.map(|()| after) }
    }

    /// The subject of a step from a world, if the step can keep time from passing.
    pub fn subject_of(&self, world: &World, step: &Step<World>) -> Option<TimedSubject> {
        let ran = step.ran.first()?;
        if let ActsOn::PacketDst(binder) = self.timed_subject(step.choice.rule)? {
            return Some(TimedSubject::Packet(step.choice.args[binder].clone()));
        }

        let chosen = &step.choice.args[step.choice.drawn(self.program()).len()..];
        if step.after.is_err() && self.keeps_waiting(ran.node, world.node(ran.node), &ran.event, chosen) {
            return None;
        }
        let key = self.as_pending(&step.choice, chosen, ran.node, &ran.event)?.key?;
        Some(TimedSubject::Countdown(ran.node, key))
    }

    /// Records the milestones of a tick or a slip, without letting time pass.
    pub fn record_time_step(&self, world: &World, firing: &Choice) {
        let mut world = world.clone();
        let mut chooser = Chooser::first();
        let mut env = RuleEnv::new(self, &mut world, &mut chooser, false);
        // The body is empty.
        _ = self.engine().call(self.program().network.rules[firing.rule].body, &firing.args, &mut env);
        self.record(Milestone::Tick);
    }

    /// A world in which time has just passed, after the monitors have seen it.
    pub fn observed(&self, world: &World) -> World {
        let mut world = world.clone();
        self.notify_observers(&mut world, &[], true);
        world
    }
}
