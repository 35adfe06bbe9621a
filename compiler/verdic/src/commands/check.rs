//! `verdic check`.

pub(super) mod files;
mod forms;
mod history;

use crate::console::Console;
use crate::files::{programs, read_trace};
use crate::options::{EXIT_CODES, OUTPUT, TraceArgs};
use crate::reporter::ConsoleReporter;
use crate::watchdog::Watchdog;
use files::{Format, TraceFiles};
use forms::Form;
use history::HistoryFlags;
use std::path::PathBuf;
use std::sync::Arc;
use verdi_diagnostics::render::sarif;
use verdi_diagnostics::{Diagnostic, Severity};
use verdi_driver::commands::{check_all, ladder_all, nothing_to_check, problems, replay_trace};
use verdi_driver::fs::Disk;
use verdi_driver::options::{CheckOptions, headings};
use verdi_driver::render::{coverage_text, findings, junit, ladder_text, lcov, report_json, summary_line};
use verdi_driver::replay::TraceFile;
use verdi_driver::report::{Exit, Report};
use verdi_driver::session::Overrides;
use verdi_driver::{CommandResult, Session, generic};

#[derive(Debug, clap::Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct CheckArgs {
    /// Files or folders to check
    #[arg(required_unless_present_any = ["history", "generic"], value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    options: CheckOptions,
    #[command(flatten, next_help_heading = headings::SUBJECT)]
    subject: SubjectArgs,
    #[command(flatten)]
    histories: HistoryFlags,
    #[command(flatten)]
    trace: TraceArgs,
    #[command(flatten, next_help_heading = OUTPUT)]
    reports: ReportArgs,
}

/// What is checked, besides the checks as they are written.
#[derive(Debug, clap::Args)]
struct SubjectArgs {
    /// Check each property under ever harsher networks
    ///
    /// Shows which faults each property tolerates, in one table for the networks sync, async, flaky, busy and
    /// crash.
    #[arg(
        long,
        conflicts_with_all = ["under", "replay", "print", "simulate", "swarm", "hosts", "disk", "checkpoint", "resume"]
    )]
    ladder: bool,
    /// With `--ladder`, how many times to allow each fault that the check lacks or excludes
    #[arg(long, value_name = "N", default_value_t = 1, requires = "ladder", hide_short_help = true)]
    faults: u64,
    /// Check that a transformer refines the most general system
    ///
    /// Name a transformer from the standard library, such as `seq_num`, or one that FILE declares.
    #[arg(
        long,
        value_name = "TRANSFORMER",
        conflicts_with_all = ["ladder", "system", "history"],
        hide_short_help = true
    )]
    generic: Option<String>,
    /// Only report errors and warnings, and check nothing
    #[arg(
        long,
        conflicts_with_all = [
            "ladder", "replay", "history", "print", "coverage", "out", "chart", "junit", "simulate", "swarm", "hosts",
            "disk", "checkpoint", "resume", "reduce"
        ],
        hide_short_help = true
    )]
    only_types: bool,
    /// Replay a trace that `--out FILE.json` or `--json` wrote
    #[arg(
        long,
        value_name = "TRACE",
        conflicts_with_all = ["reduce", "collapse", "hosts", "disk", "checkpoint", "resume"],
        hide_short_help = true
    )]
    replay: Option<PathBuf>,
}

/// What is printed and written.
#[derive(Debug, clap::Args)]
struct ReportArgs {
    /// Write the counterexample to a file
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Format of `--out` [default: inferred from the file name]
    #[arg(long, value_enum, requires = "out", value_name = "FORMAT", hide_short_help = true)]
    format: Option<Format>,
    /// Show in the source what ran and what never did
    ///
    /// `--coverage=FILE.info` writes the result to that file in lcov format instead.
    #[arg(
        long,
        value_name = "FILE.info",
        num_args = 0..=1,
        require_equals = true,
        conflicts_with_all = ["ladder", "replay", "print", "zones"]
    )]
    coverage: Option<Option<PathBuf>>,
    /// Print one JSON object instead of text
    #[arg(long)]
    json: bool,
    /// Fail with exit code 1 if there is a warning
    #[arg(long, hide_short_help = true)]
    deny_warnings: bool,
    /// Show no progress or advice while a search runs
    #[arg(long, hide_short_help = true)]
    no_progress: bool,
    /// Write the results as JUnit XML
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    junit: Option<PathBuf>,
    /// Write diagnostics and violations as SARIF
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    sarif: Option<PathBuf>,
    /// Print an intermediate form of the program, and check nothing
    #[arg(
        long,
        value_enum,
        value_name = "FORM",
        conflicts_with_all = ["reduce", "collapse", "hosts", "disk", "checkpoint", "resume"],
        hide_short_help = true
    )]
    print: Option<Form>,
}

impl CheckArgs {
    fn trace_files(&self) -> TraceFiles<'_> {
        TraceFiles {
            out: self.reports.out.as_ref(),
            format: self.reports.format,
            chart: self.trace.chart.as_ref(),
        }
    }
}

pub(crate) fn run(args: &CheckArgs, console: &Console) -> anyhow::Result<Exit> {
    with_json_error(args.reports.json, console, check(args, console))
}

/// Prints the error of a command as JSON too, so that a program that reads the output finds an object in any
/// case.
pub(super) fn with_json_error<T>(
    is_json: bool,
    console: &Console,
    result: anyhow::Result<T>,
) -> anyhow::Result<T> {
    if let (true, Err(error)) = (is_json, &result) {
        print_json_error(console, error, Exit::BadInput);
    }
    result
}

/// Prints the object of a command that has no results.
pub(crate) fn print_json_error(console: &Console, error: &anyhow::Error, exit: Exit) {
    let object = serde_json::json!({
        "version": 1,
        "checks": [],
        "tests": [],
        "diagnostics": [],
        "exit_code": exit.code(),
        "error": format!("{error:#}"),
    });
    console.out(&format!("{object}\n"));
}

/// Loads the files with the system and network of the flags, or else of the trace that is replayed.
fn load(args: &CheckArgs, files: &[PathBuf], trace: Option<&str>) -> anyhow::Result<Session> {
    let overrides = match trace {
        Some(text) => TraceFile::parse(text)?.overrides(&args.options),
        None => Overrides::of(&args.options),
    };
    match &args.subject.generic {
        Some(transformer) if overrides.under.is_some() => {
            Ok(generic::load(files, transformer)?.reload(&overrides))
        }
        Some(transformer) => generic::load(files, transformer),
        None => Ok(Session::load_for(&Disk, files, &overrides)),
    }
}

fn check(args: &CheckArgs, console: &Console) -> anyhow::Result<Exit> {
    if let Some(histories) = args.as_history() {
        return super::history::check(&histories, &args.files, console);
    }
    let files = programs(&args.files)?;
    let ReportArgs { coverage, junit, sarif, json, .. } = &args.reports;
    let reports: Vec<&PathBuf> = [junit, sarif].into_iter().chain(coverage).flatten().collect();
    files::check_names(args.trace_files(), &reports, *json, &files, args.subject.replay.as_ref(), console)?;

    let trace = args.subject.replay.as_deref().map(read_trace).transpose()?;
    let watchdog = Watchdog { time: args.options.time, memory: args.options.memory, is_json: *json, console };
    let session = Arc::new(watchdog.guard(|| load(args, &files, trace.as_deref()))?);

    if let Some(form) = args.reports.print {
        return forms::print(&session, form, &args.options, console);
    }
    if args.subject.only_types {
        return only_types(args, console, &session);
    }
    if session.has_errors() {
        return finish(args, console, &session, session.diagnostics.clone(), Report::default());
    }
    if let Some(error) = nothing_to_check(&session, args.options.tests && !args.subject.ladder) {
        let diagnostics = session.diagnostics.iter().cloned().chain([error]).collect();
        return finish(args, console, &session, diagnostics, Report::default());
    }
    console.diagnostics(&session.files, &session.diagnostics);
    let mut reporter = ConsoleReporter::new(console, !args.reports.json)
        .quiet(args.reports.no_progress)
        .with_time_limit(args.options.time.is_some());
    let options = CheckOptions {
        generic: args.subject.generic.clone().map(|name| (name, files)),
        coverage: args.reports.coverage.is_some(),
        layer: args.trace.layer,
        ..args.options.clone()
    };

    let has_failed = Arc::clone(&reporter.has_failed);
    let mut search = || {
        if args.subject.ladder {
            ladder_all(&session, &options, args.subject.faults, &mut reporter)
        } else if let Some(trace) = &trace {
            replay_trace(&session, trace, &options, &mut reporter)
        } else {
            check_all(&session, &options, &mut reporter)
        }
    };
    // A search with files or other hosts needs any time to stop, and must not lose its data.
    let may_be_ended = options.checkpoint.is_none()
        && options.resume.is_none()
        && options.disk.is_none()
        && options.hosts.is_none();
    let CommandResult { report, diagnostics } =
        if may_be_ended { watchdog.guard_searches(&has_failed, search)? } else { search()? };

    if !diagnostics.is_empty() {
        let mut all = session.diagnostics.clone();
        all.extend(diagnostics);
        verdi_diagnostics::sort(&mut all);
        return finish(args, console, &session, all, report);
    }
    for ladder in report.ladders.iter().filter(|_| !args.reports.json) {
        console.out(&format!("{}\n", ladder_text(ladder, &console.style)));
    }
    let mut all = session.diagnostics.clone();
    all.append(&mut reporter.warnings);
    finish(args, console, &session, all, report)
}

fn only_types(args: &CheckArgs, console: &Console, session: &Arc<Session>) -> anyhow::Result<Exit> {
    let found = problems(session);
    if !found.iter().any(Diagnostic::is_error) {
        console.diagnostics(&session.files, &found);
        if !args.reports.json {
            console.out("no errors\n");
        }
    }
    finish(args, console, session, found, Report::default())
}

/// Prints and writes the reports, and decides on the exit code. Errors are bad input, whatever else was
/// found.
fn finish(
    args: &CheckArgs,
    console: &Console,
    session: &Arc<Session>,
    diagnostics: Vec<Diagnostic>,
    report: Report,
) -> anyhow::Result<Exit> {
    // `files::write_trace` writes `out`. `print` checks nothing, and so has no report.
    let ReportArgs {
        out: _,
        format: _,
        coverage,
        json,
        junit: junit_file,
        sarif: sarif_file,
        print: _,
        no_progress: _,
        deny_warnings,
    } = &args.reports;
    let has_errors = diagnostics.iter().any(Diagnostic::is_error);
    let is_denied =
        *deny_warnings && !has_errors && diagnostics.iter().any(|it| it.severity == Severity::Warning);
    let exit = match report.exit() {
        _ if has_errors => Exit::BadInput,
        _ if is_denied => Exit::Failed,
        exit => exit,
    };
    if has_errors && !json {
        console.diagnostics(&session.files, &diagnostics);
    }
    if *json {
        let object = report_json(&session.files, &diagnostics, &report, exit);
        console.out(&format!("{}\n", verdi_driver::render::json_text(&object)));
    } else if !report.checks.is_empty() || !report.tests.is_empty() {
        if let (Some(found), Some(None)) = (&report.coverage, coverage) {
            console.out(&format!("{}\n", coverage_text(&session.files, found, &console.style)));
        }
        console.out(&format!("{}\n", summary_line(&report, &console.style)));
    }
    if is_denied {
        console.err("error: `--deny-warnings` makes the warnings above fail this run\n");
    }

    // Each file is written even if another cannot be.
    let mut written = files::write_trace(args.trace_files(), console, session, &report, &|_, _| None);
    if let (Some(found), Some(Some(path))) = (&report.coverage, coverage) {
        written = written.and(console.write_report(path, &lcov(&session.files, found)));
    }
    if let Some(path) = junit_file {
        written = written.and(console.write_report(path, &junit(&session.files, &diagnostics, &report)));
    }
    if let Some(path) = sarif_file {
        let root = std::env::current_dir().unwrap_or_default();
        let log = sarif(&session.files, &diagnostics, &findings(&report), env!("CARGO_PKG_VERSION"), &root);
        written = written.and(console.write_report(path, &format!("{log:#}\n")));
    }
    written.map(|()| exit)
}
