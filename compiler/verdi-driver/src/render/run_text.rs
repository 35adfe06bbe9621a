//! The report of `verdic run` as text.

use super::lines::indented;
use super::trace_text::trace_text;
use crate::notes::{Note, SetupNote};
use crate::report::{CheckReport, Verdict};
use verdi_diagnostics::render::{Paint, Style, printable, wrap};
use verdi_hir::hir::CheckOrigin;

/// The steps of a run, what it has reached, and why it ended.
pub fn run_text(report: &CheckReport, style: &Style) -> String {
    let title = printable(&run_title(report)).to_string();
    let mut out = format!("{} {}\n", style.paint(Paint::Faint, "run"), style.paint(Paint::Strong, &title));

    let borrowed = (report.origin == CheckOrigin::Replaced)
        .then(|| format!("the run uses the check \"{}\"", report.name));
    let notes = report.notes.iter().map(|note| match note {
        Note::Setup(SetupNote::BeganAfterTest { title, .. }) => {
            format!("the run begins at the end of the test \"{title}\"")
        }
        note => note.to_string(),
    });
    let time = (!report.assumptions.is_empty())
        .then(|| format!("time passes, with {}", report.assumptions.join(", ")));
    for note in borrowed.into_iter().chain(notes).chain(time) {
        out.push_str(&indented(
            &wrap(&printable(&format!("note: {note}")), style.width.saturating_sub(9)),
            2,
            6,
        ));
    }
    out.push('\n');

    let Some((run, findings)) = report.rows.split_first() else { return out };
    if let Some(trace) = &run.trace {
        out.push_str(&trace_text(trace, style));
    }
    for row in findings.iter().filter(|row| row.verdict == Verdict::Reached) {
        let step = row.reason.as_deref().unwrap_or_default();
        out.push_str(&format!("  {} reached {step}\n", style.paint(Paint::Good, &row.property)));
    }

    let paint = if run.verdict == Verdict::Violated { Paint::Bad } else { Paint::Faint };
    let reason = run.reason.iter().flat_map(|reason| reason.lines());
    let reason: Vec<String> = reason.map(|line| style.paint(paint, &printable(line))).collect();
    out.push_str(&indented(&reason, 2, 2));
    out + &format!("  {} {}\n", style.paint(Paint::Faint, "to repeat:"), report.again)
}

/// The system and network of a run, and its seed if it is random.
pub fn run_title(report: &CheckReport) -> String {
    let seed =
        if report.options.search.is_seeded() { format!(", seed {}", report.seed) } else { String::new() };
    format!("{} under {}{seed}", report.system, report.network)
}
