//! A counterexample as text: how it ends, what it needs, and its steps.

use super::chart::{chart, has_room_for_changes};
use super::lines::{indented, wrap_painted};
use super::trace_text::{
    ending_text, in_flight_text, legend_text, limited, shown_line, source_text, steps_text, trace_text,
};
use crate::trace::{Reason, ReasonKind, Trace};
use std::collections::BTreeSet;
use verdi_diagnostics::render::{Paint, RunForm, Style, wrap};

/// The ending, the reasons, and the steps in one form. With `all_steps`, the full list and the chart.
pub fn counterexample_text(trace: &Trace, style: &Style) -> String {
    if style.all_steps {
        return format!(
            "{}{}\n{}",
            trace_text(trace, style),
            reasons_text(trace, style),
            chart(trace, style)
        );
    }

    let brief = &trace.brief();
    let steps = match style.run_form.unwrap_or_else(|| best_form(brief, style)) {
        RunForm::List if brief.in_flight.is_empty() => steps_text(brief, style),
        RunForm::List => steps_text(brief, style) + &in_flight_text(brief, style),
        RunForm::Chart => chart(brief, style) + &legend_text(brief, 4, style),
    };
    format!("{}{}\n{steps}", ending_text(brief, style), reasons_text(brief, style))
}

/// The ending and the reasons, without the steps.
pub(super) fn summary_text(trace: &Trace, style: &Style) -> String {
    let trace = &trace.without_steps();
    ending_text(trace, style) + &reasons_text(trace, style) + &legend_text(trace, 4, style)
}

/// A chart has no room for calls, clocks and choices, and does not say that an event was ignored.
fn best_form(trace: &Trace, style: &Style) -> RunForm {
    let has_details =
        trace.steps.iter().any(|step| step.moment.is_some() || step.ignored || !step.choosing.is_empty());
    let is_plain = !trace.waits() && !has_details && trace.nodes.len() > 1 && !trace.is_empty();
    if is_plain && has_room_for_changes(trace, style) { RunForm::Chart } else { RunForm::List }
}

/// The reasons under their headings. A line of the source is shown once.
pub fn reasons_text(trace: &Trace, style: &Style) -> String {
    let mut out = String::new();
    let mut shown_heading = None;
    let mut shown_lines = BTreeSet::new();
    let mut lines = trace.ending.claim.iter().chain(trace.reasons.iter().flat_map(|reason| &reason.lines));
    let home = lines.next().map(|line| &line.file);

    for reason in &trace.reasons {
        let heading = trace.heading_of(reason.kind);
        if heading != shown_heading {
            out.extend(
                heading.map(|heading| format!("  {}\n", style.paint(Paint::Strong, &format!("{heading}:")))),
            );
            shown_heading = heading;
        }
        out.push_str(&reason_text(reason, style));

        for line in reason.lines.iter().filter(|line| shown_lines.insert((&line.file, line.number))) {
            out.push_str(&source_text(line, Some(&line.file) == home, style));
        }
    }
    out
}

fn reason_text(reason: &Reason, style: &Style) -> String {
    let text = shown_line(&reason.text, style);
    if reason.kind == ReasonKind::Remark {
        return indented(&wrap_painted(&text, 4, Paint::Faint, style), 2, 2);
    }
    indented(&limited(wrap(&text, style.width.saturating_sub(6)), style), 4, 2)
}
