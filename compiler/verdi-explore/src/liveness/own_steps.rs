//! The steps that a system takes by itself, and the components of the graph that they do not leave.

use super::fair::bottom_components;
use super::graph::{Edge, EvaluatedGraph, Graph};
use crate::cache::WorldView;
use crate::progress::Progress;
use crate::vec_map::entry;
use crate::{Sampler, StepOutcome, StopReason};
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use verdi_machine::{Choice, IndexedModel, IndexedWorld, StepClass};

/// Tells own steps from inputs and faults.
pub(super) struct OwnSteps<'a> {
    model: &'a dyn IndexedModel,
    pub(super) sampler: Sampler<'a>,
    /// The choices that count as faults although they are fair.
    is_fault: &'a dyn Fn(&Choice) -> bool,
    /// By choice.
    classes: Vec<Option<StepClass>>,
    /// The positions of the bounds that were seen to forbid an own step.
    pub(super) bounds: BTreeSet<usize>,
}

impl<'a> OwnSteps<'a> {
    /// `None` if the model has no initial world.
    pub(super) fn new(model: &'a dyn IndexedModel, is_fault: &'a dyn Fn(&Choice) -> bool) -> Option<Self> {
        let sampler = Sampler::new(model).ok()?;
        Some(Self { model, sampler, is_fault, classes: Vec::new(), bounds: BTreeSet::new() })
    }

    pub(super) fn class(&mut self, choice: u32) -> StepClass {
        *entry(&mut self.classes, choice as usize).get_or_insert_with(|| {
            match (self.is_fault)(&self.model.choice(choice)) {
                true => StepClass::Fault,
                false => self.model.inspection().class(choice),
            }
        })
    }

    /// The class of each edge of a graph. One that stands for unknown steps counts as an own step.
    pub(super) fn classes_in(&mut self, graph: &Graph) -> impl Fn(&Edge) -> StepClass + use<> {
        let classes: Vec<StepClass> =
            graph.labels.labels.iter().map(|label| self.class(label.choice)).collect();
        move |edge| classes.get(edge.label as usize).copied().unwrap_or(StepClass::Own)
    }

    /// The components of settled worlds among some worlds of a graph.
    pub(super) fn settled_components(
        &mut self,
        evaluated: &EvaluatedGraph,
        among: &[u32],
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Vec<Vec<u32>>> {
        let class = self.classes_in(&evaluated.graph);
        let mut settled = Vec::new();
        'components: for component in
            bottom_components(&evaluated.graph, among, |edge| class(edge) == StepClass::Own, progress)?
        {
            for &world in &component {
                progress.poll()?;
                if self.is_held_back(&evaluated.world(world).indexed()) {
                    continue 'components;
                }
            }
            settled.push(component);
        }
        ControlFlow::Continue(settled)
    }

    /// Whether a bound forbids an own step of a world. The graph has no edges for such steps.
    pub(super) fn is_held_back(&mut self, world: &IndexedWorld) -> bool {
        if !world.remaining.contains(&0) {
            return false;
        }
        let remaining = world.remaining.iter().map(|count| (*count).max(1)).collect();
        let raised = IndexedWorld { remaining, ..world.clone() };
        self.sampler.set_world(&raised);
        self.sampler.find_enabled();

        let mut is_held_back = false;
        for step in 0..self.sampler.enabled().len() {
            if self.class(self.sampler.enabled()[step].choice) != StepClass::Own {
                continue;
            }
            // A step that leads to no world is a horizon, whether or not a bound forbids it.
            is_held_back |= !matches!(self.sampler.take(step), StepOutcome::Moved(_));
            for (counter, after) in self.sampler.world().remaining.iter().enumerate() {
                if world.remaining[counter] == 0 && *after == 0 {
                    is_held_back = true;
                    self.bounds.insert(self.model.shape().counter_bounds[counter] as usize);
                }
            }
            self.sampler.set_world(&raised);
        }
        is_held_back
    }
}
