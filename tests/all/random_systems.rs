//! All searches have the same counts and results on random systems.

use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::catch_unwind;
use verdi_core::{Program, PropertyKind};
use verdi_explore::{Answer, Coverage, Go, Options, Outcome, explore};
use verdi_hir::Tickets;
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_tests::systems::System;
use verdi_tests::{agree, effort, models, on_all_cores, oracle, systems};

/// The maximum number of worlds. The depth of larger systems is limited.
const WORLDS_MAX: u64 = 1_500;

/// How often each feature was used, or each result was found.
type Tally = BTreeMap<String, usize>;

/// Limits the depth of a program with more than `worlds_max` worlds. Returns it with the outcome of the reference search.
fn limit_worlds(mut program: Program, worlds_max: u64) -> (Program, Outcome) {
    let machine = Machine::new(Interp::new(program.clone()));
    let options = Options { count_all: true, worlds_max: Some(worlds_max), ..Options::default() };
    let outcome = explore(&machine, &options, &mut |_| Go::On);
    if !matches!(outcome.coverage, Coverage::Stopped(_)) {
        return (program, outcome);
    }
    // The last level is incomplete, and the one before it may not have been expanded completely.
    program.depth_max = Some(outcome.stats.levels.saturating_sub(3));
    let outcome =
        agree::reference_search(&program, worlds_max, true).expect("fewer levels have fewer worlds");
    (program, outcome)
}

fn answers(program: &Program, outcome: &Outcome, tally: &mut Tally) {
    for (property, answer) in program.properties.values().zip(&outcome.answers) {
        let found = match answer {
            Answer::NotFound | Answer::Lasso(_) | Answer::Unknown(_) => "not found",
            Answer::Found(run) if run.choices.is_empty() => "found at once",
            Answer::Found(_) => "found",
        };
        *tally.entry(format!("{:?} {found}", property.kind)).or_default() += 1;
    }
    for kind in [PropertyKind::Invariant, PropertyKind::Reach] {
        let undecided = outcome.undecided.iter().filter(|id| program.properties[**id].kind == kind).count();
        *tally.entry(format!("{kind:?} undecided")).or_default() += undecided;
    }
}

fn compiled(system: &System, tickets: Tickets) -> Program {
    models::with_tickets(&system.text, tickets).pop().expect("there is a check").1
}

/// Compares all searches of a system, and counts their results.
fn compare(seed: u64, program: Program, worlds_max: u64) -> Tally {
    let mut tally = Tally::new();
    let (place, (program, reference)) = (format!("seed {seed}"), limit_worlds(program, worlds_max));
    if let Ok(counted) = oracle::count(&Interp::new(program.clone()), reference.stats.visited()) {
        let counted = counted.expect("the oracle finds no more worlds");
        agree::assert_counts(&place, &program, &reference, &counted);
    }
    agree::assert_fast_search(&place, &program, &reference, true);
    agree::assert_liveness_search(&place, &program, &reference);
    tally.insert("symbolic".into(), agree::assert_symbolic_search(&place, &program, &reference).into());
    answers(&program, &reference, &mut tally);
    tally.insert("worlds".into(), reference.stats.distinct as usize);
    let until_decided = agree::reference_search(&program, worlds_max, false)
        .expect("it has no more worlds than the complete search");
    agree::assert_fast_search(&place, &program, &until_decided, false);
    tally
}

/// The results that at least one in a hundred systems must have.
const ANSWERS: [&str; 9] = [
    "symbolic",
    "Invariant found",
    "Invariant not found",
    "Reach found",
    "Reach not found",
    "NoFault found",
    "NoFault not found",
    "NoDeadlock found",
    "NoDeadlock not found",
];

fn compare_all(seeds: Range<u64>) {
    let (mut answers, mut uses, mut large) = (Tally::new(), Tally::new(), 0);
    let count = (seeds.end - seeds.start) as usize;
    for seed in seeds {
        let system = systems::write(seed);
        let result = catch_unwind(|| compare(seed, compiled(&system, Tickets::Reused), WORLDS_MAX));
        assert!(result.is_ok(), "seed {seed}:\n{}", system.text);
        let found = result.unwrap_or_default();
        large += usize::from(found["worlds"] > 50);
        found.into_iter().for_each(|(what, times)| *answers.entry(what).or_default() += times);
        system.uses.into_iter().for_each(|what| *uses.entry(what.to_owned()).or_default() += 1);
    }
    assert!(large * 10 > count * 7, "only {large} of {count} have more than 50 worlds");
    for answer in ANSWERS {
        assert!(answers[answer] * 100 >= count, "few answers are `{answer}`: {answers:#?}");
    }
    assert!(uses.len() > 50 && uses.values().all(|times| times * 40 > count), "few use: {uses:#?}");
}

#[test]
fn searches_agree_on_random_systems() {
    compare_all(0..150);
}

#[test]
#[ignore = "takes minutes: tests/long runs it"]
fn searches_agree_on_thousands_of_random_systems() {
    compare_all(150..5_000);
}

/// The features of handlers that wait and choose. At least one in fifty systems must have each.
const WAITS: [&str; 21] = [
    "call with a guard",
    "call without a guard",
    "call without a result",
    "call that waits",
    "majority of",
    "all of",
    "a number of",
    "within",
    "sleep",
    "yield",
    "await until",
    "wait in a loop",
    "wait in an operand",
    "procedure that waits",
    "procedure that waits for its result",
    "timer whose handler waits",
    "choose",
    "state in",
    "node from a library",
    "crash",
    "sync",
];

#[test]
fn searches_agree_on_random_systems_that_wait() {
    let systems: Vec<(u64, System)> =
        (0..effort(50, 1_000)).map(|seed| (seed, systems::write_with_waits(seed))).collect();
    let worlds_max = effort(400, 150);
    let results = on_all_cores(&systems, |(seed, system)| {
        let tickets =
            [Tickets::Reused, Tickets::Reused, Tickets::Reused, Tickets::Numbered, Tickets::Ordered]
                [*seed as usize % 5];
        // Waits can pile up in a long run, and each step of it then takes longer.
        catch_unwind(|| {
            compare(*seed, Program { depth_max: Some(20), ..compiled(system, tickets) }, worlds_max)
        })
        .ok()
    });
    let failed: Vec<_> = systems.iter().zip(&results).filter(|(_, result)| result.is_none()).collect();
    let seeds: Vec<u64> = failed.iter().map(|((seed, _), _)| *seed).collect();
    assert!(
        failed.is_empty(),
        "seeds {seeds:?}, of which the first is:\n{}",
        failed[0].0.1.clone().formatted().text
    );

    let large = results.iter().flatten().filter(|found| found["worlds"] as u64 > worlds_max / 8).count();
    assert!(large * 2 > systems.len(), "only {large} have more than {} worlds", worlds_max / 8);
    for feature in WAITS {
        let times = systems.iter().filter(|(_, system)| system.uses.contains(feature)).count();
        assert!(times * 50 >= systems.len(), "only {times} use `{feature}`");
    }
}
