//! The jobs that have passed. With a file, they are remembered from one run to the next.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write;
use std::path::Path;

use anyhow::{Context, Result, bail};

use super::job::Pass;
use crate::repository::Snapshot;

#[derive(Default)]
pub(crate) struct Journal {
    passes: BTreeMap<String, Pass>,
    /// Has one line of JSON for each pass.
    file: Option<File>,
    /// The files that the passes are about.
    sources: Snapshot,
}

impl Journal {
    /// Opens or creates a journal. A line that was cut short is ignored, so its job runs again.
    pub(crate) fn open(path: &Path) -> Result<Self> {
        let opened = File::options().create(true).append(true).open(path);
        let mut file = opened.with_context(|| format!("cannot open {}", path.display()))?;

        let bytes = fs::read(path)?;
        if bytes.last().is_some_and(|last| *last != b'\n') {
            writeln!(file)?;
        }
        let lines = bytes.split(|byte| *byte == b'\n');
        let passes = lines.filter_map(|line| serde_json::from_slice(line).ok()).collect();
        Ok(Self { passes, file: Some(file), sources: Snapshot::default() })
    }

    /// Refuses further passes once one of these files changes, because tests read them while they run.
    pub(crate) fn valid_for(self, sources: Snapshot) -> Self {
        Self { sources, ..self }
    }

    pub(crate) fn len(&self) -> usize {
        self.passes.len()
    }

    pub(super) fn get(&self, job: &str) -> Option<Pass> {
        self.passes.get(job).copied()
    }

    pub(super) fn append(&mut self, job: &str, pass: Pass) -> Result<()> {
        if let Some(changed) = self.sources.changed_file() {
            bail!("{} has changed during the run: start again", changed.display());
        }

        if let Some(file) = &mut self.file {
            writeln!(file, "{}", serde_json::to_string(&(job, pass))?)?;
        }
        self.passes.insert(job.to_owned(), pass);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_recorded_after_a_source_has_changed() -> Result<()> {
        let source = tempfile::NamedTempFile::new()?;
        let pass = Pass { processor_seconds: 1.5, is_sharded: false };
        let mut journal = Journal::default().valid_for(Snapshot::of([source.path().to_owned()]));
        journal.append("before", pass)?;

        source.as_file().set_modified(std::time::UNIX_EPOCH)?;
        assert!(journal.append("after", pass).is_err());
        assert_eq!(journal.len(), 1);
        Ok(())
    }

    #[test]
    fn a_line_that_was_cut_short_costs_only_its_job() -> Result<()> {
        let file = tempfile::NamedTempFile::new()?;
        let pass = Pass { processor_seconds: 1.5, is_sharded: true };
        let mut journal = Journal::open(file.path())?;
        journal.append("first", pass)?;
        journal.append("second", pass)?;

        file.as_file().set_len(file.as_file().metadata()?.len() - 5)?;
        Journal::open(file.path())?.append("third", pass)?;

        let journal = Journal::open(file.path())?;
        assert_eq!(["first", "second", "third"].map(|job| journal.get(job)), [Some(pass), None, Some(pass)]);
        Ok(())
    }
}
