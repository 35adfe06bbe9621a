//! The command line of an emitted program, which is a node, a client, a load generator, and a launcher for all nodes on one machine.

mod backup;
mod bench;
mod call;
mod init;
mod listen;
mod migrate;
mod replace;
mod replay;
mod simulate;
mod status;
mod torture;
mod up;

use crate::cluster::Cluster;
use crate::journal::JournalError;
use crate::process;
use crate::serve;
use crate::service::Service;
use crate::{Fault, Process};
use anyhow::{Context, Result};
use clap::{Args, FromArgMatches, Parser, Subcommand};
use std::io::{IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use tracing::level_filters::LevelFilter;

/// What every command has.
#[derive(Debug, Args)]
struct Common {
    /// The cluster file
    #[arg(long, short, global = true, default_value = "cluster.toml", value_name = "FILE")]
    cluster: PathBuf,
}

#[derive(Debug, Parser)]
struct Cli {
    #[command(flatten)]
    common: Common,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Write a cluster file with all nodes on this host, and its secrets
    Init {
        /// The name of the cluster: nodes reject connections from other clusters
        #[arg(long, default_value = "local")]
        name: String,
        /// The first port to assign; each node uses three ports
        #[arg(long, default_value_t = 7100)]
        port: u16,
    },
    /// Run one node
    Serve {
        /// The name of the node, or its number
        node: String,
    },
    /// Run all nodes on this host, and show their logs
    Up,
    /// Send an input as JSON, and print the output
    Call {
        /// The input, such as `"Get"` or `{"Put":{"key":"a","value":"1"}}`
        input: String,
        #[command(flatten)]
        asking: call::Asking,
    },
    /// Print outputs that are not the answer to an input, as they arrive
    Listen,
    /// Show whether each node is active ("takes part"), the members ("relies on") and its state
    Status,
    /// Back up the cluster to a file; stopped nodes are read from their data folders
    Backup(backup::Backup),
    /// Create the data folders of a new cluster from a backup
    Restore(backup::Restore),
    /// Rename or discard stored values, so that this program can read the data of an earlier version
    Migrate(migrate::Migrate),
    /// Create a data folder for a node that has lost its own, and say what is lost
    Replace(replace::Replace),
    /// Load-test the cluster, and report its throughput and latency
    Bench(bench::Options),
    /// Test the cluster in a deterministic simulation, with network, disk, clock and node faults
    Simulate(simulate::Options),
    /// Run a cluster on this host, and kill, pause and disconnect its nodes under load
    Torture(torture::Options),
    /// Repeat a run of the model, for `verdic replay`
    #[command(hide = true)]
    Replay {
        /// The run. Without it, only the name of the system is printed
        script: Option<PathBuf>,
    },
}

/// Runs the command line of a system.
///
/// The exit code is 0 on success, 2 for an invalid command line, 3 if a handler faulted, 4 after a disk error, and 1 for any other
/// error.
pub fn main<S: Service>() -> ExitCode {
    match run::<S>() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // If this fails, there is nowhere to report it.
            let _ = writeln!(std::io::stderr(), "error: {error:#}");
            ExitCode::from(match () {
                () if error.is::<Fault>() => 3,
                () if error.is::<JournalError>() => 4,
                () => 1,
            })
        }
    }
}

fn run<S: Service>() -> Result<()> {
    let matches =
        call::add_verbs::<S>(<Cli as clap::CommandFactory>::command().about(S::SYSTEM)).get_matches();
    if let Some((verb, fields)) = matches.subcommand()
        && let Some(command) = call::command::<S>(verb, fields)
    {
        let (common, asking) = (Common::from_arg_matches(&matches)?, call::Asking::from_arg_matches(fields)?);
        return call::call::<S>(&read::<S>(&common.cluster)?, command?, &asking);
    }
    // These have other names if the system has inputs of the same names.
    if let Some((verb, fields)) = matches.subcommand()
        && let Some(verb) = verb.strip_prefix(call::RENAMED)
    {
        let cluster = read::<S>(&Common::from_arg_matches(&matches)?.cluster)?;
        return match verb {
            "status" => status::status::<S>(&cluster),
            "backup" => backup::backup::<S>(&cluster, &backup::Backup::from_arg_matches(fields)?),
            "migrate" => migrate::migrate::<S>(&cluster, &migrate::Migrate::from_arg_matches(fields)?),
            "replace" => replace::replace::<S>(&cluster, &replace::Replace::from_arg_matches(fields)?),
            _ => backup::restore::<S>(&cluster, &backup::Restore::from_arg_matches(fields)?),
        };
    }
    let Cli { common: Common { cluster: path }, command } = Cli::from_arg_matches(&matches)?;
    match command {
        Command::Init { name, port } => init::init::<S>(&path, &name, port),
        Command::Serve { node } => {
            let cluster = read::<S>(&path)?;
            let node = find::<S>(&node)?;
            serve::serve::<S>(cluster, node)
        }
        Command::Up => up::up::<S>(&read::<S>(&path)?, &path),
        Command::Call { input, asking } => {
            let input = crate::schema::read_input::<S::Input>(input.as_bytes())
                .context("this is not an input of the system")?;
            call::input::<S>(&read::<S>(&path)?, input, &asking)
        }
        Command::Listen => listen::listen::<S>(&read::<S>(&path)?),
        Command::Status => status::status::<S>(&read::<S>(&path)?),
        Command::Backup(options) => backup::backup::<S>(&read::<S>(&path)?, &options),
        Command::Restore(options) => backup::restore::<S>(&read::<S>(&path)?, &options),
        Command::Migrate(options) => migrate::migrate::<S>(&read::<S>(&path)?, &options),
        Command::Replace(options) => replace::replace::<S>(&read::<S>(&path)?, &options),
        Command::Simulate(options) => simulate::simulate::<S>(&options),
        Command::Torture(options) => torture::torture::<S>(&options),
        Command::Bench(options) => bench::bench::<S>(&read::<S>(&path)?, &options),
        Command::Replay { script } => replay::replay::<S>(script.as_deref()),
    }
}

/// Reads the cluster file, and starts logging at the level that it sets.
fn read<P: Process>(path: &Path) -> Result<Cluster> {
    let cluster = Cluster::read::<P::Node>(path)?;
    let level: LevelFilter = cluster.log.level.parse().with_context(|| {
        format!("`{}` is not a log level: use error, warn, info, debug or trace", cluster.log.level)
    })?;
    let subscriber = tracing_subscriber::fmt()
        .with_max_level(level)
        .with_target(false)
        // Otherwise, a line that cannot be written is reported with `eprintln!`, which then panics.
        .log_internal_errors(false)
        .with_ansi(std::io::stderr().is_terminal())
        .with_writer(std::io::stderr);
    subscriber.init();
    Ok(cluster)
}

/// The node with this name or number.
fn find<P: Process>(name: &str) -> Result<P::Node> {
    Ok(process::named(name)?)
}
