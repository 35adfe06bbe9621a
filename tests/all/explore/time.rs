//! Forgetting instants changes no verdict and no shortest run, and all implementations of time agree on random systems.

use std::panic::catch_unwind;
use verdi_core::{Memory, Program};
use verdi_driver::options::{CheckOptions, ZoneUse};
use verdi_driver::report::{CheckReport, Verdict};
use verdi_explore::{Answer, Coverage, Go, Options, Outcome, explore_indexed};
use verdi_interp::Interp;
use verdi_machine::{IndexedMachine, Machine};
use verdi_tests::ast_interpreter::compare;
use verdi_tests::systems::System;
use verdi_tests::{agree, assert_reached, models, on_all_cores, run, seeds, timed};

use super::symmetry;

/// The features that at least one in fifty systems must have.
const FEATURES: [&str; 25] = [
    "option",
    "tuple",
    "list",
    "map",
    "max",
    "min",
    "difference",
    "equality",
    "start after",
    "range",
    "periodic timer",
    "timer whose handler waits",
    "sleep",
    "yield",
    "await until",
    "call",
    "within",
    "monitor",
    "duplicate",
    "crash",
    "slip",
    "tick",
    "skew",
    "delay",
    "late",
];

/// Runs a test on the system of each seed, with its check in absolute times.
fn on_systems<R: Send>(test: fn(u64, &str, Program) -> R) -> Vec<R> {
    let seeds = seeds(240);
    let results = on_all_cores(&seeds, |seed| {
        let text = timed::write(*seed).text;
        catch_unwind(|| test(*seed, &text, models::of_text(&text).pop().expect("there is a check").1)).ok()
    });
    let failed: Vec<u64> =
        seeds.iter().zip(&results).filter(|(_, it)| it.is_none()).map(|(seed, _)| *seed).collect();
    assert!(
        failed.is_empty(),
        "seeds {failed:?}, of which the first is:\n{}",
        timed::write(failed[0]).formatted().text
    );
    results.into_iter().flatten().collect()
}

fn fast_search(program: &Program, worlds_max: Option<u64>) -> Outcome {
    let machine = Machine::new(Interp::new(program.clone()));
    let options = Options { count_all: true, worlds_max, ..Options::default() };
    explore_indexed(|| IndexedMachine::new(&machine), &options, &mut |_| Go::On)
}

#[test]
fn the_generator_uses_every_feature() {
    let systems: Vec<System> = (0..200).map(timed::write).collect();
    for feature in FEATURES {
        let times = systems.iter().filter(|system| system.uses.contains(feature)).count();
        assert!(times * 50 >= systems.len(), "only {times} use `{feature}`");
    }
}

/// How the driver has ended a check without a bound on time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Complete,
    TooManyWorlds,
    NeedsBound,
}

/// Compares the report of the driver, which forgets, with a search in absolute times, to the depth that both have completed.
fn compare_with_absolute_times(seed: u64, text: &str, program: Program) -> End {
    const WORLDS_MAX: u64 = 600;
    let options = CheckOptions {
        zones: ZoneUse::Off,
        workers: Some(1),
        worlds_max: Some(WORLDS_MAX),
        ..CheckOptions::default()
    };
    let checked = run::check_text(text, &options);
    if checked.diagnostics.iter().any(|reported| reported.code == "V0529") {
        return End::NeedsBound;
    }
    let [CheckReport { rows, work, .. }] = &checked.report.checks[..] else { panic!("{}", checked.rendered) };
    let is_complete = rows.iter().all(|row| row.verdict != Verdict::Inconclusive);
    let (absolute, uncounted) = (fast_search(&program, Some(WORLDS_MAX)), program.uncounted_steps());
    // The last level of a search that was stopped is incomplete.
    let levels = [
        matches!(absolute.coverage, Coverage::Stopped(_)).then(|| absolute.stats.levels as usize - uncounted),
        (!is_complete).then_some(work.levels as usize),
    ];
    let is_within = |steps: &usize| levels.iter().flatten().all(|levels| steps + 2 <= *levels);
    for (property, answer) in program.properties.values().zip(&absolute.answers) {
        let expected = match answer {
            Answer::Found(run) => Some(run.choices.len() - uncounted),
            Answer::NotFound | Answer::Untraced | Answer::Lasso(_) | Answer::Unknown(_) => None,
        };
        let row = rows.iter().find(|row| row.property == property.name).expect("each property has a row");
        let trace = row.trace.as_ref().filter(|_| !row.time_stops);
        let found = trace.map(|trace| trace.steps.len() - 1);
        assert_eq!(found.filter(is_within), expected.filter(is_within), "seed {seed}: {}", property.name);
    }
    if is_complete { End::Complete } else { End::TooManyWorlds }
}

#[test]
fn forgetting_changes_no_verdict_and_no_shortest_run() {
    let ends = on_systems(compare_with_absolute_times);
    let [complete, refused] =
        [End::Complete, End::NeedsBound].map(|end| ends.iter().filter(|it| **it == end).count());
    println!("of {} systems, {complete} are searched completely, and {refused} need a bound", ends.len());
    assert_reached("complete searches", complete, ends.len() / 5);
    assert_reached("searches that are not refused", ends.len() - refused, ends.len() * 9 / 10);
}

/// Compares the searches of a program with memories of up to three steps, which may be too short, or with all
/// instants. Returns whether symmetry was among them.
fn compare_searches(seed: u64, _: &str, mut program: Program) -> bool {
    const WORLDS_MAX: u64 = 100;
    let sites = program.instant_sites();
    let clocks = program.clocks.as_mut().expect("it has clocks");
    let step = clocks.step;
    clocks.memory = [None, Some(0), Some(1), Some(2)][seed as usize % 4].map(|steps| Memory {
        us: steps * step,
        longer: sites.into_iter().step_by(2).map(|site| (site, (steps + 1) * step)).collect(),
    });
    program.depth_max =
        Some(agree::depth_within(&program, WORLDS_MAX, 20) + program.uncounted_steps() as u64);
    let place = format!("seed {seed}");
    let reference = agree::reference_search(&program, u64::MAX, true).expect("nothing limits it");
    // Compiling takes most of the time, and the driver compiles in the other tests.
    if seed.is_multiple_of(7) {
        agree::assert_fast_search(&place, &program, &reference);
    } else {
        agree::assert_same(&place, &fast_search(&program, None), &reference);
    }
    // Whether a quantifier meets a forgotten instant may depend on the order of the nodes.
    let is_fault = |answer: &Answer| matches!(answer, Answer::Found(run) if run.fault.is_some());
    !reference.answers.iter().any(is_fault) && symmetry::compare(&place, &program, u64::MAX)
}

#[test]
fn searches_agree_on_random_systems_with_time() {
    let symmetric = on_systems(compare_searches);
    let count = symmetric.iter().filter(|it| **it).count();
    assert_reached("systems with interchangeable nodes", count, 1);
}

/// Compares `verdic` with the interpreter of the syntax tree, to the same depth. Returns whether that was possible.
fn compare_with_interpreter(seed: u64, text: &str, program: Program) -> bool {
    const WORLDS_MAX: u64 = 150;
    let depth = agree::depth_within(&program, WORLDS_MAX, 12);
    let compare = |ticks: &str| {
        let text = text.replace("holds ", &format!("bound depth <= {depth}\n{ticks}holds "));
        compare::compare_text(&text, 10 * WORLDS_MAX as usize, true)
    };
    let endless = (!seed.is_multiple_of(3)).then(|| compare(""));
    let compared = endless
        .filter(|compared| !compared.differences.iter().any(|line| line.contains("V0529")))
        .unwrap_or_else(|| compare("bound tick <= 4\n"));
    assert!(compared.differences.is_empty(), "seed {seed}: {:#?}", compared.differences);
    assert!(compared.unsupported.iter().all(|why| why.contains("more than")), "{:?}", compared.unsupported);
    !compared.checks.is_empty()
}

#[test]
fn the_interpreter_agrees_on_random_systems_with_time() {
    let compared = on_systems(compare_with_interpreter);
    let count = compared.iter().filter(|it| **it).count();
    assert_reached("compared checks", count, compared.len() * 4 / 5);
}
