//! Checks of generated systems get the verdicts of the judge in `verdi_tests::liveness`.

use std::collections::BTreeMap;
use std::panic::catch_unwind;
use verdi_driver::options::{CheckOptions, EngineKind};
use verdi_driver::report::Verdict as Reported;
use verdi_tests::liveness::{Case, Ruling, Verdict};
use verdi_tests::{assert_reached, on_all_cores, run, seeds};

/// What is counted, and how often it must occur for a thousand seeds: about half as often as it does.
const STRENGTH: [(&str, usize); 18] = [
    ("systems with calls and clocks", 100),
    ("systems with neither calls nor clocks", 35),
    ("systems with equal calls", 110),
    ("systems with packets that differ only in instants", 55),
    ("systems with strong fairness", 150),
    ("systems with the fairness of a handler", 80),
    ("systems with a stop of time", 7),
    ("systems with a horizon", 35),
    ("Liveness: {Violated}", 600),
    ("Liveness: {Exhaustive}", 350),
    ("Liveness: {Bounded}", 400),
    ("Liveness: {Inconclusive}", 100),
    ("Liveness under `bound tick`: {Violated}", 50),
    ("Liveness under `bound tick`: {Bounded}", 200),
    ("Invariant: {Violated}", 200),
    ("Invariant: {Inconclusive}", 10),
    ("Deadlock: {Violated}", 60),
    ("Deadlock: {Exhaustive}", 90),
];

/// The results of many seeds.
#[derive(Default)]
struct Tally {
    counts: BTreeMap<String, usize>,
    failures: Vec<Failure>,
}

/// A program for which `verdic` and the judge differ.
struct Failure {
    seed: u64,
    differences: Vec<String>,
    text: String,
}

impl Tally {
    fn of(seeds: &[u64]) -> Self {
        let results = on_all_cores(seeds, |&seed| {
            let case = Case::of(seed)?;
            let found = catch_unwind(|| differences(seed, &case));
            Some((seed, case, found.unwrap_or_else(|_| vec!["`verdic` panics".to_owned()])))
        });
        let mut tally = Self::default();
        for (seed, case, differences) in results.into_iter().flatten() {
            let features = case.features.iter().map(|feature| format!("systems with {feature}"));
            for name in features.chain(case.rulings.iter().map(category)).chain(["systems".to_owned()]) {
                *tally.counts.entry(name).or_default() += 1;
            }
            if !differences.is_empty() {
                tally.failures.push(Failure { seed, differences, text: case.text });
            }
        }
        tally
    }

    fn count(&self, name: &str) -> usize {
        self.counts.get(name).copied().unwrap_or(0)
    }

    /// Fails with all differences, and with the programs of the first ten seeds that have some.
    fn assert_agreement(&self) {
        let mut lines: Vec<String> = Vec::new();
        for (at, Failure { seed, differences, text }) in self.failures.iter().enumerate() {
            lines.extend(differences.iter().map(|difference| format!("seed {seed}: {difference}")));
            if at < 10 {
                lines.push(text.clone());
            }
        }
        let seeds: Vec<u64> = self.failures.iter().map(|failure| failure.seed).collect();
        assert!(seeds.is_empty(), "{}\nthe judge differs for the seeds {seeds:?}", lines.join("\n"));
    }

    /// Fails if the generator has reached something too rarely for this number of seeds.
    fn assert_strength(&self, seeds: usize) {
        for (name, per_thousand) in STRENGTH {
            // A sample may have a quarter of the usual rate.
            assert_reached(name, self.count(name), (per_thousand * seeds).div_ceil(4_000));
        }
    }
}

/// The name under which a ruling is counted.
fn category(ruling: &Ruling) -> String {
    let bound = if ruling.has_bound_on_ticks { " under `bound tick`" } else { "" };
    format!("{:?}{bound}: {:?}", ruling.kind, ruling.allowed)
}

fn as_reported(verdict: Verdict) -> Reported {
    match verdict {
        Verdict::Exhaustive => Reported::Exhaustive,
        Verdict::Bounded => Reported::Bounded,
        Verdict::Inconclusive => Reported::Inconclusive,
        Verdict::Violated => Reported::Violated,
    }
}

/// Ends a search that has gone astray. Under a far `bound tick`, a few searches for invariants need more, because they
/// keep all instants.
const WORLDS_MAX: u64 = 100_000;

/// Checks a program, and describes each verdict that the judge does not allow.
fn differences(seed: u64, case: &Case) -> Vec<String> {
    let engine = if seed.is_multiple_of(3) { EngineKind::Interp } else { EngineKind::Jit };
    let options =
        CheckOptions { engine, workers: Some(1), worlds_max: Some(WORLDS_MAX), ..CheckOptions::default() };
    let checked = run::check_text(&case.text, &options);
    let difference = |ruling: &Ruling| {
        let Ruling { check, property, allowed, .. } = ruling;
        let report = checked.report.checks.iter().find(|report| report.name == *check);
        let Some(row) = report.and_then(|report| report.rows.iter().find(|row| row.property == *property))
        else {
            let errors: Vec<_> = checked.diagnostics.iter().filter(|it| it.severity == "error").collect();
            return Some(format!("{check}: {property} has no verdict: {errors:?}"));
        };
        let is_too_large =
            ruling.has_bound_on_ticks && report.is_some_and(|it| it.work.distinct >= WORLDS_MAX.into());
        let is_allowed = allowed.iter().any(|verdict| as_reported(*verdict) == row.verdict)
            || is_too_large && row.verdict == Reported::Inconclusive;
        let reason = row.reason.as_ref().map_or_else(String::new, |reason| format!(" ({reason})"));
        (!is_allowed).then(|| format!("{check}: {property} is {:?}{reason}, not {allowed:?}", row.verdict))
    };
    case.rulings.iter().filter_map(difference).collect()
}

/// Seeds that are in every shard. They reach the rare rows of [`STRENGTH`].
const PINNED_SEEDS: &[u64] = &[131, 456];

fn compare_generated(count: u64) {
    let seeds = [PINNED_SEEDS, &seeds(count)].concat();
    let tally = Tally::of(&seeds);
    tally.assert_agreement();
    tally.assert_strength(seeds.len());
}

#[test]
fn generated_systems_get_the_verdicts_of_the_judge() {
    compare_generated(560);
}

#[test]
#[ignore = "soak"]
fn thousands_of_systems_get_the_verdicts_of_the_judge() {
    compare_generated(12_000);
}
