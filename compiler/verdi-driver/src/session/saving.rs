//! Writes the user's files. Whatever fails, a file has either its old content or its new content.

use crate::fs::{Disk, FileSystem};
use anyhow::{Context, ensure};
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;
use verdi_diagnostics::FileId;

/// The longest chain of symbolic links that Linux follows.
const LINKS_MAX: usize = 40;

/// Creates or replaces a file atomically. Symbolic links and permissions are preserved.
///
/// # Errors
/// The file cannot be written.
pub fn save(path: &Path, content: &(impl AsRef<[u8]> + ?Sized)) -> anyhow::Result<()> {
    save_if(path, content.as_ref(), || Ok(()))
}

/// Like [`save`], for a program that had the text `read` when the command began.
///
/// # Errors
/// The file cannot be written, or somebody has changed it since.
pub fn save_source(path: &Path, read: &str, text: &str) -> anyhow::Result<()> {
    save_if(path, text.as_bytes(), || {
        let bytes = Disk.read(path)?;
        let is_unchanged = verdi_syntax::decode(FileId(0), &bytes).is_ok_and(|present| present == read);
        ensure!(is_unchanged, "it has changed since it was read, so it was left alone");
        Ok(())
    })
}

/// `may_replace` is asked as late as possible, once the new content is on the disk.
fn save_if(
    path: &Path,
    content: &[u8],
    may_replace: impl FnOnce() -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let write = || -> anyhow::Result<()> {
        let Some(real) = regular_file(path)? else {
            may_replace()?;
            return Ok(fs::write(path, content)?);
        };

        let temporary = write_beside(&real, content)?;
        may_replace()?;
        temporary
            .persist(&real)
            .map_err(|failure| failure.error)
            .context("a new file cannot take its place")?;
        Ok(())
    };
    write().with_context(|| format!("cannot write `{}`", path.display()))
}

/// The file that a path leads to, which need not exist. `None` for a pipe, a device or an open descriptor
/// such as `/dev/stdout`, which cannot be replaced.
fn regular_file(path: &Path) -> io::Result<Option<PathBuf>> {
    let mut path = path.to_owned();
    for _ in 0..LINKS_MAX {
        if path.starts_with("/dev/fd") || path.starts_with("/proc") {
            break;
        }
        match fs::symlink_metadata(&path) {
            Ok(link) if link.is_symlink() => path = folder_of(&path).join(fs::read_link(&path)?),
            Ok(file) => return Ok(file.is_file().then_some(path)),
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Some(path)),
            Err(error) => return Err(error),
        }
    }
    Ok(None)
}

/// Writes the successor of a file under a temporary name.
fn write_beside(path: &Path, content: &[u8]) -> anyhow::Result<NamedTempFile> {
    // A rename would also replace a file that is write-protected.
    let old = match File::options().write(true).open(path) {
        Ok(file) => Some(file.metadata()?),
        Err(error) if error.kind() == ErrorKind::NotFound => None,
        Err(error) => return Err(error.into()),
    };

    let mut builder = tempfile::Builder::new();
    let created = builder.prefix(".verdic-").make_in(folder_of(path), |name| File::create_new(name));
    let mut temporary = created.context("cannot create a file in its folder")?;
    let file = temporary.as_file_mut();
    if let Some(old) = &old {
        copy_owner(old, file);
        file.set_permissions(old.permissions())?;
    }

    file.write_all(content)?;
    if old.is_some() {
        file.sync_all()?;
    }
    Ok(temporary)
}

fn folder_of(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new("."))
}

/// Only root can give a file away, and only members can give it to a group.
#[cfg(unix)]
fn copy_owner(old: &Metadata, new: &File) {
    use std::os::unix::fs::{MetadataExt, fchown};
    let _ = fchown(new, Some(old.uid()), Some(old.gid())).or_else(|_| fchown(new, None, Some(old.gid())));
}

#[cfg(not(unix))]
fn copy_owner(_: &Metadata, _: &File) {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_source_that_has_changed_is_left_alone() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.verdi");
        fs::write(&path, "one\r\ntwo\r").unwrap();

        assert!(save_source(&path, "one", "new").is_err());
        assert_eq!(fs::read_to_string(&path).unwrap(), "one\r\ntwo\r");
        save_source(&path, "one\r\ntwo\n", "new").unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), "new");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }

    #[test]
    #[cfg(unix)]
    fn links_and_permissions_are_preserved() {
        use std::os::unix::fs::{PermissionsExt, symlink};
        let folder = tempfile::tempdir().unwrap();
        let [link, file] = ["link", "file"].map(|name| folder.path().join(name));
        symlink("file", &link).unwrap();

        save(&link, "old").unwrap();
        fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).unwrap();
        save(&link, "new").unwrap();

        assert!(link.is_symlink());
        assert_eq!(fs::read_to_string(&file).unwrap(), "new");
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o640);
    }
}
