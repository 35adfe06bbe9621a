//! Fault ladders as text and JSON.

use super::lines::{indented, wrap_painted};
use super::trace_text::shown_line;
use super::verdict::verdict_text;
use crate::ladder::{RUNGS, Repair};
use crate::notes::texts;
use crate::numbers::{alternatives, amount};
use crate::report::{Cell, Ladder, LadderRow, Limit, Strain, Tolerance, Verdict};
use indexmap::IndexSet;
use serde_json::{Value as Json, json};
use verdi_core::Micros;
use verdi_diagnostics::render::{Paint, Style, clip, width, wrap};

/// The table, a sentence for each property, and the commands that repeat the violations.
pub fn ladder_text(ladder: &Ladder, style: &Style) -> String {
    let rows = ladder.rows();
    let mut out = format!(
        "{} {}  {}\n\n",
        style.paint(Paint::Faint, "ladder"),
        style.paint(Paint::Strong, &format!("\"{}\"", verdi_diagnostics::render::printable(&ladder.check))),
        style.paint(Paint::Faint, &ladder.system)
    );
    if ladder.runs.is_empty() {
        out.push_str("  nothing was searched\n");
    } else {
        table(&mut out, &rows, style);
    }
    for line in sentences(ladder) {
        out.push_str(&indented(&wrap(&shown_line(&line, style), style.width.saturating_sub(6)), 2, 4));
    }
    out.push_str(&commands(ladder, style));
    for repair in &ladder.repairs {
        out.push('\n');
        out.push_str(&indented(
            &wrap(&shown_line(&repair_text(repair), style), style.width.saturating_sub(6)),
            2,
            4,
        ));
        out.push_str(&format!("  {} {}\n", style.paint(Paint::Faint, "try:"), repair.trial.again));
    }
    out.push_str(&tolerances_text(&ladder.tolerances, style));
    out
}

/// What follows the table: the bounds of the ladder, a sentence for each property, and the notes.
fn sentences(ladder: &Ladder) -> Vec<String> {
    let rows = ladder.rows();
    let findings = rows.iter().filter(|row| !row.cells.is_empty()).map(|row| finding(ladder, row));
    remarks(ladder).into_iter().chain(findings).chain(texts(&ladder.notes)).collect()
}

fn repair_text(Repair { transformer, trial, lacks_proof }: &Repair) -> String {
    let verdicts: Vec<String> =
        trial.rows.iter().map(|row| format!("{}: {}", row.property, verdict_text(row, trial))).collect();
    let mut text =
        format!("with the transformer `{transformer}` under {}, {}", trial.network, verdicts.join("; "));

    if trial.rows.iter().any(|row| !row.expected) {
        text.push_str("; the check says `violates`, so it fails until you write `holds`");
    }
    if *lacks_proof {
        text.push_str("; the proof that the check asks for was not tried");
    }
    text
}

fn repair_json(Repair { transformer, trial, .. }: &Repair) -> Json {
    json!({
        "transformer": transformer,
        "network": trial.network,
        "properties": trial.rows.iter().map(|row| &row.property).collect::<Vec<_>>(),
        "again": trial.again,
    })
}

/// For each property, a line for each strain, with the command that repeats its violation.
fn tolerances_text(tolerances: &[Tolerance], style: &Style) -> String {
    let mut out = String::new();
    for of_property in tolerances.chunk_by(|one, next| one.property == next.property) {
        let name = style.paint(Paint::Strong, &shown_line(&of_property[0].property, style));
        let tick = Micros::exact(of_property[0].tick);
        let heading = format!("if one assumption about time changes, in steps of {tick}");
        out.push_str(&format!("\n  {name} {}\n", style.paint(Paint::Faint, &heading)));
        for tolerance in of_property {
            let paint = match (&tolerance.broken_by, tolerance.undecided_with) {
                (Some(_), _) => Paint::Bad,
                (None, Some(_)) => Paint::Doubt,
                (None, None) => Paint::Good,
            };
            for (i, line) in wrap_painted(&tolerance_text(tolerance), 11, paint, style).iter().enumerate() {
                let strain = if i == 0 { tolerance.strain.name() } else { "" };
                out.push_str(&format!("    {strain:<5}  {line}\n"));
            }
            if let Some(breach) = &tolerance.broken_by {
                out.push_str(&format!("           {}\n", style.paint(Paint::Faint, &breach.again)));
            }
        }
    }
    out
}

/// The amounts with which a property holds, and the limits of that pass.
fn margin_text(tolerance: &Tolerance) -> Option<String> {
    let mut text = match (&tolerance.holds_only_with, tolerance.is_unlimited) {
        (None, true) => "holds with any".to_owned(),
        (None, false) => format!("holds up to {}", tolerance.show(tolerance.holds_with?)),
        (Some(_), true) => "holds without a limit".to_owned(),
        (Some(amounts), false) => {
            let amounts: Vec<String> = amounts.iter().map(|it| tolerance.show(*it)).collect();
            format!("holds with {}", alternatives(amounts.iter())?)
        }
    };

    if !tolerance.is_unlimited && tolerance.broken_by.is_none() && tolerance.undecided_with.is_none() {
        text.push_str(", the most that was tried");
    }
    if !tolerance.limits.is_empty() {
        text.push_str(&format!(" (limited by {})", Limit::list(&tolerance.limits)));
    }
    Some(text)
}

fn tolerance_text(tolerance: &Tolerance) -> String {
    let holds = margin_text(tolerance);
    let undecided =
        tolerance.undecided_with.map(|least| format!("not decided with {}", tolerance.show(least)));
    let broken = tolerance.broken_by.as_ref().map(|breach| {
        let even = if holds.is_none() && undecided.is_none() { "even with" } else { "by" };
        format!("broken {even} {}{}", tolerance.show(breach.amount), in_steps(breach.steps))
    });
    [holds, undecided, broken].into_iter().flatten().collect::<Vec<_>>().join("; ")
}

/// The length of a run, after a verdict. A search that was stopped may have the verdict without the run.
fn in_steps(steps: Option<usize>) -> String {
    steps.map_or_else(String::new, |steps| format!(", in {}", amount(steps as u64, "step")))
}

fn tolerance_json(tolerance: &Tolerance) -> Json {
    let breach = tolerance.broken_by.as_ref();
    json!({
        "property": tolerance.property,
        "of": tolerance.strain.name(),
        "unit": if tolerance.strain == Strain::Slips { "slips" } else { "us" },
        "unlimited": tolerance.is_unlimited,
        "holds_with": tolerance.holds_with,
        "holds_only_with": tolerance.holds_only_with,
        "limits": tolerance.limits.iter().map(Limit::to_string).collect::<Vec<_>>(),
        "tick_us": tolerance.tick,
        "undecided_with": tolerance.undecided_with,
        "broken_by": breach.map(|it| it.amount),
        "steps": breach.and_then(|it| it.steps),
        "again": breach.map(|it| &it.again),
    })
}

/// For each search with a violation, the command that repeats it.
fn commands(ladder: &Ladder, style: &Style) -> String {
    let mut out = String::new();
    for run in ladder.runs.iter().filter(|run| run.rows.iter().any(|row| row.verdict == Verdict::Violated)) {
        let label = style.paint(Paint::Faint, &shown_line(&format!("{}:", run.network), style));
        out.push_str(&format!("  {label} {}\n", run.again));
    }
    out
}

fn table(out: &mut String, rows: &[LadderRow<'_>], style: &Style) {
    let fullest = rows.iter().map(|row| row.cells.as_slice()).max_by_key(|cells| cells.len());
    let heads: Vec<String> =
        fullest.unwrap_or_default().iter().map(|cell| shown_line(&cell.run.network, style)).collect();
    let longest = rows.iter().map(|row| width(row.property)).max().unwrap_or(0);
    let widest = |cell_of: CellText| {
        let cells = rows.iter().flat_map(|row| &row.cells);
        cells.map(|cell| width(&cell_of(cell))).max().unwrap_or(0).max(5)
    };
    // Only the last head can be wider than the cells: that of the check's own network.
    let columns = |widest: usize| heads.iter().map(|head| width(head).max(widest) + 2).sum::<usize>() + 2;
    let fits = longest.min(20) + columns(widest(cell_text)) <= style.width;
    let cell_of: CellText = if fits { cell_text } else { short_cell };
    let widest = widest(cell_of);
    let first = longest.min(style.width.saturating_sub(columns(widest))).max(3);
    let mut head = format!("  {}", " ".repeat(first));
    for network in &heads {
        head.push_str(&format!("  {network:<widest$}"));
    }
    out.push_str(&style.paint(Paint::Faint, head.trim_end()));
    out.push('\n');
    for row in rows {
        let name = clip(row.property, first, style.ascii);
        let mut line = format!("  {}{}", style.paint(Paint::Strong, &name), " ".repeat(first - width(&name)));
        for cell in &row.cells {
            let text = cell_of(cell);
            let pad = " ".repeat(widest - width(&text));
            line.push_str(&format!("  {}{pad}", style.paint(cell_paint(cell), &text)));
        }
        out.push_str(line.trim_end());
        out.push('\n');
    }
    out.push('\n');
}

type CellText = fn(&Cell<'_>) -> String;

fn cell_text(cell: &Cell<'_>) -> String {
    match (cell.row.verdict, cell.steps()) {
        (Verdict::Violated, Some(steps)) => format!("broken in {steps}"),
        (Verdict::Violated, None) => "broken".into(),
        (Verdict::Reached, Some(steps)) => format!("reached in {steps}"),
        (Verdict::Reached, None) => "reached".into(),
        (Verdict::Unreached, _) => "not reached".into(),
        (Verdict::Exhaustive | Verdict::Bounded, _) => "holds".into(),
        (verdict, _) => verdict.name().into(),
    }
}

/// The text of a cell on a narrow terminal.
fn short_cell(cell: &Cell<'_>) -> String {
    match (cell.row.verdict, cell.steps()) {
        (Verdict::Violated, Some(steps)) => format!("X {steps}"),
        (Verdict::Violated, None) => "X".into(),
        (Verdict::Reached, Some(steps)) => format!("in {steps}"),
        (Verdict::Reached, None) => "yes".into(),
        (Verdict::Unreached, _) => "never".into(),
        (Verdict::Inconclusive | Verdict::Sampled, _) => "?".into(),
        _ => cell_text(cell),
    }
}

fn cell_paint(cell: &Cell<'_>) -> Paint {
    match cell.row.verdict {
        Verdict::Violated | Verdict::Confirmed | Verdict::Differs => Paint::Bad,
        Verdict::Inconclusive | Verdict::Sampled | Verdict::Unreached => Paint::Doubt,
        Verdict::Proved | Verdict::Exhaustive | Verdict::Bounded | Verdict::Reached | Verdict::Agrees => {
            Paint::Good
        }
    }
}

/// A sentence about a property: the networks under which it holds, is violated, and is undecided.
fn finding(ladder: &Ladder, row: &LadderRow<'_>) -> String {
    let with = |verdicts: &[Verdict]| {
        Vec::from_iter(row.cells.iter().copied().filter(|cell| verdicts.contains(&cell.row.verdict)))
    };
    let without = alternatives(ladder.untried.iter()).map(|names| format!(", without {names}"));
    let without = without.unwrap_or_default();

    let mut parts = Vec::new();
    let words = |cell: &Cell<'_>| verdict_text(cell.row, cell.run);
    let unbroken =
        with(&[Verdict::Proved, Verdict::Exhaustive, Verdict::Bounded, Verdict::Reached, Verdict::Unreached]);
    for cells in unbroken.chunk_by(|one, next| words(one) == words(next)) {
        let without = if cells[0].row.verdict == Verdict::Reached { "" } else { &without };
        parts.push(format!("{} under {}{without}", words(&cells[0]), networks(cells)));
    }

    if let Some(at) = row.weakest() {
        // Some liveness properties hold only under the later networks, which have timeouts.
        let broken = with(&[Verdict::Violated]);
        let place = match RUNGS.get(at).filter(|_| at + broken.len() == ladder.networks.len()) {
            Some(rung) => format!("from {rung} on"),
            None => format!("under {}", networks(&broken)),
        };
        parts.push(format!("broken {place}{}", in_steps(row.cells[at].steps())));
    }
    let open = with(&[Verdict::Inconclusive, Verdict::Sampled]);
    for cells in open.chunk_by(|one, next| one.row.reason == next.row.reason) {
        let reason = cells[0].row.reason.as_ref().map(|reason| format!(" ({reason})"));
        parts.push(format!("not decided under {}{}", networks(cells), reason.unwrap_or_default()));
    }
    format!("{}: {}", row.property, parts.join("; "))
}

fn networks(cells: &[Cell<'_>]) -> String {
    cells.iter().map(|cell| cell.run.network.as_str()).collect::<Vec<_>>().join(", ")
}

/// What the cells cover: the bounds that the ladder has set, and what it has left out.
fn remarks(ladder: &Ladder) -> Vec<String> {
    let times = if ladder.faults == 1 { "once".to_owned() } else { format!("{} times", ladder.faults) };
    let each = |count: usize| if count == 1 { "it" } else { "each of them" };
    let bounded: IndexSet<&String> = ladder.bounded.iter().flatten().collect();
    let mut out = Vec::from_iter(alternatives(bounded.iter().copied()).map(|names| {
        format!(
            "the check does not bound {names}, so {} happens at most {times} in a run (change this with --faults N)",
            each(bounded.len())
        )
    }));
    out.extend(alternatives(ladder.raised.iter()).map(|names| {
        let each = each(ladder.raised.len());
        format!("the check allows no {names}, but here {each} happens at most {times} in a run")
    }));
    let limits = ladder.runs.iter().flat_map(|run| &run.limits);
    let limits = limits.filter(|it| matches!(it, Limit::Packets(_) | Limit::Depth(_) | Limit::Constraint));
    let limits: IndexSet<String> = limits.map(Limit::to_string).collect();
    out.extend(alternatives(limits.iter()).map(|limits| format!("faults beyond {limits} were not tried")));
    let assumptions: IndexSet<&str> =
        ladder.runs.iter().flat_map(|run| &run.assumptions).map(String::as_str).collect();
    if !assumptions.is_empty() {
        out.push(format!("time: {}", Vec::from_iter(assumptions).join(", ")));
    }
    out.extend(ladder.has_refinement.then(|| "the ladder does not check `refines`".to_owned()));
    out
}

/// The ladder as JSON.
pub fn ladder_json(ladder: &Ladder) -> Json {
    let rows: Vec<Json> = ladder
        .rows()
        .iter()
        .map(|row| {
            let cells: Vec<Json> = row
                .cells
                .iter()
                .map(|cell| {
                    json!({
                        "network": cell.run.network,
                        "verdict": cell.row.verdict.name(),
                        "summary": verdict_text(cell.row, cell.run),
                        "limits": cell.run.limits.iter().map(Limit::to_string).collect::<Vec<_>>(),
                        "steps": cell.steps(),
                        "distinct": super::count_json(cell.run.work.distinct),
                        "again": cell.run.again,
                    })
                })
                .collect();
            let weakest = row.weakest().map(|at| row.cells[at].run.network.as_str());
            json!({ "property": row.property, "weakest": weakest, "cells": cells })
        })
        .collect();
    let mut notes = sentences(ladder);
    notes.extend(
        ladder.repairs.iter().map(|repair| format!("{}; try: {}", repair_text(repair), repair.trial.again)),
    );
    let raised: Vec<&String> = ladder.raised.iter().collect();
    let untried: Vec<&String> = ladder.untried.iter().collect();
    let mut value = json!({
        "name": ladder.check,
        "system": ladder.system,
        "file": ladder.file,
        "faults": ladder.faults,
        "held": ladder.bounded,
        "raised": raised,
        "untried": untried,
        "notes": notes,
        "properties": rows,
        "repairs": ladder.repairs.iter().map(repair_json).collect::<Vec<_>>(),
    });
    if !ladder.tolerances.is_empty() {
        value["tolerances"] = ladder.tolerances.iter().map(tolerance_json).collect();
    }
    value
}
