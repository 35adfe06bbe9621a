//! The graph of all worlds and steps.

use super::fingerprint::Fingerprint;
use super::numbers::Numbers;
use crate::fast::predicates::PredicateCache;
use crate::progress::Progress;
use crate::random::{Candidate, IndexedView};
use crate::reference::visited::WORLDS_MAX;
use crate::{Options, Sampler, Stats, StepOutcome, StopReason};
use std::cell::OnceCell;
use std::ops::ControlFlow;
use verdi_core::{Fairness, PropertyId};
use verdi_machine::{Fault, IndexedModel, IndexedWorld, Shape};

/// The target of steps that are not explored because of a limit of the check.
pub(super) const OUTSIDE: u32 = u32::MAX;

/// The target of steps that fault.
pub(super) const NOWHERE: u32 = u32::MAX - 1;

/// The label of an edge that stands for a faulting guard or domain: what is enabled there is unknown.
pub(super) const UNKNOWN: u32 = u32::MAX;

/// The memory that `fair` needs for each world, in bytes.
const SEARCHED_BYTES: u64 = 48;

/// A step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Edge {
    /// The id of its choice.
    pub(super) label: u32,
    /// The world that it leads to, [`OUTSIDE`] or [`NOWHERE`].
    pub(super) to: u32,
}

/// The worlds in breadth-first order, beginning with the initial world 0, and their enabled steps.
#[derive(Debug, Default)]
pub(super) struct Graph {
    edges: Vec<Edge>,
    /// For each world, where its edges end.
    ends: Vec<usize>,
    depths: OnceCell<Vec<u32>>,
    /// By label.
    pub(super) fairness: Vec<Fairness>,
}

impl Graph {
    /// The number of expanded worlds. Worlds after them are known to exist, but have no edges.
    pub(super) fn len(&self) -> usize {
        self.ends.len()
    }

    /// The enabled steps of an expanded world.
    pub(super) fn edges(&self, world: u32) -> &[Edge] {
        let world = world as usize;
        let Some(end) = self.ends.get(world) else { return &[] };
        let start = if world == 0 { 0 } else { self.ends[world - 1] };
        &self.edges[start..*end]
    }

    pub(super) fn is_enabled(&self, world: u32, label: u32) -> bool {
        self.edges(world).iter().any(|edge| edge.label == label)
    }

    /// The fairness of a label.
    pub(super) fn promises(&self, label: u32) -> Fairness {
        self.fairness.get(label as usize).copied().unwrap_or(Fairness::None)
    }

    /// The edges that were added since the last call are those of the next world.
    fn end_world(&mut self) {
        self.ends.push(self.edges.len());
    }

    #[cfg(test)]
    pub(super) fn push(&mut self, edges: impl IntoIterator<Item = Edge>) {
        self.edges.extend(edges);
        self.end_world();
    }

    /// The least depth of each world. The graph must be complete.
    pub(super) fn depths(&self) -> &[u32] {
        self.depths.get_or_init(|| {
            let mut depths = vec![u32::MAX; self.len()];
            if let Some(first) = depths.first_mut() {
                *first = 0;
            }
            for world in 0..self.len() {
                let next = depths[world].saturating_add(1);
                for edge in self.edges(world as u32) {
                    if let Some(depth) = depths.get_mut(edge.to as usize) {
                        *depth = next.min(*depth);
                    }
                }
            }
            depths
        })
    }

    /// The labels of a shortest path to a world.
    pub(super) fn path_to(&self, world: u32) -> Vec<u32> {
        let mut parents: Vec<Option<(u32, u32)>> = vec![None; self.len().max(world as usize + 1)];
        for from in 0..self.len() as u32 {
            for edge in self.edges(from) {
                if let Some(parent) = parents.get_mut(edge.to as usize).filter(|parent| parent.is_none()) {
                    *parent = Some((from, edge.label));
                }
            }
        }
        let (mut labels, mut at) = (Vec::new(), world);
        // Worlds are numbered breadth-first, so the first edge into a world comes from a lower number.
        while let Some((from, label)) = parents[at as usize].filter(|_| at > 0) {
            labels.push(label);
            at = from;
        }
        labels.reverse();
        labels
    }

    fn bytes(&self) -> u64 {
        let (edges, labels) = (self.edges.capacity() * size_of::<Edge>(), self.fairness.capacity());
        (edges + self.ends.capacity() * size_of::<usize>() + labels) as u64
    }
}

/// The graph, with the values of the predicates in its worlds.
pub(super) struct EvaluatedGraph {
    pub(super) graph: Graph,
    /// For each predicate of a property of infinite runs, its value in each world; `None` if it faults.
    pub(super) truth: Vec<Vec<Option<bool>>>,
    /// The property of each predicate.
    properties: Vec<PropertyId>,
    /// The properties that faulted somewhere.
    pub(super) faulted: Vec<PropertyId>,
    /// The first fault, and the world where it happened.
    pub(super) fault: Option<(PropertyId, u32, Fault)>,
    /// Why not all worlds were explored.
    pub(super) stopped: Option<StopReason>,
    pub(super) stats: Stats,
}

impl EvaluatedGraph {
    /// The positions of a property's predicates in [`Self::truth`].
    pub(super) fn predicates_of(&self, property: PropertyId) -> impl Iterator<Item = usize> {
        self.properties
            .iter()
            .enumerate()
            .filter(move |(_, properties)| **properties == property)
            .map(|(at, _)| at)
    }
}

/// Builds the graph of all worlds within the limits.
pub(super) fn build(
    model: &dyn IndexedModel,
    fairness: &[Fairness],
    options: &Options,
    progress: &mut Progress<'_>,
) -> EvaluatedGraph {
    let shape = model.shape();
    let live = |property: PropertyId| shape.properties[property.as_u32() as usize].is_live();
    let predicates = shape.predicates.iter().zip(0..);
    let live_predicates: Vec<(u32, PropertyId)> = predicates
        .filter_map(|(predicate, at)| Some((at, predicate.property.filter(|property| live(*property))?)))
        .collect();
    let mut builder = Builder {
        model,
        shape,
        rules: fairness,
        numbers: Numbers::default(),
        level: Vec::new(),
        next: Vec::new(),
        pending: Vec::new(),
        staged: Vec::new(),
        predicates: PredicateCache::new(shape),
        evaluated: EvaluatedGraph {
            graph: Graph::default(),
            truth: vec![Vec::new(); live_predicates.len()],
            properties: live_predicates.iter().map(|(_, property)| *property).collect(),
            faulted: Vec::new(),
            fault: None,
            stopped: None,
            stats: Stats::default(),
        },
        live_predicates,
    };
    builder.evaluated.stopped = builder.run(options, progress).break_value();
    builder.evaluated.stats = builder.stats();
    builder.evaluated
}

/// How many successors are pending, at least, before their numbers are looked up together. Meanwhile the memory is prefetched.
const PENDING: usize = 64;

/// A successor whose number is not known yet.
#[derive(Clone, Copy, Debug)]
struct Successor {
    fingerprint: Fingerprint,
    /// The position of the edge that leads to it.
    edge: usize,
    origin: Origin,
}

/// How to get the words of a successor.
#[derive(Clone, Copy, Debug)]
enum Origin {
    /// They end there in [`Builder::staged`].
    Staged(usize),
    /// By taking this step from the world at this position of the level.
    Step(usize, Candidate),
}

struct Builder<'a> {
    model: &'a dyn IndexedModel,
    shape: &'a Shape,
    /// The fairness of each rule.
    rules: &'a [Fairness],
    numbers: Numbers,
    /// The worlds of the level that is being expanded, and of the next one. Each is given as the number of its words, then the words.
    level: Vec<u32>,
    next: Vec<u32>,
    pending: Vec<Successor>,
    /// The words of those pending successors that had to be built.
    staged: Vec<u32>,
    live_predicates: Vec<(u32, PropertyId)>,
    predicates: PredicateCache,
    evaluated: EvaluatedGraph,
}

impl Builder<'_> {
    fn run(&mut self, options: &Options, progress: &mut Progress<'_>) -> ControlFlow<StopReason> {
        // Without an initial world there is no run. The search for faults reports it.
        let Ok(mut sampler) = Sampler::new(self.model) else { return ControlFlow::Continue(()) };
        // Each node is a group of its own.
        self.predicates.set_groups(&(0..self.shape.kinds.len()).collect::<Vec<_>>());
        self.numbers.number(Fingerprint::of(self.shape, sampler.world()));
        append(sampler.world(), &mut self.next);
        let mut world = sampler.world().clone();
        while !self.next.is_empty() {
            self.evaluated.stats.levels += 1;
            self.level = std::mem::take(&mut self.next);
            let deep = self.shape.depth_max.is_some_and(|max| self.evaluated.stats.levels > max);
            let mut next = 0;
            while let Some(len) = self.level.get(next) {
                let at = next;
                next += 1 + *len as usize;
                progress.tick(|| self.stats())?;
                if self.numbers.len() as u64 > options.worlds_max.unwrap_or(WORLDS_MAX) {
                    return ControlFlow::Break(StopReason::Worlds);
                }
                if self.pending.is_empty() && self.bytes() > options.memory_max.unwrap_or(u64::MAX) {
                    return ControlFlow::Break(StopReason::Memory);
                }
                decode(self.shape, &self.level[at..], &mut world);
                self.evaluate_predicates(&world);
                self.expand(&mut sampler, (at, &world), deep);
                if self.pending.len() >= PENDING {
                    self.number_pending(&mut sampler, &mut world);
                }
            }
            self.number_pending(&mut sampler, &mut world);
        }
        ControlFlow::Continue(())
    }

    /// Evaluates the predicates in the next world.
    fn evaluate_predicates(&mut self, world: &IndexedWorld) {
        let at = self.evaluated.graph.len() as u32;
        for ((predicate, property), truth) in self.live_predicates.iter().zip(&mut self.evaluated.truth) {
            let view = IndexedView(world);
            truth.push(match self.predicates.evaluate(*predicate as usize, self.model, &view) {
                Ok(holds) => Some(holds),
                Err(fault) => {
                    if !self.evaluated.faulted.contains(property) {
                        self.evaluated.faulted.push(*property);
                    }
                    self.evaluated.fault.get_or_insert((*property, at, fault));
                    None
                }
            });
        }
    }

    /// Adds the enabled steps of a world, which is at the position `place` of the level. The worlds that they lead to are pending.
    fn expand(&mut self, sampler: &mut Sampler<'_>, (place, world): (usize, &IndexedWorld), deep: bool) {
        let fingerprint = Fingerprint::of(self.shape, world);
        sampler.set_world(world);
        sampler.find_enabled();
        let constraint = self.predicates.expandable(self.model, &IndexedView(world));
        let closed = deep || constraint == Ok(false);
        if constraint.is_err() || !sampler.faults().is_empty() {
            self.evaluated.graph.edges.push(Edge { label: UNKNOWN, to: NOWHERE });
        }
        for at in 0..sampler.enabled().len() {
            let label = sampler.enabled()[at].choice;
            self.learn_fairness(label);
            let to = if closed { OUTSIDE } else { self.take(sampler, (place, world, fingerprint), at) };
            self.evaluated.graph.edges.push(Edge { label, to });
        }
        self.evaluated.graph.end_world();
    }

    /// Takes a step. Returns where it leads; the number of a world is set later.
    fn take(
        &mut self,
        sampler: &mut Sampler<'_>,
        (place, world, before): (usize, &IndexedWorld, Fingerprint),
        at: usize,
    ) -> u32 {
        let after = sampler.effect(at).and_then(|step| before.after(self.shape, world, &step));
        let (fingerprint, origin) = match after {
            Some(fingerprint) => (fingerprint, Origin::Step(place, sampler.enabled()[at])),
            None => {
                let outcome = sampler.take(at);
                let fingerprint = Fingerprint::of(self.shape, sampler.world());
                if matches!(outcome, StepOutcome::Moved(_)) && fingerprint != before {
                    append(sampler.world(), &mut self.staged);
                }
                sampler.set_world(world);
                match outcome {
                    StepOutcome::TooManyPackets => return OUTSIDE,
                    StepOutcome::Fault(_) => return NOWHERE,
                    StepOutcome::Moved(_) => (fingerprint, Origin::Staged(self.staged.len())),
                }
            }
        };
        self.evaluated.stats.transitions += 1;
        if fingerprint == before {
            // Worlds are expanded in the order of their numbers.
            return self.evaluated.graph.len() as u32;
        }
        self.numbers.prefetch(fingerprint);
        self.pending.push(Successor { fingerprint, edge: self.evaluated.graph.edges.len(), origin });
        NOWHERE
    }

    /// Gives the pending successors their numbers. New ones belong to the next level.
    fn number_pending(&mut self, sampler: &mut Sampler<'_>, world: &mut IndexedWorld) {
        let mut start = 0;
        for Successor { fingerprint, edge, origin } in self.pending.drain(..) {
            let (number, is_new) = self.numbers.number(fingerprint);
            self.evaluated.graph.edges[edge].to = number;
            match origin {
                Origin::Staged(end) => {
                    if is_new {
                        self.next.extend_from_slice(&self.staged[start..end]);
                    }
                    start = end;
                }
                Origin::Step(place, candidate) if is_new => {
                    decode(self.shape, &self.level[place..], world);
                    sampler.set_world(world);
                    sampler.take_candidate(candidate);
                    append(sampler.world(), &mut self.next);
                }
                Origin::Step(..) => {}
            }
        }
        self.staged.clear();
    }

    /// Stores the fairness of a label.
    fn learn_fairness(&mut self, label: u32) {
        let known = &mut self.evaluated.graph.fairness;
        while known.len() <= label as usize {
            let rule = self.model.choice(known.len() as u32).rule;
            known.push(self.rules.get(rule.as_u32() as usize).copied().unwrap_or(Fairness::None));
        }
    }

    fn stats(&self) -> Stats {
        Stats {
            distinct: self.numbers.len() as u64,
            queue: (self.numbers.len() - self.evaluated.graph.len()) as u64,
            bytes: self.bytes(),
            ..self.evaluated.stats
        }
    }

    fn bytes(&self) -> u64 {
        let worlds = self.numbers.len() as u64 * (SEARCHED_BYTES + self.live_predicates.len() as u64);
        let levels = (self.level.capacity() + self.next.capacity()) as u64 * 4;
        self.evaluated.graph.bytes() + self.numbers.bytes() + worlds + levels
    }
}

/// Appends a world: the number of its words, then the words.
fn append(world: &IndexedWorld, words: &mut Vec<u32>) {
    let IndexedWorld { nodes, vars, trace, remaining, packets } = world;
    words.push((nodes.len() + 2 + remaining.len() + packets.len()) as u32);
    words.extend_from_slice(nodes);
    words.extend_from_slice(&[*vars, *trace]);
    words.extend_from_slice(remaining);
    words.extend_from_slice(packets);
}

/// Reads the world at the start of some words.
fn decode(shape: &Shape, words: &[u32], world: &mut IndexedWorld) {
    let (nodes, rest) = words[1..=words[0] as usize].split_at(shape.kinds.len());
    let (remaining, packets) = rest[2..].split_at(shape.counters.len());
    world.nodes.copy_from_slice(nodes);
    (world.vars, world.trace) = (rest[0], rest[1]);
    world.remaining.copy_from_slice(remaining);
    world.packets.clear();
    world.packets.extend_from_slice(packets);
}
