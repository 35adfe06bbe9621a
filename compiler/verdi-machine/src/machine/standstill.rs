//! A quick test for worlds in which time may have stopped for ever; see [`TimeFlow`].

use super::Machine;
use crate::{Choice, Fired, Model, TimeFlow, World};

/// The most worlds that the test goes through. It only has to be rare that this is too few.
const WORLDS_MAX: usize = 32;

impl Machine {
    /// The steps that time waits for in a world, whatever the bounds are.
    pub fn steps_at_limit(&self, world: &World) -> Vec<Choice> {
        self.urgent_steps(world, |steps| steps.collect())
    }

    /// Takes the steps that time waits for, and those that it then waits for, until it has less to wait for.
    pub(super) fn probe(&self, world: &World) -> TimeFlow {
        let first = self.steps_at_limit(world);
        if first.is_empty() {
            return TimeFlow::Passes;
        }
        if self.is_any_held_back(world, &first) {
            return TimeFlow::Horizon;
        }
        let pressure = self.pressure(world);
        let mut todo = vec![(world.clone(), first)];
        for _ in 0..WORLDS_MAX {
            let Some((before, steps)) = todo.pop() else { break };
            for step in steps {
                let Fired::World(after) = self.fire(&before, &step) else { return TimeFlow::Waits };
                if self.pressure(&after) < pressure {
                    return TimeFlow::Waits;
                }
                let next = self.steps_at_limit(&after);
                if next.is_empty() || self.is_any_held_back(&after, &next) {
                    return TimeFlow::Waits;
                }
                todo.push((after, next));
            }
        }
        TimeFlow::MayStop
    }

    fn is_any_held_back(&self, world: &World, steps: &[Choice]) -> bool {
        let mut counters = steps.iter().flat_map(|step| self.tables.bounds.counters(step.rule, &step.args));
        counters.any(|(_, counter)| world.remaining[counter] == 0)
    }

    /// The number of packets and countdowns that are at their limit, whether or not their steps are enabled.
    fn pressure(&self, world: &World) -> usize {
        let mut old = 0;
        world.packets.each(&mut |packet, _| old += usize::from(self.is_old(packet)));
        old + (0..world.node_count()).map(|node| self.at_limit(node, world.node(node)).count()).sum::<usize>()
    }
}
