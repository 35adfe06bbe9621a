//! One drive at a time has a database, and its backup is on disk for as long as it may be needed.
//!
//! A drive locks the file of its backup. So a file without a lock was left by a drive that was killed, or
//! that could not restore the data. A named connection also keeps away the drives of other users and
//! machines.

use super::clients::ClientList;
use super::{Backup, Source, files};
use anyhow::{Context, Result};
use std::fmt;
use std::fs::{self, File, TryLockError};
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use xxhash_rust::xxh3::xxh3_64;

/// How long a server may take to notice that the connection of an earlier drive has ended.
const RELEASE_TIME: Duration = Duration::from_secs(1);

pub(in crate::network) struct Claim {
    /// `None` if the server does not let the user name or list connections.
    connection: Option<Box<dyn ClientList>>,
    /// The backup, which is locked. At first, it may be that of an earlier drive.
    file: Option<(File, PathBuf)>,
}

/// The error if another drive has the database.
#[derive(Debug)]
pub(in crate::network) struct Occupied;

impl fmt::Display for Occupied {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(
            "another `drive` is using it; wait until that has ended, or give each its own database",
        )
    }
}

impl std::error::Error for Occupied {}

impl Claim {
    pub(in crate::network) fn take(source: &Source) -> Result<Self> {
        let connection = named_connection(source)?;
        let Ok(path) = source.backup_path() else { return Ok(Self { connection, file: None }) };

        let unreadable = || format!("cannot read `{}`", path.display());
        let file = match File::open(&path) {
            Ok(file) => Some(file),
            Err(_) if !path.exists() => None,
            Err(error) => return Err(error).with_context(unreadable),
        };
        match file.as_ref().map(File::try_lock) {
            Some(Err(TryLockError::WouldBlock)) => Err(Occupied.into()),
            Some(Err(TryLockError::Error(error))) => Err(error).with_context(unreadable),
            Some(Ok(())) | None => Ok(Self { connection, file: file.map(|file| (file, path)) }),
        }
    }

    /// The path of the backup, if there is one.
    pub(in crate::network) fn path(&self) -> Option<&Path> {
        self.file.as_ref().map(|(_, path)| path.as_path())
    }

    /// Deletes the backup of an earlier drive if the database still has all its data.
    pub(in crate::network) fn remove_if_needless(&mut self, present: &dyn Backup) -> Result<()> {
        let Some((file, path)) = &mut self.file else { return Ok(()) };
        let mut script = Vec::new();
        file.read_to_end(&mut script).with_context(|| format!("cannot read `{}`", path.display()))?;
        if present.has_data_of(&script) { self.remove() } else { Ok(()) }
    }

    pub(in crate::network) fn store(&mut self, source: &Source, backup: &dyn Backup) -> Result<()> {
        let path = source.backup_path()?;
        match files::create(&path, &backup.script()) {
            Ok(file) => self.file = Some((file, path)),
            Err(error) if error.kind() == ErrorKind::AlreadyExists && path.is_file() => {
                return Err(Occupied.into());
            }
            Err(error) => return Err(error).with_context(|| format!("cannot write `{}`", path.display())),
        }
        Ok(())
    }

    pub(in crate::network) fn remove(&mut self) -> Result<()> {
        let Some((_locked, path)) = self.file.take() else { return Ok(()) };
        match fs::remove_file(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed.with_context(|| format!("cannot delete `{}`", path.display())),
        }
    }

    /// Keeps the backup under a name at which no later drive looks, and returns its path.
    pub(in crate::network) fn archive(&mut self, source: &Source, backup: &dyn Backup) -> Result<PathBuf> {
        let (_, path) = files::create_beside(&source.backup_path()?, "before", &backup.script())?;
        self.remove().map(|()| path)
    }
}

/// A connection pooler keeps the connection to the server.
impl Drop for Claim {
    fn drop(&mut self) {
        if let Some(connection) = &mut self.connection {
            // If this fails, the connection has ended.
            let _ = connection.set_name("verdic");
        }
    }
}

/// A drive first names its connection, and then looks for another of that name. So two never both go on.
fn named_connection(source: &Source) -> Result<Option<Box<dyn ClientList>>, Occupied> {
    let Ok(mut list) = source.client_list() else { return Ok(None) };
    let name = format!("verdic-drive-{:016x}", xxh3_64(source.database.as_bytes()));

    let began = Instant::now();
    while began.elapsed() < RELEASE_TIME {
        match list.set_name(&name).and_then(|()| list.count_named(&name)) {
            Ok(0 | 1) => return Ok(Some(list)),
            Ok(_) if list.set_name("verdic").is_ok() => {}
            Ok(_) => break,
            Err(_) => return Ok(None),
        }
        // Two drives that have begun together try again at different times.
        std::thread::sleep(Duration::from_millis(10 + u64::from(std::process::id() % 64)));
    }
    Err(Occupied)
}
