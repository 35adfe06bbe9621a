//! `--disk`: searches that continue on disk when the memory is full.

use crate::memory::show_size;
use crate::numbers::grouped;
use crate::options::CheckOptions;
use anyhow::{anyhow, bail};
use std::sync::Arc;
use verdi_explore::{DiskFolder, Stats};

/// The least memory: the buffers for reading and writing need about as much.
const MEMORY_MIN: u64 = 4 << 20;

/// Checks that there is enough memory for `--disk` if it is requested.
///
/// # Errors
/// There is not.
pub(crate) fn validate(options: &CheckOptions) -> anyhow::Result<()> {
    if options.disk.is_none() {
        return Ok(());
    }
    if let Some(memory) = options.memory.filter(|memory| *memory < MEMORY_MIN) {
        bail!(
            "`--memory {}` is too little: `--disk` needs at least {}",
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
pub(super) fn open(options: &CheckOptions) -> anyhow::Result<Option<Arc<DiskFolder>>> {
    let Some(path) = &options.disk else { return Ok(None) };
    let folder = DiskFolder::open(path)
        .map_err(|why| anyhow!("`{}` cannot be used for `--disk`: {why}", path.display()))?;
    Ok(Some(Arc::new(folder)))
}

/// A note about the number of worlds on disk.
pub(super) fn note(stats: &Stats) -> Option<String> {
    let worlds = grouped(stats.on_disk);
    (stats.on_disk > 0).then(|| format!("the memory was full: {worlds} of the worlds were stored on disk"))
}
