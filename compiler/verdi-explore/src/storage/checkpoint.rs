//! Checkpoints: searches in files, to be resumed later.
//!
//! A checkpoint is written next to the previous one and then renamed over it, so a complete one exists
//! whenever the process ends. It does not contain the parents of worlds; a second search rebuilds
//! counterexamples. Only the version of `verdic` that has written a checkpoint resumes it.
//!
//! A file is a sequence of 64-bit words: magic number, format, the identity of the search, the search itself,
//! and a checksum of all words before.

mod file;
mod level_files;
mod state;
mod stream;

use crate::bfs::setups::SavedKind;
pub use file::CheckpointError;
pub use level_files::{LevelFiles, SavedLevel};
pub(crate) use state::{RestoredSearch, SearchState, restore};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;
pub(crate) use stream::{Checksum, WordReader, WordWriter};
use verdi_machine::platform::Instant;

/// The maximum share of the time that is spent on writing: one part in this number.
const COST: u32 = 10;

/// What identifies a search, by name: the program, and all options on which the worlds or their order depend.
/// A search can be resumed only with the same identity.
pub type SearchIdentity = Vec<(String, String)>;

/// A short text that distinguishes a text from every other.
pub fn digest(text: &str) -> String {
    let sum = |seed: u64| {
        let mut sum = stream::Checksum::new(seed);
        sum.bytes(text.as_bytes());
        sum.get()
    };
    format!("{:016x}{:016x}", sum(0), sum(1))
}

/// A search that is to be resumed.
#[derive(Debug)]
pub(crate) struct SavedSearch {
    pub(crate) kind: SavedKind,
    pub(crate) body: WordReader,
}

/// Where a search is saved, and the checkpoint from which it is resumed.
#[derive(Debug)]
pub struct Checkpoints {
    identity: SearchIdentity,
    file: Option<PathBuf>,
    /// Given if each level has a file of its own, with the way in which the search recognizes worlds.
    levels: Option<(LevelFiles, u8)>,
    every: Duration,
    from: Option<WordReader>,
    last: Instant,
    cost: Duration,
    failure: Option<io::Error>,
    written: bool,
}

impl Checkpoints {
    /// No file, and a search from the initial world.
    pub fn new(identity: SearchIdentity) -> Self {
        Self {
            identity,
            file: None,
            levels: None,
            every: Duration::MAX,
            from: None,
            last: Instant::now(),
            cost: Duration::ZERO,
            failure: None,
            written: false,
        }
    }

    /// Saves the search to a file: about once every interval, and when it is stopped early.
    #[must_use]
    pub fn save_to(mut self, file: &Path, every: Duration) -> Self {
        self.file = Some(file.to_owned());
        self.every = every;
        self
    }

    /// Whether a search may be saved to a file. It replaces a checkpoint or an empty file, and nothing else.
    pub fn may_save_to(file: &Path) -> bool {
        file::may_replace(file)
    }

    /// Resumes the search of a file.
    ///
    /// # Errors
    /// The file cannot be used for this search.
    pub fn resume(mut self, file: &Path) -> Result<Self, CheckpointError> {
        self.from = Some(file::open(file, &self.identity)?);
        Ok(self)
    }

    /// Why the last checkpoint could not be written.
    pub fn failure(&self) -> Option<&io::Error> {
        self.failure.as_ref()
    }

    /// Whether any checkpoint was written.
    pub fn written(&self) -> bool {
        self.written
    }

    /// The search to resume, if there is one, and the ids of its model.
    pub(crate) fn take_saved(&mut self) -> Result<Option<(SavedSearch, Vec<u8>)>, CheckpointError> {
        let Some(mut body) = self.from.take() else { return Ok(None) };
        let kind = SavedKind::of_word(body.word()?).ok_or(CheckpointError::Damaged)?;
        let ids = body.bytes()?;
        Ok(Some((SavedSearch { kind, body }, ids)))
    }

    pub(crate) fn has_file(&self) -> bool {
        self.file.is_some()
    }

    /// Whether it is time to write.
    pub(crate) fn due(&self) -> bool {
        self.has_file() && self.last.elapsed() >= self.every.max(self.cost * COST)
    }

    /// Writes a checkpoint, or records why it cannot be written. In that case the previous one is still
    /// there.
    pub(crate) fn write(&mut self, body: impl FnOnce(&mut WordWriter) -> io::Result<()>) {
        let Some(path) = &self.file else { return };
        let begun = Instant::now();
        self.failure = file::replace(path, &self.identity, body).err();
        self.written |= self.failure.is_none();
        if let (Some((files, _)), Some(error)) = (&self.levels, &self.failure) {
            files.failure.get_or_init(|| error.to_string());
        }
        self.cost = begun.elapsed();
        self.last = Instant::now();
    }
}

#[cfg(test)]
mod tests;
