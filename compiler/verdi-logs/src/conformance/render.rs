//! `verdic trace check`: the result as text.

use super::ConformanceReport;
use verdi_diagnostics::codes;
use verdi_diagnostics::render::{Paint, Style, printable};
use verdi_driver::numbers::{amount, grouped};

/// One line for each verdict, with details below.
pub fn deployed_text(report: &ConformanceReport, style: &Style) -> String {
    let mut out = format!(
        "{} {}  {}\n",
        style.paint(Paint::Faint, "trace"),
        style.paint(Paint::Strong, &report.system),
        style.paint(Paint::Faint, &format!("under {}", report.network))
    );
    let mut line = |paint, verdict: &str, what: &str, details: &[String]| {
        let what = what.replace('\n', "\n    ");
        out.push_str(&format!("  {} {what}\n", style.paint(paint, &format!("{verdict:<12}"))));
        details.iter().for_each(|detail| out.push_str(&format!("    {detail}\n")));
    };
    if let Some(unexplained) = &report.unexplained {
        line(
            Paint::Bad,
            "unexplained",
            &format!("{}: {}", unexplained.place, unexplained.event),
            &unexplained.why,
        );
        if report.foreign.is_none() {
            line(Paint::Faint, "", &format!("`verdic explain {}` lists possible causes", codes::V0743), &[]);
        }
    }
    for violations in &report.violations {
        let what = format!("{} after {}", violations.property, violations.place);
        let mut details = vec![violations.ending.headline.clone()];
        details.extend(violations.ending.details.iter().cloned());
        line(Paint::Bad, "violated", &what, &details);
    }
    for reason in &report.undecided {
        line(Paint::Doubt, "not known", reason, &[]);
    }
    if report.unexplained.is_none() && report.undecided.is_empty() {
        let what = match report.foreign {
            Some(_) => "a run of the model has every mapped line",
            None => "every event is possible in the model",
        };
        line(Paint::Good, "explained", what, &[]);
    }
    if report.violations.is_empty()
        && report.unexplained.is_none()
        && report.undecided.is_empty()
        && report.invariants > 0
    {
        let invariants = amount(report.invariants as u64, "invariant");
        line(
            Paint::Good,
            "held",
            &format!("{invariants}, checked in {}", amount(report.worlds_checked, "world")),
            report
                .is_sampled
                .then(|| "other worlds were left out; leave out `--every` to check all".to_owned())
                .as_slice(),
        );
    }
    if !report.skipped_for_clocks.is_empty() {
        let names = report.skipped_for_clocks.join(", ");
        line(
            Paint::Faint,
            "left out",
            &format!("{names}: a log has the clock of a node only at its own events"),
            &[],
        );
    }
    if !report.skipped_for_length.is_empty() {
        let names = report.skipped_for_length.join(", ");
        line(
            Paint::Faint,
            "left out",
            &format!("{names}: the history is too long for this invariant of the library"),
            &[],
        );
    }
    if !report.skipped_as_settled.is_empty() {
        let what = format!(
            "{}: a log does not show whether a world is settled",
            report.skipped_as_settled.join(", ")
        );
        line(Paint::Faint, "left out", &what, &[]);
    }
    if let Some(summary) = &report.foreign {
        for note in &summary.lines {
            out.push_str(&format!("  {}\n", style.paint(Paint::Faint, &printable(note))));
        }
        return out;
    }

    let mut work =
        vec![format!("{} of {}", amount(report.events, "event"), amount(report.nodes as u64, "node"))];
    if report.undone > 0 {
        work.push(format!("{} undone by crashes", grouped(report.undone)));
    }
    if report.torn > 0 {
        work.push(format!("{} cut off", grouped(report.torn)));
    }
    if report.assumed > 0 {
        work.push(format!("{} assumed", grouped(report.assumed)));
    }
    out.push_str(&format!("  {}\n", style.paint(Paint::Faint, &work.join(" · "))));
    out
}
