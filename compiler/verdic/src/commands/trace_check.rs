//! `verdic trace check`.

use crate::console::Console;
use crate::options::{EXIT_CODES, SystemArgs};
use crate::reporter::ConsoleReporter;
use crate::watchdog::Watchdog;
use clap::{Subcommand, value_parser};
use std::path::PathBuf;
use std::time::Duration;
use verdi_driver::Session;
use verdi_driver::fs::Disk;
use verdi_driver::numbers::parse_size;
use verdi_driver::options::seconds;
use verdi_driver::report::Exit;
use verdi_driver::session::Overrides;
use verdi_logs::conformance::{ConformanceOptions, check_logs, deployed_text};

#[derive(Debug, Subcommand)]
pub(crate) enum TraceCommand {
    /// Check the logs of a deployed system against its model
    ///
    /// Reports whether the model allows the logged events, and whether every invariant held.
    Check(TraceCheckArgs),
}

#[derive(Debug, clap::Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct TraceCheckArgs {
    #[command(flatten)]
    system: SystemArgs,
    /// Event logs, one for each node
    ///
    /// Rotated files next to a log, such as `LOG.1`, are found automatically.
    #[arg(required = true, value_name = "LOG")]
    logs: Vec<PathBuf>,
    /// Network that defines which faults are allowed
    #[arg(long, value_name = "NETWORK", default_value = "crash")]
    under: String,
    /// Evaluate invariants after every Nth event
    ///
    /// By default, invariants are evaluated after each of the first hundred events, and then less and less
    /// often.
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..))]
    every: Option<u64>,
    /// Maximum number of seconds
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    time: Option<Duration>,
    /// Maximum memory [default: 70 % of what is available]
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    memory: Option<u64>,
}

pub(crate) fn run(args: &TraceCheckArgs, console: &Console) -> anyhow::Result<Exit> {
    let overrides =
        Overrides { under: Some(args.under.clone()), ..Overrides::deployed(args.system.system.as_deref()) };
    let watchdog = Watchdog { time: args.time, memory: args.memory, is_json: false, console };
    let session =
        watchdog.guard(|| Session::load_for(&Disk, std::slice::from_ref(&args.system.file), &overrides));
    console.diagnostics(&session.files, &session.diagnostics);
    if session.has_errors() {
        return Ok(Exit::BadInput);
    }
    let check = session.main_check()?;
    let wanted = ConformanceOptions {
        under: args.under.clone(),
        every: args.every,
        time: args.time,
        memory: args.memory,
    };
    match check_logs(&session, check, &args.logs, &wanted, &mut ConsoleReporter::new(console, true)) {
        Ok(result) => {
            console.out(&deployed_text(&result, &console.style));
            Ok(result.exit())
        }
        Err(error) => console.reject(&session.files, error),
    }
}
