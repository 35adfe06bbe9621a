//! Refinement as a predicate of worlds: every enabled step of the world is allowed by a [`StepRelation`].
//!
//! A search visits each world once, so this checks each step once.

use crate::random::{Sampler, StepKey, StepOutcome};
use rustc_hash::{FxHashMap, FxHashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use verdi_core::PropertyId;
use verdi_machine::{
    Choice, Fault, Firings, Guard, IndexedModel, IndexedWorld, Inspection, Outcome, Predicate, Renaming,
    RuleSet, Shape, StepRelation, Storage, Tickets, Update, WorldMoves,
};

/// A model with one more predicate: whether all steps from a world are allowed.
pub struct RefinementModel<'p, S> {
    model: &'p dyn IndexedModel,
    steps: S,
    shape: Shape,
    initial: Option<IndexedWorld>,
    /// The number of this predicate.
    predicate_id: u32,
    /// The idle checkers. Each thread takes one while it evaluates the predicate.
    checkers: Mutex<Vec<StepChecker<'p>>>,
}

/// Checks the steps of worlds, and remembers which are allowed.
struct StepChecker<'p> {
    sampler: Sampler<'p>,
    /// The id of the events of each step.
    events: FxHashMap<StepKey, u32>,
    allowed: FxHashSet<(u32, u32, u32)>,
}

impl<'p, S: StepRelation> RefinementModel<'p, S> {
    /// Adds the predicate to a property.
    pub fn new(model: &'p dyn IndexedModel, steps: S, property: PropertyId) -> Self {
        let mut shape = model.shape().clone();
        let predicate_id = shape.predicates.len() as u32;
        shape.predicates.push(Predicate {
            property: Some(property),
            nodes: (0..shape.kinds.len() as u32).collect(),
            vars: true,
            packets: true,
            packet_contents: true,
            trace: true,
            counters: true,
            faults: true,
        });
        Self { model, steps, shape, initial: model.initial().ok(), predicate_id, checkers: Mutex::default() }
    }

    fn all_allowed(&self, world: &IndexedWorld) -> Result<bool, Fault> {
        let view = self.steps.view(world)?;
        if self.initial.as_ref() == Some(world) && !self.steps.allows_initial(view) {
            return Ok(false);
        }
        // An excluded world has no steps. If the constraint faults, the search reports it.
        if let Some(constraint) = self.shape.constraint
            && self.model.evaluate(constraint, world) != Ok(true)
        {
            return Ok(true);
        }
        let checker = self.checkers().pop();
        let mut checker = match checker {
            Some(checker) => checker,
            None => StepChecker {
                sampler: Sampler::new(self.model)?,
                events: FxHashMap::default(),
                allowed: FxHashSet::default(),
            },
        };
        let allowed = checker.all_allowed(&self.steps, world, view);
        self.checkers().push(checker);
        allowed
    }

    fn checkers(&self) -> MutexGuard<'_, Vec<StepChecker<'p>>> {
        self.checkers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl StepChecker<'_> {
    fn all_allowed(
        &mut self,
        steps: &impl StepRelation,
        world: &IndexedWorld,
        from: u32,
    ) -> Result<bool, Fault> {
        self.sampler.set_world(world);
        self.sampler.find_enabled();
        for at in 0..self.sampler.enabled().len() {
            self.sampler.set_world(world);
            let (step, choice) = (self.sampler.local_step(at), self.sampler.enabled()[at].choice);
            let StepOutcome::Moved(changes) = self.sampler.take(at) else { continue };
            let seen = changes.all
                || changes.node.is_some()
                || changes.vars
                || changes.trace
                || changes.packets && steps.reads_packets();
            let to = if seen { steps.view(self.sampler.world())? } else { from };
            let events = match step {
                Some(step) => *self.events.entry(step).or_insert_with(|| steps.events(world, choice)),
                None => steps.events(world, choice),
            };
            let key = (from, to, events);
            if (from == to && events == 0) || self.allowed.contains(&key) {
                continue;
            }
            if steps.allows(from, to, events) {
                self.allowed.insert(key);
            } else if !steps.has_witness(world, choice) {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

impl<S: StepRelation> IndexedModel for RefinementModel<'_, S> {
    fn shape(&self) -> &Shape {
        &self.shape
    }

    fn initial(&self) -> Result<IndexedWorld, Fault> {
        self.model.initial()
    }

    fn anchored(&self, vars: u32, node: u32, state: u32) -> Arc<Firings> {
        self.model.anchored(vars, node, state)
    }

    fn free(&self, vars: u32) -> Firings {
        self.model.free(vars)
    }

    fn driven(&self, vars: u32, packet: u32, head: bool) -> Firings {
        self.model.driven(vars, packet, head)
    }

    fn outcomes(&self, firing: u32, state: u32) -> Result<Vec<Outcome>, Fault> {
        self.model.outcomes(firing, state)
    }

    fn update(&self, firing: u32, state: u32) -> Result<Update, Fault> {
        self.model.update(firing, state)
    }

    fn history(&self, trace: u32, event: u32) -> u32 {
        self.model.history(trace, event)
    }

    fn observe(&self, world: &IndexedWorld, events: &[u32]) -> u32 {
        self.model.observe(world, events)
    }

    fn open(&self, trace: u32) -> u64 {
        self.model.open(trace)
    }

    fn inspection(&self) -> &dyn Inspection {
        self.model.inspection()
    }

    fn promises(&self) -> &dyn verdi_machine::Promises {
        self.model.promises()
    }

    fn may_stand_still(&self, world: &IndexedWorld) -> bool {
        self.model.may_stand_still(world)
    }

    fn is_at_limit(&self, world: &IndexedWorld, choice: u32) -> bool {
        self.model.is_at_limit(world, choice)
    }

    fn differ_only_in_waits(&self, node: u32, one: u32, other: u32) -> bool {
        self.model.differ_only_in_waits(node, one, other)
    }

    fn is_stuck(&self, world: &IndexedWorld) -> bool {
        self.model.is_stuck(world)
    }

    fn unspent_moves(&self, world: &IndexedWorld, spent: RuleSet) -> WorldMoves {
        self.model.unspent_moves(world, spent)
    }

    fn renaming(&self) -> &dyn Renaming {
        self.model.renaming()
    }

    fn storage(&self) -> &dyn Storage {
        self.model.storage()
    }

    fn tickets(&self) -> &dyn Tickets {
        self.model.tickets()
    }

    fn place_in_queue(&self, queue: &[u32], packet: u32) -> usize {
        self.model.place_in_queue(queue, packet)
    }

    fn projection(&self, predicate: u32, node: u32, state: u32) -> u32 {
        if predicate == self.predicate_id { state } else { self.model.projection(predicate, node, state) }
    }

    fn evaluate(&self, predicate: u32, world: &IndexedWorld) -> Result<bool, Fault> {
        if predicate == self.predicate_id {
            self.all_allowed(world)
        } else {
            self.model.evaluate(predicate, world)
        }
    }

    fn guard_holds(&self, guard: Guard, world: &IndexedWorld) -> Result<bool, Fault> {
        self.model.guard_holds(guard, world)
    }

    fn ends(&self, packet: u32) -> (u32, u32) {
        self.model.ends(packet)
    }

    fn choice(&self, choice: u32) -> Choice {
        self.model.choice(choice)
    }

    fn counter_nodes(&self) -> Vec<Option<u32>> {
        self.model.counter_nodes()
    }

    fn bytes(&self) -> u64 {
        let checkers = self.checkers();
        let of = |checker: &StepChecker<'_>| {
            checker.sampler.bytes() + (checker.events.len() + checker.allowed.len()) as u64 * 20
        };
        self.model.bytes() + self.steps.bytes() + checkers.iter().map(of).sum::<u64>()
    }
}
