//! Loads the texts of a session again, with a change.

use super::fs::{Disk, FileSystem};
use super::{Overrides, Session};
use std::io;
use std::path::{Path, PathBuf};

impl Session {
    /// The same files with other overrides.
    #[must_use]
    pub fn reload(&self, overrides: &Overrides) -> Self {
        Self::load_for(&SessionFiles { session: self, changed: None }, &self.root_paths(), overrides)
    }

    /// The same files and overrides, with another text for one file.
    pub(crate) fn reload_edited(&self, path: PathBuf, text: String) -> Self {
        let files = SessionFiles { session: self, changed: Some((path, text)) };
        Self::load_for(&files, &self.root_paths(), &self.overrides)
    }

    fn root_paths(&self) -> Vec<PathBuf> {
        self.roots.iter().map(|file| self.files.name(*file).into()).collect()
    }
}

/// The files of a session. The disk may have changed since, or lack what an editor has.
pub(crate) struct SessionFiles<'s> {
    pub(crate) session: &'s Session,
    /// One of them, with another text.
    pub(crate) changed: Option<(PathBuf, String)>,
}

impl FileSystem for SessionFiles<'_> {
    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        let (files, path) = (&self.session.files, self.canonical(path));
        if let Some((_, text)) = self.changed.as_ref().filter(|it| path == self.canonical(&it.0)) {
            return Ok(text.clone().into_bytes());
        }
        let file = files.ids().find(|file| self.canonical(Path::new(files.name(*file))) == path);
        file.map(|file| files.text(file).into()).ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn canonical(&self, path: &Path) -> PathBuf {
        Disk.canonical(path)
    }
}
