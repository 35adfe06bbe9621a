//! Turns a run through renumbered worlds into a run of the model.

use super::Renumberer;
use crate::{Choice, Fault, Fired, IndexedMachine, IndexedWorld, Model, World};

impl IndexedMachine<'_> {
    /// Takes the steps in both. For each, the real world has one that leads to the same world but for its numbers.
    /// `None` if it has not.
    pub(super) fn follow(&self, steps: &[Vec<Choice>], groups: &[Option<u32>]) -> Option<Vec<Choice>> {
        let Ok(first) = self.machine.initial() else { return Some(Vec::new()) };
        let (mut real, mut renumbered, mut run) = (first.clone(), first, Vec::new());
        // Without groups, all worlds that differ only in their numbers become equal.
        let (mut of_search, mut by_names) = (Renumberer::new(groups.to_vec()), Renumberer::default());
        for list in steps {
            for choice in list {
                let mut result = |world: &World, choice: &Choice| -> Option<Result<IndexedWorld, Fault>> {
                    match self.machine.fire(world, choice) {
                        Fired::World(after) => Some(Ok(self.renumbered(&mut by_names, &after))),
                        Fired::Fault(fault) => Some(Err(fault)),
                        Fired::TooManyPackets => None,
                    }
                };
                let own = if self.machine.key(&real) == self.machine.key(&renumbered) {
                    choice.clone()
                } else {
                    let wanted = result(&renumbered, choice);
                    let mut enabled = self.machine.choices_of(&real, [choice.rule].into_iter()).enabled;
                    enabled.sort_by_key(|it| it != choice);
                    enabled.into_iter().find(|it| result(&real, it) == wanted)?
                };
                for (world, choice) in [(&mut real, &own), (&mut renumbered, choice)] {
                    if let Fired::World(after) = self.machine.fire(world, choice) {
                        *world = after;
                    }
                }
                run.push(own);
            }
            renumbered = self.ids_to_world(&self.renumbered(&mut of_search, &renumbered));
        }
        Some(run)
    }

    fn renumbered(&self, renumberer: &mut Renumberer, world: &World) -> IndexedWorld {
        let mut world = self.world_to_ids(world);
        renumberer.renumber(self, &mut world.nodes, &mut world.packets);
        world
    }
}
