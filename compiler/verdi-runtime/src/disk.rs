//! The operations on files that a journal needs. [`Folder`] is a folder of the file system; [`Simulated`] is one in memory, with the
//! failures that disks have.

mod folder;
mod read_only;
mod simulated;

#[cfg(feature = "net")]
pub(crate) use folder::sync_folder;
pub use folder::{Appender, Folder};
pub(crate) use folder::{create_private, private};
pub(crate) use read_only::ReadOnly;
pub use simulated::{Simulated, SimulatedFile, SimulatedReader};

use std::fmt::{Debug, Display};
use std::io::{ErrorKind, Read, Result, Seek, Write};

/// A folder of files. It is displayed as its path, and a clone refers to the same folder.
pub trait Disk: Clone + Debug + Display + Send + Sync + 'static {
    /// A file that is written from its beginning to its end.
    type File: File;
    /// A file that is read.
    type Reader: Read + Seek + 'static;

    /// The names of all files, in order.
    ///
    /// # Errors
    /// Those of the system, here and below.
    fn list(&self) -> Result<Vec<String>>;

    /// Opens a file.
    ///
    /// # Errors
    /// `NotFound`, and those of the system.
    fn open(&self, name: &str) -> Result<Self::Reader>;

    /// Creates a file, or empties it. The file contains `size` zeros until it is written. Syncing is a quarter to a third cheaper if the
    /// file does not have to grow.
    ///
    /// # Errors
    /// `StorageFull`, and those of the system.
    fn create(&self, name: &str, size: u64) -> Result<Self::File>;

    /// Renames a file. It atomically replaces a file that has the new name.
    ///
    /// # Errors
    /// Those of the system.
    fn rename(&self, from: &str, to: &str) -> Result<()>;

    /// Removes a file.
    ///
    /// # Errors
    /// Those of the system.
    fn remove(&self, name: &str) -> Result<()>;

    /// Returns when the current names of all files are certain to survive a loss of power.
    ///
    /// # Errors
    /// Those of the system.
    fn sync(&self) -> Result<()>;
}

/// A file that is being written.
pub trait File: Write + Debug + Send + 'static {
    /// Returns when everything written so far is certain to survive a loss of power. After an error it is unknown what is on the disk,
    /// and another attempt does not show it either (A. Rebello et al., "Can Applications Recover from fsync Failures?", USENIX ATC
    /// 2020).
    ///
    /// # Errors
    /// Those of the system.
    fn sync(&mut self) -> Result<()>;

    /// Overwrites bytes within the size that the file was created with. The next `write` goes on where the last one ended.
    ///
    /// # Errors
    /// Those of the system. With `Unsupported`, a journal cannot tell damage to its last write from an interruption.
    fn write_at(&mut self, _offset: u64, _bytes: &[u8]) -> Result<()> {
        Err(ErrorKind::Unsupported.into())
    }
}
