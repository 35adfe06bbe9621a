use super::rng::RunRng;
use super::sampler::{Sampler, StepOutcome};
use super::schedule::draw;
use crate::progress::Progress;
use verdi_machine::{IndexedModel, IndexedWorld};

/// The maximum number of steps of a run.
const STEPS_MAX: u64 = 80;

/// Makes random runs, and shows the worlds before and after each step. The runs do not depend on ids. They end once `work` enabled steps
/// were seen, or at a limit of the search.
pub(crate) fn scout(
    model: &dyn IndexedModel,
    mut work: u64,
    progress: &mut Progress<'_>,
    see: &mut dyn FnMut(&IndexedWorld, &IndexedWorld),
) {
    let shape = model.shape();
    let Ok(mut sampler) = Sampler::new(model) else { return };
    let is_excluded = |world: &IndexedWorld| {
        shape.constraint.is_some_and(|constraint| !model.evaluate(constraint, world).unwrap_or(false))
    };
    let mut before = sampler.world().clone();
    for run in 0.. {
        let mut rng = RunRng::new(0, run);
        sampler.restart();
        for _ in 0..STEPS_MAX.min(shape.depth_max.unwrap_or(u64::MAX)) {
            before.clone_from(sampler.world());
            sampler.find_enabled();
            // Each run costs something, even if it has no step.
            let Some(left) = work.checked_sub(sampler.enabled().len() as u64 + 1) else { return };
            work = left;
            if progress.poll().is_break() {
                return;
            }
            if sampler.enabled().is_empty() || is_excluded(&before) {
                break;
            }
            let drawn = draw(sampler.enabled(), &mut rng);
            if let StepOutcome::Moved(_) = sampler.take(drawn) {
                see(&before, sampler.world());
            }
        }
    }
}
