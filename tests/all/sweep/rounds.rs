//! On generated systems without their bounds, exact searches confirm what rounds report.

use super::Tally;
use verdi_driver::notes::{Note, RoundNote};
use verdi_driver::options::{BoundFlag, CheckOptions, EngineKind};
use verdi_driver::report::{CheckReport, Row, Verdict};
use verdi_tests::{liveness, on_all_cores, run, seeds, systems, timed, waiting};

/// The least limit under which rounds follow the main search.
const WORLDS_MAX: u64 = 10_000;

/// The limit of the exact searches.
const EXACT_WORLDS_MAX: u64 = 30_000;

const CONFIRMED_BOUNDS: &str = "bounds within which the reference search finds no run";
const RUNS: &str = "runs of rounds";

/// The program of a seed. Only its bounds on time are left.
fn unbounded(seed: u64) -> String {
    let text = match seed % 5 {
        0 => systems::write(seed).formatted().text,
        1 => systems::write_with_waits(seed).formatted().text,
        2 => timed::write(seed).formatted().text,
        3 => waiting::write(seed),
        _ => liveness::with_clients(seed, 2),
    };

    let is_kept = |line: &&str| !line.trim_start().starts_with("bound ") || line.contains("bound slip");
    let lines: Vec<&str> = text.lines().filter(is_kept).collect();
    lines.join("\n")
}

/// The row of a property in another search of the same check.
fn row_of(text: &str, check: &CheckReport, property: &str, options: CheckOptions) -> Option<Row> {
    let options =
        CheckOptions { check: Some(check.name.clone()), worlds_max: Some(EXACT_WORLDS_MAX), ..options };
    let reports = run::check_text(text, &options).report.checks;
    let report = reports.into_iter().find(|report| report.name == check.name)?;
    report.rows.into_iter().find(|row| row.property == property)
}

/// Requires that the reference search finds no run within the bounds of an undecided property.
fn confirm_bounds(text: &str, check: &CheckReport, row: &Row, tally: &mut Tally) {
    let mut options = CheckOptions { engine: EngineKind::Interp, ..CheckOptions::default() };
    for bound in &row.searched_within {
        options.bounds.push(BoundFlag { rule: bound.rule.clone(), limit: bound.limit, per_node: false });
    }
    let Some(exact) = row_of(text, check, &row.property, options) else { return };

    let details = exact.trace.iter().flat_map(|trace| &trace.ending.details);
    let needs_bound = details.into_iter().any(|line| line.contains("prevents a fair rule"));
    let has_run = matches!(exact.verdict, Verdict::Violated | Verdict::Reached);
    assert!(!has_run || needs_bound, "`{}` has a run within {:?}\n{text}", row.property, row.searched_within);
    tally.count(CONFIRMED_BOUNDS, !has_run && exact.verdict != Verdict::Inconclusive);
}

/// Requires that an exact search does not rule out a finite run.
fn confirm_run(text: &str, check: &CheckReport, row: &Row, tally: &mut Tally) {
    tally.count(RUNS, true);
    let is_finite = row.kind.is_some_and(|kind| !kind.needs_graph()) && check.assumptions.is_empty();
    let Some(trace) = row.trace.as_ref().filter(|_| is_finite) else { return };

    let options =
        CheckOptions { no_reduce: true, depth: Some(trace.len() as u64), ..CheckOptions::default() };
    let verdict = row_of(text, check, &row.property, options).map(|exact| exact.verdict);
    let is_excluded = matches!(verdict, Some(Verdict::Exhaustive | Verdict::Bounded));
    assert!(!is_excluded, "`{}` holds in an exact search\n{text}", row.property);
}

fn compare(seed: u64) -> Tally {
    let text = unbounded(seed);
    let options = CheckOptions { worlds_max: Some(WORLDS_MAX), ..CheckOptions::default() };
    let mut tally = Tally::default();

    for check in &run::check_text(&text, &options).report.checks {
        // The rows of a check mostly have the same bounds, so the first and the last stand for all.
        let undecided: Vec<&Row> = check.rows.iter().filter(|row| !row.searched_within.is_empty()).collect();
        for row in undecided.iter().take(1).chain(undecided.iter().skip(1).last()) {
            confirm_bounds(&text, check, row, &mut tally);
        }

        let has_run = check.notes.iter().any(|note| matches!(note, Note::Round(RoundNote::Found { .. })));
        for row in check.rows.iter().filter(|row| has_run && row.verdict == Verdict::Violated) {
            confirm_run(&text, check, row, &mut tally);
        }
    }
    tally
}

#[test]
#[ignore = "long"]
fn exact_searches_confirm_rounds() {
    let tally: Tally = on_all_cores(&seeds(240), |seed| compare(*seed)).into_iter().collect();
    println!("{tally:?}");
    tally.require(&[(CONFIRMED_BOUNDS, 3)]);
}
