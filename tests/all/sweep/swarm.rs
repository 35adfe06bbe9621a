//! Bitstate searches. With enough bits they find the same as an exact search; with fewer they estimate their
//! coverage. The runs that they report can always be replayed.

use super::{Subject, Tally, peer};
use std::time::Instant;
use verdi_core::{Program, PropertyKind};
use verdi_explore::{
    Answer, Coverage, FaultSite, Go, Options, Outcome, StopReason, SwarmCoverage, SwarmOptions, replay,
    shrink, swarm_indexed,
};
use verdi_interp::Interp;
use verdi_jit::{CompiledMachine, Jit};
use verdi_machine::{Budget, IndexedMachine, Machine};
use verdi_tests::{agree, assert_reached, models, programs, root, shard, shown};

pub(super) const EVERY_WORLD: &str = "all worlds found with bits";

/// The size of the array of bits: enough for the worlds of any check here, and quickly cleared.
const BITS_BYTES: u64 = 1 << 20;

fn machine(program: Program) -> Machine {
    Machine::new(Interp::new(program))
}

fn swarm(machine: &Machine, rounds: u64, options: &Options) -> (Outcome, SwarmCoverage) {
    let swarm_options = SwarmOptions { rounds, bytes_max: BITS_BYTES };
    swarm_indexed(|| IndexedMachine::new(machine), &swarm_options, options, &mut |_| Go::On)
}

/// Which properties are answered, how many are undecided, and whether anything faulted.
fn found(outcome: &Outcome) -> (Vec<bool>, usize, bool) {
    let answers = outcome.answers.iter().map(|answer| matches!(answer, Answer::Found(_)));
    let undecided = outcome.answers.iter().filter(|answer| **answer == Answer::FAULTS).count();
    (answers.collect(), undecided, outcome.fault.is_some())
}

/// Replays the run to each answer, and shrinks it. Both runs must lead to a world that answers the property.
fn assert_replays(place: &str, machine: &Machine, outcome: &Outcome) {
    for ((id, property), answer) in machine.program().properties.iter().zip(&outcome.answers) {
        let Answer::Found(run) = answer else { continue };
        let shrunk = shrink(machine, id, run);
        assert!(shrunk.choices.len() <= run.choices.len(), "{place}");
        if matches!(run.fault, Some((_, FaultSite::Step))) {
            continue;
        }
        for run in [run, &shrunk] {
            let worlds = replay(machine, &run.choices).expect("it can be replayed");
            let last = worlds.last().expect("there is a last world");
            match property.kind {
                PropertyKind::Invariant => {
                    assert_eq!(verdi_machine::Model::holds(machine, id, last), Ok(false), "{place}");
                }
                PropertyKind::Reach => {
                    assert_eq!(verdi_machine::Model::holds(machine, id, last), Ok(true), "{place}");
                }
                PropertyKind::NoDeadlock
                | PropertyKind::NoFault
                | PropertyKind::LeadsTo
                | PropertyKind::SettledInvariant
                | PropertyKind::SettledReach
                | PropertyKind::Eventually(_) => {}
            }
        }
    }
}

/// With enough bits, every world is found. The results do not depend on the number of workers.
pub(super) fn compare(subject: &Subject, tally: &mut Tally) {
    let Subject { place, machine, reference, .. } = subject;
    // A bitstate search does not expand a world again when it finds a shorter run to it, so a bound on depth can change its results.
    if machine.program().depth_max.is_some() {
        return;
    }
    let options = Options { count_all: true, seed: reference.stats.visited(), ..Options::default() };
    let (outcome, coverage) = swarm(machine, 1, &options);
    assert_eq!(outcome.coverage, Coverage::Sampled, "{place}");
    let counts = |outcome: &Outcome| (outcome.stats.distinct, outcome.stats.transitions);
    assert_eq!(counts(&outcome), counts(reference), "{place}");
    assert_eq!(found(&outcome), found(reference), "{place}");
    assert!(coverage.rounds == 1 && coverage.overflowed == 0, "{place}: {coverage:?}");
    assert_replays(place, machine, &outcome);
    tally.count(EVERY_WORLD, true);
    let count_all = options.seed.is_multiple_of(2);
    let [alone, together] = [1, 3]
        .map(|workers| comparable(swarm(machine, 3, &Options { count_all, workers, ..options.clone() })));
    assert_eq!(alone, together, "{place}");
}

/// The results that must not depend on the number of workers.
fn comparable(outcome: (Outcome, SwarmCoverage)) -> impl PartialEq + std::fmt::Debug {
    let (Outcome { answers, fault, coverage, stats }, coverage_estimate) = outcome;
    (answers, fault, coverage, (stats.distinct, stats.transitions, stats.levels), coverage_estimate)
}

#[test]
fn without_a_first_world_only_one_round_counts() {
    let (_, program) = models::of(&root().join("tests/suite/ast_interpreter/no_first_world.verdi")).remove(0);
    let machine = machine(program);
    for _ in 0..50 {
        let (_, coverage) =
            swarm(&machine, 8, &Options { count_all: true, workers: 8, ..Options::default() });
        assert_eq!(coverage.rounds, 1);
    }
}

#[test]
fn with_few_bits_the_coverage_is_estimated() {
    let machine = peer("lock.verdi", "lock(4, 2)");
    let with = |bytes_max, seed, workers| {
        let options = Options { count_all: true, seed, workers, ..Options::default() };
        let make = || CompiledMachine::new(&machine, Jit::compiling_after(64, machine.program().clone()));
        swarm_indexed(make, &SwarmOptions { rounds: 2, bytes_max }, &options, &mut |_| Go::On)
    };
    let (large, large_coverage) = with(16 << 20, 1, 2);
    assert_eq!((large.stats.distinct, large.coverage), (184_464, Coverage::Sampled));
    assert!(large_coverage.omitted() < 1e-5, "{large_coverage:?}");
    let (small, small_coverage) = with(64 << 10, 1, 2);
    assert_eq!(small.coverage, Coverage::Sampled);
    assert!((100_000..180_000).contains(&small.stats.distinct), "{:?}", small.stats);
    assert!(small_coverage.filled() > 0.3 && small_coverage.omitted() > 0.01, "{small_coverage:?}");
    assert_eq!(comparable(with(64 << 10, 1, 1)), comparable((small.clone(), small_coverage)));
    let (other, _) = with(64 << 10, 2, 2);
    assert_ne!(other.stats.distinct, small.stats.distinct, "another seed has other hashes");
}

#[test]
fn bugs_are_found() {
    let mut bugs = 0;
    for path in shard(programs("examples").into_iter().filter(|path| shown(path).ends_with("_bug.verdi"))) {
        for (title, program) in models::of(&path) {
            let Some(exact) = agree::reference_search(&program, 20_000, false) else { continue };
            let machine = machine(program);
            let (outcome, _) = swarm(&machine, 4, &Options::default());
            assert_eq!(found(&outcome), found(&exact), "{}: {title}", shown(&path));
            bugs += outcome.answers.iter().filter(|answer| matches!(answer, Answer::Found(_))).count();
            assert_replays(&title, &machine, &outcome);
        }
    }
    assert_reached("violations", bugs, 1);
}

#[test]
fn time_memory_and_stop_requests_end_the_search() {
    let machine = peer("lock.verdi", "lock(5, 2)");
    for workers in [1, 2] {
        let options = Options { workers, count_all: true, ..Options::default() };
        let short = Options {
            budget: Budget { until: Some(Instant::now()), ..Budget::default() },
            ..options.clone()
        };
        assert_eq!(swarm(&machine, 100, &short).0.coverage, Coverage::Stopped(StopReason::Time));
        let make = || IndexedMachine::new(&machine);
        let swarm_options = SwarmOptions { rounds: 100, bytes_max: u64::MAX };
        let stopped = swarm_indexed(make, &swarm_options, &options, &mut |_| Go::Stop);
        assert_eq!(stopped.0.coverage, Coverage::Stopped(StopReason::Interrupted));
        let small = Options { memory_max: Some(1), ..options };
        assert_eq!(swarm(&machine, 1, &small).0.coverage, Coverage::Stopped(StopReason::Memory));
    }
}
