//! Saves what other clients may have written during a drive, before the drive removes it.

use super::{Source, files};
use crate::network::writes::names;
use anyhow::{Context, Result};
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::Write;
use std::path::PathBuf;
use xxhash_rust::xxh3::Xxh3;

pub(in crate::network) struct Salvage {
    source: Source,
    /// It is created for the first row or key.
    file: Option<(File, PathBuf)>,
    /// The digests of the rows or keys in the file.
    saved: FxHashSet<u128>,
    /// The digests of those that are about to be written.
    pending: FxHashSet<u128>,
    /// The words of the statements with which the drive may have created objects.
    pub(in crate::network) defined: BTreeSet<String>,
    /// The new or changed objects that were left alone, because no such statement has named them.
    pub(super) kept: Vec<String>,
}

impl Salvage {
    pub(in crate::network) fn new(source: Source) -> Self {
        Self {
            source,
            file: None,
            saved: FxHashSet::default(),
            pending: FxHashSet::default(),
            defined: BTreeSet::new(),
            kept: Vec::new(),
        }
    }

    /// Whether such a statement has a name, or a beginning such as `events_` from which code may build it.
    pub(super) fn was_defined(&self, name: &str) -> bool {
        names(name).iter().all(|word| {
            let mut stems = word.match_indices('_').map(|(at, _)| &word[..=at]);
            self.defined.contains(word) || stems.any(|stem| self.defined.contains(stem))
        })
    }

    /// Forgets what was added for a [`Self::write`] that has not happened.
    pub(super) fn begin(&mut self) {
        self.pending.clear();
    }

    /// Notes a row or key for the next [`Self::write`], and returns its number. `None` if it is saved
    /// already.
    pub(super) fn add(&mut self, parts: &[&[u8]]) -> Option<usize> {
        let mut hasher = Xxh3::new();
        for part in parts {
            hasher.update(&part.len().to_le_bytes());
            hasher.update(part);
        }
        let digest = hasher.digest128();
        let is_new = !self.saved.contains(&digest) && self.pending.insert(digest);
        is_new.then(|| self.saved.len() + self.pending.len())
    }

    /// Appends to the file, which begins with `preamble`, and waits for the disk.
    pub(super) fn write(&mut self, preamble: &[u8], script: &[u8]) -> Result<()> {
        if script.is_empty() {
            return Ok(());
        }
        let (file, path) = match &mut self.file {
            Some(open) => open,
            none => none.insert(files::create_beside(&self.source.backup_path()?, "saved", preamble)?),
        };
        let written = file.write_all(script).and_then(|()| file.sync_data());
        written.with_context(|| format!("cannot write `{}`", path.display()))?;

        self.saved.extend(std::mem::take(&mut self.pending));
        Ok(())
    }

    /// Deletes the file, because no other client has come after all.
    pub(in crate::network) fn discard(&mut self) {
        if let Some((_, path)) = self.file.take() {
            // A file that stays does no harm.
            let _ = std::fs::remove_file(path);
        }
    }

    /// What was saved or left alone, in words.
    pub(in crate::network) fn summary(&self) -> Option<String> {
        let mut parts = Vec::new();
        if !self.kept.is_empty() {
            parts.push(format!("`drive` has left in place the new {}", self.kept.join(", ")));
        }
        if let Some((_, path)) = &self.file {
            let place = if self.source.is_redis() { "keys that begin with" } else { "the schema" };
            parts.push(format!(
                "the data that `drive` has removed is saved, and this command loads it into {place} `verdic_saved`:\n  {}",
                self.source.load_command(path)
            ));
        }
        (!parts.is_empty()).then(|| parts.join("; "))
    }
}
