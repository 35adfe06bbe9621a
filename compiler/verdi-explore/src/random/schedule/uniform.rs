use super::{Candidate, RunRng, Schedule, Scheduler, TakenStep, draw};

/// Every rule has the same probability, and so has each of its choices.
pub(crate) struct Uniform;

impl Scheduler for Uniform {
    type Schedule = Self;

    fn begin(&self, _steps: u64, _dice: &mut RunRng) -> Self {
        Self
    }

    fn learn(&mut self, _steps: u64, _schedule: Self) {}
}

impl Schedule for Uniform {
    fn pick(&mut self, enabled: &[Candidate], rng: &mut RunRng) -> usize {
        draw(enabled, rng)
    }

    fn note_step(&mut self, _: &TakenStep<'_>) {}
}
