//! `--checkpoint` and `--resume`: searches that are saved to a file and resumed from it.

use crate::options::{CheckOptions, quote};
use anyhow::{anyhow, bail};
use std::path::Path;
use verdi_core::Program;
use verdi_explore::{CheckpointError, Checkpoints, Options, digest};

/// Checks that a command which saves or resumes a search has only one.
///
/// # Errors
/// The command has several checks, or the file is in the way.
pub(crate) fn validate(options: &CheckOptions, checks: usize) -> anyhow::Result<()> {
    if options.checkpoint.is_none() && options.resume.is_none() {
        return Ok(());
    }
    if let Some(file) =
        options.checkpoint.as_ref().filter(|file| options.hosts.is_none() && !Checkpoints::may_save_to(file))
    {
        bail!(
            "`{}` exists and is not a checkpoint: give `--checkpoint` another name, or remove the file",
            file.display()
        );
    }
    if checks != 1 {
        bail!(
            "a checkpoint contains the search of one check, but there are {checks}: select one with `--check`"
        );
    }
    Ok(())
}

/// The checkpoints of a search. A checkpoint records everything that determines the search: one of another search is
/// rejected.
///
/// # Errors
/// The file to resume from cannot be used.
pub(super) fn open(
    options: &CheckOptions,
    explore_with: &Options,
    check: &str,
    network: &str,
    program: &Program,
) -> anyhow::Result<Checkpoints> {
    // Machines that share a search save it in files of their own.
    if options.checkpoint.is_none() && options.resume.is_none() || options.hosts.is_some() {
        return Ok(Checkpoints::new(Vec::new()));
    }
    // Every option is listed, so that a new one cannot be forgotten. Those that are ignored do not change the search, or are
    // part of the program.
    let CheckOptions {
        check: _,
        generic: _,
        under: _,
        bounds,
        clocks: _,
        tests: _,
        engine: _,
        workers: _,
        hosts: _,
        search: _,
        seed: _,
        runs: _,
        steps: _,
        count_all,
        reduce: _,
        symmetry: _,
        collapse: _,
        por: _,
        symbolic: _,
        depth,
        worlds_max: _,
        memory: _,
        disk: _,
        time: _,
        until: _,
        checkpoint: _,
        checkpoint_every: _,
        resume: _,
        coverage: _,
        layer: _,
    } = options;
    let bounds: Vec<String> = bounds.iter().map(ToString::to_string).collect();
    let depth = depth.map_or_else(|| "as the check says".to_owned(), |most| most.to_string());
    let marks = [
        ("version of verdic", env!("CARGO_PKG_VERSION").to_owned()),
        ("check", format!("\"{check}\"")),
        ("network", network.to_owned()),
        ("list of bounds", if bounds.is_empty() { "as the check says".to_owned() } else { bounds.join(" ") }),
        ("depth", depth),
        ("program", digest(&program.to_string())),
        ("symmetry", format!("{:?}", explore_with.symmetric)),
        // Version 0.1.0 had partial-order reduction. A search that used it cannot go on.
        ("--por", "off".to_owned()),
        ("--count-all", if *count_all { "on" } else { "off" }.to_owned()),
    ];
    let mut checkpoints = Checkpoints::new(marks.map(|(what, value)| (what.to_owned(), value)).to_vec());
    if let Some(file) = &options.checkpoint {
        checkpoints = checkpoints.save_to(file, options.checkpoint_every);
    }
    match &options.resume {
        Some(file) => checkpoints.resume(file).map_err(|why| cannot_resume(options, &why)),
        None => Ok(checkpoints),
    }
}

/// The error for a file that a search cannot be resumed from.
pub(super) fn cannot_resume(options: &CheckOptions, why: &CheckpointError) -> anyhow::Error {
    let file = options.resume.as_deref().unwrap_or_else(|| "".as_ref());
    anyhow!("cannot resume from `{}`: {why}", file.display())
}

/// A note on how to resume a search that was stopped early, or on why it was not saved.
pub(super) fn note(options: &CheckOptions, checkpoints: &Checkpoints, is_stopped: bool) -> Option<String> {
    let file = options.checkpoint.as_ref()?;
    if let Some(error) = checkpoints.failure() {
        let file = quote(&file.display().to_string());
        return Some(format!("the last checkpoint could not be written to {file}: {error}"));
    }
    (is_stopped && checkpoints.written()).then(|| resume_note(file))
}

/// How to continue a search that was saved to a file.
pub(super) fn resume_note(file: &Path) -> String {
    format!("`--resume {}` continues this search", quote(&file.display().to_string()))
}
