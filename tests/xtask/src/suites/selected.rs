//! `tests/run`: the tests that the command line selects.

use anyhow::Result;
use clap::Args;
use verdi_sample::SHARDS;

use crate::catalog::{self, Test, Tier};
use crate::repository::root;
use crate::runner::{Job, Journal, MissingTool, Runner};

#[derive(Args)]
pub(crate) struct Options {
    /// Only the tests whose names contain one of these texts. A name begins with that of its executable
    filters: Vec<String>,
    /// Leave out the tests whose names begin with this text
    #[arg(long, value_name = "PREFIX")]
    skip: Vec<String>,
    /// Leave out the tests that `cargo test` runs
    #[arg(long)]
    skip_quick: bool,
    /// Build only this executable: all, cli, programs or system
    #[arg(long = "test", value_name = "NAME")]
    executables: Vec<String>,
    /// Build only the unit tests
    #[arg(long)]
    lib: bool,
    /// The profile of Cargo
    #[arg(long, default_value = "checked")]
    profile: String,
    /// The tier of the tests
    #[arg(long, value_enum, default_value_t)]
    tier: Tier,
    /// The shard of programs and seeds
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=SHARDS))]
    shard: u64,
    /// Run each shard
    #[arg(long, conflicts_with = "shard")]
    all_shards: bool,
    /// Take the seeds of this round of a soak run
    #[arg(long, default_value_t = 0)]
    round: u32,
    /// Fail a test whose tool is not installed, instead of skipping it
    #[arg(long)]
    require_tools: bool,
}

impl Options {
    fn targets(&self) -> Vec<String> {
        let executables = self.executables.iter().map(|name| format!("--test={name}"));
        executables.chain(self.lib.then(|| "--lib".to_owned())).collect()
    }

    fn selects(&self, test: &Test) -> bool {
        let id = test.id();
        let is_named = self.filters.is_empty() || self.filters.iter().any(|filter| id.contains(filter));
        let is_skipped = self.skip.iter().any(|prefix| id.starts_with(prefix));
        test.label.tier == self.tier && is_named && !is_skipped && !(self.skip_quick && test.is_quick())
    }
}

pub(crate) fn run(options: &Options) -> Result<()> {
    let mut tests = catalog::build(root(), &options.profile, &options.targets())?;
    tests.retain(|test| options.selects(test));

    let missing_tool = if options.require_tools { MissingTool::Fail } else { MissingTool::Skip };
    let mut runner = Runner::new(missing_tool, Journal::default());
    let job = |test: &Test, shard| Job::test_in_round(test, shard, options.round);
    runner.run(tests.iter().map(|test| job(test, options.shard)))?;

    if options.all_shards {
        tests.retain(|test| runner.is_sharded(&job(test, 1)));
        runner.run((2..=SHARDS).flat_map(|shard| tests.iter().map(move |test| job(test, shard))))?;
    }
    runner.finish()
}
