//! Strategies: how the random search of `verdic check` chooses the next step of a run.

mod coverage;
mod novelty;
mod pct;
mod uniform;

pub(super) use coverage::Coverage;
pub(super) use novelty::Novelty;
pub(super) use pct::Pct;
pub(super) use uniform::Uniform;

use super::candidates::Candidate;
use super::rng::RunRng;
use super::sampler::{Changes, StepKey};
use crate::hash::splitmix64;
use verdi_machine::IndexedWorld;

/// Makes the schedules of runs, and learns from finished runs.
///
/// It learns in the order of runs, and only between rounds. So a run depends on its number and on the rounds
/// before its own.
pub(super) trait Scheduler: Sync {
    type Schedule: Schedule + Send;

    /// The schedule of a run with at most `steps` steps.
    fn begin(&self, steps: u64, rng: &mut RunRng) -> Self::Schedule;

    /// Learns from a run with `steps` steps.
    fn learn(&mut self, steps: u64, schedule: Self::Schedule);

    /// The approximate size in bytes.
    fn bytes(&self) -> u64 {
        0
    }
}

/// Chooses the steps of one run.
pub(super) trait Schedule {
    /// The position of the next step. At least one is enabled; the choice must not depend on their order.
    fn pick(&mut self, enabled: &[Candidate], rng: &mut RunRng) -> usize;

    /// Records that a step was taken.
    fn note_step(&mut self, step: &TakenStep<'_>);

    /// Whether the run is to end, although it could go on.
    fn is_over(&self) -> bool {
        false
    }
}

/// A step of a run.
pub(super) struct TakenStep<'a> {
    pub(super) candidate: &'a Candidate,
    pub(super) local: StepKey,
    pub(super) changes: Changes,
    /// The world after it.
    pub(super) world: &'a IndexedWorld,
}

/// Draws a rule, then one of its candidates, each with the same probability.
#[inline]
pub(super) fn draw(enabled: &[Candidate], rng: &mut RunRng) -> usize {
    let (rules, choices) = (rng.roll(), rng.roll());
    draw_least(enabled, |candidate| {
        (splitmix64(rules ^ u64::from(candidate.rule)), splitmix64(choices ^ candidate.hash))
    })
}

/// The position of the candidate with the least key.
#[inline]
fn draw_least<K: Ord>(enabled: &[Candidate], key: impl Fn(&Candidate) -> K) -> usize {
    enabled.iter().enumerate().min_by_key(|(_, candidate)| key(candidate)).map_or(0, |(at, _)| at)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::candidates::NONE;

    pub(super) fn candidate(rule: u32, hash: u64) -> Candidate {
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

    /// Tells a schedule of a step that has changed the state of a node, or nothing.
    pub(super) fn note(schedule: &mut impl Schedule, candidate: &Candidate, state: Option<u32>) {
        let nodes = state.into_iter().collect();
        let world = &IndexedWorld { nodes, vars: 0, trace: 0, remaining: Vec::new(), packets: Vec::new() };
        let changes = Changes { node: state.map(|_| 0), ..Changes::default() };
        schedule.note_step(&TakenStep {
            candidate,
            local: StepKey([0, 0, candidate.choice]),
            changes,
            world,
        });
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
