//! Replay of recorded choices.

use crate::{Choice, Fault, Machine, Model, Step, World};

/// The first choice of a run that has no successor.
#[derive(Clone, Debug)]
pub struct NotEnabled {
    /// The position of the choice in the run; 0 also if there is no initial world.
    pub at: usize,
    /// The reason.
    pub why: Refusal,
    /// The steps before it.
    pub before: Vec<Step<World>>,
}

/// The reason why a choice has no successor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// There is no initial world.
    NoInitialWorld(Fault),
    /// The rule does not draw these values, or its guard does not hold.
    Disabled,
    /// Only these bounds hold it back, given by their positions in `Program::bounds`.
    HeldBack(Vec<usize>),
    /// The successor would exceed the bound on packets.
    TooManyPackets,
    /// The step faulted.
    Faulted(Fault),
}

impl Machine {
    /// Replays a run from the initial world. Returns a step for each choice.
    ///
    /// # Errors
    /// The first choice that has no successor.
    pub fn replay(&self, run: &[Choice]) -> Result<Vec<Step<World>>, NotEnabled> {
        let mut before = Vec::new();
        let mut world = match self.initial() {
            Ok(world) => world,
            Err(fault) => return Err(NotEnabled { at: 0, why: Refusal::NoInitialWorld(fault), before }),
        };
        for (at, choice) in run.iter().enumerate() {
            match self.try_step(&world, choice) {
                Ok((step, after)) => {
                    before.push(step);
                    world = after;
                }
                Err(why) => return Err(NotEnabled { at, why, before }),
            }
        }
        Ok(before)
    }

    /// Takes a step if it is enabled and within all bounds. Also returns the successor.
    ///
    /// # Errors
    /// The reason why the step is not possible.
    pub fn try_step(&self, world: &World, choice: &Choice) -> Result<(Step<World>, World), Refusal> {
        if !self.is_enabled(world, choice) {
            return Err(self.refusal(world, choice));
        }
        let step = self.step(world, choice);
        let after = step.after.clone().map_err(Refusal::Faulted)?;
        if self.has_too_many_packets(choice, &after) {
            return Err(Refusal::TooManyPackets);
        }
        Ok((step, after))
    }

    fn refusal(&self, world: &World, choice: &Choice) -> Refusal {
        if !self.is_enabled(&without_bounds(world), choice) {
            return Refusal::Disabled;
        }

        let firings = choice.tick_count(self.program()).max(1);
        let counters = self.tables.bounds.counters(choice.rule, &choice.args);
        let exhausted = counters.filter(|(_, counter)| u64::from(world.remaining[*counter]) < firings);
        Refusal::HeldBack(exhausted.map(|(bound, _)| bound).collect())
    }

    /// The steps that bounds hold back in a world, each with the position of such a bound.
    pub fn held_back_steps(&self, world: &World) -> Vec<(Choice, usize)> {
        let mut found = Vec::new();
        for choice in self.choices(&without_bounds(world)).enabled {
            let counters = self.tables.bounds.counters(choice.rule, &choice.args);
            let used_up = counters.filter(|(_, counter)| world.remaining[*counter] == 0);
            found.extend(used_up.map(|(bound, _)| (choice.clone(), bound)));
        }
        found
    }
}

/// A copy of a world in which no bound holds a step back.
fn without_bounds(world: &World) -> World {
    World { remaining: world.remaining.iter().map(|_| u32::MAX).collect(), ..world.clone() }
}
