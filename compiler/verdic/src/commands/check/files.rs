//! `--out` and `--chart`: a trace as a file.

use super::{CheckArgs, ReportArgs};
use crate::console::{Console, write_file};
use crate::files::protect;
use anyhow::ensure;
use clap::ValueEnum;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use verdi_diagnostics::render::{Style, printable};
use verdi_driver::report::{CheckReport, Report, Row, Verdict};
use verdi_driver::{Session, render, replay};

/// The formats of `--out`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Format {
    /// The steps and the chart, as in the report
    Text,
    /// The trace, for `--replay` and `verdic replay`
    Json,
    /// The trace format of Apalache and Quint
    Itf,
    /// A diagram for Markdown
    Mermaid,
    /// A page that steps through the run, and needs no server
    Html,
}

impl Format {
    /// The format that fits a file name.
    fn of(path: &Path) -> Self {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or("").to_lowercase();
        match name.rsplit('.').next() {
            Some("mmd" | "mermaid" | "md") => Self::Mermaid,
            Some("txt" | "text") => Self::Text,
            Some("json") if name.ends_with(".itf.json") => Self::Itf,
            Some("html" | "htm") => Self::Html,
            Some("itf") => Self::Itf,
            _ => Self::Json,
        }
    }
}

/// Refuses a report that would replace an input, or another report.
pub(super) fn check_names(args: &CheckArgs, programs: &[PathBuf]) -> anyhow::Result<()> {
    let ReportArgs { out, format, coverage, junit, sarif, .. } = &args.reports;
    let reports = || [junit, sarif, &args.trace.chart].into_iter().chain(coverage).flatten();
    let inputs = [programs, args.subject.replay.as_slice()].concat();
    protect(&inputs, reports())?;
    // A trace that was replayed may be written again.
    let is_trace = format.or(out.as_deref().map(Format::of)) == Some(Format::Json);
    protect(if is_trace { programs } else { &inputs }, out)?;
    let mut taken = BTreeSet::new();
    // A pipe or a terminal loses nothing.
    for path in reports().chain(out).filter(|path| path.is_file() || !path.exists()) {
        let is_new = taken.insert(real_path(path).unwrap_or_else(|| path.clone()));
        ensure!(is_new, "two reports would be written to `{}`: give one another name", path.display());
    }
    Ok(())
}

/// Where a file is or would be, without links.
fn real_path(path: &Path) -> Option<PathBuf> {
    let path = path.canonicalize().or_else(|_| std::path::absolute(path)).ok()?;
    Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?))
}

/// Writes a trace to the files that the command line names.
pub(super) fn write_trace(
    args: &CheckArgs,
    console: &Console,
    session: &Arc<Session>,
    report: &Report,
) -> anyhow::Result<()> {
    if args.reports.out.is_none() && args.trace.chart.is_none() {
        return Ok(());
    }
    let out =
        args.reports.out.as_ref().map(|path| (path, args.reports.format.unwrap_or_else(|| Format::of(path))));
    let Some((check, row)) = main_trace(report, matches!(out, Some((_, Format::Html)))) else {
        console.err("note: there is no trace to write\n");
        return Ok(());
    };
    let Some(trace) = &row.trace else { return Ok(()) };
    let title = format!("{}: {} {}", check.name, row.property, row.verdict.name());
    let chart = args.trace.chart.iter().try_for_each(|path| write_file(path, &render::svg(trace, &title)));
    if let Some((path, format)) = out {
        let text = match format {
            Format::Text => {
                let plain = &Style::PLAIN;
                let title = printable(&title);
                format!("{title}\n\n{}\n{}", render::trace_text(trace, plain), render::chart(trace, plain))
            }
            Format::Json => format!("{:#}\n", replay::trace_file(check, row)),
            Format::Itf => format!("{:#}\n", render::trace_itf(trace, &title)),
            Format::Mermaid => render::mermaid(trace),
            Format::Html => verdi_page::saved_run(session, check, row)?,
        };
        write_file(path, &text)?;
    }
    chart
}

/// The first trace that shows an unexpected result, or else the first trace. A page `prefers_violations` to the runs of
/// `reaches` claims, as `verdic explore` does.
fn main_trace(report: &Report, prefers_violations: bool) -> Option<(&CheckReport, &Row)> {
    let checks = report.checks.iter().chain(report.ladders.iter().flat_map(|ladder| &ladder.runs));
    let rows = checks.flat_map(|check| check.rows.iter().map(move |row| (check, row)));
    let traced = rows.filter(|(_, row)| row.trace.is_some());
    traced.min_by_key(|(_, row)| (row.expected, prefers_violations && row.verdict != Verdict::Violated))
}
