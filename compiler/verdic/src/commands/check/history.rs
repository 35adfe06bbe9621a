//! `--history`: `verdic history` as a flag. The help shows only the command.

use super::{CheckArgs, ReportArgs};
use crate::commands::history::HistoryArgs;
use std::path::PathBuf;
use verdi_logs::histories::{Fail, HistoryFormat};

#[derive(Debug, clap::Args)]
pub(super) struct HistoryFlags {
    #[arg(
        long,
        value_name = "LOG",
        requires = "machine",
        conflicts_with_all = [
            "check", "system", "under", "bounds", "clocks", "depth", "worlds_max", "simulate", "swarm", "hosts", "disk", "checkpoint", "resume",
            "ladder", "replay", "print", "coverage", "chart", "out", "junit", "sarif", "deny_warnings"
        ],
        hide = true
    )]
    history: Vec<PathBuf>,
    #[arg(long = "as", id = "machine", value_name = "MACHINE", requires = "history", hide = true)]
    machine: Option<String>,
    #[arg(long, value_enum, requires = "history", value_name = "FORMAT", hide = true)]
    history_format: Option<HistoryFormat>,
    #[arg(long, value_enum, requires = "history", value_name = "MEANING", hide = true)]
    history_fail: Option<Fail>,
}

impl CheckArgs {
    /// The arguments of the command that does the same, if `--history` is given.
    pub(super) fn as_history(&self) -> Option<HistoryArgs> {
        // `--history` conflicts with all others.
        let ReportArgs {
            json,
            out: _,
            format: _,
            coverage: _,
            junit: _,
            sarif: _,
            print: _,
            no_progress: _,
            deny_warnings: _,
        } = self.reports;
        Some(HistoryArgs {
            logs: self.histories.history.clone(),
            // Each of `--as` and `--history` requires the other.
            machine: self.histories.machine.clone()?,
            history_format: self.histories.history_format,
            history_fail: self.histories.history_fail,
            memory: self.options.memory,
            time: self.options.time,
            json,
        })
    }
}
