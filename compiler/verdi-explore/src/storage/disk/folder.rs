//! The folder of a search on the disk. One search uses it at a time, and no file is left behind.

use crate::digest;
use std::fmt;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

/// The prefix of all file names.
const PREFIX: &str = "verdic-search-";

/// The name of a file. It has a checksum of its other parts, so that no file of the user is mistaken for one of a search.
fn file_name(number: &str, what: &str) -> String {
    format!("{PREFIX}{number}-{}.{what}", &digest(&format!("{number}.{what}"))[..16])
}

fn is_file_name(name: &str) -> bool {
    let parts = || Some((name.strip_prefix(PREFIX)?.split_once('-')?.0, name.rsplit_once('.')?.1));
    parts().is_some_and(|(number, what)| name == file_name(number, what))
}

/// A folder in which one search at a time keeps worlds. Files are removed as soon as they are not needed.
/// Files of a search that was killed are removed when the next one opens the folder.
#[derive(Debug)]
pub struct DiskFolder {
    path: PathBuf,
    files: AtomicU64,
    /// Locked while it is open.
    _lock: File,
}

/// Why a folder cannot be used.
#[derive(Debug)]
pub enum FolderError {
    /// It does not exist.
    Missing,
    /// It is not a folder.
    NotAFolder,
    /// Another search is using it.
    InUse,
    /// It cannot be read or written.
    Forbidden(io::Error),
}

impl fmt::Display for FolderError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing => f.write_str("there is no such folder"),
            Self::NotAFolder => f.write_str("it is not a folder"),
            Self::InUse => f.write_str("another search is using it"),
            Self::Forbidden(error) => write!(f, "files cannot be written there: {error}"),
        }
    }
}

impl std::error::Error for FolderError {}

impl DiskFolder {
    /// Takes a folder for the searches of this process. Other files in it stay as they are.
    ///
    /// # Errors
    /// The folder cannot be used.
    pub fn open(path: &Path) -> Result<Self, FolderError> {
        match fs::metadata(path) {
            Ok(found) if !found.is_dir() => return Err(FolderError::NotAFolder),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Err(FolderError::Missing),
            Err(error) => return Err(FolderError::Forbidden(error)),
            Ok(_) => {}
        }

        let lock = lock_folder(path).map_err(|error| match error {
            TryLockError::WouldBlock => FolderError::InUse,
            TryLockError::Error(error) => FolderError::Forbidden(error),
        })?;
        let folder = Self { path: path.to_owned(), files: AtomicU64::new(0), _lock: lock };
        folder.clear().map_err(FolderError::Forbidden)?;
        // A folder that cannot be written should be reported before the search, not an hour later.
        folder.create("probe").map_err(FolderError::Forbidden)?;
        Ok(folder)
    }

    /// Removes the files of a search that was killed.
    fn clear(&self) -> io::Result<()> {
        for entry in fs::read_dir(&self.path)? {
            let entry = entry?;
            let ours = entry.file_name().to_str().is_some_and(is_file_name);
            if ours && entry.file_type()?.is_file() {
                fs::remove_file(entry.path())?;
            }
        }
        Ok(())
    }

    /// Creates a file that can be written and read.
    pub(super) fn create(&self, what: &str) -> io::Result<(File, TempFile)> {
        let number = self.files.fetch_add(1, Ordering::Relaxed);
        let path = self.path.join(file_name(&number.to_string(), what));
        let file = OpenOptions::new().read(true).write(true).create_new(true).open(&path)?;
        Ok((file, TempFile(path)))
    }
}

/// A lock on the folder itself leaves no file behind, however the process ends.
#[cfg(not(windows))]
fn lock_folder(path: &Path) -> Result<File, TryLockError> {
    let folder = File::open(path).map_err(TryLockError::Error)?;
    folder.try_lock()?;
    Ok(folder)
}

/// Windows cannot lock a folder. This file can be open only once, and disappears however the process ends.
#[cfg(windows)]
fn lock_folder(path: &Path) -> Result<File, TryLockError> {
    use std::os::windows::fs::OpenOptionsExt;

    const FILE_FLAG_DELETE_ON_CLOSE: u32 = 0x0400_0000;
    const ERROR_SHARING_VIOLATION: i32 = 32;

    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(false).share_mode(0).custom_flags(FILE_FLAG_DELETE_ON_CLOSE);
    options.open(path.join(".verdic-lock")).map_err(|error| match error.raw_os_error() {
        Some(ERROR_SHARING_VIOLATION) => TryLockError::WouldBlock,
        _ => TryLockError::Error(error),
    })
}

/// The path of a file that is removed when this is dropped.
#[derive(Debug)]
pub(super) struct TempFile(PathBuf);

impl Drop for TempFile {
    fn drop(&mut self) {
        // If this fails, the next search that opens the folder removes the file.
        let _ = fs::remove_file(&self.0);
    }
}
