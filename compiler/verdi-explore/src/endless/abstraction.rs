//! From a world to the abstract worlds that stand for it.

use super::piles::Piles;
use super::serials::{Obstacle, Renumbering};
use super::symmetry::Representatives;
use verdi_machine::IndexedWorld;

pub(super) struct Abstraction<'a> {
    pub(super) piles: Piles,
    pub(super) serials: Renumbering<'a>,
    pub(super) symmetry: Representatives<'a>,
}

impl Abstraction<'_> {
    /// The abstract worlds for the result of a step.
    pub(super) fn apply(&mut self, mut world: IndexedWorld) -> Result<Vec<IndexedWorld>, Obstacle> {
        self.piles.cut(&mut world.packets);
        let mut worlds =
            if self.serials.families.is_empty() { vec![world] } else { self.serials.apply(&world)? };
        worlds.iter_mut().for_each(|world| self.symmetry.apply(world));
        Ok(worlds)
    }

    /// The worlds whose steps stand for those of all worlds that an abstract one stands for.
    pub(super) fn instances(&self, world: &IndexedWorld) -> Vec<IndexedWorld> {
        if !self.piles.are_in(&world.packets) {
            return vec![world.clone()];
        }

        let larger = IndexedWorld { packets: self.piles.enlarged(&world.packets), ..world.clone() };
        if self.piles.covers() { vec![larger] } else { vec![world.clone(), larger] }
    }
}
