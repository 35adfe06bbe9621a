use super::{Candidate, RunRng, Schedule, Scheduler, StepKey, TakenStep, draw};
use rustc_hash::FxHashSet;
use std::sync::Arc;

/// The maximum number of runs in the corpus. Beyond it, a new one replaces the oldest.
const CORPUS_MAX: usize = 4096;

/// The proportion of runs that ignore the corpus: one in this number.
const FRESH_ONE_IN: usize = 8;

/// Coverage-guided runs.
///
/// A run joins the corpus if it covered a local step, a firing in a state of its target, that no run before
/// it had covered. It is cut off after the last such step. Most new runs repeat a random prefix of one from
/// the corpus, and then continue at random.
pub(crate) struct Coverage {
    covered: FxHashSet<StepKey>,
    corpus: Vec<Arc<[u32]>>,
    next: usize,
}

impl Coverage {
    pub(crate) fn new() -> Self {
        Self { covered: FxHashSet::default(), corpus: Vec::new(), next: 0 }
    }

    fn add_to_corpus(&mut self, steps: Arc<[u32]>) {
        if self.corpus.len() < CORPUS_MAX {
            self.corpus.push(steps);
        } else {
            self.corpus[self.next] = steps;
            self.next = (self.next + 1) % CORPUS_MAX;
        }
    }
}

impl Scheduler for Coverage {
    type Schedule = Guided;

    fn begin(&self, _steps: u64, rng: &mut RunRng) -> Guided {
        let unguided = || Guided { guide: Arc::default(), guide_len: 0, taken: Vec::new() };
        if self.corpus.is_empty() || rng.below(FRESH_ONE_IN) == 0 {
            return unguided();
        }
        let guide = Arc::clone(&self.corpus[rng.below(self.corpus.len())]);
        let guide_len = rng.below(guide.len() + 1);
        Guided { guide, guide_len, taken: Vec::new() }
    }

    fn learn(&mut self, _steps: u64, schedule: Guided) {
        let mut useful = 0;
        for (at, (_, local)) in schedule.taken.iter().enumerate() {
            if self.covered.insert(*local) {
                useful = at + 1;
            }
        }
        if useful > 0 {
            self.add_to_corpus(schedule.taken[..useful].iter().map(|(choice, _)| *choice).collect());
        }
    }

    fn bytes(&self) -> u64 {
        let corpus: usize = self.corpus.iter().map(|steps| steps.len() * 4 + 32).sum();
        (corpus + self.covered.len() * 16) as u64
    }
}

pub(crate) struct Guided {
    /// The run from the corpus, and how many of its steps are repeated.
    guide: Arc<[u32]>,
    guide_len: usize,
    /// The choices that were taken, each with the key of its local step.
    taken: Vec<(u32, StepKey)>,
}

impl Schedule for Guided {
    fn pick(&mut self, enabled: &[Candidate], rng: &mut RunRng) -> usize {
        let next = self.guide[..self.guide_len].get(self.taken.len());
        let found = next.and_then(|choice| enabled.iter().position(|candidate| candidate.choice == *choice));
        found.unwrap_or_else(|| draw(enabled, rng))
    }

    fn note_step(&mut self, step: &TakenStep<'_>) {
        self.taken.push((step.candidate.choice, step.local));
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{candidate, note};
    use super::*;

    fn run(scheduler: &Coverage, number: u64, enabled: &[Candidate]) -> Guided {
        let mut rng = RunRng::new(0, number);
        let mut schedule = scheduler.begin(8, &mut rng);
        for _ in 0..8 {
            let at = schedule.pick(enabled, &mut rng);
            note(&mut schedule, &enabled[at], Some(0));
        }
        schedule
    }

    #[test]
    fn runs_with_new_coverage_are_kept_and_followed() {
        let enabled: Vec<Candidate> = (0..6).map(|hash| candidate(0, hash)).collect();
        let mut scheduler = Coverage::new();
        let first = run(&scheduler, 0, &enabled);
        let steps: Vec<u32> = first.taken.iter().map(|(choice, _)| *choice).collect();
        scheduler.learn(8, first);
        let again = run(&scheduler, 0, &enabled);
        assert_eq!(scheduler.corpus.len(), 1);
        assert!(steps.starts_with(&scheduler.corpus[0]));
        scheduler.learn(8, Guided { taken: again.taken[..0].to_vec(), ..again });
        assert_eq!(scheduler.corpus.len(), 1, "nothing new was taken");
        let followed = (1..100).map(|number| run(&scheduler, number, &enabled));
        let followed = followed.filter(|run| run.guide_len > 2);
        let mut count = 0;
        for run in followed {
            let taken: Vec<u32> = run.taken.iter().map(|(choice, _)| *choice).collect();
            assert_eq!(taken[..run.guide_len], steps[..run.guide_len]);
            count += 1;
        }
        assert!(count > 10, "only {count} runs follow");
    }

    #[test]
    fn the_corpus_is_bounded() {
        let mut scheduler = Coverage::new();
        for number in 0..CORPUS_MAX as u32 + 10 {
            let taken = vec![(number, StepKey([0, 0, number]))];
            scheduler.learn(1, Guided { guide: Arc::default(), guide_len: 0, taken });
        }
        assert_eq!(scheduler.corpus.len(), CORPUS_MAX);
        assert_eq!(*scheduler.corpus[9], [CORPUS_MAX as u32 + 9]);
        assert_eq!(*scheduler.corpus[10], [10]);
    }
}
