//! The graph of the worlds with [counted piles](Piles::Counted).
//!
//! Every real run has a path here with the same choices and endings, on which the same promises are enabled.
//! So the path of a fair run is fair. The graph has all self-loops, and neither horizons nor runtime errors.

use super::Work;
use crate::cache::{IndexedView, PredicateCache};
use crate::endless::piles::Piles;
use crate::liveness::goal_faults;
use crate::liveness::graph::{Edge, EvaluatedGraph, Graph};
use crate::liveness::labeller::{Labeller, Owed};
use crate::liveness::truth::{Change, Evaluator};
use crate::progress::Progress;
use crate::reference::visited::WORLDS_MAX;
use crate::vec_map::entry;
use crate::{Options, Sampler, StepOutcome};
use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};
use std::collections::BTreeSet;
use verdi_core::PropertyId;
use verdi_machine::{IndexedModel, IndexedWorld, TimeFlow};

/// Listing the steps of a world costs as much as so many steps.
const WORK_PER_WORLD: usize = 8;

/// So many packets in flight double the cost of a step.
const PACKETS_PER_WORK: usize = 16;

/// The bytes for a world, besides its ids and its edges.
const WORLD_BYTES: usize = 256;

/// The streams that have more packets after a step, and those that have fewer.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Flow {
    pub(super) filled: Vec<u32>,
    pub(super) drained: Vec<u32>,
}

pub(super) struct PiledGraph {
    pub(super) evaluated: EvaluatedGraph,
    /// By the label of an edge.
    pub(super) flows: Vec<Flow>,
    /// The positions of the bounds that hold back a step.
    pub(super) held_back: BTreeSet<usize>,
}

impl PiledGraph {
    /// `None` if it is too large, or would have a horizon or a runtime error.
    pub(super) fn of(
        model: &dyn IndexedModel,
        piles: Piles,
        options: &Options,
        work: &mut Work,
        progress: &mut Progress<'_>,
    ) -> Option<Self> {
        let shape = model.shape();
        let evaluator = Evaluator::new(shape);
        let properties = evaluator.properties();
        let evaluated = EvaluatedGraph {
            graph: Graph::new(0, shape.tick.is_some()),
            truth: vec![Vec::new(); properties.len()],
            properties,
            ..EvaluatedGraph::default()
        };
        let mut builder = Builder {
            model,
            piles,
            sampler: Sampler::new(model).ok()?,
            labeller: Labeller::new(model, Owed::All),
            worlds: IndexSet::default(),
            world_bytes: 0,
            streams: Vec::new(),
            labels: FxHashMap::default(),
            piled: Self { evaluated, flows: Vec::new(), held_back: BTreeSet::new() },
        };
        builder.store_current();

        let mut predicates = PredicateCache::new(shape);
        while let Some(world) = builder.worlds.get_index(builder.piled.evaluated.graph.len()).cloned() {
            progress.poll().continue_value()?;
            let view = IndexedView(&world);
            let evaluated = &mut builder.piled.evaluated;
            evaluator.add_world((model, &mut predicates), &view, Change::ANY, evaluated);
            if evaluated.fault.is_some() || predicates.expandable(model, &view) != Ok(true) {
                return None;
            }

            builder.expand(&world, work)?;
            if builder.exceeds_limits(options) {
                return None;
            }
        }

        for property in (0..shape.properties.len() as u32).map(PropertyId::from_u32) {
            let path = goal_faults::shortest_path(model, &builder.piled.evaluated, property, progress);
            if path.continue_value()?.is_some() {
                return None;
            }
        }
        Some(builder.piled)
    }
}

struct Builder<'a> {
    model: &'a dyn IndexedModel,
    piles: Piles,
    sampler: Sampler<'a>,
    labeller: Labeller<'a>,
    worlds: IndexSet<IndexedWorld, FxBuildHasher>,
    world_bytes: u64,
    /// By packet.
    streams: Vec<Option<u32>>,
    /// By a label of the labeller and a flow: the copy of the label that has this flow.
    labels: FxHashMap<(u32, Flow), u32>,
    piled: PiledGraph,
}

impl Builder<'_> {
    /// Adds the edges of the next world.
    fn expand(&mut self, world: &IndexedWorld, work: &mut Work) -> Option<()> {
        let mut edges: FxHashMap<u32, Edge> = FxHashMap::default();
        for (step, choice) in self.list_choices(world, work)?.into_iter().enumerate() {
            self.sampler.set_world(world);
            let labels = &mut self.piled.evaluated.graph.labels;
            let label = self.labeller.label_in(labels, world, choice, self.sampler.update_of(step));
            let to = self.take(step)?;
            let edge = Edge { label: self.label_with_flow(label, world), to };
            self.piled.evaluated.graph.push_edge(edge);
            edges.insert(choice, edge);
        }

        // With larger piles, a step adds the same packets and removes at least as many. So it fills no other
        // stream, still drains the same ones, and can keep its label.
        if self.piles.are_in(&world.packets) {
            let larger = IndexedWorld { packets: self.piles.enlarged(&world.packets), ..world.clone() };
            for (step, choice) in self.list_choices(&larger, work)?.into_iter().enumerate() {
                self.sampler.set_world(&larger);
                let known = *edges.get(&choice)?;
                let to = self.take(step)?;
                if to != known.to {
                    self.piled.evaluated.graph.push_edge(Edge { to, ..known });
                }
            }
        }
        self.piled.evaluated.graph.end_world();
        Some(())
    }

    /// Lets the sampler find the steps of a world. `None` if not all that may follow the world is known.
    fn list_choices(&mut self, world: &IndexedWorld, work: &mut Work) -> Option<Vec<u32>> {
        self.sampler.set_world(world);
        self.sampler.find_enabled();
        if !self.sampler.faults().is_empty() || self.sampler.time_flow() == TimeFlow::Horizon {
            return None;
        }
        self.piled.held_back.extend(self.sampler.blocking_bounds().map(|bound| bound as usize));

        let steps = self.sampler.enabled();
        work.spend((WORK_PER_WORLD + steps.len()) * (1 + world.packets.len() / PACKETS_PER_WORK))?;
        Some(steps.iter().map(|step| step.choice).collect())
    }

    /// Lets the sampler take a step, and returns the number of the next world. `None` if there is none.
    fn take(&mut self, step: usize) -> Option<u32> {
        let has_moved = matches!(self.sampler.take(step), StepOutcome::Moved(_));
        has_moved.then(|| self.store_current())
    }

    /// Stores the sampler's world with its piles cut, and returns its number.
    fn store_current(&mut self) -> u32 {
        let mut world = self.sampler.world().clone();
        let ids = world.nodes.len() + world.remaining.len() + world.packets.len();
        self.piles.cut(&mut world.packets);

        let (number, is_new) = self.worlds.insert_full(world);
        if is_new {
            self.world_bytes += (WORLD_BYTES + 4 * ids) as u64;
        }
        number as u32
    }

    /// The label for the step that has led from a world to that of the sampler.
    fn label_with_flow(&mut self, label: u32, before: &IndexedWorld) -> u32 {
        let flow = self.flow_from(before);
        *self.labels.entry((label, flow)).or_insert_with_key(|(_, flow)| {
            let labels = &mut self.piled.evaluated.graph.labels.labels;
            let copy = labels[label as usize].clone();
            entry(&mut self.piled.flows, labels.len()).clone_from(flow);
            labels.push(copy);
            labels.len() as u32 - 1
        })
    }

    /// The flow from a world to that of the sampler, whose piles are not cut.
    fn flow_from(&mut self, before: &IndexedWorld) -> Flow {
        let promises = self.model.promises();
        let mut changes: Vec<(u32, i32)> = Vec::new();
        for (world, sign) in [(before, -1), (self.sampler.world(), 1)] {
            for &packet in &world.packets {
                let stream = entry(&mut self.streams, packet as usize);
                changes.push((*stream.get_or_insert_with(|| promises.stream(packet)), sign));
            }
        }
        changes.sort_unstable();

        let mut flow = Flow::default();
        for of_stream in changes.chunk_by(|one, next| one.0 == next.0) {
            let stream = of_stream[0].0;
            let gain: i32 = of_stream.iter().map(|(_, sign)| sign).sum();
            flow.filled.extend((gain > 0).then_some(stream));
            flow.drained.extend((gain < 0).then_some(stream));
        }
        flow
    }

    fn exceeds_limits(&self, options: &Options) -> bool {
        // The search for loops has up to two copies of the edges.
        let bytes = self.world_bytes + 3 * self.piled.evaluated.graph.bytes();
        self.worlds.len() as u64 > options.worlds_max.unwrap_or(WORLDS_MAX)
            || bytes > options.memory_max.unwrap_or(u64::MAX)
    }
}
