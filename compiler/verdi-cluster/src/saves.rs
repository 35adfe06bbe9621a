//! The files of the process that begins a search.

use anyhow::bail;
use std::path::Path;
use verdi_explore::{LevelFiles, SavedLevel};

/// Where the process that begins a search saves its part.
#[derive(Clone, Copy, Debug)]
pub enum Saves<'a> {
    /// In a temporary folder, for this search alone.
    Temporary,
    /// In files whose paths begin with this one. The search begins at its first world.
    To(&'a Path),
    /// The same, but the search continues from these files.
    From(&'a Path),
}

impl Saves<'_> {
    /// Prepares the files of a search. Returns the levels from which it may continue.
    ///
    /// # Errors
    /// They belong to another search, or there are none to continue from.
    pub(crate) fn open(self, files: &LevelFiles) -> anyhow::Result<Vec<SavedLevel>> {
        let other = files.of_other_searches().into_iter().next();
        match (self, other) {
            (Self::Temporary, _) => Ok(Vec::new()),
            (Self::To(_), Some(other)) => bail!(
                "`{}` belongs to another search: give `--checkpoint` another name, or remove the files of that search",
                other.display()
            ),
            (Self::To(_), None) => {
                files.remove();
                Ok(Vec::new())
            }
            (Self::From(base), other) => {
                let (whole, base) = (files.whole(), base.display());
                match other {
                    Some(other) => bail!(
                        "cannot resume from `{base}`: `{}` belongs to another search, with another program, other options or another number \
                         of workers",
                        other.display()
                    ),
                    None if !whole.is_empty() => Ok(whole),
                    None if files.exist() => bail!("cannot resume from `{base}`: its files are damaged"),
                    None => bail!(
                        "cannot resume from `{base}`: no search with `--hosts` was saved under this name. `--checkpoint` begins a new one"
                    ),
                }
            }
        }
    }

    /// Checks that a search can continue after one of some levels, given the levels that each worker has saved.
    ///
    /// # Errors
    /// It is to be resumed, and there is no level that all have.
    pub(crate) fn check_workers(
        self,
        mut levels: Vec<SavedLevel>,
        workers: &[String],
        saved: &[Vec<SavedLevel>],
    ) -> anyhow::Result<()> {
        let Self::From(base) = self else { return Ok(()) };
        for (worker, saved) in workers.iter().zip(saved) {
            levels.retain(|level| saved.contains(level));
            if levels.is_empty() {
                bail!(
                    "cannot resume from `{}`: the worker `{worker}` does not have its part. Start it with the same `--checkpoints` as before, \
                     or begin again with `--checkpoint`",
                    base.display()
                );
            }
        }
        Ok(())
    }
}
