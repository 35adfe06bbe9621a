//! `tests/long`: what has to pass before a release, besides CI.

use std::collections::BTreeSet;
use std::fs::{self, File};

use anyhow::{Context, Result};
use verdi_sample::SHARDS;

use crate::catalog::{self, Test, Tier, Tool};
use crate::mutants;
use crate::repository::{Snapshot, files, root, tree_hash};
use crate::runner::{Job, Journal, MissingTool, Runner};

/// CI's tests in these modules take no shards, and spend their time in other programs than `verdic`.
const NOT_REPEATED: [&str; 2] = ["system::deployed::", "system::drive::"];

pub(crate) fn run() -> Result<()> {
    let folder = root().join("target/long");
    fs::create_dir_all(&folder)?;
    let lock = File::create(folder.join("lock"))?;
    lock.try_lock().context("the long suite is already running")?;

    let sources = Snapshot::of(files()?);
    let tree = tree_hash()?;
    let mutants = mutants::load()?;
    let release = catalog::build(root(), "release", &[])?;
    let checked = super::mutants::build(&mutants)?;
    let mutant_jobs = super::mutants::jobs(&mutants, &checked)?;

    let journal = Journal::open(&folder.join(&tree))?.valid_for(sources);
    println!("{} jobs have already passed on the tree {tree}", journal.len());

    let mut runner = Runner::new(MissingTool::Fail, journal);
    run_all_shards(&mut runner, &release, &checked)?;
    runner.run(commands()?.into_iter().chain(mutant_jobs))?;
    runner.finish()
}

/// Runs the long tests, and those of CI. CI has the first shard of its tests on the release build, so here
/// that shard has assertions and overflow checks.
fn run_all_shards(runner: &mut Runner, release: &[Test], checked: &[Test]) -> Result<()> {
    let is_repeated = |test: &&Test| !NOT_REPEATED.iter().any(|module| test.id().starts_with(module));
    let long = release.iter().filter(|test| test.label.tier == Tier::Long);
    let of_ci = checked.iter().filter(|test| test.label.tier == Tier::Ci).filter(is_repeated);
    let first: Vec<&Test> = long.chain(of_ci).collect();
    runner.run(first.iter().map(|test| Job::test(test, 1)))?;

    let sharded = first.into_iter().filter(|test| runner.is_sharded(&Job::test(test, 1)));
    let sharded: BTreeSet<String> = sharded.map(Test::id).collect();
    let tests: Vec<&Test> = release.iter().filter(|test| sharded.contains(&test.id())).collect();
    runner.run((2..=SHARDS).flat_map(|shard| tests.iter().map(move |test| Job::test(test, shard))))
}

fn commands() -> Result<[Job; 3]> {
    let instructions = "cargo run --package verdi-bench -- instructions --verdic target/release/verdic";
    Ok([
        Job::shell("tests/semver", Vec::new()),
        Job::shell("cargo test --release -p verdi-bench -p verdi-tests -p verdic --lib", Vec::new()),
        Job::shell(instructions, vec![Tool::named("valgrind")?]),
    ])
}
