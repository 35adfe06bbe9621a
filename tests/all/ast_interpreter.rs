//! Compares `verdic` with a second implementation of the language, which shares only the parser with it.

use std::collections::BTreeSet;
use std::fmt::Write;
use verdi_tests::ast_interpreter::{compare, explore_checks, programs};
use verdi_tests::{agree, assert_reached, models, on_all_cores, root, sample, seeds, shown, systems};

/// The findings for the checks of programs that are easy to get wrong: the result for each property, the lengths of runs to
/// faults, and the limits that took effect.
const FINDINGS: [(&str, &[&str]); 9] = [
    ("carried_set", &["one_in_flight violated in 2 steps; held back: duplicate, input"; 2]),
    ("carried_order", &["pings_first violated in 2 steps; held back: duplicate, input"; 2]),
    ("bound_of_zero", &["zero bounded; held back: input"]),
    (
        "same_name",
        &[
            "had_is_given exhaustive, sent_is_given exhaustive, numbers_tell_apart exhaustive, sent_is_given violated in 1 steps",
            "sent_is_given exhaustive, sent_is_given violated in 1 steps",
        ],
    ),
    (
        "fault_after_decided",
        &["small violated in 0 steps; faults after 1", "one reached in 0 steps; faults after 1"],
    ),
    ("no_first_world", &["never inconclusive; faults after 0"]),
    ("full_at_first", &["zero violated in 0 steps"]),
    (
        "added_after_wait",
        &["never_added_to_old violated in 3 steps, never_added_to_new violated in 4 steps; held back: input"],
    ),
    ("remainder", &["even exhaustive"]),
];

/// What the second implementation does not have.
const UNSUPPORTED: [&str; 8] = [
    "`ordered` and `from`",
    "a transformer of a system that waits",
    "a transformer of machines",
    "all values of int",
    "all values of string",
    "fresh handles",
    "the function threads",
    "waits that survive a crash",
];

#[test]
fn the_interpreter_has_the_expected_findings() {
    for (name, expected) in FINDINGS {
        let path = root().join("tests/suite/ast_interpreter").join(name).with_extension("verdi");
        let text = std::fs::read_to_string(&path).expect("the program is there");
        let found: Vec<String> = explore_checks(&path, &text, 1_000)
            .into_iter()
            .map(|result| result.findings.map_or_else(|why| why, |findings| findings.to_string()))
            .collect();
        assert_eq!(found, expected, "{}", shown(&path));
        let compared = compare::compare_file(&path, 1_000).expect("the program is there");
        assert_eq!(compared.differences, Vec::<String>::new(), "{}", shown(&path));
    }
}

/// Compares the findings for random programs. Two thirds of the searches end as soon as all properties are decided.
fn compare_random_programs(count: u64) {
    let (mut checks, mut differences) = (0, String::new());
    let seeds = seeds(count);
    for &seed in &seeds {
        let compared = compare::compare_text(&programs::write(seed), 300, seed % 3 == 0);
        checks += compared.checks.len();
        for difference in compared.differences {
            let _ = writeln!(differences, "seed {seed}: {difference}");
        }
    }
    assert!(differences.is_empty(), "{differences}");
    assert!(checks >= seeds.len(), "only {checks} checks were compared");
}

#[test]
fn both_agree_on_random_programs() {
    compare_random_programs(80);
}

#[test]
#[ignore = "soak"]
fn both_agree_on_thousands_of_random_programs() {
    compare_random_programs(4_000);
}

/// A random system that waits, with the greatest bound on the depth at which `verdic` has at most `worlds_max` worlds.
fn system_that_waits(text: String, worlds_max: u64) -> String {
    let (_, program) = models::of_text(&text).pop().expect("there is a check");
    let depth = agree::depth_within(&program, worlds_max, 20);
    text.replace("holds i0", &format!("bound depth <= {depth}\nholds i0"))
}

#[test]
fn both_agree_on_random_systems_that_wait() {
    compare_systems_that_wait(systems::write_with_waits, 120);
}

#[test]
fn both_agree_on_random_threads_and_loops() {
    compare_systems_that_wait(systems::write_with_threads, 120);
}

#[test]
fn both_agree_on_random_systems_with_functions() {
    compare_systems_that_wait(systems::write_with_functions, 80);
}

/// The interpreter has closures, whereas the compiler translates them to constructors and copies.
#[test]
fn both_agree_on_every_check_about_function_literals() {
    for name in ["literals", "literals_in_calls", "literals_in_nodes", "literals_in_properties"] {
        let path = root().join("tests/suite/lang").join(name).with_extension("verdi");
        let compared = compare::compare_file(&path, 300).expect("the program is there");
        assert_eq!(compared.differences, Vec::<String>::new(), "{name}");
        assert_eq!(compared.unsupported, Vec::<String>::new(), "{name}");
        assert!(!compared.checks.is_empty(), "{name}");
    }
}

fn compare_systems_that_wait(write: fn(u64) -> systems::System, count: u64) {
    let seeds = seeds(count);
    let worlds_max = 150;
    let compared = on_all_cores(&seeds, |seed| {
        let text = system_that_waits(write(*seed).text, worlds_max);
        let compared = compare::compare_text(&text, 10 * worlds_max as usize, true);
        if !compared.differences.is_empty() {
            eprintln!(
                "seed {seed}: {:#?}\n{}",
                compared.differences,
                verdi_syntax::format(&text).unwrap_or(text)
            );
        }
        compared
    });
    let mut differences = String::new();
    for (seed, compared) in seeds.iter().zip(&compared) {
        let unsupported = compared.unsupported.iter().filter(|why| !why.contains("more than"));
        for line in compared.differences.iter().chain(unsupported) {
            let _ = writeln!(differences, "seed {seed}: {line}");
        }
    }
    assert!(differences.is_empty(), "{differences}");
    let waiting = compared.iter().flat_map(|it| &it.checks).filter(|findings| findings.has_waits).count();
    assert_reached("checks in which a handler waits", waiting, seeds.len() / 2);
}

#[test]
#[ignore = "long"]
fn both_agree_on_the_suite() {
    let (mut checks, mut differences, mut unsupported) = (0, Vec::new(), BTreeSet::new());
    let paths: Vec<_> = ["tests/suite/lang", "tests/suite/net"].into_iter().flat_map(sample).collect();
    let compared =
        on_all_cores(&paths, |path| compare::compare_file(path, 300).expect("the program is there"));
    for (path, compared) in paths.iter().zip(compared) {
        checks += compared.checks.len();
        differences.extend(compared.differences.into_iter().map(|line| format!("{}: {line}", shown(path))));
        let reasons = compared.unsupported.iter().filter_map(|line| line.split_once("not supported: "));
        unsupported.extend(reasons.map(|(_, what)| what.to_owned()));
    }
    assert_eq!(differences, Vec::<String>::new());
    assert!(unsupported.iter().all(|what| UNSUPPORTED.contains(&what.as_str())), "{unsupported:?}");
    assert_reached("checks that were compared", checks, 3);
}
