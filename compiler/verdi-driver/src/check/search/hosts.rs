//! `--hosts`: searches that several machines share.

use super::checkpoint::resume_note;
use crate::options::CheckOptions;
use std::sync::Arc;
use verdi_cluster::{Hosts, Saves, Searched};
use verdi_core::Program;
use verdi_explore::{Go, Options, Outcome, SHARED_FROM, Stats};

/// Checks the file of `--hosts`, if it is given.
///
/// # Errors
/// It is wrong.
pub(crate) fn validate(options: &CheckOptions) -> anyhow::Result<()> {
    let Some(file) = &options.hosts else { return Ok(()) };
    Hosts::read(file).map(drop)
}

/// Searches a program with the workers, if they were given. Also returns notes for the reader.
///
/// # Errors
/// The workers cannot be used.
pub(super) fn search(
    title: &str,
    program: &Arc<Program>,
    options: &CheckOptions,
    explore_with: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> anyhow::Result<Option<(Outcome, Vec<String>)>> {
    let Some(file) = &options.hosts else { return Ok(None) };
    let explore_with = Options { large_from: SHARED_FROM, ..explore_with.clone() };
    let saves = match (&options.resume, &options.checkpoint) {
        (Some(base), _) => Saves::From(base),
        (None, Some(base)) => Saves::To(base),
        (None, None) => Saves::Temporary,
    };
    let Searched { outcome, mut notes, is_saved } = verdi_cluster::search(
        &Hosts::read(file)?,
        title,
        program,
        &explore_with,
        (saves, options.checkpoint_every),
        progress,
    )?;
    let file = options.resume.as_ref().or(options.checkpoint.as_ref());
    notes.extend(file.filter(|_| is_saved).map(|file| resume_note(file)));
    Ok(Some((outcome, notes)))
}
