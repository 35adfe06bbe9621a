//! Repeats runs of PostgreSQL in the model.
//!
//! The model must be able to repeat every run, with the same answers and the same waits. It must not be able
//! to answer otherwise, except after a race, or by an abort under `Serializable`.

use crate::services::schedules::{Run, SESSIONS_MAX, Setup};
use crate::services::table::Schema;
use crate::services::{check_with, list};

const RUNS_PER_CHECK: usize = 500;

/// Removes the lines between `// <tag>` and `// </tag>`.
fn cut_out(text: &mut String, tag: &str) {
    let start = text.find(&format!("// <{tag}>")).expect("the part begins");
    let end = text.find(&format!("// </{tag}>")).expect("the part ends");
    text.replace_range(start..end, "");
}

/// Checks claims about the replay of some runs.
pub(crate) fn replay(setup: Setup, runs: &[Run], claims: &str) -> Result<String, String> {
    let Setup { isolation, schema, pool, has_modes } = setup;
    // The code of an instance depends on its arguments, and on the calls that its system makes.
    let mut system = include_str!("replay.verdi").to_owned();
    if schema == Schema::Plain {
        cut_out(&mut system, "constraints");
    }
    if !has_modes {
        cut_out(&mut system, "modes");
    }

    // The final read needs a connection, even if all sessions have failed and keep theirs.
    let connections = pool.unwrap_or(SESSIONS_MAX + 1);
    let network = if pool.is_some() { "pooled; constraint is_as_recorded(lost, passed)" } else { "stepwise" };
    let program = format!(
        "{system}\ncheck \"replay\" Replay({isolation:?}, {schema:?}, {connections}, {:?}, {}) {{
            under {network}; constraint !is_hasty(); {claims}
        }}\n",
        schema.rows(),
        list(runs)
    );
    check_with(&program, &["--no-reduce"])
}

/// Says how the model differs from the runs, if it does.
pub(crate) fn find_difference(setup: Setup, runs: &[Run]) -> Option<String> {
    // Drawing a counterexample to `unfinished`, with the steps of all runs, takes longer than the search.
    match replay(setup, runs, "holds no_other_answer, no_garbage, at_end, past_end") {
        Ok(report) => {
            let is_reached = |premise: &str| !report.contains(&format!("`{premise}` is never true"));
            assert!(!is_reached("Driver.run > runs.len()"), "a warning is missing:\n{report}");
            (!is_reached("Driver.run == runs.len()")).then(|| "it cannot reach the end".to_owned())
        }
        Err(report) => {
            let verdicts = report.lines().filter(|line| line.contains('✗') || line.contains("it read"));
            Some(verdicts.collect::<Vec<_>>().join("\n"))
        }
    }
}

/// Panics with the first run that the model does not agree with.
pub(crate) fn assert_agrees(setup: Setup, runs: &[Run]) {
    for runs in runs.chunks(RUNS_PER_CHECK) {
        let Some(difference) = find_difference(setup, runs) else { continue };
        if runs.len() > 1 {
            runs.chunks(runs.len().div_ceil(2)).for_each(|half| assert_agrees(setup, half));
        }
        panic!("with {setup:?}, the model differs from\n{}\n{difference}", list(runs));
    }
}

/// Panics if the model can repeat the run.
pub(crate) fn assert_rejects(setup: Setup, run: &Run) {
    if let Err(report) = replay(setup, std::slice::from_ref(run), "holds unfinished") {
        panic!("with {setup:?}, the model does not reject\n{run}\n{report}");
    }
}
