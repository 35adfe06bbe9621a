//! `verdic drive`.

use super::check::files::{Format, TraceFiles, check_names, write_trace};
use crate::console::Console;
use crate::files::programs;
use crate::options::{EXIT_CODES, OUTPUT};
use crate::reporter::{ConsoleReporter, catch_termination, is_interrupted};
use std::path::PathBuf;
use std::sync::Arc;
use verdi_diagnostics::Diagnostic;
use verdi_driver::Session;
use verdi_driver::fs::Disk;
use verdi_driver::render::{json_text, junit, report_json};
use verdi_driver::report::{CheckReport, Exit, Report, Row};
use verdi_wire::{DriveOptions, Driven, Recorded, drive, load, record, subjects};

#[derive(Debug, clap::Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct DriveArgs {
    /// Files or folders that declare the checks and the `program`
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    options: DriveOptions,
    #[command(flatten, next_help_heading = OUTPUT)]
    reports: ReportArgs,
    /// Show no progress
    #[arg(long, help_heading = OUTPUT, hide_short_help = true)]
    no_progress: bool,
}

#[derive(Debug, clap::Args)]
#[group(multiple = true, conflicts_with = "record")]
struct ReportArgs {
    /// Write the run behind a `differs` or `confirmed` verdict to a file
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Format of `--out` [default: inferred from the file name]
    #[arg(long, value_enum, requires = "out", value_name = "FORMAT", hide_short_help = true)]
    format: Option<Format>,
    /// Draw the run behind a `differs` or `confirmed` verdict as a sequence chart
    #[arg(long, value_name = "FILE.svg", hide_short_help = true)]
    chart: Option<PathBuf>,
    /// Print one JSON object instead of text
    #[arg(long)]
    json: bool,
    /// Write the results as JUnit XML
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    junit: Option<PathBuf>,
}

impl ReportArgs {
    fn trace_files(&self) -> TraceFiles<'_> {
        TraceFiles { out: self.out.as_ref(), format: self.format, chart: self.chart.as_ref() }
    }
}

pub(crate) fn run(args: &DriveArgs, console: &Console) -> anyhow::Result<Exit> {
    catch_termination();
    super::check::with_json_error(args.reports.json, console, drive_all(args, console))
}

fn drive_all(args: &DriveArgs, console: &Console) -> anyhow::Result<Exit> {
    if cfg!(windows) {
        anyhow::bail!("`verdic drive` needs Linux or macOS: on Windows, run it in WSL");
    }

    let reports = &args.reports;
    let files = programs(&args.files)?;
    check_names(reports.trace_files(), &Vec::from_iter(&reports.junit), reports.json, &files, None, console)?;
    let session = Arc::new(load(&Disk, &files, &args.options)?);
    if session.has_errors() {
        if !reports.json {
            console.diagnostics(&session.files, &session.diagnostics);
        }
        return finish(reports, console, &session, session.diagnostics.clone(), &[]);
    }
    console.diagnostics(&session.files, &session.diagnostics);
    let subjects = subjects(&session, &args.options)?;
    let mut reporter = ConsoleReporter::new(console, false).quiet(args.no_progress);
    if args.options.record {
        return match record(subjects[0], &args.options, &mut reporter) {
            Ok(Recorded { text, restore_error }) => {
                console.out(&text);
                restore_error.map_or(Ok(Exit::AsExpected), Err)
            }
            Err(error) => console.reject(&session.files, error),
        };
    }
    let mut diagnostics = session.diagnostics.clone();
    let mut results: Vec<Driven> = Vec::new();
    for subject in subjects {
        match drive(subject, &args.options, &mut reporter) {
            Ok(driven) => {
                if !reports.json {
                    let gap = if results.is_empty() { "" } else { "\n" };
                    console.out(&format!("{gap}{}", driven.text(console.out_is_terminal, &console.style)));
                }
                results.push(driven);
            }
            Err(error) => {
                let errors = error.into_diagnostics()?;
                if !reports.json {
                    console.diagnostics(&session.files, &errors);
                }
                diagnostics.extend(errors);
            }
        }
        if is_interrupted() || restore_error(&results).is_some() {
            break;
        }
    }
    finish(reports, console, &session, diagnostics, &results)
}

/// A database that is not restored ends the command, so only the last result can have this error.
fn restore_error(results: &[Driven]) -> Option<&anyhow::Error> {
    results.last()?.restore_error.as_ref()
}

/// Prints and writes the reports, and decides on the exit code.
fn finish(
    args: &ReportArgs,
    console: &Console,
    session: &Arc<Session>,
    diagnostics: Vec<Diagnostic>,
    results: &[Driven],
) -> anyhow::Result<Exit> {
    let report =
        Report { checks: results.iter().map(|driven| driven.report.clone()).collect(), ..Report::default() };
    let has_errors = diagnostics.iter().any(Diagnostic::is_error);
    let restore_error = restore_error(results);
    let exit = if has_errors || restore_error.is_some() { Exit::BadInput } else { report.exit() };
    if let Some(error) = restore_error {
        console.error(error);
    }

    if args.json {
        let mut object = report_json(&session.files, &diagnostics, &report, exit);
        let mut entries = object["checks"].as_array_mut().into_iter().flatten();
        results.iter().for_each(|driven| driven.extend_json(entries.by_ref()));
        if let Some(error) = restore_error {
            object["error"] = format!("{error:#}").into();
        }
        console.out(&format!("{}\n", json_text(&object)));
    }
    let wire = |check: &CheckReport, row: &Row| {
        results.iter().find(|it| it.report.again == check.again)?.wire_json(row)
    };
    let mut written = write_trace(args.trace_files(), console, session, &report, &wire);
    // JUnit would show only the verdicts, which may all be passes.
    if let Some(path) = args.junit.as_ref().filter(|_| restore_error.is_none()) {
        written = written.and(console.write_report(path, &junit(&session.files, &diagnostics, &report)));
    }
    written.map(|()| exit)
}
