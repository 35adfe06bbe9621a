//! The results of a check with `for`, as one table.

use super::lines::{indented, wrap_painted};
use super::report_text::{check_text, heading, shown_notes, shows_trace, sign};
use super::verdict::within;
use crate::notes::{GapNote, Note};
use crate::numbers::{amount, grouped};
use crate::report::{CheckReport, Verdict};
use indexmap::IndexSet;
use verdi_diagnostics::render::{Paint, Style, printable, width};
use verdi_hir::hir::Check;

type Cell = (String, Option<Paint>);

/// A line for each combination of values and a column for each property, and then the reports that have more to say. If the table is too wide,
/// all reports take its place. For `timed`, see [`check_text`].
pub fn table_text(rows: &[(&Check, CheckReport)], timed: bool, style: &Style) -> String {
    let table = table(rows, style);
    let reports =
        rows.iter().map(|(_, report)| report).filter(|report| table.is_none() || says_more(report, style));
    let reports: String = reports.map(|report| check_text(report, timed, style) + "\n").collect();
    table.unwrap_or_default() + &reports
}

/// Whether a report has more to say than the table shows.
fn says_more(report: &CheckReport, style: &Style) -> bool {
    shown_notes(report, style).any(|note| !matches!(note, Note::Gap(GapNote::NeverHappened { .. })))
        || report.rows.iter().any(|row| shows_trace(row) || !row.expected || row.reason.is_some())
}

fn table(rows: &[(&Check, CheckReport)], style: &Style) -> Option<String> {
    let ((check, first), columns) = (rows.first()?, columns(rows, style)?);
    let widths: Vec<usize> =
        columns.iter().map(|cells| cells.iter().map(|(text, _)| width(text)).max().unwrap_or(0)).collect();
    if widths.iter().map(|width| width + 2).sum::<usize>() > style.width {
        return None;
    }
    let declared = check.row.as_ref()?;
    let under = if has_one_network(rows) { format!(" under {}", first.network) } else { String::new() };
    let mut out = heading(&declared.title, &format!("{}{under}", declared.subject_text), style);
    for at in 0..=rows.len() {
        let cell = |(cells, wide): (&Vec<Cell>, &usize)| {
            let (text, paint) = &cells[at];
            let painted = paint.map_or_else(|| text.clone(), |paint| style.paint(paint, text));
            format!("  {painted}{}", " ".repeat(wide - width(text)))
        };
        out.push_str(columns.iter().zip(&widths).map(cell).collect::<String>().trim_end());
        out.push('\n');
    }
    for text in limits(rows).into_iter().chain(assumptions(rows)).chain(notes(rows, style)) {
        out.push_str(&indented(&wrap_painted(&printable(&text), 2, Paint::Faint, style), 2, 0));
    }
    Some(out + "\n")
}

fn has_one_network(rows: &[(&Check, CheckReport)]) -> bool {
    rows.windows(2).all(|pair| pair[0].1.network == pair[1].1.network)
}

/// Each with its heading first.
fn columns(rows: &[(&Check, CheckReport)], style: &Style) -> Option<Vec<Vec<Cell>>> {
    let column = |title: &str, cell: &dyn Fn(&Check, &CheckReport) -> Cell| -> Vec<Cell> {
        let cells = rows.iter().map(|(check, report)| cell(check, report));
        [(title.to_owned(), Some(Paint::Strong))].into_iter().chain(cells).collect()
    };
    let plain = |text: &str| (printable(text).to_string(), None);
    let mut columns = Vec::new();
    for (at, (name, _)) in rows.first()?.0.row.as_ref()?.values.iter().enumerate() {
        columns.push(column(name, &|check, _| plain(check.row.as_ref().map_or("", |row| &row.values[at].1))));
    }
    if !has_one_network(rows) {
        columns.push(column("under", &|_, report| plain(&report.network)));
    }
    let properties: IndexSet<&str> =
        rows.iter().flat_map(|(_, report)| &report.rows).map(|row| row.property.as_str()).collect();
    for property in properties {
        columns.push(column(property, &|_, report| match report
            .rows
            .iter()
            .find(|row| row.property == property)
        {
            Some(row) => {
                let (sign, paint) = sign(row, style);
                (format!("{sign} {}", row.verdict.name()), Some(paint))
            }
            None => plain("-"),
        }));
    }

    let are_all_zones = rows.iter().all(|(_, report)| report.work.counts_zones);
    columns.push(column(if are_all_zones { "zones" } else { "worlds" }, &|_, report| {
        let work = report.work;
        let needs_unit = work.counts_zones && !are_all_zones;
        let count = if needs_unit { amount(work.distinct, work.unit()) } else { grouped(work.distinct) };
        let is_reduced = report.notes.iter().any(Note::is_routine);
        plain(&if is_reduced { format!("{count} (reduced)") } else { count })
    }));
    Some(columns)
}

/// What the verdicts assume about time: once, or for each line if that differs.
fn assumptions(rows: &[(&Check, CheckReport)]) -> Vec<String> {
    let timed = || rows.iter().filter(|(_, report)| !report.assumptions.is_empty());
    let is_shared = rows.windows(2).all(|pair| pair[0].1.assumptions == pair[1].1.assumptions);
    let line = |(check, report): &(&Check, CheckReport)| {
        let values =
            check.title.strip_prefix(check.declared_title()).filter(|_| !is_shared).unwrap_or_default();
        format!("time{values}: {}", report.assumptions.join(", "))
    };
    timed().take(if is_shared { 1 } else { rows.len() }).map(line).collect()
}

/// The notes of the lines whose reports do not follow: once if all lines have them, or else for each line.
fn notes(rows: &[(&Check, CheckReport)], style: &Style) -> IndexSet<String> {
    let mut lines = IndexSet::new();
    for (check, report) in rows.iter().filter(|(_, report)| !says_more(report, style)) {
        for note in shown_notes(report, style) {
            let is_shared = rows.iter().all(|(_, other)| other.notes.contains(note));
            let values =
                check.title.strip_prefix(check.declared_title()).filter(|_| !is_shared).unwrap_or_default();
            lines.insert(format!("note{values}: {note}"));
        }
    }
    lines
}

/// What the verdicts `bounded` cover: once, or for each line if that differs.
fn limits(rows: &[(&Check, CheckReport)]) -> Vec<String> {
    let bounded = || {
        rows.iter().filter(|(_, report)| {
            report.rows.iter().any(|row| row.verdict == Verdict::Bounded) && !within(report).is_empty()
        })
    };
    let different: IndexSet<String> = bounded().map(|(_, report)| within(report)).collect();
    if different.len() <= 1 {
        return different.iter().map(|limits| format!("bounded:{limits}")).collect();
    }
    let line = |(check, report): &(&Check, CheckReport)| {
        let values = check.title.strip_prefix(check.declared_title()).unwrap_or_default();
        format!("bounded{values}:{}", within(report))
    };
    bounded().map(line).collect()
}
