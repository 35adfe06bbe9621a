//! All searches have the same counts and results on random systems.

use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::catch_unwind;
use verdi_core::{Program, PropertyKind};
use verdi_explore::{Answer, Coverage, Go, Options, Outcome, explore};
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_tests::{agree, models, oracle, systems};

/// The maximum number of worlds. The depth of larger systems is limited.
const WORLDS_MAX: u64 = 1_500;

/// How often each feature was used, or each result was found.
type Tally = BTreeMap<String, usize>;

/// Limits the depth of a program with more than `WORLDS_MAX` worlds. Returns it with the outcome of the reference search.
fn limit_worlds(mut program: Program) -> (Program, Outcome) {
    let machine = Machine::new(Interp::new(program.clone()));
    let options = Options { count_all: true, worlds_max: Some(WORLDS_MAX), ..Options::default() };
    let outcome = explore(&machine, &options, &mut |_| Go::On);
    if !matches!(outcome.coverage, Coverage::Stopped(_)) {
        return (program, outcome);
    }
    // The last level is incomplete, and the one before it may not have been expanded completely.
    program.depth_max = Some(outcome.stats.levels.saturating_sub(3));
    let outcome =
        agree::reference_search(&program, WORLDS_MAX, true).expect("fewer levels have fewer worlds");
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

/// Compares all searches of a system, and counts their results.
fn compare(seed: u64, text: &str) -> Tally {
    let mut tally = Tally::new();
    let (_, program) = models::of_text(text).pop().expect("there is a check");
    let (place, (program, reference)) = (format!("seed {seed}"), limit_worlds(program));
    if let Ok(counted) = oracle::count(&Interp::new(program.clone()), reference.stats.visited()) {
        let counted = counted.expect("the oracle finds no more worlds");
        agree::assert_counts(&place, &program, &reference, &counted);
    }
    agree::assert_fast_search(&place, &program, &reference, true);
    agree::assert_liveness_search(&place, &program, &reference);
    tally.insert("symbolic".into(), agree::assert_symbolic_search(&place, &program, &reference).into());
    answers(&program, &reference, &mut tally);
    tally.insert("worlds".into(), reference.stats.distinct as usize);
    let until_decided = agree::reference_search(&program, WORLDS_MAX, false)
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
        let result = catch_unwind(|| compare(seed, &system.text));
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
fn searches_agree_on_more_random_systems() {
    compare_all(150..300);
}

#[test]
#[ignore = "takes minutes: tests/long runs it"]
fn searches_agree_on_thousands_of_random_systems() {
    compare_all(300..5_000);
}
