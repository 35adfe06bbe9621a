//! The reductions for systems that wait change no verdict, no bound that it names, no note on what never
//! happened, no witness, and no length of a shortest run.

use std::path::PathBuf;
use verdi_driver::Session;
use verdi_driver::fs::{Disk, Memory};
use verdi_driver::internal::on_large_stack;
use verdi_driver::prepare::prepare;
use verdi_hir::lower;
use verdi_tests::reduced::{Compared, compare};
use verdi_tests::{assert_reached, book, on_all_cores, programs, seeds, shard_by, shown, waiting};

/// The result for a check, or a description of a difference.
type Comparison = Result<Compared, String>;

fn session_of(text: &str) -> Session {
    Session::load(&Memory::new().with("program.verdi", text), &["program.verdi".into()])
}

fn count(comparisons: &[Comparison], sort: Compared) -> usize {
    comparisons.iter().filter(|comparison| **comparison == Ok(sort)).count()
}

fn compare_seed(write: fn(u64) -> String, seed: u64) -> Comparison {
    let text = write(seed);
    let compared = on_large_stack(|| {
        let session = session_of(&text);
        if session.has_errors() {
            return Err(format!("the program has errors: {:?}", session.diagnostics));
        }
        compare(&session, &format!("seed {seed}"), 50_000)
    });
    let compared = compared.unwrap_or_else(|| Err("the tool panics".to_owned()));
    compared.map_err(|difference| format!("seed {seed}: {difference}\n\n{text}"))
}

/// Compares the systems of some seeds.
fn compare_generated(write: fn(u64) -> String, seeds: &[u64]) {
    let comparisons = on_all_cores(seeds, |seed| compare_seed(write, *seed));
    if let Some(first) = comparisons.iter().find_map(|comparison| comparison.as_ref().err()) {
        let failed = seeds.iter().zip(&comparisons).filter(|(_, comparison)| comparison.is_err());
        let failed: Vec<u64> = failed.map(|(seed, _)| *seed).collect();
        panic!("seeds {failed:?} fail. The first one is {first}");
    }
    let skipped = count(&comparisons, Compared::Skipped);
    let reduced = count(&comparisons, Compared::Reduced);
    assert_reached("systems that are small enough", seeds.len() - skipped, seeds.len() * 3 / 4);
    assert_reached("reduced systems", reduced, seeds.len() / 2);
}

#[test]
#[ignore = "long"]
fn generated_systems_have_the_reports_of_the_full_search() {
    compare_generated(waiting::write, &seeds(400));
}

#[test]
fn generated_threads_and_loops_have_the_reports_of_the_full_search() {
    compare_generated(waiting::write_with_threads, &seeds(96));
}

#[test]
#[ignore = "soak"]
fn thousands_of_systems_have_the_reports_of_the_full_search() {
    compare_generated(waiting::write, &seeds(8_000));
}

/// A program of the repository.
enum Source {
    File(PathBuf),
    Book { place: String, text: String },
}

impl Source {
    /// What decides the shard. The place of a block changes whenever its page is edited.
    fn key(&self) -> String {
        match self {
            Self::File(path) => shown(path),
            Self::Book { text, .. } => text.clone(),
        }
    }
}

/// The programs whose text has a wait.
fn sources() -> Vec<Source> {
    let has_wait = |text: &str| ["await", "sleep", "yield", "spawn"].iter().any(|word| text.contains(word));
    let files = ["examples", "stdlib", "tests", "compiler/bench"].into_iter().flat_map(programs);
    let files = files.filter(|path| !shown(path).starts_with("tests/suite/errors"));
    // Many of these programs have errors, or need the flags of their commands to end.
    let files = files.filter(|path| !shown(path).starts_with("tests/transcripts"));
    // No full search ends on most of these programs.
    let files = files.filter(|path| !shown(path).starts_with("tests/suite/endless"));
    let files = files.filter(|path| !shown(path).starts_with("tests/suite/zones/durations"));
    // The checks in this folder spend their time on proofs.
    let files = files.filter(|path| !shown(path).starts_with("tests/proofs/by_hand"));
    let files = files.filter(|path| std::fs::read_to_string(path).is_ok_and(|text| has_wait(&text)));
    let blocks = book::blocks().into_iter().filter(|block| block.code.is_none() && has_wait(&block.text));
    let blocks = blocks.map(|block| Source::Book { place: block.place, text: block.text });
    files.map(Source::File).chain(blocks).collect()
}

/// Compares the checks of a program whose systems wait.
fn compare_source(source: &Source, worlds_max: u64) -> Vec<Comparison> {
    let (place, session) = match source {
        Source::File(path) => (shown(path), Session::load(&Disk, std::slice::from_ref(path))),
        Source::Book { place, text } => (place.clone(), session_of(text)),
    };
    if session.has_errors() {
        return Vec::new();
    }
    let mut comparisons = Vec::new();
    for check in session.checks() {
        let prepared = prepare(&session, check, &lower::Options::default());
        if prepared.is_ok_and(|prepared| prepared.lowered.program.waits()) {
            let compared = compare(&session, &check.title, worlds_max);
            comparisons
                .push(compared.map_err(|difference| format!("{place}: {}: {difference}", check.title)));
        }
    }
    comparisons
}

/// Compares the checks of some programs, and returns how many were reduced.
fn compare_sources(sources: &[Source], worlds_max: u64) -> usize {
    let compared = on_all_cores(sources, |source| {
        on_large_stack(|| compare_source(source, worlds_max)).expect("the tool does not panic")
    });
    let comparisons: Vec<Comparison> = compared.into_iter().flatten().collect();
    let differences: Vec<String> =
        comparisons.iter().filter_map(|comparison| comparison.clone().err()).collect();
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    let skipped = count(&comparisons, Compared::Skipped);
    assert!(skipped * 2 <= comparisons.len(), "{skipped} of {} checks are too large", comparisons.len());
    count(&comparisons, Compared::Reduced)
}

#[test]
#[ignore = "long"]
fn programs_that_wait_have_the_reports_of_the_full_search() {
    let reduced = compare_sources(&shard_by(sources(), Source::key), 20_000);
    assert_reached("checks that are reduced", reduced, 3);
}

#[test]
#[ignore = "soak"]
fn larger_programs_that_wait_have_the_reports_of_the_full_search() {
    compare_sources(&shard_by(sources(), Source::key), 500_000);
}

/// Their claims cannot state bounds or lengths, so every shard compares them.
#[test]
fn corners_have_the_reports_of_the_full_search() {
    let corners: Vec<Source> = programs("tests/suite/reductions").into_iter().map(Source::File).collect();
    let reduced = compare_sources(&corners, 20_000);
    assert!(reduced >= 10, "only {reduced} checks are reduced");
}
