//! Bitstate searches. With enough bits they find the same as an exact search; with fewer they estimate their
//! coverage. The runs that they report can always be replayed.

use std::time::{Duration, Instant};
use verdi_core::{Program, PropertyKind};
use verdi_explore::{
    Answer, Coverage, FaultSite, Go, Options, Outcome, StopReason, SwarmCoverage, SwarmOptions, replay,
    shrink, swarm_indexed,
};
use verdi_interp::Interp;
use verdi_jit::{CompiledMachine, Jit};
use verdi_machine::{IndexedMachine, Machine};
use verdi_tests::{agree, effort, models, programs, root, shown, some_programs};

fn machine(program: Program) -> Machine {
    Machine::new(Interp::new(program))
}

fn swarm(machine: &Machine, rounds: u64, options: &Options) -> (Outcome, SwarmCoverage) {
    let swarm_options = SwarmOptions { rounds, bytes_max: u64::MAX };
    swarm_indexed(|| IndexedMachine::new(machine), &swarm_options, options, &mut |_| Go::On)
}

/// Which properties are answered, how many are undecided, and whether anything faulted.
fn found(outcome: &Outcome) -> (Vec<bool>, usize, bool) {
    let answers = outcome.answers.iter().map(|answer| matches!(answer, Answer::Found(_)));
    (answers.collect(), outcome.undecided.len(), outcome.fault.is_some())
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
                | PropertyKind::Eventually(_) => {}
            }
        }
    }
}

#[test]
fn with_enough_bits_every_world_is_found() {
    let (mut checks, mut properties) = (0, 0);
    for folder in ["examples", "tests/suite/lang", "tests/suite/net"] {
        for path in programs(folder) {
            for (title, program) in models::of(&path) {
                let place = format!("{}: {title}", shown(&path));
                // A bitstate search does not expand a world again when it finds a shorter run to it, so a
                // bound on depth can change its results.
                let Some(exact) =
                    agree::reference_search(&program, 3_000, true).filter(|_| program.depth_max.is_none())
                else {
                    continue;
                };
                let machine = machine(program);
                let options = Options {
                    count_all: true,
                    memory_max: Some(256 << 20),
                    seed: checks,
                    ..Options::default()
                };
                let (outcome, coverage_estimate) = swarm(&machine, 1, &options);
                assert_eq!(outcome.coverage, Coverage::Sampled, "{place}");
                let counts = |outcome: &Outcome| (outcome.stats.distinct, outcome.stats.transitions);
                assert_eq!(counts(&outcome), counts(&exact), "{place}");
                assert_eq!(found(&outcome), found(&exact), "{place}");
                assert!(
                    coverage_estimate.rounds == 1 && coverage_estimate.overflowed == 0,
                    "{place}: {coverage_estimate:?}"
                );
                assert_replays(&place, &machine, &outcome);
                checks += 1;
                properties += outcome.answers.len();
            }
        }
    }
    assert!(checks >= 60 && properties > 100, "only {checks} checks, {properties} properties");
}

/// A check of a model that other tools were run on.
fn peer(file: &str, title: &str) -> Machine {
    let path = root().join("tests/suite/peers").join(file);
    let (_, program) =
        models::of(&path).into_iter().find(|(name, _)| name == title).expect("the check is there");
    machine(program)
}

/// The results that must not depend on the number of workers.
fn comparable(outcome: (Outcome, SwarmCoverage)) -> impl PartialEq + std::fmt::Debug {
    let (Outcome { answers, undecided, fault, coverage, stats, .. }, coverage_estimate) = outcome;
    (
        answers,
        undecided,
        fault,
        coverage,
        (stats.distinct, stats.transitions, stats.levels),
        coverage_estimate,
    )
}

#[test]
fn results_do_not_depend_on_the_number_of_workers() {
    for path in some_programs("examples") {
        for (title, program) in models::of(&path) {
            // Larger models would delay the other tests.
            if agree::reference_search(&program, effort(500, 5_000), true).is_none() {
                continue;
            }
            let machine = machine(program);
            for count_all in [false, true] {
                let swarm_with = |workers| {
                    let options = Options {
                        count_all,
                        workers,
                        seed: 5,
                        memory_max: Some(64 << 20),
                        ..Options::default()
                    };
                    comparable(swarm(&machine, 3, &options))
                };
                assert_eq!(swarm_with(1), swarm_with(3), "{}: {title}", shown(&path));
            }
        }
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
    for path in programs("examples").into_iter().filter(|path| shown(path).ends_with("_bug.verdi")) {
        for (title, program) in models::of(&path) {
            let Some(exact) = agree::reference_search(&program, 20_000, false) else { continue };
            let machine = machine(program);
            let (outcome, _) =
                swarm(&machine, 4, &Options { memory_max: Some(256 << 20), ..Options::default() });
            assert_eq!(found(&outcome), found(&exact), "{}: {title}", shown(&path));
            bugs += outcome.answers.iter().filter(|answer| matches!(answer, Answer::Found(_))).count();
            assert_replays(&title, &machine, &outcome);
        }
    }
    assert!(bugs >= 5, "only {bugs}");
}

#[test]
fn time_memory_and_stop_requests_end_the_search() {
    let machine = peer("lock.verdi", "lock(5, 2)");
    for workers in [1, 2] {
        let options = Options { workers, count_all: true, ..Options::default() };
        let short = Options { until: Some(Instant::now() + Duration::from_millis(50)), ..options.clone() };
        assert_eq!(swarm(&machine, 100, &short).0.coverage, Coverage::Stopped(StopReason::Time));
        let make = || IndexedMachine::new(&machine);
        let swarm_options = SwarmOptions { rounds: 100, bytes_max: u64::MAX };
        let stopped = swarm_indexed(make, &swarm_options, &options, &mut |_| Go::Stop);
        assert_eq!(stopped.0.coverage, Coverage::Stopped(StopReason::Interrupted));
        let small = Options { memory_max: Some(1), ..options };
        assert_eq!(swarm(&machine, 1, &small).0.coverage, Coverage::Stopped(StopReason::Memory));
    }
}
