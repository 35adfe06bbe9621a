//! `--hosts`: searches that several machines share.

use crate::check::request::Storage;
use crate::notes::{Note, StorageNote};
use std::path::Path;
use std::sync::Arc;
use verdi_cluster::{Hosts, Saves, Searched};
use verdi_core::Program;
use verdi_explore::{Go, Options, Outcome, SHARED_FROM, Stats};

/// Checks the file of `--hosts`, if it is given.
///
/// # Errors
/// It is wrong.
pub(super) fn validate(storage: &Storage) -> anyhow::Result<()> {
    storage.hosts.as_deref().map_or(Ok(()), |file| Hosts::read(file).map(drop))
}

/// Searches a program with the workers that a file lists. Also returns notes for the reader.
///
/// # Errors
/// The workers cannot be used.
pub(super) fn share(
    hosts: &Path,
    storage: &Storage,
    title: &str,
    program: &Arc<Program>,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> anyhow::Result<(Outcome, Vec<Note>)> {
    let options = Options { large_from: SHARED_FROM, ..options.clone() };
    let saves = match (&storage.resume_from, &storage.save_to) {
        (Some(base), _) => Saves::From(base),
        (None, Some(base)) => Saves::To(base),
        (None, None) => Saves::Temporary,
    };
    let Searched { outcome, incidents, is_saved } = verdi_cluster::search(
        &Hosts::read(hosts)?,
        title,
        program,
        &options,
        (saves, storage.save_every),
        progress,
    )?;
    let saved = storage.resume_from.as_ref().or(storage.save_to.as_ref()).filter(|_| is_saved);
    Ok((
        outcome,
        incidents
            .into_iter()
            .map(|it| Note::Storage(StorageNote::Workers(it)))
            .chain(saved.cloned().map(|it| Note::Storage(StorageNote::Resumable(it))))
            .collect(),
    ))
}
