//! `verdic run`.

use super::check::files::{Format, TraceFiles, check_names, write_single_run};
use super::check::with_json_error;
use crate::console::Console;
use crate::options::{OUTPUT, SystemArgs, TraceArgs};
use crate::reporter::ConsoleReporter;
use crate::watchdog::Watchdog;
use anyhow::Context;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use verdi_diagnostics::Diagnostic;
use verdi_driver::commands::test_all;
use verdi_driver::fs::{Disk, FileSystem};
use verdi_driver::numbers::parse_size;
use verdi_driver::options::{BoundFlag, CheckOptions, Layer, flag_text, flag_value, quote, seconds};
use verdi_driver::render::{json_text, report_json, run_text, summary_line};
use verdi_driver::report::{CheckReport, Exit, Verdict};
use verdi_driver::run::{run_random, run_script};
use verdi_driver::session::{Overrides, Purpose};
use verdi_driver::{CommandResult, Error, Session};

#[derive(Debug, clap::Args)]
pub(crate) struct RunArgs {
    #[command(flatten)]
    system: SystemArgs,
    /// Use the system, network and bounds of a check
    ///
    /// Selects the check whose name contains TEXT. The run also uses that check's domains. Add `--system` to
    /// run another system with the same settings.
    #[arg(long, value_name = "TEXT")]
    check: Option<String>,
    /// Network [default: the check's network, or async]
    #[arg(long, value_name = "NETWORK")]
    under: Option<String>,
    /// Bound a rule, as in `drop=1` or `input=2/node`
    #[arg(long = "bound", value_name = "RULE=N[/node]")]
    bounds: Vec<BoundFlag>,
    /// Bound the depth, as `bound depth` does in a check
    #[arg(long, value_name = "N")]
    depth: Option<u64>,
    /// Seed of the scheduler
    #[arg(long, value_name = "N", default_value_t = 0)]
    seed: u64,
    /// Maximum number of steps
    #[arg(long, value_name = "N", default_value_t = 50)]
    steps: u64,
    /// Maximum memory of a random run [default: 70 % of what is available]
    #[arg(long, value_name = "SIZE", value_parser = parse_size, conflicts_with_all = ["script", "tests"])]
    memory: Option<u64>,
    /// Maximum number of seconds for a random run
    #[arg(long, value_name = "SECONDS", value_parser = seconds, conflicts_with_all = ["script", "tests"])]
    time: Option<Duration>,
    /// Take the steps from a file, one per line
    ///
    /// Write the steps as in the body of a `test`.
    #[arg(long, value_name = "FILE")]
    script: Option<PathBuf>,
    /// Run the tests of the file, and nothing else
    #[arg(long, conflicts_with_all = ["system", "script", "check"])]
    tests: bool,
    #[command(flatten)]
    trace: TraceArgs,
    /// Write the run to a file
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    out: Option<PathBuf>,
    /// Format of `--out` [default: inferred from the file name]
    #[arg(long, value_enum, requires = "out", value_name = "FORMAT", help_heading = OUTPUT, hide_short_help = true)]
    format: Option<Format>,
    /// Print one JSON object instead of text
    #[arg(long, help_heading = OUTPUT)]
    json: bool,
}

impl RunArgs {
    fn options(&self) -> CheckOptions {
        CheckOptions {
            check: self.check.clone(),
            system: self.system.system.clone(),
            under: self.under.clone(),
            bounds: self.bounds.clone(),
            depth: self.depth,
            seed: self.seed,
            steps: self.steps,
            memory: self.memory,
            time: self.time,
            layer: self.trace.layer,
            ..CheckOptions::default()
        }
    }

    fn overrides(&self) -> Overrides {
        if self.tests {
            return Overrides::default();
        }
        let purpose = if self.script.is_some() { Purpose::Script } else { Purpose::RandomRun };
        Overrides { purpose, ..Overrides::of(&self.options()) }
    }

    fn trace_files(&self) -> TraceFiles<'_> {
        TraceFiles { out: self.out.as_ref(), format: self.format, chart: self.trace.chart.as_ref() }
    }
}

pub(crate) fn run(args: &RunArgs, console: &Console) -> anyhow::Result<Exit> {
    let (session, result) = with_json_error(args.json, console, load_and_run(args, console))?;
    let CommandResult { report, diagnostics } = result;
    let all_diagnostics = [session.diagnostics.as_slice(), &diagnostics].concat();
    let exit = if all_diagnostics.iter().any(Diagnostic::is_error) { Exit::BadInput } else { report.exit() };

    console.diagnostics(&session.files, &diagnostics);
    if args.json {
        console
            .out(&format!("{}\n", json_text(&report_json(&session.files, &all_diagnostics, &report, exit))));
    } else if let Some(run) = report.checks.first() {
        console.out(&run_text(run, &console.style));
    } else if !report.tests.is_empty() {
        console.out(&format!("{}\n", summary_line(&report, &console.style)));
    } else if exit == Exit::AsExpected {
        console.err("note: there are no tests\n");
    }

    write_single_run(args.trace_files(), console, &Arc::new(session), &report)?;
    Ok(exit)
}

fn load_and_run(args: &RunArgs, console: &Console) -> anyhow::Result<(Session, CommandResult)> {
    let files = [args.system.file.clone()];
    let inputs: Vec<PathBuf> = files.iter().chain(&args.script).cloned().collect();
    check_names(args.trace_files(), &[], args.json, &inputs, None, console)?;

    let watchdog = Watchdog { time: args.time, memory: args.memory, is_json: args.json, console };
    let mut session = watchdog.guard(|| Session::load_for(&Disk, &files, &args.overrides()));
    console.diagnostics(&session.files, &session.diagnostics);
    let mut result = CommandResult::default();
    if session.has_errors() {
        return Ok((session, result));
    }

    let mut reporter = ConsoleReporter::new(console, !args.json);
    if args.tests {
        result = test_all(&session, args.trace.layer, &mut reporter);
    } else {
        match run_once(args, &mut session, &mut reporter) {
            Ok(run) => result.report.checks.push(run),
            Err(error) => result.diagnostics = error.into_diagnostics()?,
        }
    }
    Ok((session, result))
}

fn run_once(
    args: &RunArgs,
    session: &mut Session,
    reporter: &mut ConsoleReporter<'_>,
) -> Result<CheckReport, Error> {
    let check = session.main_check()?.clone();
    let report = match &args.script {
        None => run_random(session, &check, &args.options(), reporter)?,
        Some(path) => {
            let name = path.display().to_string();
            let script = Disk.read(path).with_context(|| format!("cannot read `{name}`"))?;
            run_script(session, &check, &args.options(), &name, script)?
        }
    };

    let is_cut_short =
        report.rows.iter().any(|row| row.verdict == Verdict::Inconclusive) && report.work.runs > 0;
    let steps = if is_cut_short { report.work.transitions as u64 } else { args.steps };
    Ok(CheckReport { again: command(args, steps), ..report })
}

/// The command that repeats the run, for at most some steps.
fn command(args: &RunArgs, steps: u64) -> String {
    let mut words = vec!["verdic run".to_owned(), quote(&args.system.file.display().to_string())];
    let mut flag = |name: &str, value: Option<String>| {
        words.extend(value.map(|value| flag_text(name, &quote(&value))));
    };
    flag("system", args.system.system.clone());
    flag("check", args.check.clone());
    flag("under", args.under.clone());
    for bound in &args.bounds {
        flag("bound", Some(bound.to_string()));
    }
    flag("depth", args.depth.map(|depth| depth.to_string()));
    match &args.script {
        Some(path) => flag("script", Some(path.display().to_string())),
        None => {
            flag("steps", Some(steps.to_string()));
            flag("seed", Some(args.seed.to_string()));
        }
    }
    let layer = args.trace.layer;
    flag("layer", (layer != Layer::All).then(|| flag_value(&layer)));
    words.join(" ")
}
