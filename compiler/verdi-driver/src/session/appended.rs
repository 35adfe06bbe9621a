//! Loads a file with more declarations than it has on the disk.

use super::fs::FileSystem;
use std::io;
use std::path::{Path, PathBuf};

/// A file system in which one file has additional text at its end.
pub struct Appended<'a> {
    /// The file system that contains the file.
    pub inner: &'a dyn FileSystem,
    /// The path of the file.
    pub path: PathBuf,
    /// The additional text.
    pub text: String,
}

impl FileSystem for Appended<'_> {
    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        let mut bytes = self.inner.read(path)?;
        if self.inner.canonical(path) == self.inner.canonical(&self.path) {
            bytes.extend_from_slice(self.text.as_bytes());
        }
        Ok(bytes)
    }

    fn canonical(&self, path: &Path) -> PathBuf {
        self.inner.canonical(path)
    }
}
