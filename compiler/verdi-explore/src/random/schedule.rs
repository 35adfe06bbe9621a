//! How the steps of a random run are chosen.

use super::Strategy;
use super::bursts::Bursts;
use super::candidates::Candidate;
use super::rng::RunRng;
use super::roles::Meanings;
use crate::hash::splitmix64;

/// Among runs in bursts, one in so many is uniform, so that no order of steps is ruled out.
const UNIFORM_EVERY: u64 = 32;

/// Chooses the steps of one run.
pub(super) struct Schedule<'s, 'a> {
    /// `None` in a uniform run.
    bursts: Option<Bursts>,
    /// The steps that a uniform run may still take.
    steps_left: u64,
    meanings: &'s mut Meanings<'a>,
    rng: RunRng,
}

impl<'s, 'a> Schedule<'s, 'a> {
    /// The schedule of the run with a number. If it is uniform, it ends after `steps_left`.
    pub(super) fn new(
        strategy: Strategy,
        (seed, run): (u64, u64),
        steps_left: u64,
        meanings: &'s mut Meanings<'a>,
    ) -> Self {
        let mut rng = RunRng::new(seed, run);
        let is_uniform = strategy == Strategy::Uniform || (run + 1).is_multiple_of(UNIFORM_EVERY);
        Self { bursts: (!is_uniform).then(|| Bursts::new(&mut rng)), steps_left, meanings, rng }
    }

    /// The position of the next step among some, of which there is at least one. `None` ends the run.
    pub(super) fn pick(&mut self, enabled: &[Candidate]) -> Option<usize> {
        match &mut self.bursts {
            Some(bursts) => bursts.pick(enabled, self.meanings, &mut self.rng),
            None => (self.steps_left > 0).then(|| draw(enabled, &mut self.rng)),
        }
    }

    /// Notes that the step which was picked last has changed the world.
    pub(super) fn note_step(&mut self, at: usize) {
        match &mut self.bursts {
            Some(bursts) => bursts.note_step(at, self.meanings, &mut self.rng),
            None => self.steps_left -= 1,
        }
    }
}

/// Draws a rule, then one of its candidates, each with the same probability.
#[inline]
pub(super) fn draw(enabled: &[Candidate], rng: &mut RunRng) -> usize {
    let (rules, choices) = (rng.roll(), rng.roll());
    let key = |at: &usize| {
        let candidate = &enabled[*at];
        (splitmix64(rules ^ u64::from(candidate.rule)), splitmix64(choices ^ candidate.hash))
    };
    (0..enabled.len()).min_by_key(key).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::candidates::NONE;

    fn candidate(rule: u32, hash: u64) -> Candidate {
        let driver = u64::from(rule);
        let (choice, target) = (hash as u32, NONE);
        Candidate {
            choice,
            rule,
            hash,
            driver,
            firing: 0,
            target,
            counters: (0, 0),
            needs: NONE,
            update: NONE,
        }
    }

    #[test]
    fn a_rule_with_many_choices_does_not_starve_another() {
        let mut enabled: Vec<Candidate> = (0..99).map(|hash| candidate(0, hash)).collect();
        enabled.push(candidate(1, 7));
        let mut rng = RunRng::new(7, 0);
        let mut drawn = [0_u32; 100];
        for _ in 0..20_000 {
            drawn[draw(&enabled, &mut rng)] += 1;
        }
        assert!((9_700..10_300).contains(&drawn[99]), "drawn {} times", drawn[99]);
        assert!(drawn[..99].iter().all(|times| (60..150).contains(times)), "{drawn:?}");
    }

    #[test]
    fn the_order_does_not_matter() {
        let enabled: Vec<Candidate> = (0..50).map(|hash| candidate(hash as u32 % 7, hash)).collect();
        let turned: Vec<Candidate> = enabled.iter().rev().copied().collect();
        let mut rng = RunRng::new(1, 2);
        for _ in 0..100 {
            let mut same = rng.clone();
            let (one, other) = (draw(&enabled, &mut rng), draw(&turned, &mut same));
            assert_eq!(enabled[one].hash, turned[other].hash);
        }
    }
}
