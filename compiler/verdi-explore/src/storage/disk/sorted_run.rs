//! Sorted keys in a file. Each block has a checksum of its own, so a few keys can be looked up without
//! reading the whole file.

use super::folder::{DiskFolder, TempFile};
use crate::StopReason;
use crate::bfs::word::Key;
use crate::storage::checkpoint::Checksum;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};

/// The number of words of keys in a full block.
const BLOCK_WORDS: usize = 4096;

/// The size of a full block with its checksum, in bytes.
const BLOCK_BYTES: usize = (BLOCK_WORDS + 1) * 8;

/// Writes a run. Keys have to come in ascending order.
#[derive(Debug)]
pub(super) struct Writer<K> {
    file: File,
    temp_file: TempFile,
    bytes: Vec<u8>,
    checksum: Checksum,
    first_keys: Vec<K>,
    keys: u64,
    /// The number of keys in the current block.
    block_len: usize,
    last: Option<K>,
}

impl<K: Key> Writer<K> {
    pub(super) fn new(folder: &DiskFolder) -> io::Result<Self> {
        let (file, temp_file) = folder.create("run")?;
        let bytes = Vec::with_capacity(BLOCK_BYTES);
        Ok(Self {
            file,
            temp_file,
            bytes,
            checksum: Checksum::new(0),
            first_keys: Vec::new(),
            keys: 0,
            block_len: 0,
            last: None,
        })
    }

    /// Adds a key that is not less than the one before. An equal one is ignored.
    pub(super) fn push(&mut self, key: K) -> io::Result<()> {
        debug_assert!(self.last.is_none_or(|last| last <= key), "keys come in order");
        if self.last.replace(key) == Some(key) {
            return Ok(());
        }
        if self.block_len == 0 {
            self.checksum = Checksum::new(self.first_keys.len() as u64);
            self.first_keys.push(key);
        }
        for word in &key.words()[..K::WORDS] {
            self.checksum.word(*word);
            self.bytes.extend(word.to_le_bytes());
        }
        self.block_len += 1;
        self.keys += 1;
        if self.block_len == BLOCK_WORDS / K::WORDS { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> io::Result<()> {
        if self.block_len == 0 {
            return Ok(());
        }
        self.bytes.extend(self.checksum.get().to_le_bytes());
        self.file.write_all(&self.bytes)?;
        self.bytes.clear();
        self.block_len = 0;
        Ok(())
    }

    #[cfg(test)]
    pub(super) fn write_to(&mut self, file: File) {
        self.file = file;
    }

    pub(super) fn close(mut self) -> io::Result<Run<K>> {
        self.flush()?;
        let Self { file, temp_file, first_keys, keys, .. } = self;
        Ok(Run { file, first_keys, keys, _temp_file: temp_file })
    }
}

/// Distinct keys in ascending order.
#[derive(Debug)]
pub(super) struct Run<K> {
    file: File,
    /// The first key of each block.
    first_keys: Vec<K>,
    pub(super) keys: u64,
    _temp_file: TempFile,
}

impl<K: Key> Run<K> {
    pub(super) fn reader(&self) -> Reader<'_, K> {
        Reader { run: self, next: 0, keys: Vec::new(), at: 0, bytes: Vec::new() }
    }

    #[cfg(test)]
    pub(super) fn file(&self) -> &File {
        &self.file
    }
}

/// Reads a run from the beginning.
#[derive(Debug)]
pub(super) struct Reader<'r, K> {
    run: &'r Run<K>,
    /// The block after the current one.
    next: usize,
    keys: Vec<K>,
    at: usize,
    bytes: Vec<u8>,
}

impl<K: Key> Reader<'_, K> {
    /// Whether the run contains a key, which must be greater than the one in the call before. Blocks in
    /// between are skipped.
    pub(super) fn contains(&mut self, key: K) -> Result<bool, StopReason> {
        let first_keys = &self.run.first_keys[self.next..];
        if first_keys.first().is_some_and(|first| *first <= key) {
            self.next += first_keys.partition_point(|first| *first <= key) - 1;
            self.read()?;
        }
        self.at += self.keys[self.at..].partition_point(|known| *known < key);
        Ok(self.keys.get(self.at) == Some(&key))
    }

    /// The next key.
    pub(super) fn next(&mut self) -> Result<Option<K>, StopReason> {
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
        let keys_per_block = BLOCK_WORDS / K::WORDS;
        let before = (self.next * keys_per_block) as u64;
        let keys = (self.run.keys - before).min(keys_per_block as u64) as usize;
        self.bytes.resize((keys * K::WORDS + 1) * 8, 0);
        let mut file = &self.run.file;
        file.seek(SeekFrom::Start((self.next * BLOCK_BYTES) as u64))?;
        file.read_exact(&mut self.bytes)?;
        let mut checksum = Checksum::new(self.next as u64);
        let (words, _) = self.bytes.as_chunks::<8>();
        let words: Vec<u64> = words.iter().map(|word| u64::from_le_bytes(*word)).collect();
        let (last, words) = words.split_last().ok_or(StopReason::Disk(io::ErrorKind::InvalidData))?;
        words.iter().for_each(|word| checksum.word(*word));
        if checksum.get() != *last {
            return Err(StopReason::Disk(io::ErrorKind::InvalidData));
        }
        self.keys.clear();
        self.keys.extend(words.chunks_exact(K::WORDS).map(|words| {
            let second = words.get(1).copied().unwrap_or(0);
            K::from_words([words[0], second])
        }));
        (self.next, self.at) = (self.next + 1, 0);
        Ok(())
    }
}
