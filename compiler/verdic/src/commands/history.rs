//! `--history`: recorded histories of clients, instead of worlds.

use super::{CheckArgs, ReportArgs};
use crate::console::Console;
use crate::reporter::ConsoleReporter;
use std::path::PathBuf;
use verdi_diagnostics::Diagnostic;
use verdi_driver::Session;
use verdi_driver::fs::Disk;
use verdi_driver::report::Exit;
use verdi_logs::histories::{
    Fail, HistoryFormat, HistoryOptions, HistoryReport, check_histories, histories_exit, histories_json,
    histories_summary, history_text, load_machine,
};

#[derive(Debug, clap::Args)]
pub(super) struct HistoryArgs {
    /// Check whether a recorded history is linearizable as the machine that `--as` names
    ///
    /// This flag can be given several times.
    #[arg(
        long,
        value_name = "LOG",
        requires = "machine",
        conflicts_with_all = [
            "check", "under", "bounds", "clocks", "depth", "worlds_max", "simulate", "swarm", "hosts", "disk", "checkpoint", "resume",
            "ladder", "replay", "print", "coverage", "chart", "out", "junit", "sarif"
        ],
        hide_short_help = true
    )]
    pub(super) history: Vec<PathBuf>,
    /// Machine that the history is checked against
    ///
    /// This is `Register`, `KV`, `Queue` or `Lock` of the standard library, a machine of FILE, `M.verdi`, or
    /// `M.verdi:NAME(args)`.
    #[arg(long = "as", id = "machine", value_name = "MACHINE", requires = "history", hide_short_help = true)]
    machine: Option<String>,
    /// Format of the histories [default: detected from the text]
    #[arg(long, value_enum, requires = "history", value_name = "FORMAT", hide_short_help = true)]
    history_format: Option<HistoryFormat>,
    /// Meaning of a `fail` without a reason [default: `nothing`, but `answer` for a `cas` in logs like Porcupine's]
    #[arg(long, value_enum, requires = "history", value_name = "MEANING", hide_short_help = true)]
    history_fail: Option<Fail>,
}

pub(super) fn run(args: &CheckArgs, console: &Console) -> anyhow::Result<Exit> {
    // `--history` conflicts with all others.
    let ReportArgs { json, out: _, format: _, coverage: _, junit: _, sarif: _, print: _, no_progress: _ } =
        &args.reports;
    let options = HistoryOptions {
        files: args.histories.history.clone(),
        format: args.histories.history_format,
        fail: args.histories.history_fail,
        memory: args.options.memory,
        time: args.options.time,
    };
    let name = args.histories.machine.as_deref().unwrap_or_default();
    let (mut session, program) = load_machine(&Disk, &args.files, name);
    let program = match program {
        Ok(program) => program,
        Err(diagnostics) => return Ok(finish(args, console, &session, &diagnostics, &[])),
    };
    let (results, diagnostics) =
        check_histories(&mut session, program, &options, &ConsoleReporter::new(console, false))?;
    for result in results.iter().filter(|_| !json) {
        console.out(&history_text(result, &console.style));
    }
    Ok(finish(args, console, &session, &diagnostics, &results))
}

fn finish(
    args: &CheckArgs,
    console: &Console,
    session: &Session,
    diagnostics: &[Diagnostic],
    results: &[HistoryReport],
) -> Exit {
    let exit = histories_exit(results, diagnostics.iter().any(Diagnostic::is_error));
    if args.reports.json {
        console.out(&format!("{}\n", histories_json(&session.files, diagnostics, results, exit)));
        return exit;
    }
    console.diagnostics(&session.files, diagnostics);
    if !results.is_empty() {
        console.out(&format!("{}\n", histories_summary(results)));
    }
    exit
}
