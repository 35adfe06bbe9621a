//! A cycle that a fair run may repeat forever.

use super::fair::FairComponents;
use super::fairness_of;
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
        // In a fair component, every missing label can be served, and the start can be reached.
        let Some(path) = walk.nearest(&open, progress)? else { return ControlFlow::Continue(walk.labels) };
        for edge in path {
            walk.labels.push(edge.label);
            walk.worlds.insert(edge.to);
            walk.at = edge.to;
        }
    }
}

/// Adds the weakly fair self-loops that the cycle of a run has to take, and that the graph lacks. The cycle begins after `back` labels.
pub(super) fn add_self_loops(
    model: &dyn IndexedModel,
    rules: &[Fairness],
    labels: &mut Vec<u32>,
    back: usize,
) {
    if model.shape().shares_promises {
        return;
    }
    let Ok(mut sampler) = Sampler::new(model) else { return };
    let taken: BTreeSet<u32> = labels[back..].iter().copied().collect();
    // The labels that are enabled all along and never taken, and the positions at which they change nothing.
    let (mut missing, mut self_loops) = (BTreeSet::new(), Vec::new());
    for at in 0..=labels.len() {
        sampler.find_enabled();
        let enabled: Vec<u32> = sampler.enabled().iter().map(|step| step.choice).collect();
        if at == back {
            let is_weak = |label: &u32| fairness_of(model, rules, *label) == Fairness::Weak;
            missing.extend(enabled.iter().copied().filter(|label| is_weak(label) && !taken.contains(label)));
        }
        missing = enabled.iter().copied().filter(|label| missing.contains(label)).collect();
        let world = sampler.world().clone();
        for (step, label) in enabled.iter().enumerate().filter(|(_, label)| missing.contains(label)) {
            if matches!(sampler.take(step), StepOutcome::Moved(_)) && *sampler.world() == world {
                self_loops.push((at, *label));
            }
            sampler.set_world(&world);
        }
        if let Some(step) = enabled.iter().position(|label| labels.get(at) == Some(label)) {
            sampler.take(step);
        }
    }
    self_loops.retain(|(_, label)| missing.remove(label));
    self_loops.into_iter().rev().for_each(|(at, label)| labels.insert(at, label));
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
    /// The labels that an endless repetition of the cycle would be unfair to.
    fn open(&self) -> BTreeSet<u32> {
        let everywhere = |label: u32| self.worlds.iter().all(|world| self.graph.is_enabled(*world, label));
        let enabled = self
            .worlds
            .iter()
            .flat_map(|world| self.graph.edges(*world))
            .map(|edge| self.graph.promise(edge.label));
        let is_taken = |label: &u32| self.labels.iter().any(|taken| self.graph.promise(*taken) == *label);
        let wanted = |label: &u32| match self.graph.promises(*label) {
            Fairness::None => false,
            Fairness::Weak => everywhere(*label),
            Fairness::Strong => true,
        };
        let enabled: BTreeSet<u32> = enabled.collect();
        enabled.into_iter().filter(wanted).chain(self.graph.tick).filter(|label| !is_taken(label)).collect()
    }

    /// The shortest path to a step that serves an open label; to the start if there is none.
    fn nearest(
        &self,
        open: &BTreeSet<u32>,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Option<Vec<Edge>>> {
        let component_of = self.fair.component_of(self.start);
        let meets = |edge: &Edge| {
            let weak = |label: &&u32| {
                self.graph.promises(**label) == Fairness::Weak && Some(**label) != self.graph.tick
            };
            let disabled = |label: &u32| !self.graph.is_enabled(edge.to, *label);
            if open.is_empty() {
                edge.to == self.start
            } else {
                open.contains(&self.graph.promise(edge.label)) || open.iter().filter(weak).any(disabled)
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
