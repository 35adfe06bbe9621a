use super::{Candidate, RunRng, Schedule, Scheduler, TakenStep, draw};

/// Every rule has the same probability, and so has each of its choices.
pub(crate) struct Uniform;

impl Scheduler for Uniform {
    type Schedule = Drawn;

    fn begin(&self, _steps: u64, _dice: &mut RunRng) -> Drawn {
        Drawn
    }

    fn learn(&mut self, _steps: u64, _schedule: Drawn) {}
}

pub(crate) struct Drawn;

impl Schedule for Drawn {
    fn pick(&mut self, enabled: &[Candidate], rng: &mut RunRng) -> usize {
        draw(enabled, rng)
    }

    fn note_step(&mut self, _: &TakenStep<'_>) {}
}
