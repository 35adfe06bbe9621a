//! `tests/mutants/run`: each planted mistake makes its guard fail.

use anyhow::{Context, Result};

use crate::catalog::{self, Test};
use crate::mutants::{self, Mutant};
use crate::runner::{Job, Journal, MissingTool, Runner};

pub(crate) fn run(filter: &str) -> Result<()> {
    let mut mutants = mutants::load()?;
    let tests = build(&mutants)?;
    mutants.retain(|mutant| {
        mutant.file.to_string_lossy().contains(filter) || mutant.description.contains(filter)
    });

    let mut runner = Runner::new(MissingTool::Fail, Journal::default());
    runner.run(jobs(&mutants, &tests)?)?;
    runner.finish()
}

/// Builds the tests with assertions and overflow checks, and with mistakes that can be switched on.
pub(super) fn build(mutants: &[Mutant]) -> Result<Vec<Test>> {
    catalog::build(&mutants::plant(mutants)?, "checked", &[])
}

/// Each guard has to pass without its mistake, and to fail with it.
pub(super) fn jobs(mutants: &[Mutant], tests: &[Test]) -> Result<Vec<Job>> {
    let mut jobs = Vec::new();
    for mutant in mutants {
        let guard = tests.iter().find(|test| test.id() == mutant.guard);
        let guard =
            guard.with_context(|| format!("{}: there is no test {}", mutant.description, mutant.guard))?;
        jobs.extend([Job::test(guard, mutant.shard), Job::mutant(mutant, guard)]);
    }
    Ok(jobs)
}
