//! Refinement checking with a refinement mapping (Abadi and Lamport, "The existence of refinement mappings",
//! 1991).
//!
//! The mapping assigns a world of the abstract system, the *subject*, to each world of the concrete system
//! (`mapping`). Every concrete step must correspond to zero or more steps of the subject with the same inputs
//! and outputs. A short search looks for these (`search`). If it finds none, a transformer's calls of the
//! subject propose them (`witness`).
//!
//! [`RefinementMachine`] is the concrete system as a [`Model`]. A step without a counterpart leads to a world
//! that is [broken](RefinementWorld::broken), which violates the only invariant, so any search finds it.
//!
//! A mapping that the user writes after `by` is type-checked in `verdi-hir/src/check/items/refines.rs`.

mod first_worlds;
mod mapping;
mod mismatch;
mod search;
mod steps;
mod witness;

pub use mismatch::{Mismatch, NearestStep};
pub use steps::{IndexedRefinement, StepRelation};
pub use witness::{Obstacle, SubjectCalls};

use crate::{Choice, Choices, Fault, Fired, Machine, Model, World};
use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};
use search::Search;
use std::collections::BTreeSet;
use std::sync::{Mutex, OnceLock, PoisonError};
use verdi_core::{KindId, MappingSource, PropertyId, PropertyKind, RefinementMapping, Value};

/// The most steps of a transformer's subject for one step, besides those that its calls predict.
pub const LIFTED_STEPS_MAX: usize = 3;

/// Stands for the mapped world before the first step, in which a system chooses its first world.
const UNSTARTED: u32 = u32::MAX;

/// A world of the concrete system, and the world of the subject that it maps to.
#[derive(Clone, Debug)]
pub struct RefinementWorld {
    /// The concrete world.
    pub world: World,
    lifted: u32,
    /// Whether the step that led here has no counterpart in the subject.
    pub broken: bool,
}

/// The concrete system, which is checked against its subject.
pub struct RefinementMachine<'a> {
    machine: &'a Machine,
    subject: &'a Machine,
    mapping: &'a RefinementMapping,
    calls: Box<dyn SubjectCalls + 'a>,
    cache: Mutex<SubjectWorlds>,
    /// The ids of the first worlds of the subject, and of the outputs with which each begins.
    first_worlds: OnceLock<BTreeSet<(u32, u32)>>,
}

/// The interned worlds of the subject, and the cached reachability between them.
#[derive(Default)]
struct SubjectWorlds {
    ids: FxHashMap<Box<[u32]>, u32>,
    worlds: Vec<World>,
    /// The inputs and outputs of steps; the first entry is the empty list.
    events: IndexSet<Vec<Value>, FxBuildHasher>,
    /// Whether a world is reachable from another one with some events, by the ids of all three.
    matched: FxHashMap<(u32, u32, u32), bool>,
    /// The handlers that those steps have run, by kind and position.
    needed: BTreeSet<(KindId, usize)>,
}

impl SubjectWorlds {
    fn new() -> Self {
        Self { events: IndexSet::from_iter([Vec::new()]), ..Self::default() }
    }

    /// The id of a step's events. The id of no events is 0.
    fn events_id(&mut self, events: Vec<Value>) -> u32 {
        self.events.insert_full(events).0 as u32
    }
}

impl<'a> RefinementMachine<'a> {
    /// Checks a machine against its subject.
    pub fn new(
        machine: &'a Machine,
        subject: &'a Machine,
        mapping: &'a RefinementMapping,
        calls: Box<dyn SubjectCalls + 'a>,
    ) -> Self {
        let cache = Mutex::new(SubjectWorlds::new());
        Self { machine, subject, mapping, calls, cache, first_worlds: OnceLock::new() }
    }

    /// The subject.
    pub fn subject(&self) -> &'a Machine {
        self.subject
    }

    /// The handlers of the subject that a step has needed so far, by kind and position.
    pub fn needed_handlers(&self) -> BTreeSet<(KindId, usize)> {
        self.cache().needed.clone()
    }

    /// The most steps of the subject that are searched for one step.
    fn steps_max(&self) -> usize {
        match &self.mapping.source {
            MappingSource::Lift(_) => LIFTED_STEPS_MAX,
            MappingSource::Fields(mapping) => mapping.steps,
        }
    }

    fn cache(&self) -> std::sync::MutexGuard<'_, SubjectWorlds> {
        // No panic can interrupt a change of the cache.
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The id of the world that a concrete one maps to.
    fn view(&self, world: &World) -> Result<u32, Fault> {
        if self.machine.has_started(world) { Ok(self.id(self.lifted(world)?)) } else { Ok(UNSTARTED) }
    }

    fn id(&self, lifted: World) -> u32 {
        let key = self.subject.key(&lifted);
        let mut cache = self.cache();
        let next = cache.worlds.len() as u32;
        let id = *cache.ids.entry(key).or_insert(next);
        if id == next {
            cache.worlds.push(lifted);
        }
        id
    }

    /// Whether the subject can get from one world to another with exactly these events.
    fn matches(&self, from: u32, to: u32, events: u32) -> bool {
        let key = (from, to, events);
        if from == UNSTARTED {
            return self.is_first(to, events);
        }
        if from == to && events == 0 {
            return true;
        }
        let (start, goal, events) = {
            let cache = self.cache();
            if let Some(matched) = cache.matched.get(&key) {
                return *matched;
            }
            let [start, goal] = [from, to].map(|world| cache.worlds[world as usize].clone());
            (start, goal, cache.events[events as usize].clone())
        };

        let search = self.search(start, &goal, &events, self.steps_max());
        let mut cache = self.cache();
        let Search::Found(path) = search else { return *cache.matched.entry(key).or_insert(false) };
        let nodes = &self.subject.program().nodes;
        let kind_of = |node: u32| nodes[verdi_core::NodeId::from_u32(node)].kind;
        cache.needed.extend(path.iter().flatten().filter_map(|ran| Some((kind_of(ran.node), ran.handler?))));
        cache.matched.insert(key, true);
        true
    }
}

impl Model for RefinementMachine<'_> {
    type World = RefinementWorld;
    type Key = (Box<[u32]>, bool);

    fn initial(&self) -> Result<RefinementWorld, Fault> {
        let world = self.machine.initial()?;
        let lifted = self.view(&world)?;
        if self.mapping.lift().is_some() {
            self.subject.initial()?;
        }
        Ok(RefinementWorld { world, lifted, broken: !self.is_initial(lifted) })
    }

    fn key(&self, world: &RefinementWorld) -> Self::Key {
        (self.machine.key(&world.world), world.broken)
    }

    fn key_bytes(&self, key: &Self::Key) -> usize {
        self.machine.key_bytes(&key.0) + 8
    }

    fn choices(&self, world: &RefinementWorld) -> Choices {
        if world.broken { Choices::default() } else { self.machine.choices(&world.world) }
    }

    fn fire(&self, world: &RefinementWorld, choice: &Choice) -> Fired<RefinementWorld> {
        let step = self.machine.step(&world.world, choice);
        let events = self.events(&world.world, choice, &step);
        let after = match step.after {
            Err(fault) => return Fired::Fault(fault),
            Ok(after) => after,
        };
        if self.machine.program().packets_max.is_some_and(|max| after.packet_count() > max) {
            return Fired::TooManyPackets;
        }
        let lifted = match self.view(&after) {
            Err(fault) => return Fired::Fault(fault),
            Ok(lifted) => lifted,
        };
        let events = self.cache().events_id(events);
        let broken =
            !self.matches(world.lifted, lifted, events) && self.replay_calls(&world.world, choice).is_err();
        Fired::World(RefinementWorld { world: after, lifted, broken })
    }

    fn expandable(&self, world: &RefinementWorld) -> Result<bool, Fault> {
        self.machine.expandable(&world.world)
    }

    fn properties(&self) -> Vec<PropertyKind> {
        vec![PropertyKind::Invariant, PropertyKind::NoFault]
    }

    fn holds(&self, _property: PropertyId, world: &RefinementWorld) -> Result<bool, Fault> {
        Ok(!world.broken)
    }

    fn depth_max(&self) -> Option<u64> {
        self.machine.depth_max()
    }
}
