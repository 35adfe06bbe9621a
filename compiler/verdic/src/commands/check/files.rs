//! `--out` and `--chart`: a trace as a file.

use crate::console::{Console, is_stdout};
use crate::files::protect;
use anyhow::ensure;
use clap::ValueEnum;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use verdi_diagnostics::render::{Style, printable};
use verdi_driver::report::{CheckReport, Exit, Report, Row, TestOutcome, TestReport, Verdict};
use verdi_driver::trace::Trace;
use verdi_driver::{Session, render, replay};

/// The formats of `--out`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// The steps and the chart, as in the report
    Text,
    /// The trace, for `--replay` and `verdic replay`
    Json,
    /// The trace format of Apalache and Quint
    Itf,
    /// A diagram for Markdown
    Mermaid,
    /// A standalone web page that steps through the run
    Html,
}

impl Format {
    /// The format that fits a file name.
    pub(crate) fn of(path: &Path) -> Self {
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

/// The flags that ask for a trace as a file.
#[derive(Clone, Copy)]
pub(crate) struct TraceFiles<'a> {
    pub(crate) out: Option<&'a PathBuf>,
    pub(crate) format: Option<Format>,
    pub(crate) chart: Option<&'a PathBuf>,
}

impl<'a> TraceFiles<'a> {
    fn out_with_format(self) -> Option<(&'a PathBuf, Format)> {
        self.out.map(|path| (path, self.format.unwrap_or_else(|| Format::of(path))))
    }
}

/// Refuses a report that would replace an input, or another report. Reserves standard output for `-`.
pub(crate) fn check_names(
    traces: TraceFiles<'_>,
    others: &[&PathBuf],
    is_json: bool,
    programs: &[PathBuf],
    replayed: Option<&PathBuf>,
    console: &Console,
) -> anyhow::Result<()> {
    let out = traces.out;
    let reports = || others.iter().copied().chain(traces.chart);
    let inputs: Vec<PathBuf> = programs.iter().chain(replayed).cloned().collect();
    protect(&inputs, reports())?;
    // A trace that was replayed may be written again.
    let is_trace = matches!(traces.out_with_format(), Some((_, Format::Json)));
    protect(if is_trace { programs } else { &inputs }, out)?;
    let mut taken = BTreeSet::new();
    // A pipe or a terminal loses nothing.
    for path in reports().chain(out).filter(|path| path.is_file() || !path.exists()) {
        let is_new = taken.insert(real_path(path).unwrap_or_else(|| path.clone()));
        ensure!(is_new, "two reports would be written to `{}`: give one another name", path.display());
    }
    if reports().chain(out).any(|path| is_stdout(path)) {
        ensure!(!is_json, "`--json` uses standard output: write the report to a file instead of `-`");
        console.reserve_out();
    }
    Ok(())
}

/// Where a file is or would be, without links.
fn real_path(path: &Path) -> Option<PathBuf> {
    let path = path.canonicalize().or_else(|_| std::path::absolute(path)).ok()?;
    Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?))
}

/// Writes a trace to the files that the command line names. `wire` has what a real program has done in a run.
pub(crate) fn write_trace(
    files: TraceFiles<'_>,
    console: &Console,
    session: &Arc<Session>,
    report: &Report,
    wire: &dyn Fn(&CheckReport, &Row) -> Option<serde_json::Value>,
) -> anyhow::Result<()> {
    if files.out.is_none() && files.chart.is_none() {
        return Ok(());
    }
    let out = files.out_with_format();
    let Some(Run { trace, origin }) = main_run(report, matches!(out, Some((_, Format::Html)))) else {
        console.err("note: there is no trace to write\n");
        return Ok(());
    };
    let title = match origin {
        Origin::Check(check, row) => format!("{}: {} {}", check.name, row.property, row.verdict.name()),
        Origin::Test(test) => format!("{}: test failed", test.name),
    };
    if report.exit() == Exit::Failed && origin.urgency() > Urgency::FailedTest {
        console.err(&format!(
            "note: the failure has no counterexample, so another run is written instead: {}\n",
            printable(&title)
        ));
    }
    write_run(files, console, session, report, (Run { trace, origin }, &title), wire)
}

/// Writes the trace of `verdic run` to the files that the command line names.
pub(crate) fn write_single_run(
    files: TraceFiles<'_>,
    console: &Console,
    session: &Arc<Session>,
    report: &Report,
) -> anyhow::Result<()> {
    match main_run(report, false) {
        Some(run @ Run { origin: Origin::Check(check, _), .. }) => {
            write_run(files, console, session, report, (run, &render::run_title(check)), &|_, _| None)
        }
        _ => write_trace(files, console, session, report, &|_, _| None),
    }
}

fn write_run(
    files: TraceFiles<'_>,
    console: &Console,
    session: &Arc<Session>,
    report: &Report,
    (Run { trace, origin }, title): (Run<'_>, &str),
    wire: &dyn Fn(&CheckReport, &Row) -> Option<serde_json::Value>,
) -> anyhow::Result<()> {
    let plain = &Style { all_steps: console.style.all_steps, ..Style::PLAIN };
    let chart =
        files.chart.iter().try_for_each(|path| console.write_report(path, &render::svg(trace, title, plain)));
    if let Some((path, format)) = files.out_with_format() {
        let text = match (format, origin) {
            (Format::Text, _) => {
                let title = printable(title);
                format!("{title}\n\n{}\n{}", render::trace_text(trace, plain), render::chart(trace, plain))
            }
            (Format::Json, Origin::Check(check, row)) => format!("{:#}\n", replay::trace_file(check, row)),
            (Format::Json, Origin::Test(test)) => format!("{:#}\n", replay::test_trace_file(test)),
            (Format::Itf, _) => format!("{:#}\n", render::trace_itf(trace, title)),
            (Format::Mermaid, _) => render::mermaid(trace, plain),
            (Format::Html, Origin::Check(check, row)) => {
                verdi_page::saved_run(session, check, row, wire(check, row))?
            }
            (Format::Html, Origin::Test(test)) => {
                let Some(page) = page_of_test(session, report, test) else {
                    console.err(
                        "note: no page is written, because no check allows the run of the failed test\n",
                    );
                    return chart;
                };
                page
            }
        };
        console.write_report(path, &text)?;
    }
    chart
}

/// A run of a report.
#[derive(Clone, Copy)]
struct Run<'r> {
    trace: &'r Trace,
    origin: Origin<'r>,
}

/// What a run shows.
#[derive(Clone, Copy)]
enum Origin<'r> {
    /// The verdict on a property.
    Check(&'r CheckReport, &'r Row),
    /// That a test fails.
    Test(&'r TestReport),
}

/// The order in which runs are preferred.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    FailedCheck,
    FailedTest,
    Undecided,
    Expected,
}

impl Origin<'_> {
    fn urgency(self) -> Urgency {
        match self {
            Self::Check(_, row) if row.expected => Urgency::Expected,
            Self::Check(_, row) if row.verdict == Verdict::Inconclusive => Urgency::Undecided,
            Self::Check(..) => Urgency::FailedCheck,
            Self::Test(_) => Urgency::FailedTest,
        }
    }
}

/// The first run of what failed, or else the first run. A page `prefers_violations` to the runs of `reaches`
/// claims, as `verdic explore` does.
fn main_run(report: &Report, prefers_violations: bool) -> Option<Run<'_>> {
    let mut runs = Vec::new();
    for check in report.checks.iter().chain(report.ladders.iter().flat_map(|ladder| &ladder.runs)) {
        for row in &check.rows {
            runs.extend(row.trace.as_ref().map(|trace| Run { trace, origin: Origin::Check(check, row) }));
        }
    }
    let failed = report.tests.iter().filter(|test| matches!(test.outcome, TestOutcome::Failed { .. }));
    runs.extend(failed.map(|test| Run { trace: &test.trace, origin: Origin::Test(test) }));
    runs.into_iter().min_by_key(|run| {
        let is_no_violation = matches!(run.origin, Origin::Check(_, row) if row.verdict != Verdict::Violated);
        (run.origin.urgency(), prefers_violations && is_no_violation)
    })
}

/// A page shows the worlds of a check. So it has the run of a test in the first check that allows its steps.
fn page_of_test(session: &Arc<Session>, report: &Report, test: &TestReport) -> Option<String> {
    let mut checks = report.checks.iter().filter(|it| it.system == test.system && it.network == test.network);
    checks.find_map(|check| {
        let row = Row { trace: Some(test.trace.clone()), ..check.rows.first()?.clone() };
        verdi_page::saved_run(session, check, &row, None).ok()
    })
}
