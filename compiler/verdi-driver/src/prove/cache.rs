//! What a proof has found, for the next proof of the same system.

use anyhow::Context;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The file for a system under a network: an invariant or a hint on each line. They are only proposals, which the next proof checks,
/// so a file that is old, wrong or of another program cannot change what is true.
pub(super) struct Cache(PathBuf);

impl Cache {
    /// The file of the invariants that a search has found.
    pub(super) fn of_invariants(folder: &Path, name: &str) -> Self {
        Self(folder.join(format!("{name}.txt")))
    }

    /// The file of the hints for a proof by hand.
    pub(super) fn of_hints(folder: &Path, name: &str) -> Self {
        Self(folder.join(format!("{name}.hints")))
    }

    /// The lines of the last proof: none if there was none.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(super) fn read(&self) -> anyhow::Result<Vec<String>> {
        match std::fs::read(&self.0) {
            Ok(bytes) => Ok(String::from_utf8_lossy(&bytes).lines().map(str::to_owned).collect()),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            Err(error) => Err(error).with_context(|| format!("cannot read `{}`", self.0.display())),
        }
    }

    /// Keeps what a proof needed.
    ///
    /// # Errors
    /// The file cannot be written.
    pub(super) fn write(&self, found: &[String]) -> anyhow::Result<()> {
        let folder = self.0.parent().unwrap_or(Path::new("."));
        let text: String = found.iter().map(|line| format!("{line}\n")).collect();
        std::fs::create_dir_all(folder).with_context(|| format!("cannot write `{}`", self.0.display()))?;
        crate::saving::save(&self.0, &text)
    }
}
