//! Refuses `--hosts` in WebAssembly, which has no sockets.

use crate::check::request::Storage;
use crate::notes::Note;
use std::path::Path;
use std::sync::Arc;
use verdi_core::Program;
use verdi_explore::{Go, Options, Outcome, Stats};

const REFUSAL: &str = "`--hosts` is not available in a browser";

pub(super) fn validate(storage: &Storage) -> anyhow::Result<()> {
    anyhow::ensure!(storage.hosts.is_none(), REFUSAL);
    Ok(())
}

pub(super) fn share(
    _hosts: &Path,
    _storage: &Storage,
    _title: &str,
    _program: &Arc<Program>,
    _options: &Options,
    _progress: &mut dyn FnMut(&Stats) -> Go,
) -> anyhow::Result<(Outcome, Vec<Note>)> {
    anyhow::bail!(REFUSAL)
}
