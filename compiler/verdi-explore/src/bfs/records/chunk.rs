use super::record::RecordLayout;
use crate::bfs::space::LevelChunk;
use crate::storage::checkpoint::{CheckpointError, WordReader, WordWriter};
use std::io;

/// Worlds of a level as records, one after the other.
#[derive(Debug, Default)]
pub(crate) struct Chunk {
    /// The number of the first world.
    pub(super) first: u32,
    pub(super) words: Vec<u32>,
    pub(super) worlds: u32,
    /// The fingerprints of the worlds that the search has added. Those that were read from a file have none.
    pub(super) fingerprints: Vec<u64>,
    /// How many of the worlds are expanded.
    pub(super) done: u32,
    /// Where the record of the next world begins.
    pub(super) next: usize,
    /// See [`LevelChunk::lane`].
    pub(super) lane: usize,
}

impl Chunk {
    /// The records that are not expanded yet.
    pub(super) fn records(&self, layout: RecordLayout) -> impl Iterator<Item = &[u32]> {
        layout.records(&self.words[self.next..])
    }

    /// The fingerprints of all worlds, or of none.
    pub(super) fn known_fingerprints(&self) -> &[u64] {
        if self.fingerprints.len() == self.worlds as usize { &self.fingerprints } else { &[] }
    }

    /// Keeps some of the records, none of which is expanded yet.
    pub(super) fn retain(&mut self, layout: RecordLayout, keep: &mut dyn FnMut() -> bool) {
        let (mut from, mut to) = (0, 0);
        while from < self.words.len() {
            let next = from + layout.len(&self.words[from..]);
            if keep() {
                self.words.copy_within(from..next, to);
                to += next - from;
            } else {
                self.worlds -= 1;
            }
            from = next;
        }
        self.words.truncate(to);
        self.words.shrink_to_fit();
        self.fingerprints = Vec::new();
    }
}

impl LevelChunk for Chunk {
    fn unexpanded(&self) -> u64 {
        u64::from(self.worlds - self.done)
    }

    fn bytes(&self) -> u64 {
        self.words.capacity() as u64 * 4 + self.fingerprints.capacity() as u64 * 8
    }

    fn lane(&self) -> usize {
        self.lane
    }

    fn set_first(&mut self, first: u32) {
        self.first = first;
    }

    fn save(&self, out: &mut WordWriter) -> io::Result<()> {
        out.word(self.unexpanded())?;
        out.numbers(&self.words[self.next..])
    }

    fn load(from: &mut WordReader) -> Result<Self, CheckpointError> {
        let worlds = u32::try_from(from.word()?).map_err(|_| CheckpointError::Damaged)?;
        Ok(Self { worlds, words: from.numbers()?, ..Self::default() })
    }
}
