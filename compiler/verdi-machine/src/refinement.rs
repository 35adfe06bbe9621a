//! Refinement checking with a refinement mapping (Abadi and Lamport, "The existence of refinement mappings",
//! 1991).
//!
//! The mapping assigns a world of the abstract system, the *subject*, to each world of the concrete system.
//! Every concrete step must correspond to zero or more steps of the subject with the same inputs and outputs.
//! A short search looks for these. If it finds none, the step's calls of the subject propose them (`witness`).
//!
//! [`RefinementMachine`] is the concrete system as a [`Model`]. A step without a counterpart leads to a world
//! that is [broken](RefinementWorld::broken), which violates the only invariant, so any search finds it.

mod steps;
mod witness;

pub use steps::{IndexedRefinement, StepRelation};
pub use witness::{Obstacle, SubjectCalls};

use crate::machine::event::{input_event, output_event};
use crate::{Choice, Choices, Fault, Fired, Machine, Model, NodeEvent, NodeState, World};
use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use std::sync::{Mutex, PoisonError};
use verdi_core::{PropertyId, PropertyKind, RefinementMapping, Value};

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
    lift: &'a RefinementMapping,
    /// The most steps of the subject that are searched, besides those of a witness.
    steps_max: usize,
    calls: Box<dyn SubjectCalls + 'a>,
    cache: Mutex<SubjectWorlds>,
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

/// A concrete step without a counterpart in the subject.
#[derive(Clone, Debug)]
pub struct Mismatch {
    /// The subject's world before the step; `None` for an initial world.
    pub before: Option<World>,
    /// The subject's world after the step.
    pub after: World,
    /// The inputs and outputs of the step that the subject has too, as values of its event type.
    pub events: Vec<Value>,
    /// Why the step's calls of the subject are no witness.
    pub obstacle: Option<Obstacle>,
    /// Whether a longer search might find steps of the subject.
    pub is_doubtful: bool,
}

/// How a search for steps of the subject ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Search {
    Found,
    /// There are no such steps.
    Exhausted,
    /// There are none within the limit.
    Limit,
}

impl<'a> RefinementMachine<'a> {
    /// Checks a machine against its subject.
    pub fn new(
        machine: &'a Machine,
        subject: &'a Machine,
        lift: &'a RefinementMapping,
        steps_max: usize,
        calls: Box<dyn SubjectCalls + 'a>,
    ) -> Self {
        Self { machine, subject, lift, steps_max, calls, cache: Mutex::new(SubjectWorlds::new()) }
    }

    /// The subject.
    pub fn subject(&self) -> &'a Machine {
        self.subject
    }

    /// The subject's world that a concrete world maps to.
    ///
    /// # Errors
    /// The fault of the refinement mapping.
    pub fn lifted(&self, world: &World) -> Result<World, Fault> {
        let program = self.subject.program();
        let mut nodes = Vec::with_capacity(program.nodes.len());
        for node in 0..program.nodes.len() as u32 {
            let state = self.machine.evaluate(world, self.lift.state, &[Value::Node(node)])?;
            let armed = match self.lift.machine {
                true => Vec::new(),
                false => self.armed(world.node(node)),
            };
            nodes.push(NodeState::new(state.fields().to_vec(), armed));
        }
        let packets = self.machine.evaluate(world, self.lift.packets, &[])?;
        let vars = self.lift.vars.iter().map(|var| var.map(|var| world.vars.value[var as usize].clone()));
        self.subject.world_of(nodes, packets.as_list().iter().cloned(), vars.collect())
    }

    fn armed(&self, state: &NodeState) -> Vec<u32> {
        let timers = self.lift.timers.iter().enumerate();
        timers.filter(|(_, timer)| state.armed().contains(timer)).map(|(at, _)| at as u32).collect()
    }

    /// The inputs and outputs of a step that the subject has too.
    fn events(&self, ran: &[NodeEvent]) -> Vec<Value> {
        if self.lift.machine {
            return Vec::new();
        }
        ran.iter().flat_map(|ran| events(ran, self.lift.inputs, self.lift.outputs)).collect()
    }

    fn cache(&self) -> std::sync::MutexGuard<'_, SubjectWorlds> {
        // No panic can interrupt a change of the cache.
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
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
        let found = self.reaches(start, &self.subject.key(&goal), &events) == Search::Found;
        self.cache().matched.insert(key, found);
        found
    }

    /// Whether a world is the initial world of the subject, or reachable from it without events.
    fn is_initial(&self, lifted: u32) -> Result<bool, Fault> {
        let first = self.id(self.subject.initial()?);
        Ok(self.matches(first, lifted, 0))
    }

    /// Breadth-first search; each level is one step of the subject.
    fn reaches(&self, start: World, goal: &[u32], events: &[Value]) -> Search {
        let mut visited = FxHashSet::default();
        let mut level = vec![(start, 0)];
        for _ in 0..self.steps_max {
            let mut next = Vec::new();
            for (world, matched) in &level {
                for choice in self.subject.choices(world).enabled {
                    let step = self.subject.step(world, &choice);
                    let Ok(after) = step.after else { continue };
                    let Some(matched) =
                        self.matching_events(&step.ran, &events[*matched..]).map(|more| matched + more)
                    else {
                        continue;
                    };
                    let key = self.subject.key(&after);
                    if *key == *goal && matched == events.len() {
                        return Search::Found;
                    }
                    if visited.insert((key, matched)) {
                        next.push((after, matched));
                    }
                }
            }
            level = next;
        }
        if level.is_empty() { Search::Exhausted } else { Search::Limit }
    }

    /// The number of the remaining events that a step of the subject consumes; `None` if its events are
    /// different ones.
    fn matching_events(&self, ran: &[NodeEvent], remaining: &[Value]) -> Option<usize> {
        if self.lift.machine {
            return Some(0);
        }
        let step_events: Vec<Value> = ran.iter().flat_map(|ran| events(ran, u32::MAX, u32::MAX)).collect();
        remaining.starts_with(&step_events).then_some(step_events.len())
    }

    /// The details of the step that led to a broken world.
    ///
    /// # Errors
    /// The fault of the refinement mapping.
    pub fn mismatch(&self, before: Option<(&World, &Choice)>, after: &World) -> Result<Mismatch, Fault> {
        let after = self.lifted(after)?;
        let Some((world, choice)) = before else {
            return Ok(Mismatch { before: None, after, events: Vec::new(), obstacle: None, is_doubtful: false });
        };

        let events = self.events(&self.machine.step(world, choice).ran);
        let before = self.lifted(world)?;
        let obstacle = self.replay_calls(world, choice).err().flatten();
        let is_doubtful = !(self.lift.keeps_states || self.lift.machine)
            && self.reaches(before.clone(), &self.subject.key(&after), &events) == Search::Limit;
        Ok(Mismatch { before: Some(before), after, events, obstacle, is_doubtful })
    }
}

/// The inputs and outputs at a node as values of the event type, limited to the first `inputs` and `outputs`
/// constructors.
fn events(ran: &NodeEvent, inputs: u32, outputs: u32) -> Vec<Value> {
    let constructor = |event: &Value| event.fields()[2].tag();
    let input = input_event(ran.node, &ran.event).filter(|event| constructor(event) < inputs);
    let out = ran.effects.iter().filter_map(|effect| output_event(ran.node, effect));
    input.into_iter().chain(out.filter(|event| constructor(event) < outputs)).collect()
}

impl Model for RefinementMachine<'_> {
    type World = RefinementWorld;
    type Key = (Box<[u32]>, bool);

    fn initial(&self) -> Result<RefinementWorld, Fault> {
        let world = self.machine.initial()?;
        let lifted = self.id(self.lifted(&world)?);
        Ok(RefinementWorld { world, lifted, broken: !self.is_initial(lifted)? })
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
        let after = match step.after {
            Err(fault) => return Fired::Fault(fault),
            Ok(after) => after,
        };
        if self.machine.program().packets_max.is_some_and(|max| after.packet_count() > max) {
            return Fired::TooManyPackets;
        }
        let lifted = match self.lifted(&after) {
            Err(fault) => return Fired::Fault(fault),
            Ok(lifted) => self.id(lifted),
        };
        let events = self.cache().events_id(self.events(&step.ran));
        let broken = !self.matches(world.lifted, lifted, events) && self.replay_calls(&world.world, choice).is_err();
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
