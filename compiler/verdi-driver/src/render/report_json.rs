//! The object that `--json` prints.

use super::count_json;
use super::coverage_json::coverage_json;
use super::ladder::ladder_json;
use super::verdict::verdict_text;
use crate::check::replay::add_overrides;
use crate::options::{BoundFlag, flag_value};
use crate::report::{CheckReport, Exit, Report, Row, TestOutcome, TestReport};
use crate::trace::{Layer, Trace, ending_json, packet_json, steps_json, view_json};
use serde_json::{Value as Json, json};
use verdi_core::Expect;
use verdi_diagnostics::render::json as diagnostics_json;
use verdi_diagnostics::{Diagnostic, Files};

/// The results of checks (one entry for each property), tests and ladders, the diagnostics, and the exit code.
pub fn report_json(files: &Files, diagnostics: &[Diagnostic], report: &Report, exit: Exit) -> Json {
    let checks: Vec<Json> = report
        .checks
        .iter()
        .flat_map(|check| check.rows.iter().map(|row| row_json(files, check, row)))
        .collect();
    let mut value = json!({
        "version": 1,
        "checks": checks,
        "tests": report.tests.iter().map(|test| test_json(files, test)).collect::<Vec<_>>(),
        "diagnostics": diagnostics_json(files, diagnostics),
        "exit_code": exit.code(),
    });
    if !report.ladders.is_empty() {
        value["ladder"] = report.ladders.iter().map(ladder_json).collect();
    }
    if let Some(coverage) = &report.coverage {
        value["coverage"] = coverage_json(files, coverage);
    }
    value
}

fn row_json(files: &Files, check: &CheckReport, row: &Row) -> Json {
    let (line, column) = files.position(check.span.file, check.span.start);
    let options = check.options_of(row);
    let mut value = json!({
        "name": check.name,
        "verdict": row.verdict.name(),
        "summary": verdict_text(row, check),
        "expected": row.expected,
        "property": row.property,
        "states": if row.expect == Expect::Holds { "holds" } else { "violates" },
        "file": check.file,
        "line": line,
        "column": column,
        "system": check.system,
        "network": check.network,
        "under": check.options.under,
        "bounds": options.bounds.iter().map(BoundFlag::to_string).collect::<Vec<_>>(),
        "depth": check.options.depth,
        "search": check.options.search.name(),
        "distinct": count_json(check.work.distinct),
        "transitions": count_json(check.work.transitions),
        "levels": check.work.levels,
        "runs": check.work.runs,
        "elapsed_ms": check.work.elapsed.as_millis() as u64,
        "seed": check.seed,
        "limits": check.limits.iter().map(ToString::to_string).collect::<Vec<_>>(),
        "notes": crate::notes::texts(&check.notes),
        "reason": row.reason,
        "again": check.again,
    });
    if !check.assumptions.is_empty() {
        value["assumptions"] = check.assumptions.clone().into();
        let has_zones = check.work.counts_zones && row.kind.is_some_and(verdi_zones::decides);
        value["time_search"] = if has_zones { "zones" } else { "ticks" }.into();
    }
    if !row.searched_within.is_empty() {
        value["searched_within"] = row.searched_within.iter().map(ToString::to_string).collect();
    }
    add_overrides(&mut value, check, &options);
    if let Some(trace) = &row.trace {
        add_run(&mut value, trace, check.options.layer);
    }
    value
}

/// Adds the fields for a run.
pub(super) fn add_run(value: &mut Json, trace: &Trace, layer: Layer) {
    value["length"] = trace.len().into();
    value["trace"] = steps_json(trace);
    if let Some(view) = view_json(trace) {
        value["layer"] = flag_value(&layer).into();
        value["layer_trace"] = view;
    }
    if let Some(back) = trace.back {
        value["loop"] = back.into();
    }
    if !trace.reasons.is_empty() {
        value["why"] = trace.reasons.iter().map(|reason| reason.json(steps_json)).collect();
    }
    value["ending"] = ending_json(&trace.ending);
    value["ending"]["in_flight"] = trace.in_full().in_flight.iter().map(|p| packet_json(trace, p)).collect();
}

fn test_json(files: &Files, test: &TestReport) -> Json {
    let (line, column) = files.position(test.span.file, test.span.start);
    let mut value = json!({
        "name": test.name,
        "outcome": match test.outcome {
            TestOutcome::Passed => "passed",
            TestOutcome::Failed { .. } => "failed",
        },
        "file": test.file,
        "line": line,
        "column": column,
        "system": test.system,
        "network": test.network,
        "elapsed_ms": test.elapsed.as_millis() as u64,
    });
    match &test.outcome {
        TestOutcome::Passed => {}
        TestOutcome::Failed { span, message, details } => {
            value["reason"] = message.clone().into();
            value["details"] = details.clone().into();
            value["failed_line"] = files.position(span.file, span.start).0.into();
            value["trace"] = steps_json(&test.trace);
        }
    }
    value
}
