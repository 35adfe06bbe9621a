//! Words in files, with a checksum.

use super::CheckpointError;
use crate::bfs::word::mix;
use std::fs::File;
use std::io::{self, Read, Write};

/// The size of the buffer in bytes.
const BUFFER: usize = 1 << 18;

/// A checksum of words. Each step is a bijection, so a single changed word always changes the sum.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Checksum(u64);

impl Checksum {
    pub(crate) fn new(seed: u64) -> Self {
        Self(mix(seed ^ 0x5be0_cd19_137e_2179))
    }

    pub(crate) fn word(&mut self, word: u64) {
        self.0 = mix(self.0 ^ word).wrapping_add(1);
    }

    /// Adds bytes, padded to words, and their number.
    pub(super) fn bytes(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks::<8>();
        words.iter().for_each(|word| self.word(to_word(word)));
        self.word(to_word(rest));
        self.word(bytes.len() as u64);
    }

    pub(crate) fn get(self) -> u64 {
        self.0
    }
}

/// At most eight bytes as a word, the lowest first.
fn to_word(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |word, byte| word << 8 | u64::from(*byte))
}

/// Writes words.
#[derive(Debug)]
pub(crate) struct WordWriter {
    file: File,
    buffer: Vec<u8>,
    checksum: Checksum,
}

impl WordWriter {
    pub(crate) fn new(file: File) -> Self {
        Self { file, buffer: Vec::with_capacity(BUFFER), checksum: Checksum::new(0) }
    }

    pub(crate) fn word(&mut self, word: u64) -> io::Result<()> {
        self.checksum.word(word);
        self.buffer.extend(word.to_le_bytes());
        if self.buffer.len() >= BUFFER { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.write_all(&self.buffer)?;
        self.buffer.clear();
        Ok(())
    }

    /// Writes the number of elements, then the elements, two in a word.
    pub(crate) fn numbers(&mut self, numbers: &[u32]) -> io::Result<()> {
        self.word(numbers.len() as u64)?;
        for pair in numbers.chunks(2) {
            self.word(u64::from(pair[0]) | u64::from(pair.get(1).copied().unwrap_or(0)) << 32)?;
        }
        Ok(())
    }

    pub(crate) fn flags(&mut self, flags: &[bool]) -> io::Result<()> {
        self.numbers(&flags.iter().map(|flag| u32::from(*flag)).collect::<Vec<_>>())
    }

    pub(crate) fn bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.word(bytes.len() as u64)?;
        bytes.chunks(8).try_for_each(|word| self.word(to_word(word)))
    }

    /// Writes the checksum of everything before.
    pub(crate) fn write_checksum(&mut self) -> io::Result<()> {
        self.word(self.checksum.get())
    }

    /// Flushes the buffer and returns the file.
    pub(crate) fn close(mut self) -> io::Result<File> {
        self.flush()?;
        Ok(self.file)
    }

    /// Writes the checksum, and waits until everything is on the disk.
    pub(super) fn end(mut self) -> io::Result<()> {
        self.write_checksum()?;
        self.close()?.sync_all()
    }
}

/// Reads words.
#[derive(Debug)]
pub(crate) struct WordReader {
    file: File,
    buffer: Vec<u8>,
    at: usize,
    /// The number of words that are not in the buffer yet.
    unread: u64,
    /// The checksum of the words that were read.
    checksum: Checksum,
}

impl WordReader {
    /// Reads `words` words of a file from its current position.
    pub(crate) fn new(file: File, words: u64) -> Self {
        Self { file, buffer: Vec::new(), at: 0, unread: words, checksum: Checksum::new(0) }
    }

    pub(super) fn remaining(&self) -> u64 {
        self.unread + ((self.buffer.len() - self.at) / 8) as u64
    }

    pub(crate) fn word(&mut self) -> Result<u64, CheckpointError> {
        if self.at == self.buffer.len() {
            self.fill()?;
        }
        let word = to_word(&self.buffer[self.at..self.at + 8]);
        self.at += 8;
        self.checksum.word(word);
        Ok(word)
    }

    fn fill(&mut self) -> Result<(), CheckpointError> {
        let words = self.unread.min(BUFFER as u64 / 8);
        if words == 0 {
            return Err(CheckpointError::Damaged);
        }
        self.buffer.resize(words as usize * 8, 0);
        self.file.read_exact(&mut self.buffer)?;
        self.unread -= words;
        self.at = 0;
        Ok(())
    }

    /// Reads a number of elements, of which `each` take at least a word.
    pub(crate) fn count(&mut self, each: u64) -> Result<usize, CheckpointError> {
        let count = self.word()?;
        let fits = count.div_ceil(each.max(1)) <= self.remaining();
        usize::try_from(count).ok().filter(|_| fits).ok_or(CheckpointError::Damaged)
    }

    pub(crate) fn numbers(&mut self) -> Result<Vec<u32>, CheckpointError> {
        let count = self.count(2)?;
        let mut numbers = Vec::with_capacity(count + 1);
        while numbers.len() < count {
            let pair = self.word()?;
            numbers.extend([pair as u32, (pair >> 32) as u32]);
        }
        numbers.truncate(count);
        Ok(numbers)
    }

    /// Reads exactly `count` flags.
    pub(crate) fn flags(&mut self, count: usize) -> Result<Vec<bool>, CheckpointError> {
        let numbers = self.numbers()?;
        if numbers.len() == count {
            Ok(numbers.iter().map(|flag| *flag != 0).collect())
        } else {
            Err(CheckpointError::Damaged)
        }
    }

    pub(crate) fn bytes(&mut self) -> Result<Vec<u8>, CheckpointError> {
        let count = self.count(8)?;
        let mut bytes = Vec::with_capacity(count + 8);
        while bytes.len() < count {
            bytes.extend(self.word()?.to_le_bytes());
        }
        bytes.truncate(count);
        Ok(bytes)
    }

    pub(super) fn text(&mut self) -> Result<String, CheckpointError> {
        String::from_utf8(self.bytes()?).map_err(|_| CheckpointError::Damaged)
    }

    /// Whether the last word is the checksum of all words before it.
    pub(super) fn verify_checksum(mut self) -> Result<bool, CheckpointError> {
        while self.remaining() > 1 {
            self.word()?;
        }
        self.checksum_matches()
    }

    /// Whether the next word is the checksum of all words before it.
    pub(crate) fn checksum_matches(&mut self) -> Result<bool, CheckpointError> {
        let checksum = self.checksum.get();
        Ok(self.word()? == checksum)
    }
}
