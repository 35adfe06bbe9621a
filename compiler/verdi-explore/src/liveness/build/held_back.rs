//! Makes horizons of bounds: the own steps that they hold back are enabled, and lead outside.

use super::Builder;
use crate::Sampler;
use crate::cache::WorldView;
use crate::liveness::record::Record;
use verdi_machine::StepClass;

impl Builder<'_> {
    /// Adds an edge for each own step of a world that only the bounds from some position on hold back.
    pub(super) fn add_held_back(
        &mut self,
        sampler: &mut Sampler<'_>,
        record: Record<'_>,
        first_bound: usize,
    ) {
        let world = record.indexed();
        let mut raised = world.clone();
        for (remaining, bound) in raised.remaining.iter_mut().zip(&self.shape.counter_bounds) {
            if *bound as usize >= first_bound {
                *remaining = (*remaining).max(1);
            }
        }
        if raised.remaining == world.remaining {
            return;
        }

        let mut choices_in = |world| -> Vec<u32> {
            sampler.set_world(world);
            sampler.find_enabled();
            sampler.enabled().iter().map(|step| step.choice).collect()
        };
        let allowed = choices_in(&world);
        for choice in choices_in(&raised) {
            if !allowed.contains(&choice) && self.model.inspection().class(choice) == StepClass::Own {
                let label = self.labeller.label(&mut self.evaluated.graph.labels, choice, None, &[]);
                self.add_outside(label);
            }
        }
    }
}
