use super::{Disk, File};
use std::fmt;
use std::fs::{self, TryLockError};
use std::io::{BufReader, Error, ErrorKind, Result, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

/// A folder of the file system. Only one process at a time can have it open.
#[derive(Clone, Debug)]
pub struct Folder {
    path: PathBuf,
    in_background: bool,
    _lock: Option<Arc<fs::File>>,
}

/// The file that is locked while a folder is in use.
const LOCK: &str = "lock";

/// How long a node waits for backups that read its folder, and the interval at which it tries the lock.
const READERS_WAIT: Duration = Duration::from_secs(60);
const READERS_POLL: Duration = Duration::from_millis(20);

impl Folder {
    /// Opens a folder, and creates it if it is missing. Waits for up to a minute while a backup reads it.
    ///
    /// # Errors
    /// `ResourceBusy` if another process has it open, and those of the system.
    pub fn create(path: impl Into<PathBuf>) -> Result<Self> {
        let path = path.into();
        let is_missing = |folder: &&Path| !folder.as_os_str().is_empty() && !folder.is_dir();
        let missing: Vec<&Path> = path.ancestors().take_while(is_missing).collect();
        fs::create_dir_all(&path)?;
        // A new folder survives a loss of power only after the folder that it is in was synced.
        for folder in missing {
            let parent = folder.parent().filter(|parent| !parent.as_os_str().is_empty());
            sync_folder(parent.unwrap_or(Path::new(".")))?;
        }
        let lock = fs::File::create(path.join(LOCK))?;
        match lock_after_readers(&lock) {
            Ok(()) => Ok(Self { path, in_background: false, _lock: Some(Arc::new(lock)) }),
            Err(TryLockError::WouldBlock) => {
                let text = format!("another process is using the data folder `{}`", path.display());
                Err(Error::new(ErrorKind::ResourceBusy, text))
            }
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    /// Opens a folder in order to read it, and keeps its node from starting meanwhile. `None` if the folder
    /// does not exist or is in use.
    #[cfg(feature = "net")]
    pub(crate) fn open_unused(path: &Path) -> Result<Option<Self>> {
        let lock = match fs::File::open(path.join(LOCK)) {
            Ok(lock) => match lock.try_lock_shared() {
                Ok(()) => Some(Arc::new(lock)),
                Err(TryLockError::WouldBlock) => return Ok(None),
                Err(TryLockError::Error(error)) => return Err(error),
            },
            // A copy of a folder may lack the file.
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            Err(error) => return Err(error),
        };
        Ok(path.is_dir().then(|| Self { path: path.to_owned(), in_background: false, _lock: lock }))
    }

    /// The same folder for a background thread, which must not slow down others. Its files are synced in slices, with a pause after each
    /// slice that is as long as writing it took.
    pub fn in_background(&self) -> Self {
        Self { in_background: true, ..self.clone() }
    }

    /// Copies all files into a new folder inside this one, and returns its path. Its name is a prefix and a
    /// number.
    pub(crate) fn copy_into_subfolder(&self, prefix: &str) -> Result<PathBuf> {
        let names = self.list()?;
        let last = names.iter().filter_map(|name| name.strip_prefix(prefix)?.parse::<u32>().ok()).max();
        let copy = self.path.join(format!("{prefix}{}", u64::from(last.unwrap_or(0)) + 1));
        fs::create_dir(&copy)?;

        for name in names.iter().filter(|name| self.path.join(name).is_file()) {
            let mut file = create_private(&copy.join(name))?;
            std::io::copy(&mut fs::File::open(self.path.join(name))?, &mut file)?;
            file.sync_all()?;
        }
        sync_folder(&copy)?;
        self.sync()?;
        Ok(copy)
    }

    /// The bytes that its disk has left, if the system says.
    pub fn free_bytes(&self) -> Option<u64> {
        #[cfg(unix)]
        return rustix::fs::statvfs(&self.path).ok().map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize));
        #[cfg(not(unix))]
        None
    }
}

/// Takes the exclusive lock. Waits for shared locks, but not for another exclusive one.
fn lock_after_readers(lock: &fs::File) -> std::result::Result<(), TryLockError> {
    let since = Instant::now();
    loop {
        match lock.try_lock() {
            Err(TryLockError::WouldBlock) if since.elapsed() < READERS_WAIT => {}
            locked => return locked,
        }

        lock.try_lock_shared().map_err(|_| TryLockError::WouldBlock)?;
        lock.unlock().map_err(TryLockError::Error)?;
        thread::sleep(READERS_POLL);
    }
}

impl fmt::Display for Folder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.path.display().fmt(f)
    }
}

impl Disk for Folder {
    type File = Appender;
    type Reader = BufReader<fs::File>;

    fn list(&self) -> Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.path)? {
            names.extend(entry?.file_name().into_string().ok().filter(|name| name != LOCK));
        }
        names.sort();
        Ok(names)
    }

    fn open(&self, name: &str) -> Result<Self::Reader> {
        Ok(BufReader::with_capacity(1 << 18, fs::File::open(self.path.join(name))?))
    }

    fn create(&self, name: &str, size: u64) -> Result<Appender> {
        let file = create_private(&self.path.join(name))?;
        if size > 0 {
            reserve(&file, size)?;
        }
        Ok(Appender { file, pace: self.in_background.then(Pace::new) })
    }

    fn rename(&self, from: &str, to: &str) -> Result<()> {
        fs::rename(self.path.join(from), self.path.join(to))
    }

    fn remove(&self, name: &str) -> Result<()> {
        fs::remove_file(self.path.join(name))
    }

    fn sync(&self) -> Result<()> {
        sync_folder(&self.path)
    }
}

/// Options that create a missing file so that only its owner can read it, on Unix.
pub(crate) fn private() -> fs::OpenOptions {
    let mut options = fs::File::options();
    options.create(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options
}

/// Creates a [private] file, or empties the one that is there.
pub(crate) fn create_private(path: &Path) -> Result<fs::File> {
    private().write(true).truncate(true).open(path)
}

/// Only Unix needs this. Elsewhere, folders cannot be opened.
pub(crate) fn sync_folder(path: &Path) -> Result<()> {
    if cfg!(unix) { fs::File::open(path)?.sync_all() } else { Ok(()) }
}

fn reserve(file: &fs::File, size: u64) -> Result<()> {
    #[cfg(target_os = "linux")]
    match rustix::io::retry_on_intr(|| {
        rustix::fs::fallocate(file, rustix::fs::FallocateFlags::empty(), 0, size)
    }) {
        Err(rustix::io::Errno::OPNOTSUPP) => {}
        done => return done.map_err(Error::from),
    }
    file.set_len(size)
}

/// A file that is written from its beginning to its end.
#[derive(Debug)]
pub struct Appender {
    file: fs::File,
    pace: Option<Pace>,
}

/// What was written since the last pause.
#[derive(Debug)]
struct Pace {
    since: Instant,
    bytes: usize,
}

/// How much is written between two pauses, in bytes.
const SLICE: usize = 1 << 20;

impl Pace {
    fn new() -> Self {
        Self { since: Instant::now(), bytes: 0 }
    }
}

impl Write for Appender {
    fn write(&mut self, bytes: &[u8]) -> Result<usize> {
        let written = self.file.write(bytes)?;
        if let Some(pace) = &mut self.pace {
            pace.bytes += written;
            if pace.bytes >= SLICE {
                self.file.sync_data()?;
                thread::sleep(pace.since.elapsed());
                *pace = Pace::new();
            }
        }
        Ok(written)
    }

    fn flush(&mut self) -> Result<()> {
        Ok(())
    }
}

impl File for Appender {
    fn sync(&mut self) -> Result<()> {
        self.file.sync_data()
    }

    #[cfg(unix)]
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> Result<()> {
        std::os::unix::fs::FileExt::write_all_at(&self.file, bytes, offset)
    }

    #[cfg(not(unix))]
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> Result<()> {
        use std::io::{Seek, SeekFrom};
        let end = self.file.stream_position()?;
        self.file.seek(SeekFrom::Start(offset))?;
        self.file.write_all(bytes)?;
        self.file.seek(SeekFrom::Start(end)).map(drop)
    }
}

#[cfg(test)]
#[cfg(feature = "net")]
mod tests {
    use super::*;

    #[test]
    fn a_node_waits_for_a_reader_and_then_excludes_readers() {
        let parent = tempfile::tempdir().unwrap();
        let path = parent.path().join("node");
        assert!(Folder::open_unused(&path).unwrap().is_none());
        drop(Folder::create(&path).unwrap());

        let reader = Folder::open_unused(&path).unwrap().unwrap();
        let _node = thread::scope(|scope| {
            let starting = scope.spawn(|| Folder::create(&path));
            thread::sleep(3 * READERS_POLL);
            assert!(!starting.is_finished());
            drop(reader);
            starting.join().unwrap().unwrap()
        });
        assert!(Folder::open_unused(&path).unwrap().is_none());
    }
}
