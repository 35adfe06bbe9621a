//! Finds bounds that are reached, before a search would.

use super::rng::RunRng;
use super::sampler::Sampler;
use super::schedule::draw;
use crate::tuning::BOUND_RUNS;
use std::collections::BTreeSet;
use verdi_machine::IndexedModel;

/// The positions of the bounds above 0 that hold back a step in some of a few random runs. The runs prefer steps
/// that count towards the others, and do not depend on ids.
pub(crate) fn reached_bounds(model: &dyn IndexedModel) -> BTreeSet<u32> {
    let (shape, mut reached) = (model.shape(), BTreeSet::new());
    let Ok(mut sampler) = Sampler::new(model) else { return reached };
    let is_open = |reached: &BTreeSet<u32>, counter: usize| {
        shape.counters[counter] > 0 && !reached.contains(&shape.counter_bounds[counter])
    };
    for run in 0..BOUND_RUNS.0 {
        let mut rng = RunRng::new(0, run);
        sampler.restart();
        for _ in 0..BOUND_RUNS.1 {
            if !(0..shape.counters.len()).any(|counter| is_open(&reached, counter)) {
                return reached;
            }
            // A bound is not reached in a world that has no steps anyway.
            if shape.constraint.is_some_and(|it| model.evaluate(it, sampler.world()) != Ok(true)) {
                break;
            }
            sampler.find_enabled();
            let used_up = sampler.used_up().filter(|counter| shape.counters[*counter as usize] > 0);
            reached.extend(used_up.map(|counter| shape.counter_bounds[counter as usize]));
            let enabled = sampler.enabled();
            let counts = |at: &usize| {
                sampler.counters_of(&enabled[*at]).iter().any(|it| is_open(&reached, *it as usize))
            };
            let mut among: Vec<usize> = (0..enabled.len()).filter(counts).collect();
            if rng.below(2) == 0 || among.is_empty() {
                among = (0..enabled.len()).collect();
            }
            let candidates: Vec<_> = among.iter().map(|at| enabled[*at]).collect();
            let Some(&drawn) = among.get(draw(&candidates, &mut rng)) else { break };
            sampler.take(drawn);
        }
    }
    reached
}
