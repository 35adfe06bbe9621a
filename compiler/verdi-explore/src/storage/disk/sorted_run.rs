//! Sorted keys in a file. Each block has a checksum of its own, so a few keys can be looked up without
//! reading the whole file.

use super::folder::{DiskFolder, TempFile};
use crate::StopReason;
use crate::storage::checkpoint::Checksum;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};

/// The number of words of keys in a full block.
const BLOCK_WORDS: usize = 4096;

/// The size of a full block with its checksum, in bytes.
const BLOCK_BYTES: usize = (BLOCK_WORDS + 1) * 8;

/// Writes a run. Keys have to come in ascending order.
#[derive(Debug)]
pub(super) struct Writer {
    file: File,
    temp_file: TempFile,
    /// The keys of the current block.
    bytes: Vec<u8>,
    checksum: Checksum,
    first_keys: Vec<u64>,
    keys: u64,
    last: Option<u64>,
}

impl Writer {
    pub(super) fn new(folder: &DiskFolder) -> io::Result<Self> {
        let (file, temp_file) = folder.create("run")?;
        let bytes = Vec::with_capacity(BLOCK_BYTES);
        let checksum = Checksum::new(0);
        Ok(Self { file, temp_file, bytes, checksum, first_keys: Vec::new(), keys: 0, last: None })
    }

    /// Adds a key that is not less than the one before. An equal one is ignored.
    pub(super) fn push(&mut self, key: u64) -> io::Result<()> {
        assert!(self.last.is_none_or(|last| last <= key), "keys come in order");
        if self.last.replace(key) == Some(key) {
            return Ok(());
        }
        if self.bytes.is_empty() {
            self.checksum = Checksum::new(self.first_keys.len() as u64);
            self.first_keys.push(key);
        }
        self.checksum.word(key);
        self.bytes.extend(key.to_le_bytes());
        self.keys += 1;
        if self.bytes.len() == BLOCK_WORDS * 8 { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> io::Result<()> {
        if self.bytes.is_empty() {
            return Ok(());
        }
        self.bytes.extend(self.checksum.get().to_le_bytes());
        self.file.write_all(&self.bytes)?;
        self.bytes.clear();
        Ok(())
    }

    #[cfg(test)]
    pub(super) fn write_to(&mut self, file: File) {
        self.file = file;
    }

    pub(super) fn close(mut self) -> io::Result<Run> {
        self.flush()?;
        let Self { file, temp_file, first_keys, keys, .. } = self;
        Ok(Run { file, first_keys, keys, _temp_file: temp_file })
    }
}

/// Distinct keys in ascending order.
#[derive(Debug)]
pub(super) struct Run {
    file: File,
    /// The first key of each block.
    first_keys: Vec<u64>,
    pub(super) keys: u64,
    _temp_file: TempFile,
}

impl Run {
    pub(super) fn reader(&self) -> Reader<'_> {
        Reader { run: self, next: 0, keys: Vec::new(), at: 0, bytes: Vec::new() }
    }

    #[cfg(test)]
    pub(super) fn file(&self) -> &File {
        &self.file
    }
}

/// Reads a run from the beginning.
#[derive(Debug)]
pub(super) struct Reader<'r> {
    run: &'r Run,
    /// The block after the current one.
    next: usize,
    keys: Vec<u64>,
    at: usize,
    bytes: Vec<u8>,
}

impl Reader<'_> {
    /// Whether the run contains a key, which must be greater than the one in the call before. Blocks in
    /// between are skipped.
    pub(super) fn contains(&mut self, key: u64) -> Result<bool, StopReason> {
        let first_keys = &self.run.first_keys[self.next..];
        if first_keys.first().is_some_and(|first| *first <= key) {
            self.next += first_keys.partition_point(|first| *first <= key) - 1;
            self.read()?;
        }
        self.at += self.keys[self.at..].partition_point(|known| *known < key);
        Ok(self.keys.get(self.at) == Some(&key))
    }

    /// The next key.
    pub(super) fn next(&mut self) -> Result<Option<u64>, StopReason> {
        if self.at == self.keys.len() {
            if self.next == self.run.first_keys.len() {
                return Ok(None);
            }
            self.read()?;
        }
        self.at += 1;
        Ok(Some(self.keys[self.at - 1]))
    }

    /// Whether the next key is in another block.
    pub(super) fn at_block_end(&self) -> bool {
        self.at == self.keys.len()
    }

    fn read(&mut self) -> Result<(), StopReason> {
        let before = (self.next * BLOCK_WORDS) as u64;
        let keys = (self.run.keys - before).min(BLOCK_WORDS as u64) as usize;
        self.bytes.resize((keys + 1) * 8, 0);
        let mut file = &self.run.file;
        file.seek(SeekFrom::Start((self.next * BLOCK_BYTES) as u64))?;
        file.read_exact(&mut self.bytes)?;
        let mut checksum = Checksum::new(self.next as u64);
        let (words, _) = self.bytes.as_chunks::<8>();
        self.keys.clear();
        self.keys.extend(words.iter().map(|word| u64::from_le_bytes(*word)));
        let last = self.keys.pop();
        self.keys.iter().for_each(|key| checksum.word(*key));
        if last != Some(checksum.get()) {
            self.keys.clear();
            return Err(StopReason::Disk(io::ErrorKind::InvalidData));
        }
        (self.next, self.at) = (self.next + 1, 0);
        Ok(())
    }
}
