//! Results of checks and tests as text.

use super::counterexample::{counterexample_text, summary_text};
use super::lines::{indented, wrap_painted};
use super::trace_text::{shown_line, trace_text};
use super::verdict::verdict_text;
use crate::notes::{Note, SetupNote, SizeNote};
use crate::numbers::amount;
use crate::options::SearchOrder;
use crate::report::{CheckReport, Report, Row, TestOutcome, TestReport, Verdict, Work};
use std::time::Duration;
use verdi_core::Expect;
use verdi_diagnostics::Files;
use verdi_diagnostics::render::{Paint, Style, printable, width, wrap};

/// The verdict on each property, and the counterexamples. Includes the elapsed time only if
/// `timed`: without it, the same seed gives the same text.
pub fn check_text(report: &CheckReport, timed: bool, style: &Style) -> String {
    let mut out = heading(&report.name, &format!("{} under {}", report.system, report.network), style);
    let longest = report.rows.iter().map(|row| width(&row.property)).max().unwrap_or(0);
    for row in &report.rows {
        row_text(&mut out, report, row, longest, style);
    }
    let rests_on_them = |row: &Row| {
        !matches!(row.verdict, Verdict::Inconclusive | Verdict::Proved) && row.shorter_tick().is_none()
    };
    if !report.assumptions.is_empty() && report.rows.iter().any(rests_on_them) {
        let time = format!("time: {}", report.assumptions.join(", "));
        out.push_str(&indented(&wrap(&time, style.width.saturating_sub(9)), 2, 6));
    }
    let was_run = report.rows.iter().any(|row| row.kind.is_some()) || report.work.transitions > 0;
    let work = if was_run { shown_line(&work_text(report, timed, style), style) } else { String::new() };
    for line in wrap(&work, style.width.saturating_sub(2)) {
        out.push_str(format!("  {}", style.paint(Paint::Faint, &line)).trim_end());
        out.push_str(if line.is_empty() { "" } else { "\n" });
    }
    for note in shown_notes(report, style) {
        out.push_str(&indented(&wrap(&format!("note: {note}"), style.width.saturating_sub(9)), 2, 6));
    }
    for row in report.rows.iter().filter(|row| shows_trace(row)) {
        let Some(trace) = &row.trace else { continue };
        out.push('\n');
        if shows_steps(report, row, style) {
            out.push_str(&counterexample_text(trace, style));
        } else {
            out.push_str(&summary_text(trace, style));
        }
    }

    let hides_steps = |row: &Row| shows_trace(row) && row.trace.is_some() && !shows_steps(report, row, style);
    let purpose = if report.rows.iter().any(hides_steps) { "to see the steps:" } else { "to repeat:" };
    out.push_str(&format!("  {} {}\n", style.paint(Paint::Faint, purpose), report.again));
    out
}

/// The notes of a report. Unless all are asked for, these are the ones that limit a verdict or give advice.
/// If bounds are known that make the check a pass, the reasons for its size are not needed.
pub(super) fn shown_notes<'r>(report: &'r CheckReport, style: &Style) -> impl Iterator<Item = &'r Note> {
    let is_verbose = style.verbose;
    let has_bounds = report.notes.iter().any(Note::advises_bounds);
    let is_needless = move |note: &Note| {
        let is_on_size = matches!(
            note,
            Note::Size(
                SizeNote::KeepsGrowing { .. } | SizeNote::Unbounded { .. } | SizeNote::Multiplier { .. }
            )
        );
        note.is_about_method() || has_bounds && is_on_size
    };
    report.notes.iter().filter(move |note| is_verbose || !is_needless(note))
}

/// A violation that its check expects has steps only if the user asks for that check, for a layer or for the
/// steps, or replays them.
fn shows_steps(report: &CheckReport, row: &Row, style: &Style) -> bool {
    let has_layer = row.trace.as_ref().is_some_and(|trace| trace.view.is_some());
    let is_replay = report.notes.iter().any(|note| matches!(note, Note::Setup(SetupNote::Replayed { .. })));
    let is_asked_for = report.options.check.is_some() || style.all_steps || style.run_form.is_some();
    is_asked_for || has_layer || is_replay || !row.expected || row.verdict != Verdict::Violated
}

/// The title of a check and what it is about.
pub fn heading(title: &str, subject: &str, style: &Style) -> String {
    let name = format!("\"{}\"", printable(title));
    let title = format!("{} {}", style.paint(Paint::Faint, "check"), style.paint(Paint::Strong, &name));
    let plain = format!("check {name}");
    let subject = printable(subject);
    if width(&plain) + width(&subject) + 2 <= style.width {
        format!("{title}  {}\n", style.paint(Paint::Faint, &subject))
    } else {
        let title = indented(&wrap_painted(&plain, 4, Paint::Strong, style), 0, 0);
        title + &indented(&wrap_painted(&subject, 6, Paint::Faint, style), 6, 0)
    }
}

/// A `reaches` claim that is satisfied needs no explanation. An inconclusive one may have a run after which time stops.
pub(super) fn shows_trace(row: &Row) -> bool {
    matches!(row.verdict, Verdict::Violated | Verdict::Inconclusive) || row.kind.is_none()
}

/// Whether a verdict is as expected.
pub fn sign(row: &Row, style: &Style) -> (&'static str, Paint) {
    match (row.expected, row.verdict) {
        (_, Verdict::Inconclusive) => ("?", Paint::Doubt),
        (true, _) => (if style.ascii { "+" } else { "✓" }, Paint::Good),
        (false, _) => (if style.ascii { "X" } else { "✗" }, Paint::Bad),
    }
}

fn row_text(out: &mut String, report: &CheckReport, row: &Row, longest: usize, style: &Style) {
    let (sign, paint) = sign(row, style);
    let pad = " ".repeat(longest.saturating_sub(width(&row.property)));
    let verdict = format!("{:<12}", row.verdict.name());
    let mut tail = Vec::new();
    if let Some(trace) =
        row.trace.as_ref().filter(|_| row.kind.is_some() && row.verdict != Verdict::Inconclusive)
    {
        tail.push(match trace.len() {
            1 => "in 1 step".to_owned(),
            n => format!("in {n} steps"),
        });
    }
    tail.extend(meaning(row, report));
    tail.extend(row.reason.clone());
    let tail = tail.join(", ");
    let head = format!(
        "  {} {} {}",
        style.paint(paint, sign),
        style.paint(paint, &verdict),
        style.paint(Paint::Strong, &row.property)
    );
    // The details follow the name of the property if at least 28 columns are left, and start on a new line otherwise.
    let beside = 4 + 12 + 1 + longest + 2;
    let (indent, mut line) = if style.width >= beside + 28 {
        (beside, format!("{head}{pad}  "))
    } else {
        out.push_str(&format!("{head}\n"));
        (6, " ".repeat(6))
    };
    for text in wrap(&tail, style.width.saturating_sub(indent)) {
        out.push_str(format!("{line}{text}").trim_end());
        out.push('\n');
        line = " ".repeat(indent);
    }
}

/// What the verdict means for the claim of the check.
fn meaning(row: &Row, report: &CheckReport) -> Option<String> {
    row.kind?;
    let found = verdict_text(row, report);
    Some(match (row.verdict, row.expected) {
        (Verdict::Inconclusive | Verdict::Confirmed | Verdict::Agrees | Verdict::Differs, _)
        | (Verdict::Reached, true) => return None,
        (Verdict::Violated, true) => "as expected".into(),
        (Verdict::Violated, false) => "but the check claims that it holds".into(),
        (Verdict::Reached, false) => "but the check claims that it is never reached".into(),
        (Verdict::Unreached, _) => format!("{found}, but the check claims that one does"),
        (Verdict::Exhaustive | Verdict::Bounded, _) if row.expect == Expect::Violates => {
            format!("{found}, but the check claims that it is violated")
        }
        (Verdict::Proved | Verdict::Exhaustive | Verdict::Bounded | Verdict::Sampled, _) => found,
    })
}

fn work_text(report: &CheckReport, timed: bool, style: &Style) -> String {
    let Work { distinct, transitions, levels, runs, elapsed, .. } = report.work;
    let mut parts = Vec::new();
    if runs > 0 {
        parts.push(amount(runs, "run"));
    }
    if distinct > 0 {
        let at_least = if matches!(report.options.search, SearchOrder::Swarm(_)) { "at least " } else { "" };
        let is_reduced = !style.verbose && report.notes.iter().any(Note::is_routine);
        let reduced = if is_reduced { " (reduced)" } else { "" };
        parts.push(format!("{at_least}{}{reduced}", amount(distinct, report.work.unit())));
    }
    parts.push(amount(transitions, "step"));
    if levels > 0 {
        parts.push(format!("depth {}", levels.saturating_sub(1)));
    }
    if is_one_run(report) {
        parts.push("one run, so no race".to_owned());
    }
    if timed {
        parts.push(seconds(elapsed));
    }
    if report.options.search.is_seeded() {
        parts.push(format!("seed {}", report.seed));
    }
    parts.join(" · ")
}

/// Whether a pass has come from worlds that each have at most one step. A reduction may have left out others.
fn is_one_run(report: &CheckReport) -> bool {
    let Work { distinct, transitions, levels, counts_zones, .. } = report.work;
    let is_chain = transitions > 0 && distinct == transitions + 1 && u128::from(levels) == distinct;
    let is_reduced = counts_zones || report.notes.iter().any(|note| matches!(note, Note::Reduction(_)));
    let has_pass =
        report.rows.iter().any(|row| matches!(row.verdict, Verdict::Exhaustive | Verdict::Bounded));
    is_chain && !is_reduced && has_pass
}

fn seconds(elapsed: Duration) -> String {
    let seconds = elapsed.as_secs_f64();
    match elapsed.as_secs() {
        0..=9 => format!("{seconds:.2} s"),
        10..=99 => format!("{seconds:.1} s"),
        whole => format!("{} min {} s", whole / 60, whole % 60),
    }
}

/// One line for a test. If it failed, also the failure and the steps before it.
pub fn test_text(files: &Files, report: &TestReport, style: &Style) -> String {
    let name = style.paint(Paint::Strong, &format!("\"{}\"", printable(&report.name)));
    let head = |sign: &str, paint, word: &str| {
        format!(
            "{} {name}  {}\n",
            style.paint(Paint::Faint, "test "),
            style.paint(paint, &format!("{sign} {word}"))
        )
    };
    match &report.outcome {
        TestOutcome::Passed => head(if style.ascii { "+" } else { "✓" }, Paint::Good, "passed"),
        TestOutcome::Failed { span, message, details } => {
            let mut out = head(if style.ascii { "X" } else { "✗" }, Paint::Bad, "failed");
            let (line, _) = files.position(span.file, span.start);
            let failure = format!("{}:{line}: {message}", files.name(span.file));
            out.push_str(&indented(&wrap_painted(&failure, 6, Paint::Bad, style), 2, 4));
            for detail in details {
                out.push_str(&indented(&wrap(detail, style.width.saturating_sub(6)), 4, 0));
            }
            out.push('\n');
            out.push_str(&trace_text(&report.trace, style));
            out
        }
    }
}

/// `3 checks: 2 as expected, 1 failed; 4 tests passed`.
pub fn summary_line(report: &Report, style: &Style) -> String {
    let mut parts = Vec::new();
    let rows = |check: &CheckReport, is_match: fn(&Row) -> bool| check.rows.iter().any(is_match);
    let failed =
        report.checks.iter().filter(|c| rows(c, |row| !row.expected && row.verdict != Verdict::Inconclusive));
    let failed = failed.count();
    let open = report.checks.iter().filter(|c| rows(c, |row| row.verdict == Verdict::Inconclusive)).count();
    let all = report.checks.len();
    if all > 0 {
        let good = report.checks.iter().filter(|c| c.rows.iter().all(|row| row.expected)).count();
        parts.push(checks_summary(all, [(good, "as expected"), (failed, "failed"), (open, "inconclusive")]));
    }

    let tests = report.tests.len();
    if tests > 0 {
        let passed = report.tests.iter().filter(|test| matches!(test.outcome, TestOutcome::Passed)).count();
        let word = if tests == 1 { "test" } else { "tests" };
        parts.push(if passed == tests {
            format!("{tests} {word} passed")
        } else {
            format!("{passed} of {tests} {word} passed")
        });
    }
    let paint = match report.exit() {
        crate::report::Exit::AsExpected => Paint::Good,
        crate::report::Exit::Inconclusive => Paint::Doubt,
        _ => Paint::Bad,
    };
    style.paint(paint, &parts.join("; "))
}

/// `2 checks failed` if all checks have the same outcome, and otherwise the count of each outcome.
fn checks_summary(all: usize, outcomes: [(usize, &str); 3]) -> String {
    let checks = amount(all as u64, "check");
    let outcomes: Vec<(usize, &str)> = outcomes.into_iter().filter(|(count, _)| *count > 0).collect();
    if let [(count, outcome)] = outcomes.as_slice()
        && *count == all
    {
        return format!("{checks} {outcome}");
    }

    let counts: Vec<String> = outcomes.iter().map(|(count, outcome)| format!("{count} {outcome}")).collect();
    format!("{checks}: {}", counts.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outcomes_are_counted_only_if_they_differ() {
        let outcomes = |good, failed| [(good, "as expected"), (failed, "failed"), (0, "inconclusive")];
        assert_eq!(checks_summary(1, outcomes(0, 1)), "1 check failed");
        assert_eq!(checks_summary(3, outcomes(2, 1)), "3 checks: 2 as expected, 1 failed");
    }

    #[test]
    fn durations_are_readable() {
        assert_eq!(seconds(Duration::from_millis(1234)), "1.23 s");
        assert_eq!(seconds(Duration::from_secs(125)), "2 min 5 s");
    }
}
