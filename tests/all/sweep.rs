//! Every search has the results of the reference search.
//!
//! Each check is lowered once and searched once by the reference search. Then a table of comparisons is applied to it. A module has the
//! comparison of one search, and the tests of what only that search does.

mod checkpoints;
mod claims;
mod disk;
mod endless;
mod engines;
mod generated;
mod random_runs;
mod reductions;
mod rounds;
mod shared;
mod swarm;

use std::collections::BTreeMap;
use std::path::Path;
use verdi_core::Program;
use verdi_explore::{Go, Options, Outcome, explore};
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_tests::{agree, assert_reached, models, on_all_cores, sample, shown};

/// Compares a search with the reference search, and counts what that has exercised.
type Comparison = fn(&Subject, &mut Tally);

const COMPARISONS: &[Comparison] = &[
    engines::compare_oracle,
    engines::compare_fast,
    engines::compare_symbolic,
    reductions::compare,
    shared::compare,
    checkpoints::compare,
    disk::compare,
    swarm::compare,
    random_runs::compare,
];

/// A check, and what the reference search finds in it.
struct Subject {
    place: String,
    /// The check as it is written.
    whole: Program,
    /// The check with a bound on depth, if it has too many worlds without.
    machine: Machine,
    /// The outcome of a search that counts all worlds of that machine.
    reference: Outcome,
}

impl Subject {
    fn new(place: String, whole: Program, worlds_max: u64) -> Self {
        let mut machine = Machine::new(Interp::new(whole.clone()));
        let options = Options { count_all: true, worlds_max: Some(worlds_max), ..Options::default() };
        let mut reference = explore(&machine, &options, &mut |_| Go::On);
        if reference.is_stopped() {
            // The last level is incomplete, and the one before it may not have been expanded completely.
            let program =
                Program { depth_max: Some(reference.stats.levels.saturating_sub(3)), ..whole.clone() };
            reference =
                agree::reference_search(&program, worlds_max, true).expect("fewer levels have fewer worlds");
            machine = Machine::new(Interp::new(program));
        }
        Self { place, whole, machine, reference }
    }

    fn program(&self) -> &Program {
        self.machine.program()
    }

    fn has_liveness(&self) -> bool {
        self.whole.properties.values().any(|property| property.kind.is_live())
    }

    fn compare(&self, comparisons: &[Comparison]) -> Tally {
        let mut tally = Tally::default();
        comparisons.iter().for_each(|compare| compare(self, &mut tally));
        tally
    }
}

/// How often comparisons have exercised each thing. One that never did would pass without showing anything.
#[derive(Debug, Default)]
struct Tally(BTreeMap<String, usize>);

impl Tally {
    fn count(&mut self, what: &str, has_happened: bool) {
        *self.0.entry(what.to_owned()).or_default() += usize::from(has_happened);
    }

    /// Requires that each thing was exercised at least so often in this shard.
    #[track_caller]
    fn require(&self, least: &[(&str, usize)]) {
        for (what, least) in least {
            let times = self.0.get(*what).copied().unwrap_or(0);
            assert_reached(what, times, *least);
        }
    }
}

impl FromIterator<Self> for Tally {
    fn from_iter<I: IntoIterator<Item = Self>>(tallies: I) -> Self {
        let mut sum = Self::default();
        for (what, times) in tallies.into_iter().flat_map(|tally| tally.0) {
            *sum.0.entry(what).or_default() += times;
        }
        sum
    }
}

/// Applies comparisons to the checks that `lower` finds in this shard of the programs in some folders.
fn sweep(
    folders: &[&str],
    lower: impl Fn(&Path) -> Vec<(String, Program)>,
    worlds_max: u64,
    comparisons: &[Comparison],
) -> Tally {
    let paths = folders.iter().flat_map(|folder| sample(folder));
    let place = |path: &Path, title: String| format!("{}: {title}", shown(path));
    let checks: Vec<(String, Program)> = paths
        .flat_map(|path| lower(&path).into_iter().map(move |(title, program)| (place(&path, title), program)))
        .collect();
    let compare = |(place, program): &(String, Program)| {
        Subject::new(place.clone(), program.clone(), worlds_max).compare(comparisons)
    };
    on_all_cores(&checks, compare).into_iter().collect()
}

/// The machine of a check that other tools were run on.
fn peer(file: &str, title: &str) -> Machine {
    Machine::new(Interp::new(models::peer(file, title)))
}

#[test]
#[ignore = "long"]
fn searches_agree_on_the_examples() {
    let tally = sweep(&["examples"], models::of, 1_000, COMPARISONS);
    tally.require(&[(engines::ORACLE, 1), (shared::SHARED, 1), (swarm::EVERY_WORLD, 1), (disk::ON_DISK, 1)]);
    tally.require(&[(checkpoints::IN_WORDS, 1), (checkpoints::IN_RECORDS, 1), (random_runs::STEPS, 1)]);
}

#[test]
#[ignore = "long"]
fn searches_agree_on_the_suite() {
    let tally = sweep(&["tests/suite/lang", "tests/suite/net"], models::of, 1_000, COMPARISONS);
    tally.require(&[(engines::ORACLE, 3), (engines::SYMBOLIC, 1), (swarm::EVERY_WORLD, 3)]);
    tally.require(&[(checkpoints::WITH_QUEUES, 1), (checkpoints::WITH_BOUNDS, 1), (shared::SHARED, 1)]);
}

#[test]
#[ignore = "long"]
fn searches_agree_on_the_models_of_other_tools() {
    let tally = sweep(&["tests/suite/peers"], models::of, 3_000, COMPARISONS);
    tally.require(&[
        (engines::ORACLE, 1),
        (shared::SHARED, 1),
        (disk::ON_DISK, 1),
        (reductions::SYMMETRY, 1),
    ]);
}

#[test]
#[ignore = "long"]
fn reductions_agree_under_other_networks() {
    let bounds = [("input", 1), ("timeout", 1), ("drop", 1), ("duplicate", 1), ("crash", 1)];
    let lower = |path: &Path| {
        let under = |network: &'static str, bounds| {
            let checks = models::under(path, Some(network), bounds).into_iter();
            checks.map(move |(title, program)| (format!("{title} under {network}"), program))
        };
        under("flaky", &bounds[..3]).chain(under("crash", &bounds)).collect()
    };
    let folders = ["examples", "tests/suite/lang", "tests/suite/net", "tests/suite/peers"];
    let tally = sweep(&folders, lower, 500, &[engines::compare_symbolic, reductions::compare]);
    let all = [
        reductions::DEAD,
        reductions::FUTILE,
        reductions::SYMMETRY,
        reductions::AUTOMATIC,
        engines::SYMBOLIC,
    ];
    tally.require(&all.map(|reduction| (reduction, 1)));
}

#[test]
#[ignore = "long"]
fn the_oracle_and_the_engines_agree_on_larger_checks() {
    let folders = ["examples", "tests/suite/lang", "tests/suite/net", "tests/suite/peers"];
    let tally = sweep(&folders, models::of, 20_000, &[engines::compare_oracle, engines::compare_fast]);
    tally.require(&[(engines::ORACLE, 10)]);
}

#[test]
#[ignore = "soak"]
fn engines_agree_on_larger_models() {
    sweep(&["examples"], models::of, 60_000, &[engines::compare_fast]);
    sweep(&["tests/suite/peers"], models::of, 200_000, &[engines::compare_fast]);
}

#[test]
#[ignore = "soak"]
fn searches_agree_on_larger_checks() {
    let folders = ["examples", "tests/suite/lang", "tests/suite/net", "tests/suite/peers"];
    sweep(&folders, models::of, 10_000, COMPARISONS);
}
