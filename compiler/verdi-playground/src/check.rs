//! `verdic check` for a whole file.
//!
//! Each section of the report is sent as soon as it is known, so the page keeps it if the worker ends early.

use crate::diagnostics::for_editor;
use serde_json::{Value as Json, json};
use std::sync::Arc;
use verdi_diagnostics::render::{Style, human, wrap};
use verdi_diagnostics::{Diagnostic, Files};
use verdi_driver::commands::{check_all, nothing_to_check};
use verdi_driver::options::CheckOptions;
use verdi_driver::render::{check_text, report_json, summary_line, table_text, test_text, verdict_text};
use verdi_driver::report::{CheckReport, Exit, Row, TestOutcome, TestReport};
use verdi_driver::walk::run_of_row;
use verdi_driver::{Check, CommandResult, Reporter, Session};
use verdi_explore::Stats;
use verdi_page::{progress_json, run_json};

const STYLE: &Style = &Style::PLAIN;

/// Runs all checks and tests, and returns the conclusion of the report.
pub(crate) fn run(session: &Arc<Session>, on_update: &dyn Fn(Json)) -> anyhow::Result<Json> {
    let mut reporter = PageReporter { session, on_update, diagnostics: Vec::new() };
    reporter.add_diagnostics(session.diagnostics.clone());

    let options = CheckOptions::default();
    let CommandResult { report, diagnostics } = if session.has_errors() {
        CommandResult::default()
    } else if let Some(error) = nothing_to_check(session, options.tests) {
        CommandResult { diagnostics: vec![error], ..CommandResult::default() }
    } else {
        check_all(session, &options, &mut reporter)?
    };
    reporter.add_diagnostics(diagnostics);

    let diagnostics = reporter.diagnostics;
    let has_errors = diagnostics.iter().any(Diagnostic::is_error);
    let exit = if has_errors { Exit::BadInput } else { report.exit() };
    let summary = if has_errors { "the program has errors".to_owned() } else { summary_line(&report, STYLE) };

    Ok(json!({
        "summary": summary,
        "exitCode": exit.code(),
        "diagnostics": for_editor(session, &diagnostics),
        "json": report_json(&session.files, &diagnostics, &report, exit),
    }))
}

/// Sends the page what a terminal would show.
struct PageReporter<'a> {
    session: &'a Arc<Session>,
    on_update: &'a dyn Fn(Json),
    /// The diagnostics that were sent.
    diagnostics: Vec<Diagnostic>,
}

impl PageReporter<'_> {
    fn send_section(&self, kind: &str, text: &str, expected: bool, rows: &[Json]) {
        let section = json!({ "kind": kind, "text": text.trim_end(), "expected": expected, "rows": rows });
        (self.on_update)(json!({ "section": section }));
    }

    fn add_diagnostics(&mut self, diagnostics: Vec<Diagnostic>) {
        if !diagnostics.is_empty() {
            let text = human(&self.session.files, &diagnostics, false);
            self.send_section("diagnostic", &text, !diagnostics.iter().any(Diagnostic::is_error), &[]);
            self.diagnostics.extend(diagnostics);
        }
    }

    fn send_checks(&self, text: &str, reports: &[&CheckReport]) {
        let mut rows = Vec::new();
        for report in reports {
            rows.extend(report.rows.iter().map(|row| self.row_json(report, row)));
        }
        let expected = reports.iter().flat_map(|report| &report.rows).all(|row| row.expected);
        self.send_section("check", text, expected, &rows);
    }

    /// A verdict, with the run that shows it in the debugger.
    fn row_json(&self, report: &CheckReport, row: &Row) -> Json {
        let run = run_of_row(self.session, report, row).map(|(variant, path)| run_json(&variant, &path));
        json!({
            "check": report.name,
            "property": row.property,
            "verdict": row.verdict.name(),
            "summary": verdict_text(row, report),
            "expected": row.expected,
            "run": run,
        })
    }
}

impl Reporter for PageReporter<'_> {
    fn progress(&mut self, check: &str, stats: &Stats) {
        (self.on_update)(json!({ "activity": check, "progress": progress_json(stats) }));
    }

    fn advise(&mut self, text: &str) {
        let lines = wrap(&format!("note: {text}"), STYLE.width);
        self.send_section("note", &lines.join("\n"), true, &[]);
    }

    fn working(&mut self, on: &str) {
        (self.on_update)(json!({ "activity": on, "progress": null }));
    }

    fn still_working(&mut self, progress: &str) {
        self.working(progress);
    }

    fn done(&mut self) {
        (self.on_update)(json!({ "activity": null, "progress": null }));
    }

    fn checked(&mut self, report: &CheckReport) {
        self.send_checks(&check_text(report, true, STYLE), &[report]);
    }

    fn checked_table(&mut self, rows: &[(&Check, CheckReport)]) {
        let reports = Vec::from_iter(rows.iter().map(|(_, report)| report));
        self.send_checks(&table_text(rows, true, STYLE), &reports);
    }

    fn tested(&mut self, files: &Files, report: &TestReport) {
        let has_passed = matches!(report.outcome, TestOutcome::Passed);
        let verdict = if has_passed { "passed" } else { "failed" };
        let row = json!({
            "check": report.name,
            "property": "test",
            "verdict": verdict,
            "summary": verdict,
            "expected": has_passed,
            "run": null,
        });
        self.send_section("test", &test_text(files, report, STYLE), has_passed, &[row]);
    }

    fn warn(&mut self, _: &Files, diagnostic: Diagnostic) {
        self.add_diagnostics(vec![diagnostic]);
    }
}
