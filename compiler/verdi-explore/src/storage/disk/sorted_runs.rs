//! The keys that the table moved to the disk, as a few sorted runs. Many worlds are looked up at once, in one
//! sequential pass over each run.
//!
//! Delayed duplicate detection is due to U. Stern and D. Dill, "Using magnetic disk instead of main memory in
//! the Murφ verifier" (CAV 1998), and R. Korf, "Best-first frontier search with delayed duplicate detection"
//! (AAAI 2004).

use super::folder::DiskFolder;
use super::sorted_run::{Reader, Run, Writer};
use crate::StopReason;
use std::sync::Arc;

/// More runs than this are merged into one.
const RUNS: usize = 8;

/// Called between blocks. An error stops the operation.
pub(crate) type Poll<'a> = &'a mut dyn FnMut() -> Result<(), StopReason>;

#[derive(Debug)]
pub(super) struct Runs {
    folder: Arc<DiskFolder>,
    runs: Vec<Run>,
}

impl Runs {
    pub(super) fn new(folder: Arc<DiskFolder>) -> Self {
        Self { folder, runs: Vec::new() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    pub(super) fn writer(&self) -> Result<Writer, StopReason> {
        Ok(Writer::new(&self.folder)?)
    }

    /// Adds a run.
    pub(super) fn add(&mut self, writer: Writer, poll: Poll<'_>) -> Result<(), StopReason> {
        let run = writer.close()?;
        if run.keys > 0 {
            self.runs.push(run);
        }
        if self.runs.len() > RUNS { self.merge(poll) } else { Ok(()) }
    }

    /// Sets `known[position]` for each key that is in a run. `keys` are pairs of a key and a position, in the
    /// order of keys.
    pub(super) fn mark_known(
        &self,
        keys: &[(u64, u32)],
        known: &mut [bool],
        poll: Poll<'_>,
    ) -> Result<(), StopReason> {
        for run in &self.runs {
            let mut reader = run.reader();
            for (at, (key, position)) in keys.iter().enumerate() {
                known[*position as usize] |= reader.contains(*key)?;
                if at % 4096 == 0 {
                    poll()?;
                }
            }
        }
        Ok(())
    }

    /// Merges all runs into one.
    fn merge(&mut self, poll: Poll<'_>) -> Result<(), StopReason> {
        let mut merged = Writer::new(&self.folder)?;
        let mut readers: Vec<Reader<'_>> = self.runs.iter().map(Run::reader).collect();
        let mut heads = Vec::new();
        for reader in &mut readers {
            heads.push(reader.next()?);
        }
        let smallest = |heads: &[Option<u64>]| {
            let candidates = heads.iter().enumerate().filter_map(|(at, head)| Some(((*head)?, at)));
            candidates.min()
        };
        while let Some((key, at)) = smallest(&heads) {
            merged.push(key)?;
            if readers[at].at_block_end() {
                poll()?;
            }
            heads[at] = readers[at].next()?;
        }
        self.runs = vec![merged.close()?];
        Ok(())
    }

    /// The same runs with other keys, of which `at_once` are in memory at a time.
    pub(super) fn convert(
        self,
        convert: impl Fn(u64) -> u64,
        at_once: usize,
        poll: Poll<'_>,
    ) -> Result<Self, StopReason> {
        let mut converted = Runs::new(self.folder);
        let mut keys = Vec::new();
        for run in self.runs {
            let mut reader = run.reader();
            while let Some(key) = reader.next()? {
                keys.push(convert(key));
                if reader.at_block_end() {
                    poll()?;
                }
                if keys.len() == at_once {
                    converted.runs.push(sorted(&converted.folder, &mut keys)?);
                }
            }
        }
        if !keys.is_empty() {
            converted.runs.push(sorted(&converted.folder, &mut keys)?);
        }
        // Merging keeps a block of each run in memory, so only some runs are merged at a time.
        while converted.runs.len() > RUNS {
            let rest = converted.runs.split_off(converted.runs.len().min(8 * RUNS));
            converted.merge(poll)?;
            converted.runs.extend(rest);
        }
        Ok(converted)
    }
}

fn sorted(folder: &DiskFolder, keys: &mut Vec<u64>) -> Result<Run, StopReason> {
    keys.sort_unstable();
    let mut writer = Writer::new(folder)?;
    keys.drain(..).try_for_each(|key| writer.push(key))?;
    Ok(writer.close()?)
}
