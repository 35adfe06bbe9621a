//! Follows promises through the renamings of a graph.
//!
//! A real promise has another name after each edge that renames nodes. Its *thread* is the set of the pairs
//! of a world and a name that it can come to in a component. Repeating a cycle often enough restores all
//! names, so each pair of a thread leads to all others, and a thread has a pair for each world of the
//! component.

use crate::StopReason;
use crate::liveness::graph::{Graph, IDENTITY};
use crate::liveness::labeller::Labeller;
use crate::liveness::labels::{ComponentFairness, Labels};
use crate::progress::Progress;
use rustc_hash::FxHashMap;
use std::collections::hash_map::Entry;
use std::collections::{BTreeSet, VecDeque};
use std::ops::ControlFlow;
use verdi_core::Fairness;
use verdi_machine::IndexedModel;

/// A world, and the name that a promise has in it.
type Pair = (u32, u32);

/// Whether a world is in the component.
type IsInside<'a> = &'a dyn Fn(u32) -> bool;

pub(in crate::liveness) struct Follower<'a> {
    model: &'a dyn IndexedModel,
    labeller: Labeller<'a>,
    /// Those of the graph, and those of renamed promises that no world of it enables. Steps may still end
    /// these.
    labels: Labels,
    /// By id: the new name of each node.
    renamings: Vec<Vec<u32>>,
    /// By renaming and promise.
    images: FxHashMap<(u32, u32), u32>,
}

/// What is known about the threads of one component.
struct Threads<'g> {
    graph: &'g Graph,
    is_inside: IsInside<'g>,
    /// By pair: the position of its thread in `are_settled`.
    known: FxHashMap<Pair, u32>,
    /// Whether a step of the component keeps the promise, or a world of it does not enable a weak one.
    are_settled: Vec<bool>,
}

impl<'g> Threads<'g> {
    fn new(graph: &'g Graph, is_inside: IsInside<'g>) -> Self {
        Self { graph, is_inside, known: FxHashMap::default(), are_settled: Vec::new() }
    }
}

impl<'a> Follower<'a> {
    pub(super) fn new(
        model: &'a dyn IndexedModel,
        labeller: Labeller<'a>,
        labels: Labels,
        renamings: Vec<Vec<u32>>,
    ) -> Self {
        Self { model, labeller, labels, renamings, images: FxHashMap::default() }
    }

    /// By id: the new name of each node.
    pub(super) fn renamings(&self) -> &[Vec<u32>] {
        &self.renamings
    }

    /// Whether a run may stay in a strongly connected component and keep its promises.
    ///
    /// A run that stays there has a promise in each thread. If a weak one is not settled, it is enabled for
    /// ever and never kept. If a strong one is not, the run must stop visiting the worlds that enable it:
    /// there are only finitely many renamings, so one real promise would be enabled again and again.
    pub(in crate::liveness) fn judge(
        &mut self,
        graph: &Graph,
        component: &[u32],
        is_inside: IsInside<'_>,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, ComponentFairness> {
        let mut threads = Threads::new(graph, is_inside);
        let enabled = |world: u32, fairness: Fairness| {
            graph.enabled(world).filter(move |promise| graph.labels.fairness_of(*promise) == fairness)
        };
        // Every thread passes this world.
        for promise in enabled(component[0], Fairness::Weak) {
            if !self.is_settled(&mut threads, (component[0], promise), Fairness::Weak, progress)? {
                return ControlFlow::Continue(ComponentFairness::Unfair);
            }
        }
        let mut bad = BTreeSet::new();
        for &world in component {
            for promise in enabled(world, Fairness::Strong) {
                if !self.is_settled(&mut threads, (world, promise), Fairness::Strong, progress)? {
                    bad.insert(world);
                }
            }
        }
        ControlFlow::Continue(match bad.is_empty() {
            true => ComponentFairness::Fair,
            false => ComponentFairness::FairWithout(bad),
        })
    }

    /// The choices of a world that a run through its whole component takes.
    pub(super) fn taken_from(
        &mut self,
        graph: &Graph,
        world: u32,
        is_inside: IsInside<'_>,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Vec<u32>> {
        let (mut threads, mut taken) = (Threads::new(graph, is_inside), Vec::new());
        for label in graph.edges(world).iter().filter_map(|edge| graph.labels.labels.get(edge.label as usize))
        {
            if self.is_settled(&mut threads, (world, label.promises[0]), Fairness::Strong, progress)? {
                taken.push(label.choice);
            }
        }
        ControlFlow::Continue(taken)
    }

    /// The choices of a real run to a world. Each renaming on the way applies to all steps up to it, and the
    /// initial world is its own image.
    pub(super) fn run_to(&self, graph: &Graph, world: u32) -> Vec<u32> {
        let mut run = Vec::new();
        for (label, renaming) in graph.steps_to(world) {
            run.extend(graph.labels.choices(label));
            if renaming != IDENTITY {
                let names = &self.renamings[renaming as usize];
                run.iter_mut().for_each(|choice| *choice = self.model.promises().renamed(names, *choice));
            }
        }
        run
    }

    /// Searches the thread of a pair, breadth-first, until it is settled.
    fn is_settled(
        &mut self,
        threads: &mut Threads<'_>,
        start: Pair,
        fairness: Fairness,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, bool> {
        let (graph, is_inside, thread) = (threads.graph, threads.is_inside, threads.are_settled.len() as u32);
        let known = *threads.known.entry(start).or_insert(thread);
        if known != thread {
            return ControlFlow::Continue(threads.are_settled[known as usize]);
        }
        let mut queue = VecDeque::from([start]);
        let is_settled = 'search: loop {
            progress.poll()?;
            let Some((world, promise)) = queue.pop_front() else { break false };
            if fairness == Fairness::Weak && !graph.is_enabled(world, promise) {
                break true;
            }
            for (edge, renaming) in graph.renamed_edges(world).filter(|(edge, _)| is_inside(edge.to)) {
                if self.labels.kept_by(edge.label).any(|kept| kept == promise) {
                    break 'search true;
                }
                let next = (edge.to, self.renamed(renaming, promise));
                match threads.known.entry(next) {
                    Entry::Vacant(vacant) => {
                        vacant.insert(thread);
                        queue.push_back(next);
                    }
                    Entry::Occupied(other) if *other.get() != thread => {
                        break 'search threads.are_settled[*other.get() as usize];
                    }
                    Entry::Occupied(_) => {}
                }
            }
        };
        threads.are_settled.push(is_settled);
        ControlFlow::Continue(is_settled)
    }

    /// The name of a promise after a renaming.
    fn renamed(&mut self, renaming: u32, promise: u32) -> u32 {
        if renaming == IDENTITY {
            return promise;
        }
        *self.images.entry((renaming, promise)).or_insert_with(|| {
            let origin = &self.labels.labels[self.labels.origins[promise as usize] as usize];
            let position = usize::from(origin.promises[0] != promise);
            let choice = self.model.promises().renamed(&self.renamings[renaming as usize], origin.choice);
            let label = self.labeller.label(&mut self.labels, choice, None, &[]);
            self.labels.labels[label as usize].promises[position]
        })
    }
}
