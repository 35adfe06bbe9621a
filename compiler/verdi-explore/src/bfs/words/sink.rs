//! Looks up successors in the visited set.
//!
//! The slot of a successor is prefetched as soon as its key is known. It is pending while further ones are computed.

use super::chunk::Chunk;
use super::context::{ExpansionContext, PackedView};
use super::native::natively;
use super::queued::QueuedSteps;
use super::rows::Rows;
use super::sleep::SleepId;
use crate::bfs::overflow::Overflow;
use crate::bfs::prefetch::prefetch_to_write;
use crate::bfs::recent_keys::RecentKeys;
use crate::bfs::visited::Inserted;
use crate::bfs::visited::LOOKUP_BATCH;
use crate::bfs::word::mix;
use crate::bfs::worker::{SharedState, WorkerState};
use crate::recent_results::RecentResults;
use std::sync::atomic::Ordering;
use verdi_machine::Shape;

/// How many worlds are in a chunk of full size.
const CHUNK: usize = 4096;

/// The worker has to stop expanding. [`Sink::overflow`] says why, unless the table is full; so this is small to return.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Halted;

/// A successor that is not looked up yet.
#[derive(Clone, Copy, Debug)]
struct Successor {
    key: u64,
    word: u64,
    /// The bits in which it differs from its predecessor.
    changed: u64,
    /// The number of the predecessor.
    parent: u32,
    choice: u32,
    asleep: SleepId,
}

/// Where the successors that a worker finds go.
#[derive(Debug)]
pub(crate) struct Sink {
    pub(in crate::bfs) local: WorkerState,
    pub(super) queued: QueuedSteps,
    pending: Vec<Successor>,
    recent: RecentKeys,
    /// The trace after a step without events, by the bits that observers read.
    pub(super) observed: RecentResults<u64, u32>,
    /// What properties read of worlds in which nothing was found.
    checked: RecentResults<u64, ()>,
    /// The new worlds, for the next level.
    pub(in crate::bfs) new_worlds: Vec<Chunk>,
    /// By lane: the position in `new_worlds` of the chunk that new worlds go to.
    open: Vec<usize>,
    /// The id that did not fit, if the worker stopped because of one.
    pub(super) overflow: Option<Overflow>,
}

impl Sink {
    pub(super) fn new(shape: &Shape, records_parents: bool) -> Self {
        Self {
            local: WorkerState::new(shape, records_parents),
            queued: QueuedSteps::new(shape.kinds.len()),
            pending: Vec::new(),
            recent: RecentKeys::default(),
            observed: RecentResults::default(),
            checked: RecentResults::default(),
            new_worlds: Vec::new(),
            open: Vec::new(),
            overflow: None,
        }
    }

    /// Moves the pending successors into another layout.
    pub(super) fn repack(&mut self, repack: impl Fn(u64) -> u64) {
        self.recent.clear();
        (self.observed, self.checked) = Default::default();
        for successor in &mut self.pending {
            let (word, predecessor) = (repack(successor.word), repack(successor.word ^ successor.changed));
            (successor.key, successor.word, successor.changed) = (mix(word), word, word ^ predecessor);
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

    /// The chunk that the next worlds of a lane go to, which has room for one at least. `number` is that of the next world.
    #[inline(always)]
    fn open_chunk(&mut self, shared: &SharedState, lane: usize, number: u32) -> &mut Chunk {
        let is_open = |chunk: &Chunk| chunk.worlds.len() < chunk.worlds.capacity() && chunk.lane == lane;
        if !self.open.get(lane).and_then(|at| self.new_worlds.get(*at)).is_some_and(is_open) {
            self.begin_chunk(shared, lane, number);
        }
        &mut self.new_worlds[self.open[lane]]
    }

    #[cold]
    fn begin_chunk(&mut self, shared: &SharedState, lane: usize, first: u32) {
        self.open.resize(self.open.len().max(lane + 1), usize::MAX);
        self.open[lane] = self.new_worlds.len();
        let size = shared.chunk_size(CHUNK);
        let (worlds, asleep) = (Vec::with_capacity(size), Vec::with_capacity(size));
        self.new_worlds.push(Chunk { first, worlds, asleep, done: 0, lane });
    }
}

impl ExpansionContext<'_> {
    /// Adds the initial world.
    pub(super) fn insert_initial(&self, sink: &mut Sink, word: u64) {
        if self.slots.insert(mix(word)) == Inserted::New {
            let number = sink.local.add_world(0, 0);
            let chunk = sink.open_chunk(self.shared, 0, number);
            chunk.worlds.push(word);
            chunk.asleep.push(SleepId::default());
            let view = PackedView { context: self, word };
            sink.local.check_world(self.shared, self.memo.model, &view, number, |_| false);
        }
    }

    /// Adds a successor of the current world to the pending ones, unless it is known.
    #[inline(always)]
    pub(super) fn push_successor(
        &self,
        sink: &mut Sink,
        predecessor: u64,
        word: u64,
        (choice, asleep): (u32, SleepId),
    ) {
        if word != predecessor {
            let (key, len) = (mix(word), sink.pending.len());
            let is_new = sink.recent.slots(1).insert(key);
            self.slots.prefetch_if(is_new, key);
            sink.pending.push(Successor {
                key,
                word,
                changed: word ^ predecessor,
                parent: sink.local.current,
                choice,
                asleep,
            });
            sink.pending.truncate(len + usize::from(is_new));
        }
    }

    /// Adds the successors by all queued steps to the pending ones, except for those that are known.
    pub(super) fn take_queued(&self, rows: &Rows, sink: &mut Sink) {
        let (before, count) = (sink.pending.len(), sink.queued.len());
        let unused =
            Successor { key: 0, word: 0, changed: 0, parent: 0, choice: 0, asleep: SleepId::default() };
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
                    let key = mix(word);
                    let is_new = recent.insert(key) & (word != row.world);
                    slots.prefetch_if(is_new, key);
                    pending[len] = Successor {
                        key,
                        word,
                        changed: word ^ row.world,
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
    pub(super) fn insert_pending(&self, sink: &mut Sink) -> Result<(), Halted> {
        let mut pending = std::mem::take(&mut sink.pending);
        let new = self.slots.retain_new(&mut pending, |successor| successor.key);
        self.add_successors(sink, &pending[..new]);
        pending.drain(..new);
        sink.pending = pending;
        if sink.pending.is_empty() {
            return Ok(());
        }
        self.shared.halt.store(true, Ordering::Relaxed);
        Err(Halted)
    }

    /// Adds new worlds, and evaluates the properties that their steps may have changed.
    fn add_successors(&self, sink: &mut Sink, new: &[Successor]) {
        let number = sink.local.add_worlds(new.iter().map(|successor| (successor.parent, successor.choice)));
        self.push_worlds(sink, new, &number);
        for (at, &Successor { word, changed, .. }) in new.iter().enumerate() {
            let read = word & self.reads_any;
            if !sink.checked.contains(read) && changed & self.checked_bits != 0 {
                let view = PackedView { context: self, word };
                let same = |predicate: usize| changed & self.reads[predicate] == 0;
                if !sink.local.check_world(self.shared, self.memo.model, &view, number(at), same) {
                    sink.checked.insert(read, ());
                }
            }
        }
    }

    /// Adds new worlds to the chunks of the next level. `number` gives the number of each.
    #[inline(always)]
    fn push_worlds(&self, sink: &mut Sink, new: &[Successor], number: impl Fn(usize) -> u32) {
        match self.layout.large.first() {
            // Worlds with the same state of a node that has many go to the same worker, because it has to learn the steps from there.
            Some(group) if self.shared.workers > 1 && sink.local.parents.is_none() => {
                for successor in new {
                    let spread = mix(u64::from(group.reader.get(successor.word))) >> 32;
                    let worker = (spread * self.shared.workers as u64) >> 32;
                    let chunk = sink.open_chunk(self.shared, worker as usize, 0);
                    prefetch_to_write(chunk.worlds.as_ptr_range().end.wrapping_add(64));
                    prefetch_to_write(chunk.asleep.as_ptr_range().end.wrapping_add(64));
                    chunk.worlds.push(successor.word);
                    chunk.asleep.push(successor.asleep);
                }
            }
            _ => {
                let mut added = 0;
                while added < new.len() {
                    let chunk = sink.open_chunk(self.shared, 0, number(added));
                    let some =
                        &new[added..new.len().min(added + chunk.worlds.capacity() - chunk.worlds.len())];
                    chunk.worlds.extend(some.iter().map(|successor| successor.word));
                    chunk.asleep.extend(some.iter().map(|successor| successor.asleep));
                    added += some.len();
                }
            }
        }
    }
}
