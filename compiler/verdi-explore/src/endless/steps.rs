//! Checks single worlds and lists their steps.

use crate::cache::{Finding, IndexedView, PredicateCache, Tally};
use crate::{FaultSite, Run, Sampler, StepOutcome};
use verdi_machine::{Fault, IndexedModel, IndexedWorld, TimeFlow};

/// The steps of a world.
#[derive(Default)]
pub(super) struct Successors {
    /// Each with its choice.
    pub(super) worlds: Vec<(u32, IndexedWorld)>,
    pub(super) time: TimeFlow,
}

pub(super) struct Stepper<'a> {
    pub(super) model: &'a dyn IndexedModel,
    pub(super) initial: IndexedWorld,
    sampler: Sampler<'a>,
    predicates: PredicateCache,
    /// The number of worlds and steps so far.
    pub(super) work: u64,
}

impl<'a> Stepper<'a> {
    /// `None` if there is no initial world.
    pub(super) fn new(model: &'a dyn IndexedModel) -> Option<Self> {
        let sampler = Sampler::new(model).ok()?;
        let predicates = PredicateCache::new(model.shape());
        Some(Self { model, initial: sampler.world().clone(), sampler, predicates, work: 0 })
    }

    /// Adds to a tally what the properties say of a world.
    pub(super) fn check(&mut self, world: &IndexedWorld, tally: &mut Tally) {
        let kinds = &self.model.shape().properties;
        let view = IndexedView(world);
        self.predicates.check_world(self.model, &view, 0, kinds, |_| false, tally);

        if self.predicates.expandable(self.model, &view) == Ok(true)
            && self.predicates.is_dead(self.model, &view)
        {
            tally.deadlock(kinds, &Finding { world: 0, choice: None, fault: None });
        }
    }

    /// The steps of a world. Their faults, and the limits that forbid others, are added to a tally.
    pub(super) fn expand(&mut self, world: &IndexedWorld, tally: &mut Tally) -> Successors {
        let shape = self.model.shape();
        let add_fault = |tally: &mut Tally, choice: Option<u32>, fault: Fault, site: FaultSite| {
            tally.fault(&shape.properties, &Finding { world: 0, choice, fault: Some((fault, site)) });
        };
        self.work += 1;
        match self.predicates.expandable(self.model, &IndexedView(world)) {
            Ok(true) => {}
            Ok(false) => {
                tally.constraint = tally.constraint || self.model.inspection().has_steps(world);
                return Successors::default();
            }
            Err(fault) => {
                add_fault(tally, None, fault, FaultSite::Constraint);
                return Successors::default();
            }
        }

        self.sampler.set_world(world);
        self.sampler.find_enabled();
        self.sampler.blocking_bounds().for_each(|bound| tally.note_held_back(bound));
        for (rule, fault) in self.sampler.faults() {
            add_fault(tally, None, fault.clone(), FaultSite::Rule(*rule));
        }

        let mut worlds = Vec::with_capacity(self.sampler.enabled().len());
        for at in 0..self.sampler.enabled().len() {
            let choice = self.sampler.enabled()[at].choice;
            match self.sampler.take(at) {
                StepOutcome::Moved(_) => worlds.push((choice, self.sampler.world().clone())),
                StepOutcome::TooManyPackets => tally.packets = true,
                StepOutcome::Fault(fault) => add_fault(tally, Some(choice), fault, FaultSite::Step),
            }
            self.sampler.set_world(world);
        }
        self.work += (worlds.len() * (1 + world.packets.len() / 32)) as u64;
        Successors { worlds, time: self.sampler.time_flow() }
    }

    /// The steps of a world, without their faults and limits.
    pub(super) fn successors(&mut self, world: &IndexedWorld) -> Successors {
        self.expand(world, &mut Tally::new(self.model.shape()))
    }

    /// Checks and expands the worlds of a run, so that the model passes their milestones.
    pub(super) fn follow(&mut self, run: &Run) {
        let mut world = self.initial.clone();
        let mut choices = run.choices.iter();
        loop {
            self.check(&world, &mut Tally::new(self.model.shape()));
            let mut steps = self.successors(&world).worlds.into_iter();
            let next = choices.next();
            let Some((_, after)) = steps.find(|(choice, _)| Some(&self.model.choice(*choice)) == next) else {
                return;
            };
            world = after;
        }
    }

    /// The approximate size in bytes, with that of the model.
    pub(super) fn bytes(&self) -> u64 {
        self.model.bytes() + self.sampler.bytes() + self.predicates.bytes()
    }
}
