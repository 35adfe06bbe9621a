//! `verdic trace check`.

use super::check::files::{Format, TraceFiles, check_names, write_trace};
use crate::console::Console;
use crate::options::{EXIT_CODES, SystemArgs};
use crate::reporter::ConsoleReporter;
use crate::watchdog::Watchdog;
use anyhow::ensure;
use clap::{Subcommand, value_parser};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use verdi_driver::Session;
use verdi_driver::fs::Disk;
use verdi_driver::numbers::parse_size;
use verdi_driver::options::seconds;
use verdi_driver::render::junit;
use verdi_driver::report::{Exit, Report};
use verdi_driver::session::Overrides;
use verdi_driver::walk::Variant;
use verdi_logs::conformance::foreign::{self, LoggedProgram, Selection, has_log_program, split_argument};
use verdi_logs::conformance::{ConformanceOptions, check_logs, deployed_text, is_emitted_log};

#[derive(Debug, Subcommand)]
pub(crate) enum TraceCommand {
    /// Check the logs of a real system against its model
    ///
    /// Reports whether the model allows the logged events, and whether every invariant held. The logs are
    /// those of an emitted program, or of any program if FILE has a `program` whose nodes are logs.
    Check(TraceCheckArgs),
}

#[derive(Debug, clap::Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct TraceCheckArgs {
    #[command(flatten)]
    system: SystemArgs,
    /// The logs; an emitted program has one for each node
    ///
    /// Rotated files next to such a log, such as `LOG.1`, are found automatically. With a `program`, name
    /// them too; `-` is standard input, and `NODE=LOG` says which node has written a log.
    #[arg(required = true, value_name = "LOG")]
    logs: Vec<PathBuf>,
    /// Network that defines which faults are allowed [default: crash; with a `program`, that of its check]
    #[arg(long, value_name = "NETWORK")]
    under: Option<String>,
    /// Evaluate invariants only after every Nth event
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..))]
    every: Option<u64>,
    /// Maximum number of seconds
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    time: Option<Duration>,
    /// Maximum memory [default: 70 % of what is available]
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    memory: Option<u64>,
    // It is the last field, because its heading covers the options after it.
    #[command(flatten)]
    foreign: ForeignArgs,
}

/// The options that need a `program`.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "With a `program`")]
struct ForeignArgs {
    /// Use the program whose title contains this text
    #[arg(long, value_name = "TEXT")]
    program: Option<String>,
    /// Print a draft rule for each shape of line that no rule maps
    #[arg(long, conflicts_with_all = ["out", "junit"])]
    record: bool,
    /// Write the run that explains the logs to a file, as far as there is one
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Write the results as JUnit XML
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
}

impl TraceCheckArgs {
    fn options(&self) -> ConformanceOptions {
        let under = self.under.clone().unwrap_or(ConformanceOptions::default().under);
        ConformanceOptions { under, every: self.every, time: self.time, memory: self.memory }
    }
}

pub(crate) fn run(args: &TraceCheckArgs, console: &Console) -> anyhow::Result<Exit> {
    let options = args.options();
    let overrides = Overrides {
        under: Some(options.under.clone()),
        ..Overrides::deployed(args.system.system.as_deref())
    };
    let watchdog = Watchdog { time: args.time, memory: args.memory, is_json: false, console };
    let file = &args.system.file;
    let session = watchdog.guard(|| Session::load_for(&Disk, std::slice::from_ref(file), &overrides));

    let is_foreign = args.foreign.program.is_some() || !args.logs.iter().all(|log| is_emitted_log(log));
    if !session.has_errors() && has_log_program(&session) && is_foreign {
        let ForeignArgs { program, .. } = &args.foreign;
        let wanted = Selection {
            program: program.as_deref(),
            system: args.system.system.as_deref(),
            under: args.under.as_deref(),
        };
        let session = watchdog.guard(|| foreign::load(&Disk, file, &session, wanted))?;
        return check_foreign(args, console, &Arc::new(session));
    }

    console.diagnostics(&session.files, &session.diagnostics);
    if session.has_errors() {
        return Ok(Exit::BadInput);
    }
    let check = session.main_check()?;
    let ForeignArgs { program, record, out, junit } = &args.foreign;
    ensure!(
        program.is_none() && !record && out.is_none() && junit.is_none(),
        "`--program`, `--record`, `--out` and `--junit` need a `program` with `node … is log {{}}`"
    );
    match check_logs(&session, check, &args.logs, &options, &mut ConsoleReporter::new(console, true)) {
        Ok(result) => {
            console.out(&deployed_text(&result, &console.style));
            Ok(result.exit())
        }
        Err(error) => console.reject(&session.files, error),
    }
}

/// Checks logs with the rules of a `program`.
fn check_foreign(args: &TraceCheckArgs, console: &Console, session: &Arc<Session>) -> anyhow::Result<Exit> {
    console.diagnostics(&session.files, &session.diagnostics);
    if session.has_errors() {
        return Ok(Exit::BadInput);
    }

    let ForeignArgs { program, record, out, junit: junit_path } = &args.foreign;
    let files = TraceFiles { out: out.as_ref(), format: None, chart: None };
    let logs = args.logs.iter().map(|argument| split_argument(argument).1.to_owned());
    let inputs = Vec::from_iter(logs.chain([args.system.file.clone()]));
    check_names(files, &Vec::from_iter(junit_path), false, &inputs, None, console)?;

    let program = LoggedProgram::of(session, program.as_deref())?;
    if *record {
        return match program.record(&args.logs) {
            Ok(drafts) => {
                console.out(&drafts);
                Ok(Exit::AsExpected)
            }
            Err(error) => console.reject(&session.files, error),
        };
    }

    let reporter = &mut ConsoleReporter::new(console, true);
    let result = match program.check(&args.logs, &args.options(), out.is_some(), reporter) {
        Ok(result) => result,
        Err(error) => return console.reject(&session.files, error),
    };
    console.out(&deployed_text(&result, &console.style));

    let report = Report {
        checks: Vec::from_iter(result.foreign.iter().map(|it| it.check.clone())),
        ..Report::default()
    };
    if let Some(path) = junit_path {
        console.write_report(path, &junit(&session.files, &session.diagnostics, &report))?;
    }

    // The steps of a log need not be among those of the check, which a page usually lists.
    let run = result.foreign.as_ref().and_then(|summary| summary.run.clone());
    match (out.as_ref().filter(|path| Format::of(path) == Format::Html), run) {
        (Some(path), Some(run)) => {
            let steps = run.len();
            let model = match program.walkable(Arc::clone(session), run) {
                Ok(model) => model,
                Err(error) => return console.reject(&session.files, error),
            };
            let variant = Variant { under: args.under.clone(), ..program.position().into() };
            console.write_report(path, &verdi_page::saved_log(session, &model, &variant, steps)?)?;
        }
        _ => write_trace(files, console, session, &report, &|_, _| None)?,
    }
    Ok(result.exit())
}
