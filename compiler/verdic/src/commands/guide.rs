//! `verdic guide`.

use crate::book::{self, page};
use crate::console::Console;
use verdi_driver::report::Exit;

#[derive(Debug, clap::Args)]
pub(crate) struct GuideArgs {
    /// What to print instead of the essentials
    #[arg(value_enum, value_name = "TOPIC")]
    topic: Option<Topic>,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum Topic {
    /// Recording your real program, and confirming a race in it
    Drive,
    /// Transactions, locks and isolation
    Database,
    /// Caches, queues and stores
    Services,
    /// Threads and locks in one process
    Threads,
    /// Clocks, deadlines and leases
    Time,
    /// State machines, transformers and proofs
    Transformers,
    /// Checking the log of your real program
    Logs,
}

pub(crate) fn run(args: &GuideArgs, console: &Console) -> Exit {
    console.out(&book::plain(match args.topic {
        None => page!("guide"),
        Some(Topic::Drive) => page!("guide/drive"),
        Some(Topic::Database) => page!("guide/database"),
        Some(Topic::Services) => page!("guide/services"),
        Some(Topic::Threads) => page!("guide/threads"),
        Some(Topic::Time) => page!("guide/time"),
        Some(Topic::Transformers) => page!("guide/transformers"),
        Some(Topic::Logs) => page!("guide/logs"),
    }));
    Exit::AsExpected
}
