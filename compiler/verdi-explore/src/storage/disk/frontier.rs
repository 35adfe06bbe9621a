//! A queue of worlds: the newest ones in memory, the others in files.

use super::folder::{DiskFolder, TempFile};
use crate::StopReason;
use crate::bfs::space::{LevelChunk, StateSpace};
use crate::storage::checkpoint::{WordReader, WordWriter};
use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, Seek};

/// A file of chunks, each followed by the checksum of everything before it.
struct SpilledChunks {
    file: File,
    chunks: u64,
    temp_file: TempFile,
}

pub(super) struct Frontier<S: StateSpace> {
    files: VecDeque<SpilledChunks>,
    /// The file that is being read: the number of chunks that are left in it, and its path.
    reading: Option<(WordReader, u64, TempFile)>,
    in_memory: VecDeque<S::Chunk>,
    /// The number of worlds.
    pub(super) worlds: u64,
    /// The size of the worlds in memory, in bytes.
    pub(super) bytes: u64,
}

impl<S: StateSpace> Default for Frontier<S> {
    fn default() -> Self {
        Self { files: VecDeque::new(), reading: None, in_memory: VecDeque::new(), worlds: 0, bytes: 0 }
    }
}

impl<S: StateSpace> Frontier<S> {
    /// Appends a chunk. If the chunks in memory then exceed `bytes_max`, all of them are written to a file.
    pub(super) fn push(
        &mut self,
        chunk: S::Chunk,
        bytes_max: u64,
        folder: &DiskFolder,
    ) -> Result<(), StopReason> {
        self.worlds += chunk.unexpanded();
        self.bytes += chunk.bytes();
        self.in_memory.push_back(chunk);
        if self.bytes <= bytes_max {
            return Ok(());
        }
        let (file, temp_file) = folder.create("worlds")?;
        let mut out = WordWriter::new(file);
        for chunk in &self.in_memory {
            chunk.save(&mut out)?;
            out.write_checksum()?;
        }
        let mut file = out.close()?;
        file.rewind()?;
        self.files.push_back(SpilledChunks { file, chunks: self.in_memory.len() as u64, temp_file });
        self.in_memory.clear();
        self.bytes = 0;
        Ok(())
    }

    pub(super) fn pop(&mut self) -> Result<Option<S::Chunk>, StopReason> {
        if self.reading.is_none()
            && let Some(SpilledChunks { file, chunks, temp_file }) = self.files.pop_front()
        {
            let words = file.metadata()?.len() / 8;
            self.reading = Some((WordReader::new(file, words), chunks, temp_file));
        }
        let chunk = if let Some((from, remaining, _)) = &mut self.reading {
            let chunk = S::Chunk::load(from)?;
            if !from.checksum_matches()? {
                return Err(StopReason::Disk(io::ErrorKind::InvalidData));
            }
            *remaining -= 1;
            if *remaining == 0 {
                self.reading = None;
            }
            chunk
        } else {
            let Some(chunk) = self.in_memory.pop_front() else { return Ok(None) };
            self.bytes -= chunk.bytes();
            chunk
        };
        self.worlds -= chunk.unexpanded();
        Ok(Some(chunk))
    }

    /// The same worlds in other chunks.
    pub(super) fn convert<T: StateSpace>(
        mut self,
        convert: impl Fn(S::Chunk) -> T::Chunk,
        bytes_max: u64,
        folder: &DiskFolder,
    ) -> Result<Frontier<T>, StopReason> {
        let mut converted = Frontier::default();
        while let Some(chunk) = self.pop()? {
            converted.push(convert(chunk), bytes_max, folder)?;
        }
        Ok(converted)
    }
}
