//! `verdic worker`.

use crate::console::Console;
use std::path::PathBuf;
use std::thread::available_parallelism;
use verdi_cluster::{Limits, Secret, Worker};
use verdi_driver::limits::{default_limit, resident_limit};
use verdi_driver::numbers::parse_size;
use verdi_driver::report::Exit;

#[derive(Debug, clap::Args)]
pub(crate) struct WorkerArgs {
    /// Address to listen on
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7411")]
    listen: String,
    /// File with the secret that all hosts share [default: the environment variable VERDI_SECRET]
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// Folder for the checkpoints of searches [default: a temporary folder for this port]
    #[arg(long, value_name = "DIR")]
    checkpoints: Option<PathBuf>,
    /// Number of search threads [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    workers: Option<u16>,
    /// Maximum memory of a search [default: 70 % of what is available]
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    memory: Option<u64>,
}

pub(crate) fn run(args: &WorkerArgs, console: &Console) -> anyhow::Result<Exit> {
    let cores = || available_parallelism().map_or(1, std::num::NonZero::get);
    let threads = args.workers.map_or_else(cores, usize::from);
    let memory = args.memory.unwrap_or_else(default_limit);
    let resident = resident_limit(args.memory, threads);
    let limits = Limits { threads, memory, resident, folder: args.checkpoints.clone() };
    let worker = Worker::bind(&args.listen, Secret::read(args.secret_file.as_deref())?, limits)?;
    console.err(&format!("waiting for searches at {}\n", worker.address()?));
    worker.serve(&|line| console.err(&format!("{line}\n")));
    Ok(Exit::AsExpected)
}
