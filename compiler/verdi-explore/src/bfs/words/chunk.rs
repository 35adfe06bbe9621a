use super::sleep::SleepId;
use crate::bfs::bit_moves::BitMoves;
use crate::bfs::space::LevelChunk;
use crate::bfs::word::{mix, unmix};
use crate::storage::checkpoint::{CheckpointError, WordReader, WordWriter};
use std::io;

/// Worlds of a level, in order.
#[derive(Debug)]
pub(crate) struct Chunk {
    /// The number of the first world.
    pub(super) first: u32,
    pub(super) worlds: Vec<u64>,
    /// By world: the steps that need not be taken.
    pub(super) asleep: Vec<SleepId>,
    /// How many of the worlds are expanded.
    pub(super) done: usize,
    /// See [`LevelChunk::lane`].
    pub(super) lane: usize,
}

impl LevelChunk for Chunk {
    fn unexpanded(&self) -> u64 {
        (self.worlds.len() - self.done) as u64
    }

    fn bytes(&self) -> u64 {
        (self.worlds.capacity() * size_of::<u64>() + self.asleep.capacity() * size_of::<SleepId>()) as u64
    }

    fn lane(&self) -> usize {
        self.lane
    }

    fn set_first(&mut self, first: u32) {
        self.first = first;
    }

    fn repack(&mut self, moves: &BitMoves) {
        for word in &mut self.worlds {
            *word = moves.apply(*word);
        }
    }

    fn save(&self, out: &mut WordWriter) -> io::Result<()> {
        out.word(self.unexpanded())?;
        self.worlds[self.done..].iter().try_for_each(|world| out.word(mix(*world)))
    }

    fn load(from: &mut WordReader) -> Result<Self, CheckpointError> {
        let count = from.count(1)?;
        let worlds = (0..count).map(|_| from.word().map(unmix)).collect::<Result<_, _>>()?;
        Ok(Self { first: 0, worlds, asleep: vec![SleepId::default(); count], done: 0, lane: 0 })
    }
}
