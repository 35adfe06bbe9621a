//! Fault ladders as text and JSON.

use super::lines::{indented, wrap_painted};
use super::trace_text::shown_line;
use crate::ladder::RUNGS;
use crate::notes::texts;
use crate::report::{Cell, Ladder, LadderRow, Strain, Tolerance, Verdict};
use indexmap::IndexSet;
use serde_json::{Value as Json, json};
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
    if rows.is_empty() {
        out.push_str("  nothing was searched\n");
    } else {
        table(&mut out, &rows, style);
    }
    let bounded = bounded_text(ladder);
    let findings = rows.iter().filter(|row| !row.cells.is_empty()).map(finding);
    for line in bounded.into_iter().chain(findings).chain(texts(&ladder.notes)) {
        out.push_str(&indented(&wrap(&shown_line(&line, style), style.width.saturating_sub(6)), 2, 4));
    }
    out.push_str(&commands(&rows, style));
    out.push_str(&tolerances_text(&ladder.tolerances, style));
    out
}

/// For each property, a line for each strain, with the command that repeats its violation.
fn tolerances_text(tolerances: &[Tolerance], style: &Style) -> String {
    let mut out = String::new();
    for of_property in tolerances.chunk_by(|one, next| one.property == next.property) {
        let name = style.paint(Paint::Strong, &shown_line(&of_property[0].property, style));
        out.push_str(&format!(
            "\n  {name} {}\n",
            style.paint(Paint::Faint, "if one assumption about time changes")
        ));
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

fn tolerance_text(tolerance: &Tolerance) -> String {
    if tolerance.is_unlimited {
        return "holds with any".to_owned();
    }
    let is_open_ended = tolerance.broken_by.is_none() && tolerance.undecided_with.is_none();
    let untried = if is_open_ended { ", the most that was tried" } else { "" };
    let holds = tolerance.holds_with.map(|most| format!("holds up to {}{untried}", tolerance.show(most)));
    let undecided =
        tolerance.undecided_with.map(|least| format!("not decided with {}", tolerance.show(least)));
    let broken = tolerance.broken_by.as_ref().map(|breach| {
        let even = if holds.is_none() && undecided.is_none() { "even with" } else { "by" };
        let word = if breach.steps == 1 { "step" } else { "steps" };
        format!("broken {even} {}, in {} {word}", tolerance.show(breach.amount), breach.steps)
    });
    [holds, undecided, broken].into_iter().flatten().collect::<Vec<_>>().join("; ")
}

fn tolerance_json(tolerance: &Tolerance) -> Json {
    let breach = tolerance.broken_by.as_ref();
    json!({
        "property": tolerance.property,
        "of": tolerance.strain.name(),
        "unit": if tolerance.strain == Strain::Slips { "slips" } else { "us" },
        "unlimited": tolerance.is_unlimited,
        "holds_with": tolerance.holds_with,
        "undecided_with": tolerance.undecided_with,
        "broken_by": breach.map(|it| it.amount),
        "steps": breach.map(|it| it.steps),
        "again": breach.map(|it| &it.again),
    })
}

/// For each rung with a violation, the command that repeats it.
fn commands(rows: &[LadderRow<'_>], style: &Style) -> String {
    let mut out = String::new();
    for (at, rung) in RUNGS.iter().enumerate() {
        let mut cells = rows.iter().filter_map(|row| row.cells.get(at));
        if let Some(cell) = cells.find(|cell| cell.row.verdict == Verdict::Violated) {
            let label = style.paint(Paint::Faint, &format!("{rung}:"));
            out.push_str(&format!("  {label} {}\n", cell.run.again));
        }
    }
    out
}

fn table(out: &mut String, rows: &[LadderRow<'_>], style: &Style) {
    let rungs = rows.iter().map(|row| row.cells.len()).max().unwrap_or(0).min(RUNGS.len());
    let longest = rows.iter().map(|row| width(row.property)).max().unwrap_or(0);
    let widest = |cell_of: CellText| {
        let cells = rows.iter().flat_map(|row| row.cells.iter().map(move |cell| cell_of(row, cell)));
        cells.map(|cell| width(&cell)).max().unwrap_or(0).max(5)
    };
    let fits = |cell_of: CellText| longest.min(20) + rungs * (widest(cell_of) + 2) + 2 <= style.width;
    let cell_of: CellText = if fits(cell_text) { cell_text } else { short_cell };
    let widest = widest(cell_of);
    let first = longest.min(style.width.saturating_sub(rungs * (widest + 2) + 2)).max(3);
    let mut head = format!("  {}", " ".repeat(first));
    for rung in &RUNGS[..rungs] {
        head.push_str(&format!("  {rung:<widest$}"));
    }
    out.push_str(&style.paint(Paint::Faint, head.trim_end()));
    out.push('\n');
    for row in rows {
        let name = clip(row.property, first, style.ascii);
        let mut line = format!("  {}{}", style.paint(Paint::Strong, &name), " ".repeat(first - width(&name)));
        for cell in &row.cells {
            let text = cell_of(row, cell);
            let pad = " ".repeat(widest - width(&text));
            line.push_str(&format!("  {}{pad}", style.paint(cell_paint(row, cell), &text)));
        }
        out.push_str(line.trim_end());
        out.push('\n');
    }
    out.push('\n');
}

type CellText = fn(&LadderRow<'_>, &Cell<'_>) -> String;

fn cell_text(row: &LadderRow<'_>, cell: &Cell<'_>) -> String {
    let steps = cell.steps().unwrap_or(0);
    match cell.row.verdict {
        Verdict::Violated => format!("broken in {steps}"),
        Verdict::Reached => format!("reached in {steps}"),
        Verdict::Unreached => "not reached".into(),
        Verdict::Inconclusive => "inconclusive".into(),
        Verdict::Exhaustive | Verdict::Bounded if row.is_reach => "not reached".into(),
        Verdict::Proved => "proved".into(),
        Verdict::Exhaustive | Verdict::Bounded => "holds".into(),
        Verdict::Sampled => "sampled".into(),
    }
}

/// The text of a cell on a narrow terminal.
fn short_cell(_: &LadderRow<'_>, cell: &Cell<'_>) -> String {
    let steps = cell.steps().unwrap_or(0);
    match cell.row.verdict {
        Verdict::Violated => format!("X {steps}"),
        Verdict::Reached => format!("in {steps}"),
        Verdict::Unreached => "never".into(),
        Verdict::Inconclusive | Verdict::Sampled => "?".into(),
        Verdict::Proved => "proved".into(),
        Verdict::Exhaustive | Verdict::Bounded => "holds".into(),
    }
}

fn cell_paint(row: &LadderRow<'_>, cell: &Cell<'_>) -> Paint {
    match cell.row.verdict {
        Verdict::Violated => Paint::Bad,
        Verdict::Inconclusive | Verdict::Sampled => Paint::Doubt,
        Verdict::Unreached if row.is_reach => Paint::Doubt,
        _ => Paint::Good,
    }
}

/// A sentence about a property: the networks under which it holds, and from which on it is violated.
fn finding(row: &LadderRow<'_>) -> String {
    let names = |is_match: &dyn Fn(&Cell<'_>) -> bool| -> Vec<&str> {
        RUNGS.iter().zip(&row.cells).filter(|(_, cell)| is_match(cell)).map(|(name, _)| *name).collect()
    };
    let mut parts = Vec::new();
    if row.is_reach {
        let reached = names(&|cell| cell.row.verdict == Verdict::Reached);
        let text = if reached.is_empty() {
            "not reached".into()
        } else {
            format!("reached under {}", reached.join(", "))
        };
        return format!("{}: {text}", row.property);
    }
    let is_safe = |cell: &Cell<'_>| {
        matches!(cell.row.verdict, Verdict::Proved | Verdict::Exhaustive | Verdict::Bounded)
    };
    let holds = names(&is_safe);
    if !holds.is_empty() {
        parts.push(format!("safe under {}", holds.join(", ")));
    }
    if let Some(at) = row.weakest() {
        let cell = &row.cells[at];
        let steps = cell.steps().unwrap_or(0);
        let word = if steps == 1 { "step" } else { "steps" };
        // Some liveness properties hold only under the later networks, which have timeouts.
        let where_ = match row.cells[at..].iter().any(is_safe) {
            true => format!("under {}", names(&|cell| cell.row.verdict == Verdict::Violated).join(", ")),
            false => format!("from {} on", RUNGS[at]),
        };
        parts.push(format!("broken {where_}, in {steps} {word}"));
    }
    let open = names(&|cell| matches!(cell.row.verdict, Verdict::Inconclusive | Verdict::Sampled));
    if !open.is_empty() {
        parts.push(format!("not decided under {}", open.join(", ")));
    }
    format!("{}: {}", row.property, parts.join("; "))
}

/// The rules that got a bound because the check has none for them.
fn bounded_text(ladder: &Ladder) -> Option<String> {
    let rules: IndexSet<&str> = ladder.bounded.iter().flatten().map(|rule| rule.as_str()).collect();
    let rules = Vec::from_iter(rules);
    let (last, others) = rules.split_last()?;
    let (named, each) = match others {
        [] => ((*last).to_owned(), "it"),
        others => (format!("{} or {last}", others.join(", ")), "each of them"),
    };
    let times = if ladder.faults == 1 { "once".to_owned() } else { format!("{} times", ladder.faults) };
    Some(format!(
        "the check does not bound {named}, so {each} happens at most {times} in a run (change this with --faults N)"
    ))
}

/// The ladder as JSON.
pub fn ladder_json(ladder: &Ladder) -> Json {
    let rows: Vec<Json> = ladder
        .rows()
        .iter()
        .map(|row| {
            let cells: Vec<Json> = RUNGS
                .iter()
                .zip(&row.cells)
                .map(|(network, cell)| {
                    json!({
                        "network": network,
                        "verdict": cell.row.verdict.name(),
                        "steps": cell.steps(),
                        "distinct": super::count_json(cell.run.work.distinct),
                        "again": cell.run.again,
                    })
                })
                .collect();
            json!({ "property": row.property, "weakest": row.weakest().map(|at| RUNGS[at]), "cells": cells })
        })
        .collect();
    let mut value = json!({
        "name": ladder.check,
        "system": ladder.system,
        "file": ladder.file,
        "faults": ladder.faults,
        "held": ladder.bounded,
        "notes": texts(&ladder.notes),
        "properties": rows,
    });
    if !ladder.tolerances.is_empty() {
        value["tolerances"] = ladder.tolerances.iter().map(tolerance_json).collect();
    }
    value
}
