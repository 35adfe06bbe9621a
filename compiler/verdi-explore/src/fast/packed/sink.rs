//! Looks up successors in the visited set.
//!
//! The slot of a successor is prefetched as soon as its key is known. It is pending while further ones are computed.

use super::chunk::Chunk;
use super::expand::{ExpansionContext, PackedView};
use super::layout::Overflow;
use super::native::natively;
use super::queued::QueuedSteps;
use super::rows::Rows;
use super::sleep::SleepId;
use crate::fast::prefetch::prefetch;
use crate::fast::recent_keys::RecentKeys;
use crate::fast::space::LOOKUP_BATCH;
use crate::fast::visited::Inserted;
use crate::fast::word::{Key, Word, mix};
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
struct Successor<W: Word> {
    key: W::Key,
    predecessor: W,
    /// The number of the predecessor.
    parent: u32,
    choice: u32,
    asleep: SleepId,
}

/// Where the successors that a worker finds go.
#[derive(Debug)]
pub(crate) struct Sink<W: Word> {
    pub(in crate::fast) local: WorkerState,
    pub(super) queued: QueuedSteps<W>,
    pending: Vec<Successor<W>>,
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
            queued: QueuedSteps::new(shape.kinds.len()),
            pending: Vec::new(),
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
        for successor in &mut self.pending {
            successor.predecessor = repack(successor.predecessor);
            successor.key = repack(W::unmix(successor.key)).mix();
        }
    }

    /// Whether enough successors are pending to be looked up.
    #[inline]
    pub(super) fn is_ready(&self) -> bool {
        self.queued.len() + self.pending.len() >= LOOKUP_BATCH
    }

    pub(super) fn pending_len(&self) -> usize {
        self.pending.len()
    }

    #[cold]
    pub(super) fn halt_for(&mut self, overflow: Overflow) -> Halted {
        self.overflow = Some(overflow);
        Halted
    }

    #[inline(always)]
    fn push_world(&mut self, number: u32, (word, asleep): (W, SleepId), lane: usize) {
        let open = self.open.get(lane).and_then(|at| self.new_worlds.get_mut(*at));
        match open {
            Some(chunk) if chunk.worlds.len() < CHUNK && chunk.lane == lane => {
                prefetch(chunk.worlds.as_ptr_range().end.wrapping_add(64));
                prefetch(chunk.asleep.as_ptr_range().end.wrapping_add(64));
                chunk.worlds.push(word);
                chunk.asleep.push(asleep);
            }
            _ => self.open_chunk(number, (word, asleep), lane),
        }
    }

    /// Begins a chunk with a world.
    #[cold]
    fn open_chunk(&mut self, number: u32, (word, asleep): (W, SleepId), lane: usize) {
        self.open.resize(self.open.len().max(lane + 1), usize::MAX);
        self.open[lane] = self.new_worlds.len();
        let (worlds, asleep) = (with_room(word), with_room(asleep));
        self.new_worlds.push(Chunk { first: number, worlds, asleep, done: 0, lane });
    }
}

/// A list of one element that has room for those of a chunk.
fn with_room<T>(first: T) -> Vec<T> {
    let mut list = Vec::with_capacity(CHUNK);
    list.push(first);
    list
}

impl<W: Word> ExpansionContext<'_, W> {
    /// Adds the initial world, for which there is room.
    pub(super) fn insert_initial(&self, sink: &mut Sink<W>, word: W) {
        if self.slots.insert(word.mix()) == Inserted::New {
            let number = sink.local.add_world(0, 0);
            sink.push_world(number, (word, SleepId::default()), 0);
            let view = PackedView { context: self, word };
            sink.local.check_world(self.shared, self.memo.model, &view, number, |_| false);
        }
    }

    /// Adds a successor of the current world to the pending ones, unless it is known.
    #[inline(always)]
    pub(super) fn push_successor(
        &self,
        sink: &mut Sink<W>,
        predecessor: W,
        word: W,
        (choice, asleep): (u32, SleepId),
    ) {
        if word != predecessor {
            let (key, len) = (word.mix(), sink.pending.len());
            let is_new = sink.recent.slots(1).insert(key);
            self.slots.prefetch_if(is_new, key);
            sink.pending.push(Successor { key, predecessor, parent: sink.local.current, choice, asleep });
            sink.pending.truncate(len + usize::from(is_new));
        }
    }

    /// Adds the successors by all queued steps to the pending ones, except for those that are known.
    pub(super) fn take_queued(&self, rows: &Rows<W>, sink: &mut Sink<W>) {
        let (before, count) = (sink.pending.len(), sink.queued.len());
        let unused = Successor {
            key: W::Key::from_words([0, 0]),
            predecessor: W::ZERO,
            parent: 0,
            choice: 0,
            asleep: SleepId::default(),
        };
        sink.pending.resize(before + count, unused);
        let (pending, mut recent, queued) =
            (sink.pending.as_mut_slice(), sink.recent.slots(count), &mut sink.queued);
        let len = natively(
            #[inline(always)]
            move || {
                let (steps, effects, slots, mut len) =
                    (&rows.steps[..], &rows.effects[..], self.slots, before);
                for (row, step) in queued.drain() {
                    let delta = &steps[step];
                    let (effect, asleep) = &effects[delta.effect as usize];
                    let word = delta.apply(effect, row.world);
                    let key = word.mix();
                    let is_new = recent.insert(key) & (word != row.world);
                    slots.prefetch_if(is_new, key);
                    pending[len] = Successor {
                        key,
                        predecessor: row.world,
                        parent: row.number,
                        choice: delta.choice,
                        asleep: *asleep,
                    };
                    len += usize::from(is_new);
                }
                len
            },
        );
        sink.pending.truncate(len);
    }

    /// Looks up all pending successors. If the table is full, the others stay pending.
    #[inline(never)]
    pub(super) fn insert_pending(&self, sink: &mut Sink<W>) -> Result<(), Halted> {
        let mut pending = std::mem::take(&mut sink.pending);
        let new = self.slots.retain_new(&mut pending, |successor| successor.key);
        pending[..new].iter().for_each(|successor| self.add_successor(sink, successor));
        pending.drain(..new);
        sink.pending = pending;
        if sink.pending.is_empty() {
            return Ok(());
        }
        self.shared.halt.store(true, Ordering::Relaxed);
        Err(Halted)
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
    #[inline(always)]
    fn add_successor(&self, sink: &mut Sink<W>, successor: &Successor<W>) {
        let Successor { key, predecessor, parent, choice, asleep } = *successor;
        let word = W::unmix(key);
        let view = PackedView { context: self, word };
        if !sink.local.leads_on(self.shared, self.memo.model, &view) {
            return;
        }
        let number = sink.local.add_world(parent, choice);
        let lane = if sink.local.parents.is_none() { self.lane(word) } else { 0 };
        sink.push_world(number, (word, asleep), lane);
        let (read, changed) = (word & self.reads_any, word ^ predecessor);
        if (changed & self.reads_any == W::ZERO) | sink.harmless.contains(read) {
            return;
        }
        let same = |predicate: usize| changed & self.reads[predicate] == W::ZERO;
        if !sink.local.check_world(self.shared, self.memo.model, &view, number, same) {
            sink.harmless.insert(read, ());
        }
    }
}
