//! Unexpected results as findings for SARIF.

use super::verdict::verdict_text;
use crate::report::{Cell, Ladder, LadderRow, Report, Row, TestOutcome, Verdict};
use crate::trace::{Reason, Trace};
use verdi_diagnostics::render::{Finding, FindingStep};
use verdi_diagnostics::{Label, Severity};

/// A finding for each property that is not as its check claims, each failed test, and each property that breaks on a ladder.
pub fn findings(report: &Report) -> Vec<Finding> {
    let mut out = Vec::new();
    for check in &report.checks {
        for row in check.rows.iter().filter(|row| !row.expected) {
            let (rule, rule_title) = match row.verdict {
                Verdict::Inconclusive => ("inconclusive", "a check could not be decided"),
                Verdict::Violated => ("violated", "a property is violated"),
                _ => ("unexpected", "a result differs from the claim of its check"),
            };
            let reason = row.reason.as_ref().map_or(String::new(), |reason| format!(" ({reason})"));
            out.push(Finding {
                rule,
                rule_title,
                severity: Severity::Error,
                message: format!(
                    "{}: {} in check \"{}\"{reason}; to repeat: {}",
                    row.property,
                    verdict_text(row, check),
                    check.name,
                    check.again
                ),
                span: row.span,
                steps: row.trace.as_ref().map_or_else(Vec::new, headlines),
                reasons: reasons(row),
            });
        }
    }

    for test in &report.tests {
        if let TestOutcome::Failed { span, message, .. } = &test.outcome {
            out.push(Finding {
                rule: "test_failed",
                rule_title: "a test failed",
                severity: Severity::Error,
                message: format!("test \"{}\": {message}", test.name),
                span: *span,
                steps: headlines(&test.trace),
                reasons: Vec::new(),
            });
        }
    }
    out.extend(report.ladders.iter().flat_map(broken));
    out
}

/// For each property that breaks on the ladder, the weakest network that breaks it.
fn broken(ladder: &Ladder) -> Vec<Finding> {
    let rows = ladder.rows();
    let broken = rows.iter().filter_map(|row| Some((row, row.cells.get(row.weakest()?)?)));
    let finding = |(row, cell): (&LadderRow<'_>, &Cell<'_>)| Finding {
        rule: "breaks",
        rule_title: "a property breaks under a network of the ladder",
        severity: Severity::Note,
        message: format!(
            "{}: violated under {} with the system of check \"{}\"; to repeat: {}",
            row.property, cell.run.network, ladder.check, cell.run.again
        ),
        span: cell.row.span,
        steps: cell.row.trace.as_ref().map_or_else(Vec::new, headlines),
        reasons: reasons(cell.row),
    };
    broken.map(finding).collect()
}

/// A reason without a line has the place of its property.
fn reasons(row: &Row) -> Vec<Label> {
    let label = |reason: &Reason| Label {
        span: reason.lines.last().map_or(row.span, |line| line.span),
        text: reason.text.clone(),
    };
    row.trace.iter().flat_map(|trace| &trace.reasons).map(label).collect()
}

fn headlines(trace: &Trace) -> Vec<FindingStep> {
    let trace = trace.visible();
    trace.steps.iter().map(|step| FindingStep { text: trace.headline(step), span: step.span }).collect()
}
