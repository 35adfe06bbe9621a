//! The worlds nearest to the initial one, for a look at what they differ in.

use super::runner::Runner;
use super::sampler::StepOutcome;
use crate::progress::{Go, Progress};
use crate::{Options, Stats};
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;
use verdi_machine::{IndexedModel, IndexedWorld};

/// The first [`Options::worlds_max`] worlds of a breadth-first search. `None` if another limit stops it.
pub fn nearest_worlds(
    model: &dyn IndexedModel,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Option<Vec<IndexedWorld>> {
    let (mut runner, mut progress) = (Runner::new(model).ok()?, Progress::new(options, progress));
    let mut worlds = IndexSet::<_, FxBuildHasher>::from_iter([runner.sampler.world().clone()]);
    let (mut at, mut level_end, mut depth) = (0, 1, 0);
    while let Some(world) = worlds.get_index(at).cloned()
        && options.worlds_max.is_none_or(|max| (worlds.len() as u64) < max)
        && model.shape().depth_max.is_none_or(|max| depth < max)
    {
        if progress.poll().is_break()
            || at % 256 == 0 && options.memory_max.is_some_and(|max| runner.bytes() > max)
        {
            return None;
        }
        runner.sampler.set_world(&world);
        let steps = if runner.find_steps() { runner.sampler.enabled().len() } else { 0 };
        for step in 0..steps {
            if matches!(runner.sampler.take(step), StepOutcome::Moved(changes) if changes.any()) {
                worlds.insert(runner.sampler.world().clone());
                runner.sampler.set_world(&world);
            }
        }
        at += 1;
        if at == level_end {
            (level_end, depth) = (worlds.len(), depth + 1);
        }
    }
    Some(worlds.into_iter().collect())
}
