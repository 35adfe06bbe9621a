//! Zones agree with ticks on the programs of the repository, and on generated systems.

use std::fs::read_to_string;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;

use verdi_core::Program;
use verdi_tests::liveness::{self, Case};
use verdi_tests::{assert_reached, models, on_all_cores, programs, root, seeds, shard, shown, timed};

use super::assert_none;
use super::compare::{Comparison, Effort, Extent, compare};

const BRIEF: Effort = Effort { worlds_max: 800, work_max: 40_000_000 };
const THOROUGH: Effort = Effort { worlds_max: 10_000, work_max: 400_000_000 };

/// The number of seeds of which CI takes a shard.
const FIRST_SEEDS: u64 = 320;

/// Each of these is in the text of a generated system that is compared as a whole.
const FEATURES: [&str; 20] = [
    "skew:",
    "delay:",
    "late:",
    "bound slip",
    "bound tick",
    "bound crash",
    "bound duplicate",
    "under sync",
    "ordered ",
    "constraint ",
    " within ",
    "sleep ",
    "await until now",
    "1s..2s",
    "log.push",
    "by_sender[",
    "took :=",
    "on step",
    "on output",
    "[2] {",
];

/// A check that was compared.
struct Compared {
    place: String,
    text: String,
    comparison: Comparison,
}

impl Compared {
    fn new(place: String, text: String, program: &Program, effort: Effort) -> Self {
        let comparison = catch_unwind(AssertUnwindSafe(|| compare(program, effort))).unwrap_or_else(|_| {
            Comparison { extent: Extent::Little, differences: vec!["a search has panicked".to_owned()] }
        });
        Self { place, text, comparison }
    }

    fn failure(&self) -> Option<String> {
        let Self { place, text, comparison: Comparison { differences, .. } } = self;
        (!differences.is_empty()).then(|| format!("=== {place}\n{}\n{text}", differences.join("\n")))
    }
}

fn assert_agreement(all: &[Compared]) {
    let count = |least: Extent| all.iter().filter(|it| it.comparison.extent >= least).count();
    let complete = count(Extent::Part);
    let whole = count(Extent::Whole);

    assert_none(&Vec::from_iter(all.iter().filter_map(Compared::failure)));
    let what = format!("of {} checks, zones complete {complete}; compared as a whole", all.len());
    assert_reached(&what, whole, all.len() / 2);
}

/// This shard of the programs with clocks, and one with many small checks.
fn timed_files() -> Vec<PathBuf> {
    let mut files: Vec<PathBuf> =
        ["examples", "stdlib", "tests", "compiler/bench"].into_iter().flat_map(programs).collect();
    files.retain(|path| {
        !shown(path).starts_with("tests/suite/errors") && !path.ends_with("zones/obstacles.verdi")
    });
    // Many of these programs have errors, or need the flags of their commands to end.
    files.retain(|path| !shown(path).starts_with("tests/transcripts"));
    files.retain(|path| {
        read_to_string(path)
            .unwrap()
            .lines()
            .any(|it| it.trim_start().starts_with("clocks") || it.contains("; clocks"))
    });

    let mut files = shard(files);
    files.push(root().join("tests/suite/lang/time_timers.verdi"));
    files.sort();
    files.dedup();
    files
}

fn compare_files(effort: Effort) -> Vec<Compared> {
    let by_file = on_all_cores(&timed_files(), |path| {
        let text = read_to_string(path).unwrap();
        let checks = models::as_written(path).into_iter().filter(|(_, program)| program.clocks.is_some());
        Vec::from_iter(checks.map(|(title, program)| {
            Compared::new(format!("{}: {title}", shown(path)), text.clone(), &program, effort)
        }))
    });
    by_file.into_iter().flatten().collect()
}

#[test]
fn zones_agree_with_ticks_on_the_programs() {
    assert_agreement(&compare_files(BRIEF));
}

#[test]
#[ignore = "long"]
fn zones_agree_with_longer_searches_of_the_programs() {
    assert_agreement(&compare_files(THOROUGH));
}

/// A program with clocks from one of three generators.
fn generate(seed: u64) -> String {
    match seed % 5 {
        0 => timed::write(seed).text,
        // Few of these systems are small without a bound.
        1 => timed::write(seed).text.replace("\nholds ", "\nbound tick <= 2\nholds "),
        2 => {
            let own_seeds = 1_000 * seed..1_000 * (seed + 1);
            let mut with_clocks = own_seeds.filter(|it| liveness::with_clients(*it, 2).contains("clocks("));
            with_clocks.find_map(Case::of).expect("some system is small").text
        }
        _ => timed::relays::write(seed),
    }
}

fn compare_generated(seeds: &[u64]) -> Vec<Compared> {
    on_all_cores(seeds, |seed| {
        let text = generate(*seed);
        let checks = models::of_text(&text);
        let (title, program) = &checks[*seed as usize % checks.len()];
        Compared::new(format!("seed {seed}: {title}"), text, program, BRIEF)
    })
}

#[test]
fn zones_agree_with_ticks_on_generated_systems() {
    assert_agreement(&compare_generated(&seeds(FIRST_SEEDS)));
}

#[test]
#[ignore = "long"]
fn zones_agree_with_ticks_on_a_thousand_more_systems() {
    let all = compare_generated(&Vec::from_iter(seeds(1_000).into_iter().map(|seed| FIRST_SEEDS + seed)));
    assert_agreement(&all);

    for feature in FEATURES {
        let whole = all.iter().filter(|it| it.comparison.extent == Extent::Whole);
        assert_reached(feature, whole.filter(|it| it.text.contains(feature)).count(), 1);
    }
}
