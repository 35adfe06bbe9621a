//! A view of any disk that can only be read.

use super::{Disk, SimulatedFile};
use std::fmt::{self, Debug, Display};
use std::io::{ErrorKind, Read, Result, Seek};
use std::sync::Arc;

/// A disk whose type is erased, and which refuses all changes.
#[derive(Clone, Debug)]
pub(crate) struct ReadOnly(Arc<dyn Files>);

pub(crate) trait ReadSeek: Read + Seek {}

impl<R: Read + Seek> ReadSeek for R {}

trait Files: Debug + Display + Send + Sync {
    fn names(&self) -> Result<Vec<String>>;
    fn reader(&self, name: &str) -> Result<Box<dyn ReadSeek>>;
}

impl<D: Disk> Files for D {
    fn names(&self) -> Result<Vec<String>> {
        self.list()
    }

    fn reader(&self, name: &str) -> Result<Box<dyn ReadSeek>> {
        Ok(Box::new(self.open(name)?))
    }
}

impl ReadOnly {
    pub(crate) fn new(disk: impl Disk) -> Self {
        Self(Arc::new(disk))
    }
}

impl Display for ReadOnly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(&self.0, f)
    }
}

impl Disk for ReadOnly {
    type File = SimulatedFile;
    type Reader = Box<dyn ReadSeek>;

    fn list(&self) -> Result<Vec<String>> {
        self.0.names()
    }

    fn open(&self, name: &str) -> Result<Self::Reader> {
        self.0.reader(name)
    }

    fn create(&self, _: &str, _: u64) -> Result<Self::File> {
        Err(ErrorKind::ReadOnlyFilesystem.into())
    }

    fn rename(&self, _: &str, _: &str) -> Result<()> {
        Err(ErrorKind::ReadOnlyFilesystem.into())
    }

    fn remove(&self, _: &str) -> Result<()> {
        Err(ErrorKind::ReadOnlyFilesystem.into())
    }

    fn sync(&self) -> Result<()> {
        Ok(())
    }
}
