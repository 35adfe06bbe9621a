//! One seeded run, a step at a time.

use super::draw::Draw;
use crate::FaultSite;
use verdi_machine::{Choice, Fault, Fired, Model};

/// The most choices that one step passes over. A world can have a million, and each draw takes time in proportion to them.
const DULL_MAX: usize = 256;

/// A run with random steps. Like a uniform random run, it draws a rule first and then one of its choices,
/// each with the same probability. Choices that the bound on packets forbids are skipped.
pub struct Walk<'m, M: Model> {
    model: &'m M,
    world: M::World,
    draw: Draw,
    steps: u64,
    end: Option<WalkEnd>,
}

/// Why a walk ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WalkEnd {
    /// No rule is enabled.
    Deadlock,
    /// Bounds hold back every step: those at these positions in `Program::bounds`, or the one on packets if
    /// there are none.
    HeldBack(Vec<usize>),
    /// The bound on depth.
    Depth,
    /// The constraint.
    Constraint,
    /// A fault of the last step or of the constraint; or of a rule if nothing else is enabled.
    Fault(Fault, FaultSite),
}

impl<'m, M: Model> Walk<'m, M> {
    /// Starts in the initial world.
    ///
    /// # Errors
    /// The fault of the initial world.
    pub fn new(model: &'m M, seed: u64) -> Result<Self, Fault> {
        Ok(Self::starting_at(model, model.initial()?, seed))
    }

    /// Starts in a given world. The bound on depth counts from there.
    pub fn starting_at(model: &'m M, world: M::World, seed: u64) -> Self {
        Self { model, world, draw: Draw::new(seed, 0), steps: 0, end: None }
    }

    /// The current world. After a step that faulted, it is the world before that step.
    pub fn world(&self) -> &M::World {
        &self.world
    }

    /// Why the walk ended; `None` if it has not.
    pub fn end(&self) -> Option<&WalkEnd> {
        self.end.as_ref()
    }

    /// Takes a step, unless the bound on packets forbids it.
    fn try_step(&mut self, choice: &Choice) -> bool {
        match self.model.fire(&self.world, choice) {
            Fired::World(world) => self.world = world,
            Fired::TooManyPackets => return false,
            Fired::Fault(fault) => self.end = Some(WalkEnd::Fault(fault, FaultSite::Step)),
        }
        self.steps += 1;
        true
    }

    fn stop(&mut self, end: WalkEnd) -> Option<Choice> {
        self.end = Some(end);
        None
    }

    /// Takes a step. One that `is_dull` in the current world is taken only if no other is found.
    pub fn step_avoiding(&mut self, is_dull: impl Fn(&M::World, &Choice) -> bool) -> Option<Choice> {
        if self.end.is_some() {
            return None;
        }
        match self.model.expandable(&self.world) {
            Err(fault) => return self.stop(WalkEnd::Fault(fault, FaultSite::Constraint)),
            Ok(false) => return self.stop(WalkEnd::Constraint),
            Ok(true) => {}
        }
        let choices = self.model.choices(&self.world);
        if !choices.enabled.is_empty() && self.model.depth_max().is_some_and(|max| self.steps >= max) {
            return self.stop(WalkEnd::Depth);
        }

        self.draw.set_choices(&choices.enabled);
        let mut dull = Vec::new();
        while let Some(drawn) = self.draw.next(&choices.enabled) {
            let choice = &choices.enabled[drawn];
            if dull.len() < DULL_MAX && is_dull(&self.world, choice) {
                dull.push(choice);
            } else if self.try_step(choice) {
                return Some(choice.clone());
            }
        }
        if let Some(choice) = dull.into_iter().find(|choice| self.try_step(choice)) {
            return Some(choice.clone());
        }

        if let Some((rule, fault)) = choices.faults.into_iter().next() {
            return self.stop(WalkEnd::Fault(fault, FaultSite::Rule(rule)));
        }
        if choices.enabled.is_empty() && choices.held_back.is_empty() {
            return self.stop(WalkEnd::Deadlock);
        }
        self.stop(WalkEnd::HeldBack(choices.held_back))
    }
}

/// The choices that are taken, including that of a step that faults.
impl<M: Model> Iterator for Walk<'_, M> {
    type Item = Choice;

    fn next(&mut self) -> Option<Choice> {
        self.step_avoiding(|_, _| false)
    }
}
