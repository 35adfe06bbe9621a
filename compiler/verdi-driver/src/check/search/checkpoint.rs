//! `--checkpoint` and `--resume`: searches that are saved to a file and resumed from it.

use super::target::Search;
use crate::check::request::{Request, Storage};
use crate::notes::{Note, StorageNote};
use anyhow::{anyhow, bail};
use verdi_core::Program;
use verdi_explore::{CheckpointError, Checkpoints, Options, digest};

/// The name of the digest of Core in the identity of a search.
const PROGRAM: &str = "program";

/// Checks that a command which saves or resumes a search has only one.
///
/// # Errors
/// The command has several checks, or the file is in the way.
pub(super) fn validate(storage: &Storage, checks: usize) -> anyhow::Result<()> {
    if !storage.has_checkpoint() {
        return Ok(());
    }
    if let Some(file) =
        storage.save_to.as_ref().filter(|file| storage.hosts.is_none() && !Checkpoints::may_save_to(file))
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
    Search { request, title, network, .. }: Search<'_>,
    storage: &Storage,
    options: &Options,
    program: &Program,
) -> anyhow::Result<Checkpoints> {
    // Machines that share a search save it in files of their own.
    if !storage.has_checkpoint() || storage.hosts.is_some() {
        return Ok(Checkpoints::new(Vec::new()));
    }
    let Request { bounds, depth, .. } = request;
    let bounds: Vec<String> = bounds.iter().map(ToString::to_string).collect();
    let depth = depth.map_or_else(|| "as the check says".to_owned(), |most| most.to_string());
    let marks = [
        ("check", format!("\"{title}\"")),
        ("network", network.to_owned()),
        ("list of bounds", if bounds.is_empty() { "as the check says".to_owned() } else { bounds.join(" ") }),
        ("depth", depth),
        ("--coverage", if request.measures_coverage { "on" } else { "off" }.to_owned()),
        ("--count-all", if options.count_all { "on" } else { "off" }.to_owned()),
        // These two depend on the flags above.
        (PROGRAM, digest(&program.text_without_lines())),
        ("symmetry", format!("{:?}", [&options.symmetric, &options.interchangeable, &options.small_groups])),
    ];

    let mut checkpoints = Checkpoints::new(marks.map(|(what, value)| (what.to_owned(), value)).into());
    if let Some(file) = &storage.save_to {
        checkpoints = checkpoints.save_to(file, storage.save_every);
    }
    let Some(file) = &storage.resume_from else { return Ok(checkpoints) };

    checkpoints.resume(file).map_err(|why| match &why {
        CheckpointError::Differs { what, .. } if what == PROGRAM => cannot_resume(
            storage,
            &"the program or its reductions have changed: resume it with the same options, or start again without `--resume`",
        ),
        _ => cannot_resume(storage, &why),
    })
}

/// The error for a file that a search cannot be resumed from.
pub(super) fn cannot_resume(storage: &Storage, why: &dyn std::fmt::Display) -> anyhow::Error {
    let file = storage.resume_from.as_deref().unwrap_or_else(|| "".as_ref());
    anyhow!("cannot resume from `{}`: {why}", file.display())
}

/// A note on how to resume a search that was stopped early, or on why it was not saved.
pub(super) fn note(storage: &Storage, checkpoints: &Checkpoints, is_stopped: bool) -> Option<Note> {
    let file = storage.save_to.clone()?;
    match checkpoints.failure() {
        Some(error) => Some(Note::Storage(StorageNote::CheckpointFailed { file, error: error.to_string() })),
        None => (is_stopped && checkpoints.written()).then_some(Note::Storage(StorageNote::Resumable(file))),
    }
}
