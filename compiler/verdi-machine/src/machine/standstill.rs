//! A quick test for worlds in which time may have stopped forever; see [`Model::may_stand_still`].

use super::Machine;
use crate::{Choice, Fired, Model, TimeFlow, World};

/// The longest run that the test takes. It only has to be rare that this is too short.
const STEPS_MAX: usize = 32;

impl Machine {
    /// The steps that time waits for in a world, whatever the bounds are.
    pub fn steps_at_limit(&self, world: &World) -> Vec<Choice> {
        self.urgent_steps(world, |steps| steps.collect())
    }

    /// Whether time can pass in a world.
    pub(crate) fn time_flow(&self, world: &World) -> TimeFlow {
        if self.tables.time.is_none() || !self.has_started(world) || !self.is_time_held(world) {
            return TimeFlow::Passes;
        }
        let is_bounded =
            self.bounds_urgent_steps() && self.is_any_held_back(world, &self.steps_at_limit(world));
        if is_bounded { TimeFlow::Horizon } else { TimeFlow::MayStop }
    }

    /// Whether a bound may forbid a step that time waits for.
    pub(crate) fn bounds_urgent_steps(&self) -> bool {
        self.program().bounds.iter().any(|bound| self.timed_subject(bound.rule).is_some())
    }

    /// Whether time has less to wait for after one of the steps that it waits for, or after a few in a row.
    /// A step that faults or exceeds a limit of the check counts as such.
    pub(super) fn finds_relief(&self, world: &World) -> bool {
        let pressure = self.pressure(world);
        let unrelieved = |world: &World, step: &Choice| match self.fire(world, step) {
            Fired::World(after) => Some(after).filter(|after| self.pressure(after) >= pressure),
            Fired::TooManyPackets | Fired::Fault(_) => None,
        };
        let all: Option<Vec<World>> =
            self.steps_at_limit(world).iter().map(|it| unrelieved(world, it)).collect();
        let mut next = all.and_then(|all| all.into_iter().next());
        for _ in 0..STEPS_MAX {
            let Some(world) = next else { return true };
            let step = self.urgent_steps(&world, |steps| steps.next());
            let step = step.filter(|step| !self.is_any_held_back(&world, std::slice::from_ref(step)));
            next = step.and_then(|step| unrelieved(&world, &step));
        }
        false
    }

    fn is_any_held_back(&self, world: &World, steps: &[Choice]) -> bool {
        let mut counters = steps.iter().flat_map(|step| self.tables.bounds.counters(step.rule, &step.args));
        counters.any(|(_, counter)| world.remaining[counter] == 0)
    }

    /// The number of packets and countdowns that are at their limit, whether or not their steps are enabled.
    pub(crate) fn pressure(&self, world: &World) -> usize {
        let mut old = 0;
        world.packets.each(&mut |packet, _| old += usize::from(self.is_old(packet)));
        old + (0..world.node_count()).map(|node| self.at_limit(node, world.node(node)).count()).sum::<usize>()
    }
}
