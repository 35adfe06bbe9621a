//! Builds the graph of all worlds and steps, breadth-first.
//!
//! Most worlds have only steps that are deltas, and a successor is built only if it is new. Other worlds take their steps one by one.

use super::fairness_of;
use super::fingerprint::Fingerprint;
use super::graph::{Edge, EvaluatedGraph, Graph, NOWHERE, OUTSIDE, UNKNOWN};
use super::numbers::Numbers;
use super::truth::{Change, Evaluator};
use crate::fast::predicates::PredicateCache;
use crate::fast::{Deltas, RecordLayout};
use crate::progress::Progress;
use crate::random::IndexedView;
use crate::reference::visited::WORLDS_MAX;
use crate::{Options, Sampler, Stats, StepOutcome, StopReason};
use std::ops::ControlFlow;
use verdi_core::Fairness;
use verdi_machine::{IndexedModel, IndexedWorld, Shape};

/// The memory that `fair` needs for each world, in bytes.
const SEARCHED_BYTES: u64 = 48;

/// Builds the graph of all worlds within the limits.
pub(super) fn build(
    model: &dyn IndexedModel,
    fairness: &[Fairness],
    options: &Options,
    progress: &mut Progress<'_>,
) -> EvaluatedGraph {
    let shape = model.shape();
    let evaluator = Evaluator::new(shape);
    let properties = evaluator.properties();
    let mut builder = Builder {
        model,
        shape,
        rules: fairness,
        numbers: Numbers::default(),
        layout: RecordLayout::new(shape),
        deltas: Deltas::new(model),
        enabled: Vec::new(),
        next: Level::default(),
        pending: Vec::new(),
        staged: Vec::new(),
        predicates: PredicateCache::new(shape),
        evaluated: EvaluatedGraph {
            graph: Graph::default(),
            truth: vec![Vec::new(); properties.len()],
            properties,
            faulted: Vec::new(),
            fault: None,
            stopped: None,
            stats: Stats::default(),
        },
        evaluator,
    };
    builder.evaluated.stopped = builder.run(options, progress).break_value();
    builder.evaluated.stats = builder.stats();
    builder.evaluated
}

/// How many successors are pending, at least, before their numbers are looked up together. Meanwhile the memory is prefetched.
const PENDING: usize = 64;

/// Worlds, in the order of their numbers.
#[derive(Debug, Default)]
struct Level {
    /// One after the other. Packets in queues are listed like those of a bag, but in their order.
    records: Vec<u32>,
    /// The fingerprint of each, and how it differs from the world that it was first reached from.
    worlds: Vec<(Fingerprint, Change)>,
}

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
    /// From the record at a position of the level, which is that of the world with a number, by a delta.
    Delta { at: usize, from: u32, delta: u32 },
}

/// The world that is being expanded.
struct Current<'w> {
    /// Where its record is in the level.
    at: usize,
    record: &'w [u32],
    world: &'w IndexedWorld,
    fingerprint: Fingerprint,
}

struct Builder<'a> {
    model: &'a dyn IndexedModel,
    shape: &'a Shape,
    /// The fairness of each rule.
    rules: &'a [Fairness],
    numbers: Numbers,
    layout: RecordLayout,
    deltas: Deltas<'a>,
    /// The deltas of the world that is being expanded.
    enabled: Vec<u32>,
    next: Level,
    pending: Vec<Successor>,
    /// The words of those pending successors that had to be built.
    staged: Vec<u32>,
    evaluator: Evaluator,
    predicates: PredicateCache,
    evaluated: EvaluatedGraph,
}

impl Builder<'_> {
    fn run(&mut self, options: &Options, progress: &mut Progress<'_>) -> ControlFlow<StopReason> {
        // Without an initial world there is no run. The search for faults reports it.
        let Ok(mut sampler) = Sampler::new(self.model) else { return ControlFlow::Continue(()) };
        // Each node is a group of its own.
        self.predicates.set_groups(&(0..self.shape.kinds.len()).collect::<Vec<_>>());
        let mut world = sampler.world().clone();
        self.numbers.number(Fingerprint::of(self.shape, &world));
        self.next.worlds.push((Fingerprint::of(self.shape, &world), Change::ANY));
        append(&world, &mut self.next.records);
        let mut level = Level::default();
        while !self.next.worlds.is_empty() {
            self.evaluated.stats.levels += 1;
            level.records.clear();
            level.worlds.clear();
            std::mem::swap(&mut level, &mut self.next);
            let Level { records, worlds } = &level;
            let deep = self.shape.depth_max.is_some_and(|max| self.evaluated.stats.levels > max);
            let mut at = 0;
            for &(fingerprint, change) in worlds {
                progress.tick(|| self.stats())?;
                if self.numbers.len() as u64 > options.worlds_max.unwrap_or(WORLDS_MAX) {
                    return ControlFlow::Break(StopReason::Worlds);
                }
                if self.pending.is_empty() && self.bytes() > options.memory_max.unwrap_or(u64::MAX) {
                    return ControlFlow::Break(StopReason::Memory);
                }
                let (record, rest) = records[at..].split_at(self.layout.len(&records[at..]));
                self.deltas.prefetch(rest);
                decode(self.shape, record, &mut world);
                let cache = (self.model, &mut self.predicates);
                self.evaluator.add_world(cache, &IndexedView(&world), change, &mut self.evaluated);
                self.expand(&mut sampler, &Current { at, record, world: &world, fingerprint }, deep);
                if self.pending.len() >= PENDING {
                    self.number_pending(records);
                }
                at += record.len();
            }
            self.number_pending(records);
        }
        ControlFlow::Continue(())
    }

    /// Adds the enabled steps of a world. The worlds that they lead to are pending.
    fn expand(&mut self, sampler: &mut Sampler<'_>, current: &Current<'_>, deep: bool) {
        let constraint = self.predicates.expandable(self.model, &IndexedView(current.world));
        let closed = deep || constraint == Ok(false);
        if constraint.is_ok() && !closed && self.deltas.find(current.record, &mut self.enabled) {
            self.take_deltas(current);
        } else {
            sampler.set_world(current.world);
            sampler.find_enabled();
            if constraint.is_err() || !sampler.faults().is_empty() {
                self.evaluated.graph.add_edge(Edge { label: UNKNOWN, to: NOWHERE });
            }
            (0..sampler.enabled().len()).for_each(|step| self.take(sampler, current, step, closed));
        }
        self.evaluated.graph.end_world();
    }

    fn take_deltas(&mut self, current: &Current<'_>) {
        let from = self.evaluated.graph.len() as u32;
        for step in 0..self.enabled.len() {
            let delta = self.enabled[step];
            let step = self.deltas.get(delta);
            let after = match step.0.is_self_loop() {
                true => current.fingerprint,
                false => current.fingerprint.after(self.shape, current.world, step),
            };
            self.add_step(current, step.0.choice, after, Origin::Delta { at: current.at, from, delta });
        }
    }

    /// Takes one of the steps that a sampler has found, unless the world is `closed`.
    fn take(&mut self, sampler: &mut Sampler<'_>, current: &Current<'_>, step: usize, closed: bool) {
        let label = sampler.enabled()[step].choice;
        let to = match (!closed).then(|| sampler.take(step)) {
            None | Some(StepOutcome::TooManyPackets) => OUTSIDE,
            Some(StepOutcome::Fault(_)) => NOWHERE,
            Some(StepOutcome::Moved(_)) => {
                let after = Fingerprint::of(self.shape, sampler.world());
                if after != current.fingerprint {
                    append(sampler.world(), &mut self.staged);
                }
                sampler.set_world(current.world);
                return self.add_step(current, label, after, Origin::Staged(self.staged.len()));
            }
        };
        self.learn_fairness(label);
        self.evaluated.graph.add_edge(Edge { label, to });
    }

    /// Adds a step that leads to a world. The number of another world is set later.
    #[inline(always)]
    fn add_step(&mut self, current: &Current<'_>, label: u32, fingerprint: Fingerprint, origin: Origin) {
        self.learn_fairness(label);
        let EvaluatedGraph { graph, stats, .. } = &mut self.evaluated;
        stats.transitions += 1;
        if fingerprint == current.fingerprint {
            // Worlds are expanded in the order of their numbers.
            graph.add_edge(Edge { label, to: graph.len() as u32 });
        } else {
            self.numbers.prefetch(fingerprint);
            self.pending.push(Successor {
                fingerprint,
                edge: graph.add_edge(Edge { label, to: NOWHERE }),
                origin,
            });
        }
    }

    /// Gives the pending successors of some records their numbers. New ones belong to the next level.
    fn number_pending(&mut self, records: &[u32]) {
        let mut start = 0;
        for Successor { fingerprint, edge, origin } in self.pending.drain(..) {
            let (number, is_new) = self.numbers.number(fingerprint);
            self.evaluated.graph.set_target(edge, number);
            match origin {
                Origin::Staged(end) => {
                    if is_new {
                        self.next.records.extend_from_slice(&self.staged[start..end]);
                        self.next.worlds.push((fingerprint, Change::ANY));
                    }
                    start = end;
                }
                Origin::Delta { at, from, delta } if is_new => {
                    let (record, (delta, added)) =
                        (&records[at..][..self.layout.len(&records[at..])], self.deltas.get(delta));
                    self.layout.append_after(record, delta, added, &mut self.next.records);
                    self.next.worlds.push((fingerprint, Change::by(from, delta)));
                }
                Origin::Delta { .. } => {}
            }
        }
        self.staged.clear();
    }

    /// Stores the fairness of a label.
    #[inline(always)]
    fn learn_fairness(&mut self, label: u32) {
        let known = &mut self.evaluated.graph.fairness;
        while known.len() <= label as usize {
            known.push(fairness_of(self.model, self.rules, known.len() as u32));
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
        let worlds = self.numbers.len() as u64 * (SEARCHED_BYTES + self.evaluated.truth.len() as u64);
        // The level that is being expanded is about as large as the next one.
        let levels = 2 * (4 * self.next.records.capacity() + 24 * self.next.worlds.capacity()) as u64;
        self.evaluated.graph.bytes() + self.deltas.bytes() + self.numbers.bytes() + worlds + levels
    }
}

/// Appends the record of a world.
fn append(world: &IndexedWorld, words: &mut Vec<u32>) {
    let IndexedWorld { nodes, vars, trace, remaining, packets } = world;
    words.push(packets.len() as u32);
    words.extend_from_slice(nodes);
    words.extend_from_slice(&[*vars, *trace]);
    words.extend_from_slice(remaining);
    words.extend_from_slice(packets);
}

/// Reads a record.
fn decode(shape: &Shape, words: &[u32], world: &mut IndexedWorld) {
    let (nodes, rest) = words[1..].split_at(shape.kinds.len());
    let (remaining, packets) = rest[2..].split_at(shape.counters.len());
    world.nodes.copy_from_slice(nodes);
    (world.vars, world.trace) = (rest[0], rest[1]);
    world.remaining.copy_from_slice(remaining);
    world.packets.clear();
    world.packets.extend_from_slice(packets);
}
