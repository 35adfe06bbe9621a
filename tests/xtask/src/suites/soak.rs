//! `tests/long soak`: round after round of new seeds.

use std::time::SystemTime;

use anyhow::Result;
use clap::Args;
use verdi_sample::SHARDS;

use crate::catalog::{self, Test};
use crate::repository::root;
use crate::runner::{Job, Journal, MissingTool, Runner};

#[derive(Args)]
pub(crate) struct Options {
    /// Only the tests whose names contain this text, and no mutants
    filter: Option<String>,
    /// The first round (default: the number of minutes since 1970, so that each run has new seeds)
    #[arg(long)]
    round: Option<u32>,
}

/// All mutants come first, because the long suite repeats only some. The first round has the tests of all
/// tiers. Later rounds have the tests that take shards.
pub(crate) fn run(options: &Options) -> Result<()> {
    if options.filter.is_none() {
        super::mutants::run(&[])?;
    }

    let mut tests = catalog::build(root(), "release", &[])?;
    tests.retain(|test| options.filter.iter().all(|filter| test.id().contains(filter)));

    let minutes = u32::try_from(SystemTime::UNIX_EPOCH.elapsed()?.as_secs() / 60)?;
    for round in options.round.unwrap_or(minutes)..=u32::MAX {
        println!("\nRound {round}");
        let job = |test: &Test| Job::test_in_round(test, 1 + u64::from(round) % SHARDS, round);
        let mut runner = Runner::new(MissingTool::Skip, Journal::default());
        runner.run(tests.iter().map(job))?;

        tests.retain(|test| runner.is_sharded(&job(test)));
        runner.finish()?;
        if tests.is_empty() {
            break;
        }
    }
    Ok(())
}
