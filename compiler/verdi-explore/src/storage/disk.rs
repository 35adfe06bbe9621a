//! Continues a search on the disk when memory is full.
//!
//! The table then moves its keys into a sorted run on the disk and starts empty. From then on, a world that
//! the table does not know is a *candidate*: it may be in a run. At the end of the level, or when the table
//! is full again, all candidates are looked up in the runs at once, and the known ones are dropped before
//! anything about them is counted. Checking the properties of a known world once more does no harm: the
//! result is the same.
//!
//! Worlds keep their order and their numbers, so counterexamples and counts are those of a search in memory.
//!
//! The frontier and the parents of worlds move to the disk as well when they exceed their share of the
//! memory.

mod folder;
mod frontier;
mod parents;
mod sorted_run;
mod sorted_runs;
mod spill;

pub use folder::{DiskFolder, FolderError};
pub(crate) use parents::ParentLog;

use super::checkpoint::CheckpointError;
use crate::StopReason;
use crate::bfs::space::StateSpace;
use frontier::Frontier;
use sorted_runs::{Poll, Runs};
use std::io;
use std::sync::Arc;

/// What a search keeps on the disk.
pub(crate) struct Disk<S: StateSpace> {
    folder: Arc<DiskFolder>,
    runs: Runs,
    /// The rest of the current level.
    level: Frontier<S>,
    /// The next level, as far as it is known, without candidates.
    next: Frontier<S>,
    /// The candidates, except those that workers still hold.
    candidates: Frontier<S>,
    /// The number of the next world of the level.
    next_number: u32,
    /// The number of visited worlds that are in the runs, not in the table.
    evicted: u64,
    /// The number of visited worlds, without candidates.
    confirmed: u64,
    parents: ParentLog,
    /// The bytes that the search plans to keep in memory.
    memory: u64,
}

impl<S: StateSpace> Disk<S> {
    pub(crate) fn new(folder: Arc<DiskFolder>) -> Self {
        Self {
            runs: Runs::new(Arc::clone(&folder)),
            folder,
            level: Frontier::default(),
            next: Frontier::default(),
            candidates: Frontier::default(),
            next_number: 0,
            evicted: 0,
            confirmed: 0,
            parents: ParentLog::default(),
            memory: 0,
        }
    }

    /// The same for a search with other worlds and keys. A part of the frontier may take up `bytes_max` bytes.
    pub(crate) fn convert<T: StateSpace>(
        self,
        bytes_max: u64,
        chunk: impl Fn(S::Chunk) -> T::Chunk,
        key: impl Fn(u64) -> u64,
        poll: Poll<'_>,
    ) -> Result<Disk<T>, StopReason> {
        let Self { folder, runs, level, next, candidates, next_number, evicted, confirmed, parents, memory } =
            self;
        Ok(Disk {
            level: level.convert(&chunk, bytes_max, &folder)?,
            next: next.convert(&chunk, bytes_max, &folder)?,
            candidates: candidates.convert(&chunk, bytes_max, &folder)?,
            runs: runs.convert(key, (bytes_max / 16).max(1 << 12) as usize, poll)?,
            folder,
            next_number,
            evicted,
            confirmed,
            parents,
            memory,
        })
    }

    /// The number of visited worlds that are in the runs, not in the table.
    pub(crate) fn evicted(&self) -> u64 {
        self.evicted
    }

    /// The size of the frontier in memory, in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.level.bytes + self.next.bytes + self.candidates.bytes
    }

    /// The number of worlds of the level that are not in the portion being expanded.
    pub(crate) fn queue(&self) -> u64 {
        self.level.worlds
    }

    /// The number of visited worlds that are no candidates, if `visited` were counted in all.
    pub(crate) fn confirmed(&self, visited: u64) -> u64 {
        if self.has_runs() { self.confirmed } else { visited }
    }

    /// Whether there may be candidates.
    pub(crate) fn has_runs(&self) -> bool {
        !self.runs.is_empty()
    }

    pub(crate) fn into_parents(self) -> ParentLog {
        self.parents
    }
}

impl From<io::Error> for StopReason {
    fn from(error: io::Error) -> Self {
        Self::Disk(error.kind())
    }
}

impl From<CheckpointError> for StopReason {
    fn from(error: CheckpointError) -> Self {
        match error {
            CheckpointError::Unreadable(error) => error.into(),
            CheckpointError::NotACheckpoint
            | CheckpointError::OtherVersion
            | CheckpointError::OtherReductions
            | CheckpointError::Damaged
            | CheckpointError::Differs { .. }
            | CheckpointError::Memory(_) => Self::Disk(io::ErrorKind::InvalidData),
        }
    }
}

#[cfg(test)]
mod tests;
