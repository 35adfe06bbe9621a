//! `tests/mutants/run`: each planted mistake makes its guard fail.

use anyhow::{Context, Result};

use crate::catalog::{self, Test};
use crate::mutants::{self, Mutant};
use crate::runner::{Job, Journal, MissingTool, Runner};

pub(crate) fn run(filters: &[String]) -> Result<()> {
    let mut mutants = mutants::load()?;
    let tests = build(&mutants)?;
    mutants.retain(|mutant| {
        let file = mutant.file.to_string_lossy();
        filters.is_empty() || filters.iter().any(|it| file.contains(it) || mutant.description.contains(it))
    });

    let mut runner = Runner::new(MissingTool::Fail, Journal::default());
    run_selected(&mut runner, &mutants, &tests)?;
    runner.finish()
}

/// Builds the tests with assertions and overflow checks, and with mistakes that can be switched on.
pub(super) fn build(mutants: &[Mutant]) -> Result<Vec<Test>> {
    catalog::build(&mutants::plant(mutants)?, "checked", &[])
}

/// Runs some mutants, and returns those that were caught.
pub(super) fn run_selected<'m>(
    runner: &mut Runner,
    mutants: &'m [Mutant],
    tests: &[Test],
) -> Result<Vec<&'m Mutant>> {
    let guard_of = |mutant: &Mutant| {
        let guard = tests.iter().find(|test| test.id() == mutant.guard);
        guard.with_context(|| format!("{}: there is no test {}", mutant.description, mutant.guard))
    };
    let guards: Vec<&Test> = mutants.iter().map(guard_of).collect::<Result<_>>()?;

    // Each guard has to pass without its mistake, and to fail with it.
    let jobs = |at: usize| [Job::test(guards[at], mutants[at].shard), Job::mutant(&mutants[at], guards[at])];
    runner.run((0..mutants.len()).flat_map(jobs))?;

    let caught = (0..mutants.len()).filter(|at| jobs(*at).iter().all(|job| runner.has_passed(job)));
    Ok(caught.map(|at| &mutants[at]).collect())
}
