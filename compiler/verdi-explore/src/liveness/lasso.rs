//! A cycle that a fair run may repeat forever.

use super::fair::FairComponents;
use super::graph::{Edge, Graph};
use crate::progress::Progress;
use crate::{Sampler, StepOutcome, StopReason};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::ControlFlow;
use verdi_core::Fairness;
use verdi_machine::IndexedModel;

/// The labels of a cycle through a world that stays in its fair component and is fair. It is empty if the run
/// may stay in that world.
pub(super) fn cycle(
    graph: &Graph,
    fair: &FairComponents,
    start: u32,
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Vec<u32>> {
    let mut walk =
        Walk { graph, fair, start, worlds: BTreeSet::from([start]), labels: Vec::new(), at: start };
    loop {
        let open = walk.open();
        if open.is_empty() && walk.at == start {
            return ControlFlow::Continue(walk.labels);
        }
        // In a fair component, every open promise can be kept, and the start can be reached.
        let Some(path) = walk.nearest(&open, progress)? else { return ControlFlow::Continue(walk.labels) };
        for edge in path {
            walk.labels.push(edge.label);
            walk.worlds.insert(edge.to);
            walk.at = edge.to;
        }
    }
}

/// Adds the weakly fair self-loops that the cycle of a run has to take, and that the graph lacks. `choices`
/// are the ids of its choices, of which `back` come before the cycle.
pub(super) fn add_self_loops(
    model: &dyn IndexedModel,
    is_weak: impl Fn(u32) -> bool,
    choices: &mut Vec<u32>,
    back: usize,
) {
    let Ok(mut sampler) = Sampler::new(model) else { return };
    let taken: BTreeSet<u32> = choices[back..].iter().copied().collect();
    // The choices that are enabled all along and never taken, and the positions at which they change nothing.
    let (mut missing, mut self_loops) = (BTreeSet::new(), Vec::new());
    for at in 0..=choices.len() {
        sampler.find_enabled();
        let enabled: Vec<u32> = sampler.enabled().iter().map(|step| step.choice).collect();
        if at == back {
            missing
                .extend(enabled.iter().copied().filter(|choice| is_weak(*choice) && !taken.contains(choice)));
        }
        missing = enabled.iter().copied().filter(|choice| missing.contains(choice)).collect();
        let world = sampler.world().clone();
        for (step, choice) in enabled.iter().enumerate().filter(|(_, choice)| missing.contains(choice)) {
            if matches!(sampler.take(step), StepOutcome::Moved(_)) && *sampler.world() == world {
                self_loops.push((at, *choice));
            }
            sampler.set_world(&world);
        }
        if let Some(step) = enabled.iter().position(|choice| choices.get(at) == Some(choice)) {
            sampler.take(step);
        }
    }
    self_loops.retain(|(_, choice)| missing.remove(choice));
    self_loops.into_iter().rev().for_each(|(at, choice)| choices.insert(at, choice));
}

struct Walk<'a> {
    graph: &'a Graph,
    fair: &'a FairComponents,
    start: u32,
    /// The worlds on the cycle so far.
    worlds: BTreeSet<u32>,
    labels: Vec<u32>,
    at: u32,
}

impl Walk<'_> {
    /// The promises that an endless repetition of the cycle would break.
    fn open(&self) -> BTreeSet<u32> {
        let (graph, labels) = (self.graph, &self.graph.labels);
        let kept: BTreeSet<u32> = self.labels.iter().flat_map(|label| labels.kept_by(*label)).collect();
        let enabled: BTreeSet<u32> = self.worlds.iter().flat_map(|world| graph.enabled(*world)).collect();
        let is_owed = |promise: &u32| match labels.fairness_of(*promise) {
            Fairness::None => false,
            Fairness::Weak => self.worlds.iter().all(|world| graph.is_enabled(*world, *promise)),
            Fairness::Strong => true,
        };
        enabled.into_iter().filter(is_owed).chain(labels.tick).filter(|it| !kept.contains(it)).collect()
    }

    /// The shortest path to a step that keeps an open promise; to the start if there is none.
    fn nearest(
        &self,
        open: &BTreeSet<u32>,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Option<Vec<Edge>>> {
        let component_of = self.fair.component_of(self.start);
        let labels = &self.graph.labels;
        let meets = |edge: &Edge| {
            let is_weak = |it: &&u32| labels.fairness_of(**it) == Fairness::Weak && Some(**it) != labels.tick;
            let is_disabled = |promise: &u32| !self.graph.is_enabled(edge.to, *promise);
            if open.is_empty() {
                edge.to == self.start
            } else {
                labels.kept_by(edge.label).any(|it| open.contains(&it))
                    || open.iter().filter(is_weak).any(is_disabled)
            }
        };
        let mut parents: BTreeMap<u32, Option<(u32, Edge)>> = BTreeMap::from([(self.at, None)]);
        let mut queue = VecDeque::from([self.at]);
        while let Some(world) = queue.pop_front() {
            progress.poll()?;
            for &edge in self.graph.edges(world) {
                if self.fair.component_of(edge.to) != component_of {
                    continue;
                }
                if meets(&edge) {
                    let mut path = vec![edge];
                    let mut at = world;
                    while let Some(Some((from, edge))) = parents.get(&at) {
                        path.push(*edge);
                        at = *from;
                    }
                    path.reverse();
                    return ControlFlow::Continue(Some(path));
                }
                parents.entry(edge.to).or_insert_with(|| {
                    queue.push_back(edge.to);
                    Some((world, edge))
                });
            }
        }
        ControlFlow::Continue(None)
    }
}
