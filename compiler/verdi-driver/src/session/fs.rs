//! File systems: the disk, and files in memory for tests, fuzzing and editors.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::path::{Component, Path, PathBuf};

/// A source of files.
pub trait FileSystem {
    /// The bytes of a file.
    ///
    /// # Errors
    /// The file cannot be read.
    fn read(&self, path: &Path) -> io::Result<Vec<u8>>;

    /// The canonical path of a file, which identifies it: a file that is used twice is loaded once.
    fn canonical(&self, path: &Path) -> PathBuf {
        lexical(path)
    }
}

/// The disk.
#[derive(Clone, Copy, Debug, Default)]
pub struct Disk;

impl FileSystem for Disk {
    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        if std::fs::metadata(path)?.is_dir() {
            return Err(io::Error::new(io::ErrorKind::IsADirectory, "it is a directory"));
        }
        read_source(std::fs::File::open(path)?)
    }

    fn canonical(&self, path: &Path) -> PathBuf {
        std::fs::canonicalize(path).unwrap_or_else(|_| canonical_of_missing(path))
    }
}

/// The canonical path that an absolute path will have once its file exists. An editor's document must keep
/// its identity when it is saved, even behind a link or on Windows, whose canonical paths have a prefix.
fn canonical_of_missing(path: &Path) -> PathBuf {
    let path = lexical(path);
    let folders = Vec::from_iter(path.ancestors().skip(1));
    let resolve = |folder: &Path| Some(folder.canonicalize().ok()?.join(path.strip_prefix(folder).ok()?));
    let resolved = folders.into_iter().rev().map_while(resolve).last();
    resolved.unwrap_or(path)
}

/// Reads a program or script. A pipe or a device may have no end, so this stops once the text is too large.
///
/// # Errors
/// It cannot be read.
pub fn read_source(source: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::with_capacity(1 << 14);
    source.take(verdi_syntax::FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Files in memory.
#[derive(Clone, Debug, Default)]
pub struct Memory(BTreeMap<PathBuf, Vec<u8>>);

impl Memory {
    /// A file system without files.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a file.
    #[must_use]
    pub fn with(mut self, path: impl Into<PathBuf>, bytes: impl Into<Vec<u8>>) -> Self {
        self.0.insert(lexical(&path.into()), bytes.into());
        self
    }
}

impl FileSystem for Memory {
    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        self.0.get(&lexical(path)).cloned().ok_or_else(|| io::ErrorKind::NotFound.into())
    }
}

/// A path without `.` components and, as far as the text of the path shows it, without `..`.
fn lexical(path: &Path) -> PathBuf {
    let mut out = PathBuf::new();
    for part in path.components() {
        match part {
            Component::CurDir => {}
            Component::ParentDir if matches!(out.components().next_back(), Some(Component::Normal(_))) => {
                out.pop();
            }
            part => out.push(part),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_in_memory_are_one_however_written() {
        let files = Memory::new().with("a/b.verdi", "x");
        assert_eq!(files.read(Path::new("./a/../a/b.verdi")).unwrap(), b"x");
        assert!(files.read(Path::new("../a/b.verdi")).is_err());
        assert_eq!(lexical(Path::new("../../x")), Path::new("../../x"));
    }

    #[test]
    #[cfg(unix)]
    fn a_file_has_one_canonical_path_before_and_after_it_is_created() {
        let root = tempfile::tempdir().unwrap();
        let path = |name: &str| root.path().join(name);
        std::fs::create_dir(path("real")).unwrap();
        std::os::unix::fs::symlink(path("real"), path("link")).unwrap();
        let before = Disk.canonical(&path("link/new/a.verdi"));

        std::fs::create_dir(path("real/new")).unwrap();
        std::fs::write(path("real/new/a.verdi"), "").unwrap();
        assert_eq!(Disk.canonical(&path("link/new/a.verdi")), before);
        assert_eq!(Disk.canonical(Path::new("untitled:a")), Path::new("untitled:a"));
    }
}
