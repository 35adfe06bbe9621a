//! `tests/long`: what has to pass before a release, besides CI.

use std::collections::BTreeSet;
use std::fs::{self, File};

use anyhow::{Context, Result};
use verdi_sample::SHARDS;

use super::costs::Costs;
use crate::catalog::{self, Test, Tier, Tool};
use crate::mutants::{self, Caught, Mutant};
use crate::repository::{Snapshot, Tree, files, root, tree, tree_hash};
use crate::runner::{Job, Journal, MissingTool, Runner};

/// CI's tests in these modules take no shards, and spend their time in other programs than `verdic`.
const NOT_REPEATED: [&str; 2] = ["system::deployed::", "system::drive::"];

pub(crate) fn run() -> Result<()> {
    let folder = root().join("target/long");
    fs::create_dir_all(&folder)?;
    let lock = File::create(folder.join("lock"))?;
    lock.try_lock().context("the long suite is already running")?;

    let sources = Snapshot::of(files()?);
    let hash = tree_hash()?;
    let mutants = mutants::load()?;
    let caught = Caught::open(folder.join("mutants"))?;
    let journal = Journal::open(&folder.join(&hash))?.valid_for(sources);
    println!("{} jobs have already passed on the tree {hash}", journal.len());

    let mut runner = Runner::new(MissingTool::Fail, journal);
    let mut costs = Costs::default();
    let release =
        costs.measure("the release build", &mut runner, |_| catalog::build(root(), "release", &[]))?;
    let checked =
        costs.measure("the build with mutants", &mut runner, |_| super::mutants::build(&mutants))?;

    // CI has the first shard of its tests on the release build, so here that shard has overflow checks.
    let is_repeated = |test: &&Test| !NOT_REPEATED.iter().any(|module| test.id().starts_with(module));
    let of_ci = Vec::from_iter(checked.iter().filter(|test| test.label.tier == Tier::Ci).filter(is_repeated));
    let long = Vec::from_iter(release.iter().filter(|test| test.label.tier == Tier::Long));

    // A fix empties the journal, so the shortest parts come first.
    costs.measure("commands", &mut runner, |runner| runner.run(commands()?))?;
    costs.measure("mutants", &mut runner, |runner| {
        run_changed(runner, mutants, &checked, caught, &tree(&hash)?)
    })?;
    costs.measure("all shards of CI's tests", &mut runner, |runner| {
        run_all_shards(runner, &of_ci, &release)
    })?;
    costs.measure("long tests", &mut runner, |runner| run_all_shards(runner, &long, &release))?;

    costs.print();
    runner.finish()
}

/// Runs the mutants whose crates or guards have changed since they were last caught.
fn run_changed(
    runner: &mut Runner,
    mut mutants: Vec<Mutant>,
    tests: &[Test],
    mut caught: Caught,
    tree: &Tree,
) -> Result<()> {
    let count = mutants.len();
    mutants.retain(|mutant| !caught.has(mutant, tree));
    println!("{} of {count} mutants have already been caught with this code", count - mutants.len());

    for mutant in super::mutants::run_selected(runner, &mutants, tests)? {
        caught.add(mutant, tree)?;
    }
    Ok(())
}

/// Runs the first shard of some tests, and then their other shards on the release build.
fn run_all_shards(runner: &mut Runner, tests: &[&Test], release: &[Test]) -> Result<()> {
    runner.run(tests.iter().map(|test| Job::test(test, 1)))?;

    let sharded = tests.iter().filter(|test| runner.is_sharded(&Job::test(test, 1)));
    let ids: BTreeSet<String> = sharded.map(|test| test.id()).collect();
    let sharded: Vec<&Test> = release.iter().filter(|test| ids.contains(&test.id())).collect();
    runner.run((2..=SHARDS).flat_map(|shard| sharded.iter().map(move |test| Job::test(test, shard))))
}

fn commands() -> Result<[Job; 3]> {
    let instructions = "cargo run --package verdi-bench -- instructions --verdic target/release/verdic";
    let in_browser = vec![Tool::named("node")?, Tool::named("npm")?];
    // Both use the packages of the page, which the first one installs.
    let pages =
        "compiler/verdi-playground/test && VERDI_LONG=1 npm run --prefix compiler/verdi-page/web walk";
    Ok([
        Job::shell("cargo test --release -p verdi-bench -p verdi-tests -p verdic --lib", Vec::new()),
        Job::shell(instructions, vec![Tool::named("valgrind")?]),
        Job::shell(pages, in_browser),
    ])
}
