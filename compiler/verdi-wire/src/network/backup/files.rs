//! The files with the data of databases. They are in a folder that outlasts a reboot, and only their owner
//! can read them.

use super::{Backup, Source};
use anyhow::{Context, Result};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use std::fs::{DirBuilder, File};
use std::io::{self, ErrorKind, Write};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

/// What is escaped in the name of a file.
const IN_NAMES: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');

impl Source {
    /// The path of the backup. It is the same for every drive of this database.
    pub(super) fn backup_path(&self) -> Result<PathBuf> {
        let state = dirs::state_dir().or_else(dirs::data_local_dir).context("there is no home folder")?;
        let host = match self.socket.ip() {
            IpAddr::V4(Ipv4Addr::LOCALHOST) | IpAddr::V6(Ipv6Addr::LOCALHOST) => "localhost".to_owned(),
            ip => ip.to_string().replace(['.', ':'], "_"),
        };
        let database = utf8_percent_encode(&self.database, IN_NAMES);
        let extension = if self.is_redis() { "resp" } else { "sql" };
        Ok(state.join("verdi/backups").join(format!("{host}-{}-{database}.{extension}", self.socket.port())))
    }
}

/// Creates a file that appears whole or not at all, and is on the disk. It is locked until it is closed.
pub(super) fn create(path: &Path, content: &[u8]) -> io::Result<File> {
    let folder = path.parent().unwrap_or(path);
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(folder)?;

    let mut temporary = NamedTempFile::new_in(folder)?;
    temporary.write_all(content)?;
    temporary.as_file().sync_all()?;
    temporary.as_file().lock()?;

    let file = temporary.persist_noclobber(path).map_err(|failure| failure.error)?;
    File::open(folder)?.sync_all()?;
    Ok(file)
}

/// Creates a file with a new name beside a backup, such as `….saved-1.sql`.
pub(super) fn create_beside(backup: &Path, label: &str, content: &[u8]) -> Result<(File, PathBuf)> {
    let extension = backup.extension().unwrap_or_default().to_string_lossy();
    let mut number = 0;
    loop {
        number += 1;
        let path = backup.with_extension(format!("{label}-{number}.{extension}"));
        if path.exists() {
            continue;
        }
        match create(&path, content) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            file => return Ok((file.with_context(|| format!("cannot write `{}`", path.display()))?, path)),
        }
    }
}

/// The copy of a database that the drive will probably not change. It stays only if the drive is killed.
pub(in crate::network) struct SpareFile(PathBuf);

impl SpareFile {
    pub(in crate::network) fn create(source: &Source, backup: &dyn Backup) -> Result<Self> {
        create_beside(&source.backup_path()?, "spare", &backup.script()).map(|(_, path)| Self(path))
    }

    /// Keeps the file, because it may be the only copy.
    pub(in crate::network) fn keep(self) {
        std::mem::forget(self);
    }
}

impl Drop for SpareFile {
    fn drop(&mut self) {
        // A file that stays does no harm.
        let _ = std::fs::remove_file(&self.0);
    }
}
