use super::sleep::SleepId;
use crate::bfs::space::LevelChunk;
use crate::bfs::word::{Key, Word};
use crate::storage::checkpoint::{CheckpointError, WordReader, WordWriter};
use std::io;

/// Worlds of a level, in order.
#[derive(Debug)]
pub(crate) struct Chunk<W> {
    /// The number of the first world.
    pub(super) first: u32,
    pub(super) worlds: Vec<W>,
    /// By world: the steps that need not be taken.
    pub(super) asleep: Vec<SleepId>,
    /// How many of the worlds are expanded.
    pub(super) done: usize,
    /// See [`LevelChunk::lane`].
    pub(super) lane: usize,
}

impl<W: Word> LevelChunk for Chunk<W> {
    fn unexpanded(&self) -> u64 {
        (self.worlds.len() - self.done) as u64
    }

    fn bytes(&self) -> u64 {
        (self.worlds.capacity() * size_of::<W>() + self.asleep.capacity() * size_of::<SleepId>()) as u64
    }

    fn lane(&self) -> usize {
        self.lane
    }

    fn set_first(&mut self, first: u32) {
        self.first = first;
    }

    fn save(&self, out: &mut WordWriter) -> io::Result<()> {
        out.word(self.unexpanded())?;
        for world in &self.worlds[self.done..] {
            world.mix().words()[..W::Key::WORDS].iter().try_for_each(|word| out.word(*word))?;
        }
        Ok(())
    }

    fn load(from: &mut WordReader) -> Result<Self, CheckpointError> {
        let count = from.count(1)?;
        let mut worlds = Vec::with_capacity(count);
        for _ in 0..count {
            let words = [from.word()?, if W::Key::WORDS == 2 { from.word()? } else { 0 }];
            worlds.push(W::unmix(W::Key::from_words(words)));
        }
        Ok(Self { first: 0, worlds, asleep: vec![SleepId::default(); count], done: 0, lane: 0 })
    }
}
