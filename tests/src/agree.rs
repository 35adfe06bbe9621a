//! Comparisons of searches. All of them must count the same worlds and find the same results.

use std::sync::Arc;
use verdi_core::{Program, PropertyKind};
use verdi_explore::{
    Answer, Coverage, FaultSite, Go, LivenessQuestion, Options, Outcome, Stats, StopReason, explore,
    explore_indexed, explore_liveness, explore_symbolic, replay, run_alone,
};
use verdi_interp::Interp;
use verdi_jit::{CompiledMachine, Jit};
use verdi_machine::{Choice, Fired, IndexedMachine, Machine, Model, World};

use crate::oracle::Counts;

/// The results that all searches must have in common: coverage, counts, the length of the run to each answer, and whether it ends in a fault.
/// Searches visit the worlds of a level in different orders, so they may show different faults that are equally near.
#[derive(Debug, PartialEq)]
struct Result {
    coverage: Coverage,
    counts: Option<(u128, u128, u64)>,
    answers: Vec<Option<(usize, bool)>>,
    undecided: usize,
    untraced: usize,
    faults: bool,
}

fn result(outcome: &Outcome, counts: bool) -> Result {
    let stats = &outcome.stats;
    let answer = |answer: &Answer| match answer {
        Answer::NotFound | Answer::Untraced | Answer::Lasso(_) | Answer::Unknown(_) => None,
        Answer::Found(run) => Some((run.choices.len(), run.fault.is_some())),
    };
    Result {
        coverage: outcome.coverage.clone(),
        counts: counts.then_some((stats.distinct, stats.transitions, stats.levels)),
        answers: outcome.answers.iter().map(answer).collect(),
        undecided: outcome.answers.iter().filter(|it| **it == Answer::FAULTS).count(),
        untraced: outcome.answers.iter().filter(|it| **it == Answer::Untraced).count(),
        faults: outcome.fault.is_some(),
    }
}

/// The outcome of the reference search, or `None` if there are more than `worlds_max` worlds.
pub fn reference_search(program: &Program, worlds_max: u64, count_all: bool) -> Option<Outcome> {
    let machine = Machine::new(Interp::new(program.clone()));
    let options = Options { count_all, worlds_max: Some(worlds_max), ..Options::default() };
    let outcome = explore(&machine, &options, &mut |_| Go::On);
    (outcome.coverage != Coverage::Stopped(StopReason::Worlds)).then_some(outcome)
}

/// A bound on the depth, from 1 to `most`, with which a check has about `worlds_max` worlds at most. Like `bound depth`, it does not count
/// the step that starts the nodes.
pub fn depth_within(program: &Program, worlds_max: u64, most: u64) -> u64 {
    let uncounted = program.uncounted_steps() as u64;
    let machine = Machine::new(Interp::new(Program { depth_max: Some(most + uncounted), ..program.clone() }));
    let options = Options { count_all: true, worlds_max: Some(worlds_max), ..Options::default() };
    let outcome = explore(&machine, &options, &mut |_| Go::On);
    match outcome.coverage {
        // The first level has depth 0, and the last one is incomplete.
        Coverage::Stopped(_) => outcome.stats.levels.saturating_sub(2 + uncounted).max(1),
        Coverage::Complete(_) | Coverage::Decided | Coverage::Sampled => most,
    }
}

/// Compares the fast search with the outcome of the reference search, with interpreted and compiled steps, with one and two workers, with
/// and without recorded parents, with those up to an expected run, and with worlds as records; counting all worlds, and until all is decided.
///
/// # Panics
/// If they differ.
pub fn assert_fast_search(place: &str, program: &Program, reference: &Outcome) {
    let machine = Machine::new(Interp::new(program.clone()));
    let jit = Arc::new(Jit::compiling_after(0, program.clone()));
    assert_fast_search_until(place, &machine, &jit, reference, true);
    let until_decided = reference_search(program, u64::MAX, false).expect("nothing limits it");
    assert_fast_search_until(place, &machine, &jit, &until_decided, false);
}

fn assert_fast_search_until(
    place: &str,
    machine: &Machine,
    jit: &Arc<Jit>,
    reference: &Outcome,
    count_all: bool,
) {
    let reference = result(reference, count_all);
    for (workers, parents_max, expected) in [(1, u64::MAX, 0), (2, u64::MAX, 0), (1, 0, 0), (2, 1, 1)] {
        let expected = machine.program().properties.keys().rev().take(expected).collect();
        let options = Options { count_all, workers, parents_max, expected, ..Options::default() };
        let interpreted = explore_indexed(|| IndexedMachine::new(machine), &options, &mut |_| Go::On);
        assert_eq!(result(&interpreted, count_all), reference, "{place}: interpreted, {workers} workers");
        let compiled =
            explore_indexed(|| CompiledMachine::new(machine, Arc::clone(jit)), &options, &mut |_| Go::On);
        assert_eq!(result(&compiled, count_all), reference, "{place}: compiled, {workers} workers");
        for outcome in [interpreted, compiled] {
            assert_runs_replay(place, machine, &outcome);
        }
    }
    // Small models fit into words. With a group of interchangeable nodes, even an empty one, worlds are records.
    let options = Options { count_all, symmetric: vec![Vec::new()], ..Options::default() };
    let in_records = explore_indexed(|| IndexedMachine::new(machine), &options, &mut |_| Go::On);
    assert_eq!(result(&in_records, count_all), reference, "{place}: in records");
    assert_runs_replay(place, machine, &in_records);
}

/// Compares the symbolic search with the reference search, and its counts with those of the fast one if it ends early. Returns whether it
/// supports the program.
///
/// # Panics
/// If they differ.
pub fn assert_symbolic_search(place: &str, program: &Program, reference: &Outcome) -> bool {
    let machine = Machine::new(Interp::new(program.clone()));
    let search = |options: &Options| {
        let model = Box::new(IndexedMachine::new(&machine));
        let outcome = run_alone(async |turn| explore_symbolic(model, turn, options, &mut |_| Go::On).await);
        outcome.filter(|outcome| !outcome.is_stopped())
    };
    let Some(outcome) = search(&Options { count_all: true, ..Options::default() }) else { return false };
    assert_same(&format!("{place}: symbolic"), &outcome, reference);
    for ((id, property), answer) in program.properties.iter().zip(&outcome.answers) {
        let Answer::Found(run) = answer else { continue };
        let last = last_world(place, &machine, &run.choices);
        assert_eq!(
            machine.holds(id, &last),
            Ok(property.kind == PropertyKind::Reach),
            "{place}: {}",
            property.name
        );
    }
    let fast = explore_indexed(|| IndexedMachine::new(&machine), &Options::default(), &mut |_| Go::On);
    let symbolic = search(&Options::default()).expect("it has visited all worlds before");
    assert_same(&format!("{place}: symbolic, until all is decided"), &symbolic, &fast);
    true
}

/// Compares the worlds and steps that the search for liveness finds with those of the reference search.
///
/// # Panics
/// If they differ.
pub fn assert_liveness_search(place: &str, program: &Program, reference: &Outcome) {
    let machine = Machine::new(Interp::new(program.clone()));
    let model = IndexedMachine::new(&machine);
    let outcome = explore_liveness(
        &model,
        LivenessQuestion { expected: reference.stats.visited() / 2, ..LivenessQuestion::default() },
        &Options { visits_all: true, ..Options::default() },
        &mut |_| Go::On,
    );
    let counts = |stats: &Stats| (stats.distinct, stats.transitions, stats.levels);
    assert_eq!(counts(&outcome.stats), counts(&reference.stats), "{place}: liveness");
}

/// Compares two complete searches: coverage, counts, and the length and fault of each run.
///
/// # Panics
/// If they differ.
pub fn assert_same(place: &str, outcome: &Outcome, reference: &Outcome) {
    assert_eq!(result(outcome, true), result(reference, true), "{place}");
}

/// Replays the run to each answer in the reference machine. A last step or a property that is said to fault must do so.
///
/// # Panics
/// If a step is impossible, or the fault is another one.
pub fn assert_runs_replay(place: &str, machine: &Machine, outcome: &Outcome) {
    let found = outcome.answers.iter().filter_map(Answer::run);
    for run in found {
        let (steps, faulting) = match (&run.fault, run.choices.split_last()) {
            (Some((_, FaultSite::Step)), None) => continue,
            (Some((_, FaultSite::Step)), Some((last, before))) => (before, Some(last)),
            _ => (&run.choices[..], None),
        };
        let last = last_world(place, machine, steps);
        let faults = match (&run.fault, faulting) {
            (_, Some(step)) => matches!(machine.fire(&last, step), Fired::Fault(_)),
            (Some((_, FaultSite::Property(id))), None) => machine.holds(*id, &last).is_err(),
            _ => continue,
        };
        assert!(faults, "{place}: nothing faults in {run:?}");
    }
}

/// The world after some steps, all of which must be possible.
fn last_world(place: &str, machine: &Machine, steps: &[Choice]) -> World {
    let last = replay(machine, steps).ok().and_then(|mut worlds| worlds.pop());
    last.unwrap_or_else(|| panic!("{place}: {steps:?}"))
}

/// The lengths of the shortest runs, as the oracle finds them.
fn lengths(outcome: &Outcome, program: &Program) -> Vec<Option<u64>> {
    let answers = program.properties.values().zip(&outcome.answers);
    answers
        .map(|(property, answer)| match answer {
            Answer::Found(run) if property.kind != PropertyKind::NoFault => Some(run.choices.len() as u64),
            _ => None,
        })
        .collect()
}

/// Compares the outcome of a search with the counts of the oracle.
///
/// # Panics
/// If they differ.
pub fn assert_counts(place: &str, program: &Program, outcome: &Outcome, counted: &Counts) {
    assert!(matches!(outcome.coverage, Coverage::Complete(_)), "{place}: {:?}", outcome.coverage);
    // With a `linearizable` clause, the oracle distinguishes worlds by their whole histories.
    if !program.limits_operations() {
        assert_eq!(outcome.stats.distinct, counted.distinct, "{place}: distinct worlds");
        assert_eq!(outcome.stats.transitions, counted.transitions, "{place}: transitions");
        assert_eq!(outcome.stats.levels, counted.levels, "{place}: levels");
    }
    assert_eq!(lengths(outcome, program), counted.found, "{place}: the shortest runs");
}
