use crate::disk::{create_private, private};
use std::fs::{self, File};
use std::io::{BufWriter, ErrorKind, Result, Write};
use std::path::{Path, PathBuf};

/// A file that is renamed to `NAME.1` when it is full. `NAME.1` is then renamed to `NAME.2`, and so on; the oldest file is removed.
/// A pipe is never full.
#[derive(Debug)]
pub struct Rotated {
    path: PathBuf,
    file: BufWriter<File>,
    len: u64,
    len_max: u64,
    older_max: u32,
}

impl Rotated {
    /// Opens a file to append to it, or creates it. It is full when it has `len_max` bytes. `older_max` older files are kept.
    ///
    /// # Errors
    /// Those of the system.
    pub fn open(path: impl Into<PathBuf>, len_max: u64, older_max: u32) -> Result<Self> {
        let path = path.into();
        let file = private().append(true).open(&path)?;
        let metadata = file.metadata()?;
        let (len, len_max) = (metadata.len(), if metadata.is_file() { len_max } else { u64::MAX });
        Ok(Self { path, file: BufWriter::with_capacity(1 << 16, file), len, len_max, older_max })
    }

    fn rotate(&mut self) -> Result<()> {
        self.file.flush()?;
        for age in (0..self.older_max).rev() {
            match fs::rename(aged(&self.path, age), aged(&self.path, age + 1)) {
                Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        *self.file.get_mut() = create_private(&self.path)?;
        self.len = 0;
        Ok(())
    }
}

fn aged(path: &Path, age: u32) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    if age > 0 {
        name.push(format!(".{age}"));
    }
    name.into()
}

impl Write for Rotated {
    fn write(&mut self, line: &[u8]) -> Result<usize> {
        if self.len >= self.len_max {
            self.rotate()?;
        }
        self.file.write_all(line)?;
        self.len += line.len() as u64;
        Ok(line.len())
    }

    fn flush(&mut self) -> Result<()> {
        self.file.flush()
    }
}
