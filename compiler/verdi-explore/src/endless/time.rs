//! Whether time goes on in all worlds that an abstract one stands for.
//!
//! If time stops forever, it does so in a world whose *pressure* no run lowers; see
//! [`verdi_machine::Model::may_stand_still`]. An abstract run may be one that no real world has. So a step
//! counts here only if each of its abstract outcomes lowers the pressure, lets time pass, or has such a step
//! again.

use super::abstraction::Abstraction;
use super::steps::{Stepper, Successors};
use verdi_machine::{IndexedWorld, TimeFlow};

/// The most worlds that are tried for one question.
const WORLDS_MAX: u32 = 256;

/// Whether time may stop forever in a world for which no single step shows that it does not.
pub(super) fn may_stop<'a>(
    stepper: &mut Stepper<'a>,
    abstraction: &mut Abstraction<'a>,
    world: &IndexedWorld,
) -> bool {
    // Where worlds cover each other, time waits for no packet. Smaller bounds only end runs at a horizon.
    let depends_on_piles = !abstraction.piles.covers() && abstraction.piles.are_in(&world.packets);
    if !depends_on_piles && !abstraction.serials.is_approximate() {
        return stepper.model.may_stand_still(world);
    }
    !Relief { stepper, abstraction, path: Vec::new(), worlds_left: WORLDS_MAX }.is_certain(world, 0)
}

struct Relief<'s, 'a> {
    stepper: &'s mut Stepper<'a>,
    abstraction: &'s mut Abstraction<'a>,
    path: Vec<IndexedWorld>,
    worlds_left: u32,
}

impl Relief<'_, '_> {
    /// Whether time can certainly pass, or the pressure fall by more than `excess`.
    fn is_certain(&mut self, world: &IndexedWorld, excess: usize) -> bool {
        if self.worlds_left == 0 || self.path.contains(world) {
            return false;
        }
        self.worlds_left -= 1;

        let instances = self.abstraction.instances(world);
        let steps: Vec<Successors> = instances.iter().map(|it| self.stepper.successors(it)).collect();
        if matches!(steps[0].time, TimeFlow::Passes | TimeFlow::Horizon) {
            return true;
        }

        // The rules of timers and waits come last, and their steps are the likeliest to help.
        let model = self.stepper.model;
        let choices = steps[0].worlds.iter().rev().map(|(choice, _)| *choice);
        self.path.push(world.clone());
        let is_certain = choices.filter(|choice| model.is_at_limit(world, *choice)).any(|choice| {
            instances.iter().zip(&steps).all(|(before, steps)| {
                let step = steps.worlds.iter().find(|(its_choice, _)| *its_choice == choice);
                step.is_some_and(|(_, after)| self.follows(before, after, excess))
            })
        });
        self.path.pop();
        is_certain
    }

    /// Whether relief is certain after a step.
    fn follows(&mut self, before: &IndexedWorld, after: &IndexedWorld, excess: usize) -> bool {
        let model = self.stepper.model.inspection();
        let Some(excess) = (excess + model.pressure(after)).checked_sub(model.pressure(before)) else {
            return true;
        };
        let outcomes = self.abstraction.apply(after.clone());
        outcomes.is_ok_and(|outcomes| outcomes.iter().all(|world| self.is_certain(world, excess)))
    }
}
