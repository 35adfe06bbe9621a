//! Refinement checking for searches over an indexed model. The subject's world is cached by the ids of what
//! the refinement mapping reads.

use super::RefinementMachine;
use crate::{Fault, Footprint, IndexedMachine, IndexedWorld};
use rustc_hash::FxHashMap;
use std::sync::{PoisonError, RwLock, RwLockReadGuard};

/// A condition on steps, beyond those of the model: each world has a *view*, and a relation between views
/// says which steps are allowed. All answers are functions of their arguments.
pub trait StepRelation: Sync {
    /// The id of the world's view.
    ///
    /// # Errors
    /// The fault of its computation.
    fn view(&self, world: &IndexedWorld) -> Result<u32, Fault>;

    /// Whether the view depends on the packets.
    fn reads_packets(&self) -> bool;

    /// The id of the externally visible events of a step that does not fault; 0 for none. It depends on the
    /// choice and on the state of the node where the step happens.
    fn events(&self, world: &IndexedWorld, choice: u32) -> u32;

    /// Whether a step with these events may lead from one view to another.
    fn allows(&self, from: u32, to: u32, events: u32) -> bool;

    /// Whether a step is allowed for a reason of its own, although its views and events do not show that.
    fn has_witness(&self, world: &IndexedWorld, choice: u32) -> bool;

    /// Whether the initial world may have this view.
    fn allows_initial(&self, view: u32) -> bool;

    /// The approximate size of the caches in bytes.
    fn bytes(&self) -> u64;
}

/// The refinement of a machine as a relation on the worlds of its indexed model.
pub struct IndexedRefinement<'a> {
    refinement: &'a RefinementMachine<'a>,
    indexed: &'a IndexedMachine<'a>,
    packets: bool,
    trace: bool,
    views: RwLock<FxHashMap<Box<[u32]>, u32>>,
}

impl<'a> IndexedRefinement<'a> {
    /// The relation for the concrete system `indexed`.
    pub fn new(refinement: &'a RefinementMachine<'a>, indexed: &'a IndexedMachine<'a>) -> Self {
        let reads = Vec::from_iter(
            refinement
                .mapping
                .functions()
                .into_iter()
                .map(|func| Footprint::of(refinement.machine.program(), func)),
        );
        let packets = reads.iter().any(|reads| reads.reads_packets);
        let trace = reads.iter().any(|reads| reads.reads_trace);
        Self { refinement, indexed, packets, trace, views: RwLock::default() }
    }

    /// The ids that the refinement mapping may read.
    fn read_of(&self, world: &IndexedWorld) -> Vec<u32> {
        let mut read = Vec::with_capacity(world.nodes.len() + 2 + world.packets.len());
        read.extend(&world.nodes);
        read.push(world.vars);
        if self.trace {
            read.push(world.trace);
        }
        if self.packets {
            read.extend(&world.packets);
        }
        read
    }

    fn views(&self) -> RwLockReadGuard<'_, FxHashMap<Box<[u32]>, u32>> {
        self.views.read().unwrap_or_else(PoisonError::into_inner)
    }
}

impl StepRelation for IndexedRefinement<'_> {
    fn view(&self, world: &IndexedWorld) -> Result<u32, Fault> {
        let read = self.read_of(world);
        if let Some(view) = self.views().get(read.as_slice()) {
            return Ok(*view);
        }
        let view = self.refinement.view(&self.indexed.ids_to_world(world))?;
        self.views.write().unwrap_or_else(PoisonError::into_inner).insert(read.into(), view);
        Ok(view)
    }

    fn reads_packets(&self) -> bool {
        self.packets
    }

    fn events(&self, world: &IndexedWorld, choice: u32) -> u32 {
        let (world, choice) =
            (self.indexed.ids_to_world(world), crate::IndexedModel::choice(self.indexed, choice));
        let events = self.refinement.events(&world, &choice, &self.refinement.machine.step(&world, &choice));
        self.refinement.cache().events_id(events)
    }

    fn allows(&self, from: u32, to: u32, events: u32) -> bool {
        self.refinement.matches(from, to, events)
    }

    fn has_witness(&self, world: &IndexedWorld, choice: u32) -> bool {
        let choice = crate::IndexedModel::choice(self.indexed, choice);
        self.refinement.replay_calls(&self.indexed.ids_to_world(world), &choice).is_ok()
    }

    fn allows_initial(&self, view: u32) -> bool {
        self.refinement.is_initial(view)
    }

    fn bytes(&self) -> u64 {
        // Each entry has a box with its words, an id, and the overhead of the allocator.
        let views = self.views();
        let words = views.keys().next().map_or(0, |read| read.len() as u64);
        views.len() as u64 * (48 + 4 * words)
    }
}
