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

    // CI has the first shard of its tests on the release build, so here that shard has overflow checks.
    let is_repeated = |test: &&Test| !NOT_REPEATED.iter().any(|module| test.id().starts_with(module));
    let of_ci = Vec::from_iter(checked.iter().filter(|test| test.label.tier == Tier::Ci).filter(is_repeated));
    let long = Vec::from_iter(release.iter().filter(|test| test.label.tier == Tier::Long));

    // A fix empties the journal, so the jobs that CI never runs come first.
    let mut runner = Runner::new(MissingTool::Fail, journal);
    runner.run(commands()?.into_iter().chain(mutant_jobs))?;
    run_all_shards(&mut runner, &long, &release)?;
    run_all_shards(&mut runner, &of_ci, &release)?;
    runner.finish()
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
    Ok([
        Job::shell("cargo test --release -p verdi-bench -p verdi-tests -p verdic --lib", Vec::new()),
        Job::shell(instructions, vec![Tool::named("valgrind")?]),
        Job::shell("compiler/verdi-playground/test", vec![Tool::named("node")?, Tool::named("npm")?]),
    ])
}
