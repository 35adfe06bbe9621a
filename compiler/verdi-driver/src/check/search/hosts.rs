//! `--hosts`: searches that several machines share.

use super::checkpoint::resume_note;
use crate::options::{CheckOptions, CollapseUse, EngineKind, SearchOrder};
use anyhow::bail;
use std::sync::Arc;
use verdi_cluster::{Hosts, Saves, Searched};
use verdi_core::Program;
use verdi_explore::{Go, Options, Outcome, Stats};

/// A search with more worlds than this is worth the help of other machines.
const LARGE_FROM: u64 = 1 << 20;

/// Checks that the search can be shared if `--hosts` is given.
///
/// # Errors
/// It cannot, or the file is wrong.
pub(crate) fn validate(options: &CheckOptions) -> anyhow::Result<()> {
    let Some(file) = &options.hosts else { return Ok(()) };
    if options.engine != EngineKind::Jit || options.search != SearchOrder::Bfs {
        bail!("`--hosts` requires a breadth-first search with `--engine jit`");
    }
    if options.collapse == CollapseUse::Dead {
        bail!(
            "`--hosts` cannot be combined with `--collapse dead`: machines that share a search keep all packets in flight"
        );
    }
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
    let explore_with = Options { large_from: LARGE_FROM, ..explore_with.clone() };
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
