//! No pass of the abstract search contradicts a bounded exact search, and each of its runs is real.

mod conditions;

use super::{Tally, reductions};
use verdi_core::{Memory, Program, PropertyId, PropertyKind};
use verdi_explore::{
    Answer, Coverage, Forgotten, Go, Options, Outcome, StopReason, explore_abstract, explore_indexed, replay,
};
use verdi_interp::Interp;
use verdi_machine::{IndexedMachine, Machine, Model};
use verdi_tests::{agree, endless, models, on_all_cores, root, sample, seeds, shown};

/// Ends an exact search with few worlds in each level, whose worlds become ever larger.
const DEPTH_MAX: u64 = 40;

const COMPLETE: &str = "complete abstract searches";
const WITH_PILES: &str = "complete searches with piles";
const RENUMBERED: &str = "complete searches with serials and fewer worlds";
const SYMMETRIC: &str = "complete searches with symmetry";
const PASSES: &str = "properties without a run";
const RUNS: &str = "properties with a run";

/// Runs the abstract search, and replays its runs. `None` if there is no initial world.
fn search(place: &str, program: &Program, work_max: u64) -> Option<(Outcome, Forgotten)> {
    let machine = Machine::new(Interp::new(program.clone()));
    let options = Options { count_all: true, symmetric: reductions::groups(program), ..Options::default() };
    let reference = || Machine::without_keys(Interp::new(program.clone()));
    let (outcome, forgotten) =
        explore_abstract(&IndexedMachine::new(&machine), &reference, &options, work_max)?;
    assert_ne!(outcome.coverage, Coverage::Stopped(StopReason::Uncovered), "{place}");
    assert_runs_answer(place, &machine, &outcome);
    Some((outcome, forgotten))
}

/// Requires that each run ends in a world that answers its property.
fn assert_runs_answer(place: &str, machine: &Machine, outcome: &Outcome) {
    agree::assert_runs_replay(place, machine, outcome);
    for ((id, property), answer) in machine.program().properties.iter().zip(&outcome.answers) {
        let Answer::Found(run) = answer else { continue };
        if run.fault.is_some() {
            continue;
        }

        let last = replay(machine, &run.choices).unwrap().pop().unwrap();
        let is_answer = match property.kind {
            PropertyKind::NoDeadlock => machine.is_dead(&last, &machine.choices(&last)),
            kind => machine.holds(id, &last) == Ok(kind == PropertyKind::Reach),
        };
        assert!(is_answer, "{place}: the run for {} shows nothing: {run:?}", property.name);
    }
}

fn has_run(outcome: &Outcome, id: PropertyId) -> bool {
    outcome.answers[id.as_u32() as usize].is_found()
}

/// Whether a search has shown that no run answers a property.
fn excludes_run(outcome: &Outcome, id: PropertyId) -> bool {
    matches!(outcome.coverage, Coverage::Complete(_))
        && outcome.answers[id.as_u32() as usize] == Answer::NotFound
}

/// Compares an abstract search with an exact one that has about as much work.
fn compare(place: &str, program: &Program, work_max: u64) -> Tally {
    let mut tally = Tally::default();
    let complete = search(place, program, work_max).filter(|(outcome, _)| !outcome.is_stopped());
    let Some((outcome, forgotten)) = complete else { return tally };

    let bounded = Machine::new(Interp::new(Program { depth_max: Some(DEPTH_MAX), ..program.clone() }));
    let options = Options { count_all: true, worlds_max: Some(work_max / 8), ..Options::default() };
    let exact = explore_indexed(|| IndexedMachine::new(&bounded), &options, &mut |_| Go::On);
    for (id, property) in program.properties.iter() {
        let is_pass = excludes_run(&outcome, id);
        assert!(!(is_pass && has_run(&exact, id)), "{place}: the run for {} is lost", property.name);
        tally.count(PASSES, is_pass);
        tally.count(RUNS, has_run(&outcome, id));
    }

    tally.count(COMPLETE, true);
    tally.count(WITH_PILES, forgotten.piles);
    tally.count(RENUMBERED, !forgotten.serials.is_empty() && outcome.stats.distinct < exact.stats.distinct);
    tally.count(SYMMETRIC, !reductions::groups(program).is_empty());
    tally
}

/// The last check of a text that stores no instant. Time alone makes no new worlds in it.
fn lowered(text: &str) -> Program {
    let (_, mut program) = models::of_text(text).pop().expect("there is a check");
    if let Some(clocks) = &mut program.clocks {
        clocks.memory = Some(Memory { us: 0, longer: Vec::new() });
    }
    program
}

fn compare_generated(seeds: &[u64]) {
    let tallies = on_all_cores(seeds, |seed| {
        let text = endless::write(*seed);
        compare(&format!("{text}\nseed {seed}"), &lowered(&text), 16_000)
    });

    let count = seeds.len();
    let tally = Tally::from_iter(tallies);
    tally.require(&[(COMPLETE, count / 2), (PASSES, 8 * count), (RUNS, 3 * count)]);
    tally.require(&[(WITH_PILES, count / 4), (RENUMBERED, count / 8), (SYMMETRIC, count / 8)]);
}

/// The program without its bounds on timeouts, duplicates and packets, if it has any.
fn unbounded(program: &Program) -> Option<Program> {
    let mut bounds = program.bounds.clone();
    bounds
        .retain(|bound| !matches!(program.network.rules[bound.rule].name.as_str(), "timeout" | "duplicate"));
    let differs = bounds.len() < program.bounds.len() || program.packets_max.is_some();
    differs.then(|| Program { bounds, packets_max: None, ..program.clone() })
}

fn compare_folders(folders: &[&str], work_max: u64) -> Tally {
    let mut checks = Vec::new();
    for path in folders.iter().flat_map(|folder| sample(folder)) {
        // The abstract search does not keep to a bound on depth.
        for (title, program) in models::of(&path).into_iter().filter(|(_, it)| it.depth_max.is_none()) {
            let place = format!("{}: {title}", shown(&path));
            checks.extend(unbounded(&program).map(|it| (format!("{place}, without bounds"), it)));
            checks.push((place, program));
        }
    }
    Tally::from_iter(on_all_cores(&checks, |(place, program)| compare(place, program, work_max)))
}

#[test]
fn no_run_of_a_generated_system_is_lost() {
    compare_generated(&seeds(240));
}

#[test]
#[ignore = "long"]
fn no_run_of_a_thousand_generated_systems_is_lost() {
    compare_generated(&seeds(1_000));
}

#[test]
fn no_run_of_a_small_check_is_lost() {
    let tally = compare_folders(&["examples", "tests/suite/net"], 2_000);
    tally.require(&[(COMPLETE, 5), (PASSES, 5), (RUNS, 5)]);
}

#[test]
fn a_world_is_covered_by_one_whose_packets_have_more_serials() {
    let (title, program) = models::of(&root().join("examples/partition_bug.verdi")).remove(0);
    let program = unbounded(&program).expect("its timeouts are bounded");
    compare(&title, &program, 24_000).require(&[(COMPLETE, 1)]);
}

#[test]
#[ignore = "long"]
fn no_run_of_a_larger_check_is_lost() {
    let folders = [
        "examples",
        "tests/suite/applications",
        "tests/suite/endless",
        "tests/suite/lang",
        "tests/suite/net",
        "tests/suite/peers",
        "tests/suite/reductions",
    ];
    compare_folders(&folders, 24_000).require(&[(COMPLETE, 10), (PASSES, 10), (RUNS, 10)]);
}
