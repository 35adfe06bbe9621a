//! A search of abstract worlds with one precision.

use super::abstraction::Abstraction;
use super::piles::Piles;
use super::runs::real_run;
use super::serials::{Families, Obstacle, Renumbering};
use super::steps::Stepper;
use super::store::Store;
use super::symmetry::Representatives;
use super::{Context, time};
use crate::cache::Tally;
use crate::{Run, Stats};
use verdi_machine::{IndexedModel, IndexedWorld, TimeFlow};

/// So many comparisons of worlds take as long as a step.
const COMPARISONS_PER_STEP: u64 = 32;

/// What a search keeps of worlds.
#[derive(Clone)]
pub(super) struct Precision {
    pub(super) piles: Piles,
    /// See [`Store`].
    pub(super) patience: usize,
    pub(super) families: Families,
}

pub(super) struct AbstractSearch<'a> {
    stepper: Stepper<'a>,
    pub(super) abstraction: Abstraction<'a>,
    pub(super) store: Store<'a>,
    /// Its findings are those in the world that was expanded last.
    pub(super) tally: Tally,
    pub(super) has_piles: bool,
}

impl<'a> AbstractSearch<'a> {
    /// `None` if there is no initial world.
    pub(super) fn new(
        model: &'a dyn IndexedModel,
        context: Context<'a>,
        precision: Precision,
    ) -> Option<Self> {
        let Precision { piles, patience, families } = precision;
        let abstraction = Abstraction {
            piles,
            serials: Renumbering::new(model, &context.analysis.serials, families),
            symmetry: Representatives::new(model, context.groups),
        };
        Some(Self {
            stepper: Stepper::new(model)?,
            abstraction,
            store: Store::new(model.shape(), piles, patience),
            tally: Tally::new(model.shape()),
            has_piles: false,
        })
    }

    /// Checks and expands one world, and returns its id. `None` if the search is complete.
    pub(super) fn advance(&mut self) -> Result<Option<u32>, Obstacle> {
        if self.store.len() == 0 {
            self.add(self.stepper.initial.clone(), None)?;
        }
        let Some(id) = self.store.pop() else { return Ok(None) };
        let world = self.store.world(id);
        self.has_piles = self.has_piles || self.abstraction.piles.are_in(&world.packets);

        self.tally.forget_findings();
        self.stepper.check(&world, &mut self.tally);
        let mut flow = TimeFlow::Passes;
        for instance in self.abstraction.instances(&world) {
            let successors = self.stepper.expand(&instance, &mut self.tally);
            flow = successors.time;
            for (_, after) in successors.worlds {
                if !self.store.is_covered(id) {
                    self.tally.transitions += 1;
                    self.add(after, Some(id))?;
                }
            }
        }

        if flow == TimeFlow::MayStop && !self.tally.time_may_stop {
            self.tally.time_may_stop = time::may_stop(&mut self.stepper, &mut self.abstraction, &world);
        }
        Ok(Some(id))
    }

    fn add(&mut self, world: IndexedWorld, parent: Option<u32>) -> Result<(), Obstacle> {
        let is_renumbered = !self.abstraction.serials.families.is_empty();
        for world in self.abstraction.apply(world)? {
            self.stepper.work += if is_renumbered { 1 + world.packets.len() as u64 } else { 0 };
            self.store.insert(&world, parent);
        }
        Ok(())
    }

    /// A real run for a finding in an abstract world.
    pub(super) fn run_to(&mut self, id: u32, property: usize) -> Option<Run> {
        real_run(&mut self.stepper, &mut self.abstraction, &self.store.path(id), property)
    }

    /// What it has cost so far, in steps.
    pub(super) fn work(&self) -> u64 {
        self.stepper.work * (1 + self.abstraction.symmetry.cost())
            + self.store.comparisons / COMPARISONS_PER_STEP
    }

    pub(super) fn stats(&self) -> Stats {
        let caches =
            self.stepper.bytes() + self.abstraction.serials.bytes() + self.abstraction.symmetry.bytes();
        Stats {
            distinct: self.store.len().into(),
            transitions: self.tally.transitions,
            levels: self.store.levels,
            queue: self.store.queued(),
            bytes: self.store.bytes + caches,
            is_abstract: true,
            ..Stats::default()
        }
    }
}
