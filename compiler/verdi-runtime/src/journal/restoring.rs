//! The files that show how far a restore has come in a folder. Both are empty.

use super::JournalError;
use crate::disk::{Disk, File};
use crate::journal_error::Doing;

/// Exists while the folder is being written.
const UNFINISHED: &str = "restoring";

/// Exists until the node starts for the first time: recovery removes files with this ending.
fn unused(backup: u64) -> String {
    format!("restored-{backup:016x}.new")
}

/// What a folder has, besides what a new file system begins with.
fn own_files<D: Disk>(disk: &D) -> Result<Vec<String>, JournalError> {
    Ok(disk
        .list()
        .doing("list", disk, String::new)?
        .into_iter()
        .filter(|name| name != "lost+found" && !name.starts_with(super::COPY))
        .collect())
}

/// Whether a folder has nothing that restoring the backup with this number would destroy.
pub(crate) fn is_free<D: Disk>(disk: &D, backup: u64) -> Result<bool, JournalError> {
    let names = own_files(disk)?;
    Ok(names.is_empty() || names.iter().any(|name| name == UNFINISHED || *name == unused(backup)))
}

/// Keeps nodes from using a [free](is_free) folder, and removes what an earlier attempt has left.
pub(crate) fn begin<D: Disk>(disk: &D) -> Result<(), JournalError> {
    create(disk, UNFINISHED)?;
    for name in own_files(disk)? {
        if name != UNFINISHED {
            disk.remove(&name).doing("remove", disk, || name)?;
        }
    }
    disk.sync().doing("sync", disk, String::new)
}

/// Lets a node use the folder.
pub(crate) fn finish<D: Disk>(disk: &D, backup: u64) -> Result<(), JournalError> {
    create(disk, &unused(backup))?;
    disk.remove(UNFINISHED).and_then(|()| disk.sync()).doing("remove", disk, || UNFINISHED.into())
}

/// Whether a restore or a replacement has begun in a folder without finishing.
pub(crate) fn is_unfinished<D: Disk>(disk: &D) -> Result<bool, JournalError> {
    Ok(disk.list().doing("list", disk, String::new)?.iter().any(|name| name == UNFINISHED))
}

/// Checks that no restore has begun in a folder without finishing.
pub(super) fn check<D: Disk>(disk: &D) -> Result<(), JournalError> {
    if is_unfinished(disk)? {
        return Err(JournalError::PartlyRestored { folder: disk.to_string() });
    }
    Ok(())
}

fn create<D: Disk>(disk: &D, name: &str) -> Result<(), JournalError> {
    let created = disk.create(name, 0).and_then(|mut file| file.sync());
    created.and_then(|()| disk.sync()).doing("create", disk, || name.into())
}
