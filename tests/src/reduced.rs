//! Compares what a check reports with all reductions and with none.

use verdi_diagnostics::{Diagnostic, Files};
use verdi_driver::commands::{check_all, replay_trace};
use verdi_driver::notes::{GapNote, Note, ReductionNote, RestartNote, TimeNote};
use verdi_driver::options::CheckOptions;
use verdi_driver::report::{CheckReport, Row, Verdict};
use verdi_driver::{Reporter, Session, SilentReporter, replay};
use verdi_explore::Asymmetry;

/// The most worlds of a reduced search that is repeated with several threads.
const THREADED_WORLDS_MAX: u128 = 2_000;

/// The result of a comparison that found no difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compared {
    /// The full search has too many worlds.
    Skipped,
    /// The reduced search visited no fewer worlds.
    Unreduced,
    /// The reduced search visited fewer worlds.
    Reduced,
}

/// Runs the check with this title with and without reductions, and replays the runs of the reduced search.
/// The full search may visit `worlds_max` worlds.
///
/// # Errors
/// The reports differ, a run cannot be replayed, or the check is rejected. The text says how.
pub fn compare(session: &Session, title: &str, worlds_max: u64) -> Result<Compared, String> {
    let options = CheckOptions {
        check: Some(title.to_owned()),
        workers: Some(1),
        tests: false,
        ..CheckOptions::default()
    };
    let (full, full_warnings) =
        report(session, &CheckOptions { no_reduce: true, worlds_max: Some(worlds_max), ..options.clone() })?;
    let is_stopped = |row: &Row| row.reason.as_ref().is_some_and(|reason| reason.contains("limit on worlds"));
    if full.work.distinct >= u128::from(worlds_max) || full.rows.iter().any(is_stopped) {
        return Ok(Compared::Skipped);
    }

    // A search that ends early may have come further in another order.
    let options = CheckOptions { reduce: true, worlds_max: Some(10 * worlds_max), ..options };
    let (reduced, warnings) = report(session, &options)?;
    let has_detours = reduced.notes.contains(&Note::Reduction(ReductionNote::Detours));
    let expected = facts(&full, full_warnings, has_detours);
    same_facts(&expected, &facts(&reduced, warnings, has_detours), "the reduced search")?;
    // The run of an inconclusive row leads to a stop of time, and shows no property.
    for row in reduced.rows.iter().filter(|row| row.trace.is_some() && row.verdict != Verdict::Inconclusive) {
        replay_run(session, &reduced, row)?;
    }

    let is_complete =
        |row: &Row| matches!(row.verdict, Verdict::Exhaustive | Verdict::Bounded | Verdict::Unreached);
    if reduced.work.distinct <= THREADED_WORLDS_MAX && reduced.rows.iter().any(is_complete) {
        let (threaded, warnings) = report(session, &CheckOptions { workers: Some(3), ..options })?;
        let found = facts(&threaded, warnings, has_detours);
        same_facts(&expected, &found, "the reduced search with three threads")?;
        let [one, three] = [&reduced, &threaded].map(|check| (check.work.distinct, check.work.transitions));
        if one != three {
            return Err(format!(
                "worlds and transitions are {one:?} with one thread, but {three:?} with three"
            ));
        }
    }
    Ok(if reduced.work.distinct < full.work.distinct { Compared::Reduced } else { Compared::Unreduced })
}

/// The warnings of a check, such as those about missing witnesses.
struct Warnings(Vec<String>);

impl Reporter for Warnings {
    fn warn(&mut self, _files: &Files, warning: Diagnostic) {
        self.0.push(format!("{}: {}", warning.code, warning.message));
    }
}

/// The report of a check, and its warnings.
fn report(session: &Session, options: &CheckOptions) -> Result<(CheckReport, Vec<String>), String> {
    let mut warnings = Warnings(Vec::new());
    let found = check_all(session, options, &mut warnings).map_err(|why| format!("{why:#}"))?;
    let first = found.report.checks.into_iter().next();
    let report = first.ok_or_else(|| format!("the check is rejected: {:?}", found.diagnostics))?;
    Ok((report, warnings.0))
}

fn same_facts(expected: &[String], found: &[String], name: &str) -> Result<(), String> {
    if expected == found {
        return Ok(());
    }
    let only = |these: &[String], those: &[String]| -> String {
        these.iter().filter(|fact| !those.contains(fact)).map(|fact| format!("\n  {fact}")).collect()
    };
    Err(format!(
        "only the full search says{}\nonly {name} says{}",
        only(expected, found),
        only(found, expected)
    ))
}

/// What no reduction may change, one fact in each line. With detours, expected runs may have any length.
fn facts(check: &CheckReport, warnings: Vec<String>, has_detours: bool) -> Vec<String> {
    let rows = check.rows.iter().map(|row| {
        // An infinite run need not be the shortest.
        let finite =
            row.trace.as_ref().filter(|trace| trace.back.is_none() && !(has_detours && row.expected));
        let length = finite
            .map_or(String::new(), |trace| format!(" after {} steps", trace.steps.len().saturating_sub(1)));
        format!("{} is {}{length} {}", row.property, row.verdict.name(), row.reason.as_deref().unwrap_or(""))
    });
    let limits = check.limits.iter().map(|limit| format!("steps were prevented by {limit}"));
    let notes = check.notes.iter().filter_map(|note| match note {
        Note::Gap(GapNote::NeverHappened { .. }) | Note::Time(TimeNote::Vacuous { .. }) => {
            Some(format!("{note:?}"))
        }
        // A search that notices a wrong reduction begins again, and then has the right verdicts.
        Note::Restart(
            RestartNote::RestartedWithoutReductions
            | RestartNote::RestartedWithoutSymmetry(Asymmetry::Distinguished),
        ) => Some(note.to_string()),
        _ => None,
    });
    rows.chain(limits).chain(notes).chain(warnings).collect()
}

/// Replays the run of a row on the original program, where it must show the same verdict.
fn replay_run(session: &Session, check: &CheckReport, row: &Row) -> Result<(), String> {
    let file = replay::trace_file(check, row).to_string();
    let replayed = replay_trace(session, &file, &CheckOptions::default(), &mut SilentReporter)
        .map_err(|why| format!("the run of {} cannot be replayed: {why:#}", row.property))?;
    let mut rows = replayed.report.checks.iter().flat_map(|again| &again.rows);
    if rows.any(|again| again.property == row.property && again.verdict == row.verdict) {
        Ok(())
    } else {
        Err(format!("the run of {} does not show that it is {}", row.property, row.verdict.name()))
    }
}
