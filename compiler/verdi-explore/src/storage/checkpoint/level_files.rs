use super::{Checkpoints, SavedSearch, SearchIdentity, file};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// The files of a search that several processes share. Each process saves its part at the end of some levels, and keeps the last two of them:
/// if a process is lost, it may have saved one level less than the others.
#[derive(Clone, Debug)]
pub struct LevelFiles {
    /// The start of all paths.
    base: PathBuf,
    every: Duration,
    identity: SearchIdentity,
    /// Why a level could not be written.
    pub(super) failure: Arc<OnceLock<String>>,
}

/// A saved level: how the search recognizes worlds, as a number, and the level.
pub type SavedLevel = (u8, u64);

impl LevelFiles {
    /// Files whose paths begin with `base`, for the search with this identity. The interval between two of them is at least `every`.
    #[must_use]
    pub fn new(base: &Path, every: Duration, identity: SearchIdentity) -> Self {
        Self { base: base.to_owned(), every, identity, failure: Arc::default() }
    }

    /// Why a level could not be written, if one could not.
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    fn path(&self, (encoding, level): SavedLevel) -> PathBuf {
        let mut name = self.base.clone().into_os_string();
        name.push(format!(".{encoding}.{level}"));
        name.into()
    }

    /// The levels for which there is a file, whatever it has.
    fn named(&self) -> Vec<SavedLevel> {
        let folder =
            self.base.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let prefix = self.base.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let level = |entry: fs::DirEntry| {
            let name = entry.file_name().into_string().ok()?;
            let (encoding, level) = name.strip_prefix(&prefix)?.strip_prefix('.')?.split_once('.')?;
            Some((encoding.parse().ok()?, level.parse().ok()?))
        };
        let mut named: Vec<SavedLevel> =
            fs::read_dir(folder).into_iter().flatten().flatten().filter_map(level).collect();
        named.sort_unstable();
        named.dedup();
        named
    }

    /// The levels that this search has saved, ascending. Their files may be damaged.
    pub fn present(&self) -> Vec<SavedLevel> {
        let mut named = self.named();
        named.retain(|level| file::identity_of(&self.path(*level)).as_ref() == Some(&self.identity));
        named
    }

    /// The files that other searches have saved under the same name.
    pub fn of_other_searches(&self) -> Vec<PathBuf> {
        let paths = self.named().into_iter().map(|level| self.path(level));
        paths
            .filter(|path| file::identity_of(path).is_some_and(|identity| identity != self.identity))
            .collect()
    }

    /// The levels that can be resumed, ascending.
    pub fn whole(&self) -> Vec<SavedLevel> {
        let mut present = self.present();
        present.retain(|level| file::open(&self.path(*level), &self.identity).is_ok());
        present
    }

    /// Whether a search has saved anything that is still there.
    pub fn exist(&self) -> bool {
        !self.present().is_empty()
    }

    /// Removes all files of this search.
    pub fn remove(&self) {
        self.remove_but(0);
    }

    /// Removes all files but the last `keep` of them.
    pub(crate) fn remove_but(&self, keep: usize) {
        let present = self.present();
        for level in &present[..present.len().saturating_sub(keep)] {
            // A file that stays takes up space, and is removed after the next level.
            let _ = fs::remove_file(self.path(*level));
        }
    }

    /// Where the search saves its levels from now on.
    pub(crate) fn checkpoints(&self, encoding: u8) -> Checkpoints {
        let first = self.path((encoding, 0));
        Checkpoints {
            levels: Some((self.clone(), encoding)),
            ..Checkpoints::new(self.identity.clone()).save_to(&first, self.every)
        }
    }

    /// A level that is [`Self::whole`], and the ids of its model.
    pub(crate) fn open(&self, level: SavedLevel) -> Option<(SavedSearch, Vec<u8>)> {
        let from = Checkpoints::new(self.identity.clone()).resume(&self.path(level)).ok();
        from?.take_saved().ok().flatten()
    }
}

impl Checkpoints {
    /// Writes the next checkpoint to the file of a level.
    pub(crate) fn begin_level(&mut self, level: u64) {
        if let Some((files, encoding)) = &self.levels {
            files.remove_but(1);
            self.file = Some(files.path((*encoding, level)));
        }
    }
}
