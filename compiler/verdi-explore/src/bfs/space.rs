//! What the level-by-level search needs from a representation of worlds. There are two: `words` and `records`.

use super::bit_moves::BitMoves;
use super::crew::Crew;
use super::memo::Memo;
use super::overflow::Overflow;
use super::setups::Encoding;
use super::visited::VisitedSet;
use super::worker::{SharedState, WorkerExit, WorkerState};
use crate::StopReason;
use crate::cache::Tally;
use crate::progress::Progress;
use crate::storage::checkpoint::{CheckpointError, WordReader, WordWriter};
use crate::storage::peers::PeerLost;
use std::io;
use verdi_machine::IndexedWorld;

/// A representation of worlds, with the visited set that goes with it.
pub(crate) trait StateSpace: Sync {
    type Worker: LevelWorker<Chunk = Self::Chunk>;
    type Chunk: LevelChunk;

    /// Whether the visited set distinguishes all worlds.
    const IS_EXACT: bool;

    fn memo(&self) -> &Memo<'_>;

    /// Whether it was given interchangeable nodes, and tells all their orders apart.
    fn has_lost_symmetry(&self) -> bool {
        false
    }

    fn encoding(&self) -> Encoding;
    fn worker(&self, records_parents: bool) -> Self::Worker;
    /// Why the search cannot continue, if workers have found out.
    fn restart_reason(&self, _: &[Self::Worker]) -> Option<RestartReason> {
        None
    }
    fn table(&self) -> &VisitedSet;
    fn table_mut(&mut self) -> &mut VisitedSet;

    /// Adds the initial world.
    fn insert_initial(
        &mut self,
        shared: &SharedState,
        worker: &mut Self::Worker,
        world: &IndexedWorld,
    ) -> Result<(), RestartReason>;
    /// Takes all steps of a chunk's worlds.
    fn expand(
        &self,
        shared: &SharedState,
        worker: &mut Self::Worker,
        chunk: &mut Self::Chunk,
        poll: &mut dyn FnMut() -> bool,
    ) -> Result<(), WorkerExit>;
    /// Looks up all pending successors; `false` if the table is full.
    fn flush(&self, shared: &SharedState, worker: &mut Self::Worker) -> bool;

    /// Looks up some of the [delayed](LevelWorker::has_delayed) worlds that belong to the next level. Returns whether
    /// there are more of these. If not, the others have come one level nearer.
    fn insert_due(&self, _: &SharedState, _: &mut Self::Worker, _most: usize) -> bool {
        false
    }

    /// Called between two levels, with what all workers have found so far. An error if the search must begin again, or stop.
    fn end_level(
        &mut self,
        _: &mut [Self::Worker],
        _: &Tally,
        _: LevelEnd,
        _: &mut Progress<'_>,
    ) -> Result<(), Interruption> {
        Ok(())
    }

    /// Messages with the worlds that workers found for other processes.
    fn outgoing(&mut self, _: &mut [Self::Worker]) -> Vec<(usize, Vec<u8>)> {
        Vec::new()
    }

    /// Reads such a message of another process. `None` if it is malformed.
    fn learn(&mut self, _from: usize, _message: &[u8]) -> Option<Arrival> {
        None
    }

    /// Looks up the worlds that another process sent.
    fn insert_arrival(&self, _: &SharedState, _: &mut Self::Worker, _: &Arrival) {}

    /// How many worlds some that are not expanded yet stand for, besides themselves.
    fn omitted(&self, _: &SharedState, _: &mut Self::Worker, _: &[Self::Chunk]) -> u128 {
        0
    }

    /// Calls `take` with the key of each unexpanded world of a chunk, in order.
    fn keys(
        &self,
        shared: &SharedState,
        worker: &mut Self::Worker,
        chunk: &Self::Chunk,
        take: &mut dyn FnMut(u64),
    );
    /// Keeps some of the worlds of a chunk, none of which is expanded yet.
    fn retain(&self, chunk: &mut Self::Chunk, keep: &mut dyn FnMut() -> bool);

    /// Makes room for an overflow without changing any world, of which `evicted` are on the disk. `false` if that is
    /// impossible.
    fn extend_in_place(&mut self, overflow: Overflow, evicted: u64, workers: &mut [Self::Worker]) -> bool;
    /// Makes room for an overflow by repacking all worlds: in the visited set, the workers and a level. `evicted` more
    /// are on the disk; those are left to the caller.
    fn widen(
        &mut self,
        overflow: Overflow,
        memory_max: u64,
        evicted: u64,
        workers: (&mut [Self::Worker], &mut Crew),
        level: &mut Vec<Self::Chunk>,
    ) -> Result<BitMoves, RestartReason>;

    /// Writes the layout of worlds, and the visited set, which has `worlds` elements.
    fn save(&self, worlds: u64, out: &mut WordWriter) -> io::Result<()>;
    /// Reads into an empty space what [`Self::save`] wrote.
    fn load(&mut self, worlds: u64, from: &mut WordReader) -> Result<(), CheckpointError>;

    /// The approximate size of everything that is remembered besides worlds, in bytes.
    fn cache_bytes(&self, workers: &[Self::Worker]) -> u64 {
        workers.iter().map(LevelWorker::bytes).sum::<u64>() + self.memo().bytes()
    }
}

/// Worlds that another process sent, with its ids.
#[derive(Debug)]
pub(crate) struct Arrival {
    pub(crate) from: usize,
    pub(crate) words: Vec<u32>,
}

/// How far a search has come at the end of a level.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LevelEnd {
    /// The number of visited worlds.
    pub(crate) visited: u64,
    /// Whether the search ends here.
    pub(crate) is_over: bool,
}

/// What a thread keeps between levels.
pub(crate) trait LevelWorker: Send {
    type Chunk;

    /// The part that does not depend on the representation of worlds.
    fn local(&mut self) -> &mut WorkerState;
    /// The new worlds that this worker found, for the next level.
    fn new_worlds(&mut self) -> &mut Vec<Self::Chunk>;
    /// Whether it has found worlds that belong to later levels.
    fn has_delayed(&self) -> bool {
        false
    }

    /// The approximate size of its caches in bytes, without worlds.
    fn bytes(&self) -> u64;
}

/// Some worlds of a level, in order, the first of which may be expanded already.
pub(crate) trait LevelChunk: Send + Sized {
    /// How many worlds are not expanded yet.
    fn unexpanded(&self) -> u64;
    fn bytes(&self) -> u64;
    /// The number of the worker that probably knows the steps of these worlds.
    fn lane(&self) -> usize {
        0
    }
    /// Numbers the worlds: `first` is the number of the first one.
    fn set_first(&mut self, first: u32);
    /// Moves the worlds into a wider layout. A record has room for every id, so it never has to be repacked.
    fn repack(&mut self, _: &BitMoves) {}
    /// Writes the worlds that are not expanded yet.
    fn save(&self, out: &mut WordWriter) -> io::Result<()>;
    fn load(from: &mut WordReader) -> Result<Self, CheckpointError>;
}

/// Why a search in this space cannot continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RestartReason {
    /// Worlds do not fit into a word.
    Width,
    /// There is no memory for another visited set.
    Memory,
    /// Interchangeable nodes mention each other.
    Mentions,
    /// Packets were taken out of flight that were not dead.
    DeadPackets,
    /// An assumption of lazy steps is false.
    LazySteps,
}

/// Why a process cannot go on with a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Interruption {
    Stop(StopReason),
    RestartReason(RestartReason),
}

impl From<PeerLost> for Interruption {
    fn from(PeerLost: PeerLost) -> Self {
        Self::Stop(StopReason::PeerLost)
    }
}

impl From<StopReason> for Interruption {
    fn from(reason: StopReason) -> Self {
        Self::Stop(reason)
    }
}

impl From<RestartReason> for Interruption {
    fn from(restart_reason: RestartReason) -> Self {
        Self::RestartReason(restart_reason)
    }
}

/// How many homes a visited set has at first.
pub(crate) const INITIAL_HOMES: usize = 1 << 13;
