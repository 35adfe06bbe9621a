//! Whether a world is a deadlock: nothing can change, even if all timers are due.
//!
//! Where a handler waits, an input is no change if it is ignored or only starts another handler that cannot
//! go on, even if a bound holds it back.

use super::family::{Rule, System};
use super::steps::{Fate, Step};
use super::world::World;

/// How many inputs the judge looks ahead. A search may rely on one being enough.
const INPUTS_MAX: usize = 2;

/// The two ends of what the book leaves open.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reading {
    /// It is a change if something ages, if an input sends a message or a request that is taken, or if it
    /// exceeds `bound packets`.
    Strict,
    /// None of this is a change, as long as nothing follows from it.
    Generous,
}

pub(super) fn is_deadlock(system: &System, world: &World, reading: Reading) -> bool {
    Question { system, reading }.is_frozen(world, INPUTS_MAX)
}

/// Whether nothing changes in a world if no timer becomes due. Where time stops, none does.
pub(super) fn is_halted(system: &System, world: &World) -> bool {
    let question = Question { system, reading: Reading::Generous };
    let before = question.with_timers_due(world);
    world.steps(system).iter().all(|step| question.is_no_change(&before, step, 0))
}

struct Question<'a> {
    system: &'a System,
    reading: Reading,
}

impl Question<'_> {
    /// Whether nothing changes in a world, nor after so many inputs that only start handlers.
    fn is_frozen(&self, world: &World, inputs: usize) -> bool {
        let world = self.with_timers_due(world);
        if !world.steps(self.system).iter().all(|step| self.is_no_change(&world, step, inputs)) {
            return false;
        }
        if self.system.clocks.is_none() {
            return true;
        }
        let later = world.after_tick(self.system);
        self.is_same(&world, &later) || (self.reading == Reading::Generous && self.is_frozen(&later, inputs))
    }

    fn is_no_change(&self, world: &World, step: &Step, inputs: usize) -> bool {
        match (step.rule, step.fate) {
            // The timers that are due may hold time, so `is_frozen` tries the tick itself.
            (Rule::Tick, _) => true,
            (Rule::Input, _) if !world.waits.is_empty() => {
                self.is_same(world, &step.after)
                    || (self.only_starts_handler(world, step)
                        && (inputs == 0 || self.is_frozen(&step.after, inputs - 1)))
            }
            (Rule::Deliver, Fate::Possible) if inputs < INPUTS_MAX && self.only_adds_wait(world, step) => {
                self.is_frozen(&step.after, inputs)
            }
            // Losing or copying a request that is not taken helps only what is queued behind it.
            (Rule::Drop | Rule::Duplicate, Fate::HeldBack) => !self.system.network.is_fifo,
            (_, Fate::HeldBack | Fate::Outside) => false,
            (_, Fate::Possible) => self.is_same(world, &step.after),
        }
    }

    /// Whether the request of a handler that an input has started only starts another one.
    fn only_adds_wait(&self, world: &World, delivery: &Step) -> bool {
        self.reading == Reading::Generous
            && delivery.after.waits.len() > world.waits.len()
            && self.with_timers_due(&delivery.after).nodes == world.nodes
    }

    fn only_starts_handler(&self, world: &World, input: &Step) -> bool {
        let waits_before_it_sends = input.after.waits.iter().any(|wait| wait.number == world.next);
        self.with_timers_due(&input.after).nodes == world.nodes
            && (self.reading == Reading::Generous || (waits_before_it_sends && input.fate != Fate::Outside))
    }

    /// Whether `after` differs from a world whose timers are due only in countdowns and in the bounds.
    fn is_same(&self, world: &World, after: &World) -> bool {
        let after = World { used: world.used.clone(), ..self.with_timers_due(after) };
        after == *world
    }

    fn with_timers_due(&self, world: &World) -> World {
        let due = world.now - self.system.late().unwrap_or(0);
        let mut world = world.clone();
        for timer in world.nodes.iter_mut().flat_map(|node| node.timers.iter_mut().flatten()) {
            *timer = due;
        }
        world.normalized(self.system)
    }
}
