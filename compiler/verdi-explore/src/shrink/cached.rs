//! An indexed model as a plain one, so that shrinking runs each handler once for each state.

use crate::cache::{DeadlockCheck, IndexedView};
use crate::vec_map::entry;
use crate::{Sampler, StepOutcome};
use std::cell::RefCell;
use verdi_core::{PropertyId, PropertyKind};
use verdi_machine::{Choice, Choices, Fault, Fired, IndexedModel, IndexedWorld, Model};

/// The transition system of an indexed model, whose steps are cached. Its choices do not say which bounds hold others back.
pub struct CachedModel<'m> {
    model: &'m dyn IndexedModel,
    steps: Result<RefCell<Steps<'m>>, Fault>,
    deadlocks: RefCell<DeadlockCheck>,
}

struct Steps<'m> {
    sampler: Sampler<'m>,
    /// The world whose steps the sampler has found.
    listed: Option<IndexedWorld>,
    /// By id.
    choices: Vec<Option<Choice>>,
}

impl<'m> CachedModel<'m> {
    /// A model with empty caches.
    pub fn new(model: &'m dyn IndexedModel) -> Self {
        let steps = Sampler::new(model)
            .map(|sampler| RefCell::new(Steps { sampler, listed: None, choices: Vec::new() }));
        Self { model, steps, deadlocks: RefCell::new(DeadlockCheck::new(model.shape())) }
    }

    /// Runs `work` while the sampler is in a world and has found its steps.
    fn in_world<T>(&self, world: &IndexedWorld, work: impl FnOnce(&mut Steps<'m>) -> T) -> T {
        let Ok(steps) = &self.steps else { unreachable!("a model with a world has an initial one") };
        let steps = &mut *steps.borrow_mut();
        steps.sampler.set_world(world);
        if steps.listed.as_ref() != Some(world) {
            steps.sampler.find_enabled();
            steps.listed = Some(world.clone());
            for step in steps.sampler.enabled() {
                entry(&mut steps.choices, step.choice as usize)
                    .get_or_insert_with(|| self.model.choice(step.choice));
            }
        }
        work(steps)
    }
}

impl Steps<'_> {
    fn enabled(&self) -> impl Iterator<Item = &Choice> {
        self.sampler.enabled().iter().filter_map(|step| self.choices[step.choice as usize].as_ref())
    }
}

impl Model for CachedModel<'_> {
    type World = IndexedWorld;
    type Key = IndexedWorld;

    fn initial(&self) -> Result<IndexedWorld, Fault> {
        self.model.initial()
    }

    fn key(&self, world: &IndexedWorld) -> IndexedWorld {
        world.clone()
    }

    fn key_bytes(&self, key: &IndexedWorld) -> usize {
        size_of::<IndexedWorld>() + 4 * (key.nodes.len() + key.remaining.len() + key.packets.len())
    }

    fn choices(&self, world: &IndexedWorld) -> Choices {
        self.in_world(world, |steps| {
            // The order of a sampler depends on ids.
            let mut enabled: Vec<Choice> = steps.enabled().cloned().collect();
            enabled.sort_unstable();
            Choices { enabled, held_back: Vec::new(), faults: steps.sampler.faults().to_vec() }
        })
    }

    fn enabled_like(&self, world: &IndexedWorld, choice: &Choice) -> Vec<Choice> {
        self.in_world(world, |steps| Vec::from_iter(steps.enabled().find(|it| *it == choice).cloned()))
    }

    fn fire(&self, world: &IndexedWorld, choice: &Choice) -> Fired<IndexedWorld> {
        self.in_world(world, |steps| {
            let Some(at) = steps.enabled().position(|enabled| enabled == choice) else {
                unreachable!("only enabled choices are taken")
            };
            match steps.sampler.take(at) {
                StepOutcome::Moved(_) => Fired::World(steps.sampler.world().clone()),
                StepOutcome::TooManyPackets => Fired::TooManyPackets,
                StepOutcome::Fault(fault) => Fired::Fault(fault),
            }
        })
    }

    fn is_dead(&self, world: &IndexedWorld, _: &Choices) -> bool {
        self.deadlocks.borrow_mut().is_dead(self.model, &IndexedView(world))
    }

    fn expandable(&self, world: &IndexedWorld) -> Result<bool, Fault> {
        self.model.shape().constraint.map_or(Ok(true), |constraint| self.model.evaluate(constraint, world))
    }

    fn properties(&self) -> Vec<PropertyKind> {
        self.model.shape().properties.clone()
    }

    fn holds(&self, property: PropertyId, world: &IndexedWorld) -> Result<bool, Fault> {
        for (predicate, info) in (0..).zip(&self.model.shape().predicates) {
            if info.property == Some(property) && !self.model.evaluate(predicate, world)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn depth_max(&self) -> Option<u64> {
        self.model.shape().depth_max
    }
}
