//! `verdic torture`.

use crate::console::Console;
use crate::emitted::{EmittedArgs, Judge, Run, build};
use crate::options::EXIT_CODES;
use anyhow::{Context, bail};
use std::ffi::OsStr;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use verdi_driver::report::Exit;

#[derive(Debug, clap::Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct TortureArgs {
    #[command(flatten)]
    emitted: EmittedArgs,
    /// How long to inject faults, in minutes
    #[arg(long, value_name = "MINUTES", default_value_t = 1.0)]
    minutes: f64,
    /// Seed that determines the faults
    #[arg(long, value_name = "SEED", default_value_t = 0)]
    seed: u64,
    /// Number of clients
    #[arg(long, value_name = "N", default_value_t = 8)]
    clients: usize,
    /// Test a rolling upgrade to the crate in this folder
    ///
    /// Generate the new crate with `verdic emit --upgrade-from`. The test upgrades one node at a time.
    #[arg(long, value_name = "DIR", conflicts_with = "traces", requires = "machine")]
    upgrade_to: Option<PathBuf>,
    /// Folder for the history, and for the data and logs of the nodes
    ///
    /// The folder must not exist yet. Without this option, the files are kept only if the test fails or is
    /// inconclusive.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

pub(crate) fn run(args: &TortureArgs, console: &Console) -> anyhow::Result<Exit> {
    if cfg!(windows) {
        bail!("`verdic torture` needs Linux or macOS: on Windows, run it in WSL");
    }

    for folder in [&args.emitted.folder].into_iter().chain(&args.upgrade_to) {
        if super::emit::earlier(folder).is_ok_and(|it| it.tortures_extern_code()) {
            bail!(
                "an earlier version of verdic wrote `{}`, whose extern code would get random calls: emit the \
                 system again",
                folder.display()
            );
        }
    }

    let judge = Judge::new(&args.emitted, &console.style)?;
    let successor = args.upgrade_to.as_deref().map(build).transpose()?;
    let scratch = tempfile::tempdir().context("cannot create a temporary folder")?;
    let out = args.out.clone().unwrap_or_else(|| scratch.path().join("torture"));
    let output = Command::new(&judge.program)
        .args(["torture", "--minutes", &args.minutes.to_string(), "--seed", &args.seed.to_string()])
        .args(["--clients", &args.clients.to_string(), "--out"])
        .arg(&out)
        .args(judge.needs_events().then_some("--events"))
        .args(successor.iter().flat_map(|program| [OsStr::new("--upgrade-to"), program.as_os_str()]))
        .args(&args.emitted.program_args)
        .stdin(Stdio::null())
        .stdout(Stdio::inherit())
        .stderr(Stdio::piped())
        .output()
        .with_context(|| format!("cannot run `{}`", judge.program.display()))?;
    let history = out.join("history.jsonl");
    let errors = String::from_utf8_lossy(&output.stderr);
    if !history.is_file() {
        bail!("the emitted program could not run the torture test: {}", errors.trim_end());
    }
    console.err(&errors);
    let mut exit = if output.status.success() { Exit::AsExpected } else { Exit::Failed };
    let run = Run::new(history, |node| out.join(format!("{node}.events.jsonl")));
    for verdict in judge.judge(&[run])? {
        console.out(&verdict.text);
        exit = if exit == Exit::AsExpected { verdict.exit } else { exit };
    }
    if exit != Exit::AsExpected && args.out.is_none() {
        let kept = scratch.keep().join("torture");
        console.err(&format!("The history, and the data and logs of the nodes, are in {}\n", kept.display()));
    }
    Ok(exit)
}
