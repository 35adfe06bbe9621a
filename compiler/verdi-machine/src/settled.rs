//! Whether one world is settled, decided on values. The search for all such worlds is in `verdi-explore`.

use crate::{Fault, Fired, Machine, Model, StepClass, TimeFlow, World};
use rustc_hash::FxHashMap;
use std::sync::Arc;
use verdi_core::UNDECIDED;

/// The most worlds that are searched to tell whether one is settled.
const WORLDS_MAX: usize = 50_000;

/// A world on the path of the depth-first search. Worlds are numbered in the order of their visits.
struct Visit {
    number: usize,
    /// The lowest number that is known to be reachable from the world.
    lowest: usize,
    successors: Vec<World>,
}

/// Why the worlds after some own step are unknown.
enum Obstacle {
    /// A limit of the check, or a runtime error.
    Horizon,
    ForgottenInstant,
}

impl From<Fault> for Obstacle {
    fn from(fault: Fault) -> Self {
        if fault.detail == UNDECIDED { Self::ForgottenInstant } else { Self::Horizon }
    }
}

impl Machine {
    /// Whether, wherever [own steps](StepClass::Own) lead from a world, own steps can lead back. `None` if
    /// that depends on too many worlds, or on an instant that was forgotten.
    ///
    /// This is Tarjan's algorithm, up to the first component that it completes.
    pub fn is_settled(&self, world: &World) -> Option<bool> {
        let mut numbers = FxHashMap::default();
        let mut path = vec![Visit { number: 0, lowest: 0, successors: vec![world.clone()] }];

        while let Some(visit) = path.last_mut() {
            let Some(next) = visit.successors.pop() else {
                let Visit { number, lowest, .. } = path.pop()?;
                if lowest == number {
                    return Some(number == 0);
                }
                let parent = path.last_mut()?;
                parent.lowest = parent.lowest.min(lowest);
                continue;
            };

            let number = numbers.len();
            let known = *numbers.entry(self.key(&next)).or_insert(number);
            if known < number {
                visit.lowest = visit.lowest.min(known);
            } else if number == WORLDS_MAX {
                break;
            } else {
                self.budget().poll(number);
                let successors = match self.after_own_steps(&next) {
                    Ok(successors) => successors,
                    Err(Obstacle::Horizon) => return Some(false),
                    Err(Obstacle::ForgottenInstant) => break,
                };
                path.push(Visit { number, lowest: number, successors });
            }
        }
        None
    }

    /// Whether a world is settled because no own step changes it. This needs no [keys](Model::key).
    pub fn is_quiescent(&self, world: &World) -> bool {
        let is_same =
            |after: &World| after.has_same_system_state(world) && after.remaining == world.remaining;
        self.after_own_steps(world).is_ok_and(|successors| successors.iter().all(is_same))
    }

    fn after_own_steps(&self, world: &World) -> Result<Vec<World>, Obstacle> {
        let mut allowed = self.choices(world);
        if let Some((_, fault)) = allowed.faults.pop() {
            return Err(fault.into());
        }
        let is_expandable = self.expandable(world)?;

        let mut unbounded = world.clone();
        Arc::make_mut(&mut unbounded.remaining).fill(1);
        let mut own = self.choices(&unbounded).enabled;
        own.retain(|choice| choice.class(self.program()) == StepClass::Own);
        let allowed = allowed.enabled.iter().filter(|choice| choice.class(self.program()) == StepClass::Own);
        if allowed.count() < own.len() || self.time_flow(world) == TimeFlow::Horizon {
            return Err(Obstacle::Horizon);
        }

        let after = own.iter().map(|choice| match self.fire(world, choice) {
            Fired::World(after) if is_expandable => Ok(after),
            Fired::World(_) | Fired::TooManyPackets => Err(Obstacle::Horizon),
            Fired::Fault(fault) => Err(fault.into()),
        });
        after.collect()
    }
}
