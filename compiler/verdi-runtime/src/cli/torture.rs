use super::simulate::Inputs;
use crate::bench::draw;
use crate::members::replacements;
use crate::service::Service;
use crate::sim::{What, write_history};
use crate::torture::{self, Settings};
use anyhow::{Context, Result, anyhow, bail};
use clap::Args;
use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The number of inputs that clients choose from.
const POOL: usize = 100_000;
/// How long a node may take to answer after all failures have been removed.
const RECOVERY: Duration = Duration::from_secs(30);

/// What `torture` can be told.
#[derive(Debug, Args)]
pub(super) struct Options {
    #[command(flatten)]
    inputs: Inputs,
    /// How long to inject faults, in minutes
    #[arg(long, default_value_t = 1.0)]
    minutes: f64,
    /// The random seed that picks the faults
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// Number of clients
    #[arg(long, default_value_t = 8)]
    clients: usize,
    /// A new folder for the data and logs of the nodes, and for `history.jsonl`
    #[arg(long, value_name = "DIR", default_value = "torture")]
    out: PathBuf,
    /// Test a rolling upgrade to this executable
    #[arg(long, value_name = "PROGRAM")]
    upgrade_to: Option<PathBuf>,
    /// Also keep the event log of each node in the `--out` folder, as `NUMBER.events.jsonl`
    #[arg(long)]
    events: bool,
}

/// The full path of a program, because nodes run in another folder.
fn program(path: &Path) -> Result<PathBuf> {
    std::fs::canonicalize(path).with_context(|| format!("cannot find the program `{}`", path.display()))
}

/// Tortures a cluster of this program, and reports what was done to it.
pub(super) fn torture<S: Service>(options: &Options) -> Result<()> {
    let templates = options.inputs.templates::<S>()?;
    let keys = options.inputs.keys();
    let inputs = draw::<S::Input>(&templates, keys, POOL)?.into_iter().map(|(_, input)| input);
    let commands = draw::<S::Command>(&templates, keys, POOL)?.into_iter().map(|(_, command)| command);
    let folder = &options.out;
    std::fs::create_dir(folder)
        .with_context(|| format!("cannot create the folder `{}`", folder.display()))?;
    let minutes = options.minutes;
    let settings = Settings::<S> {
        seed: options.seed,
        time: Duration::try_from_secs_f64(minutes * 60.0)
            .map_err(|error| anyhow!("{minutes} minutes: {error}"))?,
        recovery: RECOVERY,
        clients: options.clients,
        inputs: inputs.zip(commands).collect(),
        program: std::env::current_exe().context("cannot find this program")?,
        // The events at a node would not be those of the model, whose nodes do not lose their disks.
        members: if options.events { Vec::new() } else { replacements::<S>() },
        successor: options.upgrade_to.as_deref().map(program).transpose()?,
        folder: folder.clone(),
        events: options.events,
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let outcome = runtime.block_on(torture::run(&settings))?;
    let history = folder.join("history.jsonl");
    let file = File::create(&history).with_context(|| format!("cannot write `{}`", history.display()))?;
    write_history(&outcome.history, BufWriter::new(file))?;

    let count = |is: fn(&What<S>) -> bool| outcome.history.iter().filter(|moment| is(&moment.what)).count();
    let mut out = std::io::stdout();
    writeln!(
        out,
        "{} inputs were answered, {} were not, {} were declined",
        count(|what| matches!(what, What::Ok(_))),
        count(|what| matches!(what, What::Info)),
        count(|what| matches!(what, What::Fail)),
    )?;
    for (what, count) in &outcome.done {
        writeln!(out, "{count:>10} {what}")?;
    }
    match outcome.wrong.as_slice() {
        [] => Ok(()),
        wrong => bail!("{}", wrong.join("\n")),
    }
}
