//! `verdic history`, which `verdic check --history` also runs.

use super::check::with_json_error;
use crate::console::Console;
use crate::options::{EXIT_CODES, OUTPUT};
use crate::reporter::ConsoleReporter;
use std::path::PathBuf;
use std::time::Duration;
use verdi_driver::fs::Disk;
use verdi_driver::numbers::parse_size;
use verdi_driver::options::{headings, seconds};
use verdi_driver::report::Exit;
use verdi_logs::histories::{
    Fail, HistoryFormat, HistoryOptions, check_histories, histories_exit, histories_json, histories_summary,
    history_text, load_machine,
};

#[derive(Debug, clap::Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct HistoryArgs {
    /// Logs of client requests and responses; `-` is standard input
    #[arg(required = true, value_name = "LOG")]
    pub(super) logs: Vec<PathBuf>,
    /// State machine to check the histories against
    ///
    /// Use `Register`, `KV`, `Queue` or `Lock` from the standard library. For your own state machine, write
    /// `M.verdi` or `M.verdi:NAME(args)`.
    #[arg(long = "as", value_name = "MACHINE")]
    pub(super) machine: String,
    /// Format of the histories [default: detected from the text]
    #[arg(long, value_enum, value_name = "FORMAT")]
    pub(super) history_format: Option<HistoryFormat>,
    /// Meaning of a `fail` without a reason
    ///
    /// The default is `nothing`. For a `cas` in logs like Porcupine's, the default is `answer`.
    #[arg(long, value_enum, value_name = "MEANING", hide_short_help = true)]
    pub(super) history_fail: Option<Fail>,
    /// Maximum memory [default: 70 % of what is available]
    ///
    /// SIZE is written as `512M`, `4G` or a number of bytes.
    #[arg(long, value_name = "SIZE", value_parser = parse_size, help_heading = headings::LIMITS)]
    pub(super) memory: Option<u64>,
    /// Maximum number of seconds for each history
    #[arg(long, value_name = "SECONDS", value_parser = seconds, help_heading = headings::LIMITS)]
    pub(super) time: Option<Duration>,
    /// Print one JSON object instead of text
    #[arg(long, help_heading = OUTPUT)]
    pub(super) json: bool,
}

pub(crate) fn run(args: &HistoryArgs, console: &Console) -> anyhow::Result<Exit> {
    with_json_error(args.json, console, check(args, &[], console))
}

/// Checks the histories. A machine that names no file is one of the first of `programs`, or else of the
/// library.
pub(super) fn check(args: &HistoryArgs, programs: &[PathBuf], console: &Console) -> anyhow::Result<Exit> {
    let options = HistoryOptions {
        files: args.logs.clone(),
        format: args.history_format,
        fail: args.history_fail,
        memory: args.memory,
        time: args.time,
    };
    let (mut session, machine) = load_machine(&Disk, programs, &args.machine);
    let (results, diagnostics) = match machine {
        Ok(machine) => {
            check_histories(&mut session, machine, &options, &ConsoleReporter::new(console, false))?
        }
        Err(diagnostics) => (Vec::new(), diagnostics),
    };
    let exit = histories_exit(&results, diagnostics.iter().any(verdi_diagnostics::Diagnostic::is_error));
    if args.json {
        console.out(&format!("{}\n", histories_json(&session.files, &diagnostics, &results, exit)));
        return Ok(exit);
    }
    for result in &results {
        console.out(&history_text(result, &console.style));
    }
    console.diagnostics(&session.files, &diagnostics);
    if !results.is_empty() {
        console.out(&format!("{}\n", histories_summary(&results)));
    }
    Ok(exit)
}
