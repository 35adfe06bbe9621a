//! The file of a checkpoint: its header, how it is replaced, and why it is rejected.

use super::SearchIdentity;
use super::stream::{Checksum, WordReader, WordWriter};
use std::ffi::OsString;
use std::fmt;
use std::fs::{self, File};
use std::io::{self, Read, Seek};
use std::path::{Path, PathBuf};

/// The first word of every checkpoint.
const MAGIC: u64 = u64::from_le_bytes(*b"verdisav");

/// The second word: a hash of the version of `verdic`.
fn format() -> u64 {
    let mut sum = Checksum::new(0);
    sum.bytes(env!("CARGO_PKG_VERSION").as_bytes());
    sum.get()
}

/// Why a search cannot be resumed from a checkpoint.
#[derive(Debug)]
pub enum CheckpointError {
    /// It cannot be read.
    Unreadable(io::Error),
    /// It is not a checkpoint.
    NotACheckpoint,
    /// Another version of `verdic` has written it.
    OtherVersion,
    /// Its search had reductions that this one cannot have.
    OtherReductions,
    /// Its checksum is wrong.
    Damaged,
    /// It belongs to another search.
    Differs {
        /// The name of what differs.
        what: String,
        /// Its value in the checkpoint.
        saved: String,
        /// Its value in this search.
        current: String,
    },
    /// There is no memory for its worlds.
    Memory(u64),
}

impl From<io::Error> for CheckpointError {
    fn from(error: io::Error) -> Self {
        Self::Unreadable(error)
    }
}

impl fmt::Display for CheckpointError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreadable(error) => write!(f, "it cannot be read: {error}"),
            Self::NotACheckpoint => f.write_str("it is not a checkpoint"),
            Self::OtherVersion => f.write_str(
                "another version of verdic has saved it: resume it with that version, or start again without \
                 `--resume`",
            ),
            Self::OtherReductions => f.write_str("its search had other reductions: use the same flags"),
            Self::Damaged => f.write_str("it is damaged: its checksum is wrong"),
            Self::Differs { what, saved, current } => {
                write!(f, "its {what} differs: {saved} in the checkpoint, {current} now")
            }
            Self::Memory(worlds) => write!(f, "its {worlds} worlds do not fit into the available memory"),
        }
    }
}

impl std::error::Error for CheckpointError {}

/// Opens a complete checkpoint of this search, and skips its header.
pub(super) fn open(path: &Path, identity: &SearchIdentity) -> Result<WordReader, CheckpointError> {
    let mut file = File::open(path)?;
    let bytes = file.metadata()?.len();
    let words = bytes / 8;
    if words < 2 {
        return Err(CheckpointError::NotACheckpoint);
    }
    let mut head = WordReader::new(file.try_clone()?, 2);
    if head.word()? != MAGIC {
        return Err(CheckpointError::NotACheckpoint);
    }
    if head.word()? != format() {
        return Err(CheckpointError::OtherVersion);
    }
    file.rewind()?;
    if bytes % 8 != 0 || !WordReader::new(file.try_clone()?, words).verify_checksum()? {
        return Err(CheckpointError::Damaged);
    }
    file.rewind()?;
    let mut body = WordReader::new(file, words - 1);
    // Magic number and format, which are checked already.
    body.word()?;
    body.word()?;
    compare(&read_identity(&mut body)?, identity)?;
    Ok(body)
}

/// Whether a file begins like a checkpoint.
fn has_magic(path: &Path) -> bool {
    let mut first = [0; 8];
    path.is_file()
        && File::open(path).and_then(|mut file| file.read_exact(&mut first)).is_ok()
        && first == MAGIC.to_le_bytes()
}

/// Whether a checkpoint may be written to a path: there is nothing, an empty file, or another checkpoint.
pub(super) fn may_replace(path: &Path) -> bool {
    fs::metadata(path).map_or(true, |found| found.is_file() && found.len() == 0 || has_magic(path))
}

/// The search that a checkpoint belongs to. The file need not be whole.
pub(super) fn identity_of(path: &Path) -> Option<SearchIdentity> {
    let file = has_magic(path).then(|| File::open(path))?.ok()?;
    let words = file.metadata().ok()?.len() / 8;
    let mut from = WordReader::new(file, words);
    (from.word().ok()? == MAGIC && from.word().ok()? == format()).then(|| read_identity(&mut from).ok())?
}

fn read_identity(from: &mut WordReader) -> Result<SearchIdentity, CheckpointError> {
    (0..from.count(1)?).map(|_| Ok((from.text()?, from.text()?))).collect()
}

/// Finds the first value that differs.
fn compare(saved: &SearchIdentity, current: &SearchIdentity) -> Result<(), CheckpointError> {
    let value = |identity: &SearchIdentity, what: &str| {
        let found = identity.iter().find(|(name, _)| name == what);
        found.map_or_else(|| "nothing".to_owned(), |(_, value)| value.clone())
    };
    for (what, _) in current.iter().chain(saved) {
        let (saved, current) = (value(saved, what), value(current, what));
        if saved != current {
            return Err(CheckpointError::Differs { what: what.clone(), saved, current });
        }
    }
    Ok(())
}

/// Writes a temporary file, and renames it once all of it is on the disk.
pub(super) fn replace(
    path: &Path,
    identity: &SearchIdentity,
    body: impl FnOnce(&mut WordWriter) -> io::Result<()>,
) -> io::Result<()> {
    if !may_replace(path) {
        return Err(io::Error::other(format!("`{}` is not a checkpoint", path.display())));
    }
    let (file, temporary) = create_temporary(path)?;
    let mut out = WordWriter::new(file);
    let written = (|| {
        out.word(MAGIC)?;
        out.word(format())?;
        out.word(identity.len() as u64)?;
        for (what, value) in identity {
            out.bytes(what.as_bytes())?;
            out.bytes(value.as_bytes())?;
        }
        body(&mut out)?;
        out.end()?;
        fs::rename(&temporary, path)
    })();
    if written.is_err() {
        // The unfinished file might fill the disk. If it cannot be removed, the next checkpoint overwrites
        // it.
        let _ = fs::remove_file(&temporary);
        return written;
    }
    sync_folder(path);
    Ok(())
}

/// Creates a file next to a checkpoint. It takes the place of an unfinished checkpoint, but of no other file.
fn create_temporary(path: &Path) -> io::Result<(File, PathBuf)> {
    let mut name = OsString::from(path);
    loop {
        name.push(".tmp");
        if has_magic(name.as_ref()) {
            fs::remove_file(&name)?;
        }
        match File::create_new(&name) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            created => return Ok((created?, name.into())),
        }
    }
}

/// Writes the new name to the disk. If folders cannot be opened, that is left to the system.
fn sync_folder(path: &Path) {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    if let Ok(folder) = File::open(folder) {
        let _ = folder.sync_all();
    }
}
