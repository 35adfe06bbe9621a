//! Looks up successors in the visited set.
//!
//! Successors are pending until there are enough to prefetch the slots of some while others are looked up.

use super::chunk::Chunk;
use super::expand::{ExpansionContext, PackedView};
use super::layout::Overflow;
use super::queued::QueuedSteps;
use super::rows::{Row, Rows};
use crate::fast::recent_keys::RecentKeys;
use crate::fast::space::{LOOKUP_AHEAD, LOOKUP_BATCH};
use crate::fast::visited::Inserted;
use crate::fast::word::{Word, mix};
use crate::fast::worker::WorkerState;
use crate::recent_results::RecentResults;
use rustc_hash::FxHashMap;
use std::sync::atomic::Ordering;
use verdi_machine::{PacketOp, Shape};

/// How many worlds are in a chunk.
const CHUNK: usize = 4096;

/// The worker has to stop expanding. [`Sink::overflow`] says why, unless the table is full; so this is small to return.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Halted;

/// A successor that is not looked up yet.
#[derive(Clone, Copy, Debug)]
struct Successor<K> {
    key: K,
    /// The position of its predecessor in [`Sink::origins`].
    origin: u32,
    choice: u32,
}

/// A world with pending successors.
#[derive(Clone, Copy, Debug)]
struct Origin<W> {
    word: W,
    number: u32,
}

/// Where the successors that a worker finds go.
#[derive(Debug)]
pub(crate) struct Sink<W: Word> {
    pub(in crate::fast) local: WorkerState,
    pub(super) queued: QueuedSteps,
    pending: Vec<Successor<W::Key>>,
    origins: Vec<Origin<W>>,
    recent: RecentKeys<W::Key>,
    /// The trace after a step without events, by the bits that observers read.
    pub(super) observed: RecentResults<W, u32>,
    /// What properties read of worlds in which nothing was found.
    harmless: RecentResults<W, ()>,
    /// The new worlds, for the next level.
    pub(in crate::fast) new_worlds: Vec<Chunk<W>>,
    /// By lane: the position in `new_worlds` of the chunk that new worlds go to.
    open: Vec<usize>,
    /// By queue, the id of its content and an operation: the id of the content after it.
    pub(super) queue_moves: FxHashMap<(u32, u32, PacketOp), u32>,
    /// The id that did not fit, if the worker stopped because of one.
    pub(super) overflow: Option<Overflow>,
}

impl<W: Word> Sink<W> {
    pub(super) fn new(shape: &Shape, records_parents: bool) -> Self {
        Self {
            local: WorkerState::new(shape, records_parents),
            queued: QueuedSteps::default(),
            pending: Vec::new(),
            origins: Vec::new(),
            recent: RecentKeys::default(),
            observed: RecentResults::default(),
            harmless: RecentResults::default(),
            new_worlds: Vec::new(),
            open: Vec::new(),
            queue_moves: FxHashMap::default(),
            overflow: None,
        }
    }

    /// Moves the pending successors into another layout.
    pub(super) fn repack(&mut self, repack: impl Fn(W) -> W) {
        self.recent.clear();
        (self.observed, self.harmless) = Default::default();
        for origin in &mut self.origins {
            origin.word = repack(origin.word);
        }
        for successor in &mut self.pending {
            successor.key = repack(W::unmix(successor.key)).mix();
        }
    }

    /// Whether enough successors are pending to be looked up.
    #[inline]
    pub(super) fn is_ready(&self) -> bool {
        self.queued.len() + self.pending.len() >= LOOKUP_BATCH
    }

    /// Queues steps of the current world; see [`QueuedSteps::push`].
    #[inline(always)]
    pub(super) fn queue(&mut self, row: &Row<W>, packets: W) {
        self.queued.push(self.origins.len() - 1, row, packets);
    }

    /// Sets the predecessor of the successors to come.
    #[inline]
    pub(super) fn set_origin(&mut self, word: W) {
        self.origins.push(Origin { word, number: self.local.current });
    }

    #[cold]
    pub(super) fn halt_for(&mut self, overflow: Overflow) -> Halted {
        self.overflow = Some(overflow);
        Halted
    }

    #[inline(always)]
    fn push_world(&mut self, number: u32, word: W, lane: usize) {
        let open = self.open.get(lane).and_then(|at| self.new_worlds.get_mut(*at));
        match open {
            Some(chunk) if chunk.worlds.len() < CHUNK && chunk.lane == lane => chunk.worlds.push(word),
            _ => self.open_chunk(number, word, lane),
        }
    }

    /// Begins a chunk with a world.
    #[cold]
    fn open_chunk(&mut self, number: u32, word: W, lane: usize) {
        self.open.resize(self.open.len().max(lane + 1), usize::MAX);
        self.open[lane] = self.new_worlds.len();
        let mut worlds = Vec::with_capacity(CHUNK);
        worlds.push(word);
        self.new_worlds.push(Chunk { first: number, worlds, done: 0, lane });
    }
}

impl<W: Word> ExpansionContext<'_, W> {
    /// Adds the initial world, for which there is room.
    pub(super) fn insert_initial(&self, sink: &mut Sink<W>, word: W) {
        if self.slots.insert(word.mix()) == Inserted::New {
            let number = sink.local.add_world(0, 0);
            sink.push_world(number, word, 0);
            let view = PackedView { context: self, word };
            sink.local.check_world(self.shared, self.memo.model, &view, number, |_| false);
        }
    }

    /// Adds a successor of the current world to the pending ones.
    #[inline(always)]
    pub(super) fn push_successor(&self, sink: &mut Sink<W>, word: W, choice: u32) {
        sink.pending.push(Successor { key: word.mix(), origin: sink.origins.len() as u32 - 1, choice });
    }

    /// Adds the successors by all queued steps to the pending ones.
    #[inline(never)]
    pub(super) fn take_queued(&self, rows: &Rows<W>, sink: &mut Sink<W>) {
        let (origins, is_set) = (sink.origins.as_slice(), self.is_set);
        sink.pending.extend(sink.queued.drain().map(|(origin, step)| {
            let delta = &rows.steps[step as usize];
            let key = rows.after(origins[origin as usize].word, delta, is_set).mix();
            Successor { key, origin, choice: delta.choice }
        }));
    }

    /// Looks up all pending successors. If the table is full, the others stay pending.
    pub(super) fn insert_pending(&self, sink: &mut Sink<W>) -> Result<(), Halted> {
        let (slots, mut pending) = (self.slots, std::mem::take(&mut sink.pending));
        sink.recent.retain_new(&mut pending, |successor| successor.key);
        pending.iter().take(LOOKUP_AHEAD).for_each(|successor| slots.prefetch(successor.key));
        for (at, successor) in pending.iter().enumerate() {
            if let Some(later) = pending.get(at + LOOKUP_AHEAD) {
                slots.prefetch(later.key);
            }
            match slots.insert(successor.key) {
                Inserted::Known => {}
                Inserted::New => self.add_successor(sink, *successor),
                Inserted::Full => {
                    pending.drain(..at);
                    sink.pending = pending;
                    sink.recent.clear();
                    self.shared.halt.store(true, Ordering::Relaxed);
                    return Err(Halted);
                }
            }
        }
        pending.clear();
        sink.pending = pending;
        sink.origins.clear();
        Ok(())
    }

    /// Which worker should expand a world. Worlds with the same state of a node that has many go to the same one, because it has to learn
    /// the steps from there.
    #[inline]
    fn lane(&self, word: W) -> usize {
        match self.layout.large.first() {
            Some(group) if self.shared.workers > 1 => {
                let spread = mix(u64::from(group.reader.get(word))) >> 32;
                (spread as usize * self.shared.workers) >> 32
            }
            _ => 0,
        }
    }

    /// Adds a new world, and evaluates the properties that its step may have changed.
    #[inline]
    fn add_successor(&self, sink: &mut Sink<W>, Successor { key, origin, choice }: Successor<W::Key>) {
        let word = W::unmix(key);
        let view = PackedView { context: self, word };
        if !sink.local.leads_on(self.shared, self.memo.model, &view) {
            return;
        }
        let origin = sink.origins[origin as usize];
        let number = sink.local.add_world(origin.number, choice);
        let lane = if sink.local.parents.is_none() { self.lane(word) } else { 0 };
        sink.push_world(number, word, lane);
        let (read, changed) = (word & self.reads_any, word ^ origin.word);
        if (changed & self.reads_any == W::ZERO) | sink.harmless.contains(read) {
            return;
        }
        let same = |predicate: usize| changed & self.reads[predicate] == W::ZERO;
        if !sink.local.check_world(self.shared, self.memo.model, &view, number, same) {
            sink.harmless.insert(read, ());
        }
    }
}
