//! Repeats runs of PostgreSQL in the model.
//!
//! The model must be able to repeat every run, with the same answers and the same waits. It must not be able
//! to answer otherwise, except after a race, or by an abort under `Serializable`.

use crate::services::schedules::{Run, SESSIONS_MAX, Setup};
use crate::services::table::Schema;
use crate::services::{check, list};

const RUNS_PER_CHECK: usize = 500;

/// Checks claims about the replay of some runs.
pub(crate) fn replay(setup: Setup, runs: &[Run], claims: &str) -> Result<(), String> {
    let Setup { isolation, schema, pool } = setup;
    // An instance without these arguments has other code than one whose constraints allow everything.
    let is_kept = |line: &&str| schema != Schema::Plain || !line.ends_with("// unless `Plain`");
    let system = include_str!("replay.verdi").lines().filter(is_kept).collect::<Vec<_>>().join("\n");

    // The final read needs a connection, even if all sessions have failed and keep theirs.
    let connections = pool.unwrap_or(SESSIONS_MAX + 1);
    let network = if pool.is_some() { "losing; constraint is_as_recorded(lost)" } else { "stepwise" };
    check(&format!(
        "{system}\ncheck \"replay\" Replay({isolation:?}, {schema:?}, {connections}, {:?}, {}) {{
            under {network}; constraint !is_hasty(); {claims}
        }}\n",
        schema.rows(),
        list(runs)
    ))
}

/// Panics with the first run that the model does not agree with.
pub(crate) fn assert_agrees(setup: Setup, runs: &[Run]) {
    for runs in runs.chunks(RUNS_PER_CHECK) {
        let claims = "holds no_other_answer, no_garbage; violates unfinished";
        let Err(report) = replay(setup, runs, claims) else { continue };
        if runs.len() > 1 {
            runs.chunks(runs.len().div_ceil(2)).for_each(|half| assert_agrees(setup, half));
        }
        let verdicts: Vec<_> =
            report.lines().filter(|line| line.contains('✗') || line.contains("it read")).collect();
        panic!("with {setup:?}, the model differs from\n{}\n{}", list(runs), verdicts.join("\n"));
    }
}

/// Panics if the model can repeat the run.
pub(crate) fn assert_rejects(setup: Setup, run: &Run) {
    if let Err(report) = replay(setup, std::slice::from_ref(run), "holds unfinished") {
        panic!("with {setup:?}, the model does not reject\n{run}\n{report}");
    }
}
