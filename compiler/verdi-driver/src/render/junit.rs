//! Results as JUnit XML, with a suite for each file and a case for each property and test.

use super::counterexample::counterexample_text;
use super::trace_text::trace_text;
use super::verdict::verdict_text;
use crate::report::{CheckReport, Report, Row, TestOutcome, TestReport, Verdict};
use std::fmt::Write;
use std::time::Duration;
use verdi_diagnostics::render::{RunForm, Style, human, is_formatting};
use verdi_diagnostics::{Diagnostic, Files};

/// The whole document. An error in a file becomes a case: a file without cases would count as passed.
pub fn junit(files: &Files, diagnostics: &[Diagnostic], report: &Report) -> String {
    let mut suites: Vec<(&str, Vec<Case>)> = Vec::new();
    for diagnostic in diagnostics.iter().filter(|diagnostic| diagnostic.is_error()) {
        let file = files.name(diagnostic.primary.span.file);
        of_file(&mut suites, file).push(diagnostic_case(files, diagnostic));
    }
    for check in &report.checks {
        let cases = check.rows.iter().map(|row| property_case(check, row));
        of_file(&mut suites, &check.file).extend(cases);
    }
    for ladder in &report.ladders {
        let rows = ladder.runs.iter().flat_map(|run| run.rows.iter().map(move |row| ladder_case(run, row)));
        of_file(&mut suites, &ladder.file).extend(rows);
    }
    for test in &report.tests {
        of_file(&mut suites, &test.file).push(test_case(test));
    }
    let mut out = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    // Writing to a string cannot fail.
    let _ =
        writeln!(out, "<testsuites name=\"verdic\" {}>", totals(suites.iter().flat_map(|(_, cases)| cases)));
    for (file, cases) in &suites {
        let skipped = cases.iter().filter(|case| matches!(case.outcome, Outcome::Skipped { .. })).count();
        let totals = totals(cases.iter());
        let _ = writeln!(out, "  <testsuite name=\"{}\" {totals} skipped=\"{skipped}\">", attribute(file));
        for case in cases {
            case_xml(&mut out, case, file);
        }
        out.push_str("  </testsuite>\n");
    }
    out.push_str("</testsuites>\n");
    out
}

/// The cases of a file. A new file is added at the end.
fn of_file<'s, 'f>(suites: &'s mut Vec<(&'f str, Vec<Case>)>, file: &'f str) -> &'s mut Vec<Case> {
    let at = suites.iter().position(|(known, _)| *known == file).unwrap_or_else(|| {
        suites.push((file, Vec::new()));
        suites.len() - 1
    });
    &mut suites[at].1
}

/// The attributes with the totals of some cases.
fn totals<'c>(cases: impl Iterator<Item = &'c Case> + Clone) -> String {
    let count = |is_match: fn(&Outcome) -> bool| cases.clone().filter(|case| is_match(&case.outcome)).count();
    let failures = count(|outcome| matches!(outcome, Outcome::Failed { .. }));
    let errors = count(|outcome| matches!(outcome, Outcome::Error { .. }));
    let time: f64 = cases.clone().map(|case| case.time.as_secs_f64()).sum();
    format!("tests=\"{}\" failures=\"{failures}\" errors=\"{errors}\" time=\"{time:.3}\"", cases.count())
}

struct Case {
    name: String,
    time: Duration,
    outcome: Outcome,
}

enum Outcome {
    Passed,
    /// The result is not as the file claims.
    Failed {
        message: String,
        text: String,
    },
    /// The file has an error.
    Error {
        kind: &'static str,
        message: String,
        text: String,
    },
    /// The property is undecided, or the file claims nothing about it.
    Skipped {
        message: String,
        text: String,
    },
}

fn diagnostic_case(files: &Files, diagnostic: &Diagnostic) -> Case {
    let (line, column) = files.position(diagnostic.primary.span.file, diagnostic.primary.span.start);
    Case {
        name: format!("{line}:{column}: {}", diagnostic.message),
        time: Duration::ZERO,
        outcome: Outcome::Error {
            kind: diagnostic.code.name(),
            message: diagnostic.message.clone(),
            text: human(files, std::slice::from_ref(diagnostic), false),
        },
    }
}

fn property_case(check: &CheckReport, row: &Row) -> Case {
    let outcome = match (row.expected, row.verdict) {
        (_, Verdict::Inconclusive) => undecided(row),
        (true, _) => Outcome::Passed,
        (false, _) => Outcome::Failed {
            message: format!("{}: {}", row.property, verdict_text(row, check)),
            text: evidence(check, row),
        },
    };
    Case { name: format!("{}: {}", check.name, row.property), time: time(check), outcome }
}

/// A property under a network of the ladder. Files claim nothing about most of these networks, so none of the cases fails.
fn ladder_case(run: &CheckReport, row: &Row) -> Case {
    let outcome = match row.verdict {
        Verdict::Inconclusive => undecided(row),
        Verdict::Violated | Verdict::Unreached | Verdict::Confirmed | Verdict::Differs => {
            Outcome::Skipped { message: verdict_text(row, run), text: evidence(run, row) }
        }
        Verdict::Proved
        | Verdict::Exhaustive
        | Verdict::Bounded
        | Verdict::Sampled
        | Verdict::Reached
        | Verdict::Agrees => Outcome::Passed,
    };
    Case { name: format!("{}: {} under {}", run.name, row.property, run.network), time: time(run), outcome }
}

fn undecided(row: &Row) -> Outcome {
    Outcome::Skipped { message: row.reason.clone().unwrap_or_default(), text: String::new() }
}

/// The run that shows a verdict, and the command that repeats the search.
fn evidence(check: &CheckReport, row: &Row) -> String {
    let style = Style { run_form: Some(RunForm::List), ..Style::PLAIN };
    let trace = row.trace.as_ref().map_or(String::new(), |trace| counterexample_text(trace, &style));
    trace + &format!("to repeat: {}\n", check.again)
}

/// The time for each property of a check: one search decides all of them.
fn time(check: &CheckReport) -> Duration {
    check.work.elapsed / check.rows.len().max(1) as u32
}

fn test_case(test: &TestReport) -> Case {
    let outcome = match &test.outcome {
        TestOutcome::Passed => Outcome::Passed,
        TestOutcome::Failed { message, details, .. } => Outcome::Failed {
            message: message.clone(),
            text: details.join("\n") + "\n" + &trace_text(&test.trace, &Style::PLAIN),
        },
    };
    Case { name: test.name.clone(), time: test.elapsed, outcome }
}

fn case_xml(out: &mut String, case: &Case, file: &str) {
    let _ = write!(
        out,
        "    <testcase name=\"{}\" classname=\"{}\" time=\"{:.3}\"",
        attribute(&case.name),
        attribute(file),
        case.time.as_secs_f64()
    );
    let (element, kind, message, text) = match &case.outcome {
        Outcome::Passed => {
            out.push_str("/>\n");
            return;
        }
        Outcome::Skipped { message, text } => ("skipped", "", message, text.as_str()),
        Outcome::Failed { message, text } => ("failure", "failure", message, text.as_str()),
        Outcome::Error { kind, message, text } => ("error", *kind, message, text.as_str()),
    };
    let kind = if kind.is_empty() { String::new() } else { format!(" type=\"{kind}\"") };
    let _ = writeln!(
        out,
        ">\n      <{element}{kind} message=\"{}\">{}</{element}>\n    </testcase>",
        attribute(message),
        escape(text)
    );
}

/// Escapes text for the value of an attribute. A reader would replace line breaks by spaces if they were not escaped.
fn attribute(text: &str) -> String {
    escape(text).replace('\n', "&#10;").replace('\t', "&#9;")
}

/// Escapes text for XML. Characters that XML cannot represent, or that a viewer would obey, are written as in Verdi.
pub(super) fn escape(text: &str) -> String {
    let mut out = String::new();
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\n' | '\t' => out.push(c),
            c if is_formatting(c) || matches!(c, '\u{fffe}' | '\u{ffff}') => out.extend(c.escape_unicode()),
            c => out.push(c),
        }
    }
    out
}
