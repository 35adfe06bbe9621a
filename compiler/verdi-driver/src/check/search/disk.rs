//! `--disk`: searches that continue on disk when the memory is full.

use crate::check::request::Request;
use crate::numbers::show_size;
use anyhow::{anyhow, bail};
use std::path::Path;
use std::sync::Arc;
use verdi_explore::DiskFolder;

/// The least memory: the buffers for reading and writing need about as much.
const MEMORY_MIN: u64 = 4 << 20;

/// Checks that there is enough memory for `--disk` if it is requested.
///
/// # Errors
/// There is not.
pub(super) fn validate(request: &Request) -> anyhow::Result<()> {
    if request.storage.disk.is_some()
        && let Some(memory) = request.base.memory_max.filter(|memory| *memory < MEMORY_MIN)
    {
        bail!(
            "`--memory {}` is too small: `--disk` needs at least {}",
            show_size(memory),
            show_size(MEMORY_MIN)
        );
    }
    Ok(())
}

/// Opens the folder for a search.
///
/// # Errors
/// The folder cannot be used.
pub(super) fn open(path: &Path) -> anyhow::Result<Arc<DiskFolder>> {
    let folder = DiskFolder::open(path)
        .map_err(|why| anyhow!("`{}` cannot be used for `--disk`: {why}", path.display()))?;
    Ok(Arc::new(folder))
}
