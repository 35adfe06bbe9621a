//! Looks up successors in the visited set, and builds those that are new.
//!
//! The slot of a successor is prefetched as soon as its fingerprint is known. It is pending while further ones are computed.

use super::chunk::Chunk;
use super::releases::Releaser;
use super::steps::{ListedStep, NONE, StepTable};
use super::view::{CurrentWorld, RecordView};
use super::{ExpansionContext, Worker, fingerprints};
use crate::bfs::recent_keys::RecentSlots;
use crate::bfs::visited::Inserted;
use crate::bfs::worker::{SharedState, WorkerState};
use crate::reduce::dead::DeadCache;
use std::sync::atomic::Ordering;

/// How many words a chunk of full size has room for.
const CHUNK: usize = 1 << 15;

/// A successor that is not looked up yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct Successor {
    fingerprint: u64,
    /// Where its predecessor begins in the chunk.
    offset: u32,
    delta: u32,
    parent: u32,
    /// Whether the step makes packets dead.
    makes_dead: bool,
}

/// Successors that had to be built, and are not looked up yet.
#[derive(Debug, Default)]
pub(super) struct Staged {
    /// One after the other.
    records: Vec<u32>,
    /// The fingerprint of each, its parent, and the choice that leads there.
    worlds: Vec<(u64, u32, u32)>,
}

/// A successor that found the table full.
#[derive(Clone, Debug)]
pub(super) struct BuiltWorld {
    fingerprint: u64,
    record: Vec<u32>,
    parent: u32,
    choice: u32,
}

impl ExpansionContext<'_> {
    /// Looks up the successors that found the table full; `false` if it still is.
    pub(super) fn flush(&self, worker: &mut Worker) -> bool {
        for world in std::mem::take(&mut worker.unplaced) {
            match self.slots.insert(world.fingerprint) {
                Inserted::Known => {}
                Inserted::New => {
                    self.add_world(worker, (&world.record, world.fingerprint), world.parent, world.choice)
                }
                Inserted::Full => worker.unplaced.push(world),
            }
        }
        worker.unplaced.is_empty()
    }

    /// Adds a successor to the pending ones, unless it is known.
    #[inline(always)]
    pub(super) fn push_successor(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        delta: u32,
        fingerprint: u64,
    ) {
        if fingerprint != current.fingerprint {
            let parent = worker.local.current;
            let makes_dead = self.dead.is_some() && !worker.dead.dying.is_empty();
            let offset = current.offset;
            let (is_new, len) = (worker.recent.slots(1).insert(fingerprint), worker.pending.len());
            self.slots.prefetch_if(is_new, fingerprint);
            worker.pending.push(Successor { fingerprint, offset, delta, parent, makes_dead });
            worker.pending.truncate(len + usize::from(is_new));
        }
    }

    /// The same for the steps of a listing, as long as they are simple and known, and their deltas are all that they do. Returns their number.
    #[inline(always)]
    pub(super) fn push_simple(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        steps: &[u32],
        is_all: impl Fn(&DeadCache, &mut Releaser<'_>, &ListedStep) -> bool,
    ) -> usize {
        let Worker { steps: table, recent, pending, symmetry, dead, local, .. } = worker;
        let listed = steps.iter().map(|at| table.listed[*at as usize]);
        let (recent, origin) = (recent.slots(steps.len()), (current.offset, local.current));
        let mut releaser = self.releaser(table, &mut local.queues.mover);
        let listed = listed.take_while(|step| step.is_simple && is_all(dead, &mut releaser, step));
        if self.is_symmetric {
            let after = self.symmetry.after_known(symmetry);
            self.push_all(
                listed.map_while(|step| Some((step.delta, after(step.delta)?))),
                origin,
                recent,
                pending,
            )
        } else {
            let after = |step: ListedStep| (step.delta, current.fingerprint.wrapping_add(step.fingerprint));
            self.push_all(listed.map(after), origin, recent, pending)
        }
    }

    /// The same for deltas, each with the fingerprint that it leads to. `offset` and `parent` are those of a [`Successor`].
    #[inline(always)]
    fn push_all(
        &self,
        steps: impl Iterator<Item = (u32, u64)>,
        (offset, parent): (u32, u32),
        mut recent: RecentSlots<'_>,
        to: &mut Vec<Successor>,
    ) -> usize {
        let (mut pending, slots, mut taken) = (std::mem::take(to), self.slots, 0);
        for (delta, fingerprint) in steps {
            let (is_new, len) = (recent.insert(fingerprint), pending.len());
            slots.prefetch_if(is_new, fingerprint);
            pending.push(Successor { fingerprint, offset, delta, parent, makes_dead: false });
            pending.truncate(len + usize::from(is_new));
            taken += 1;
        }
        *to = pending;
        taken
    }

    /// Looks up all pending successors. `words` are those of the chunk that their predecessors are in.
    pub(super) fn insert_pending(&self, worker: &mut Worker, words: &[u32]) {
        if !worker.staged.worlds.is_empty() {
            self.insert_staged(worker);
        }
        let mut pending = std::mem::take(&mut worker.pending);
        if self.share.is_some() {
            pending.retain(|successor| !self.leave_successor(worker, words, *successor));
        }
        let new = self.slots.retain_new(&mut pending, |successor| successor.fingerprint);
        self.add_successors(worker, words, &pending[..new]);
        pending[new..].iter().for_each(|successor| self.keep_unplaced(worker, words, *successor));
        pending.clear();
        worker.pending = pending;
    }

    /// Makes a successor pending that is built already, unless it is known or another process has it.
    pub(super) fn stage(&self, worker: &mut Worker, record: &[u32], choice: u32) {
        let parent = worker.local.current;
        if self.share.is_some() {
            return self.insert_world(worker, record, parent, choice);
        }
        let fingerprint = self.key(worker, record);
        if worker.recent.slots(1).insert(fingerprint) {
            self.slots.prefetch_if(true, fingerprint);
            worker.staged.records.extend_from_slice(record);
            worker.staged.worlds.push((fingerprint, parent, choice));
        }
    }

    #[inline(never)]
    fn insert_staged(&self, worker: &mut Worker) {
        let mut staged = std::mem::take(&mut worker.staged);
        for ((fingerprint, parent, choice), record) in
            staged.worlds.drain(..).zip(self.layout.records(&staged.records))
        {
            self.insert_built(worker, (record, fingerprint), parent, choice);
        }
        staged.records.clear();
        worker.staged = staged;
    }

    /// Keeps a successor that found the table full.
    #[cold]
    fn keep_unplaced(&self, worker: &mut Worker, words: &[u32], successor: Successor) {
        let Successor { fingerprint, parent, .. } = successor;
        let choice = worker.steps.deltas[successor.delta as usize].choice;
        let mut record = Vec::new();
        self.append_successor((&worker.steps, &mut worker.dead), words, successor, &mut record);
        worker.unplaced.push(BuiltWorld { fingerprint, record, parent, choice });
        self.shared.halt.store(true, Ordering::Relaxed);
    }

    /// Leaves a successor to another process if that one has it.
    fn leave_successor(&self, worker: &mut Worker, words: &[u32], successor: Successor) -> bool {
        let delta = worker.steps.deltas[successor.delta as usize];
        if delta.node == NONE || !self.may_leave(delta.node) {
            return false;
        }
        let from = &words[successor.offset as usize..];
        let state =
            |node| if node == delta.node { delta.state } else { from[self.layout.node(node as usize)] };
        let Some(owner) = self.other_owner(worker, state) else { return false };
        self.leave(worker, owner, successor.fingerprint, |worker, records| {
            self.append_successor((&worker.steps, &mut worker.dead), words, successor, records);
        });
        true
    }

    /// Appends the record of a successor to `to`. `words` are those of the chunk that its predecessor is in.
    #[inline(always)]
    fn append_successor(
        &self,
        (steps, cache): (&StepTable, &mut DeadCache),
        words: &[u32],
        successor: Successor,
        to: &mut Vec<u32>,
    ) {
        let (layout, delta) = (self.layout, &steps.deltas[successor.delta as usize]);
        let words = &words[successor.offset as usize..];
        let from = &words[..layout.len(words)];
        let start = to.len();
        layout.append_after(from, delta, steps.added_by(delta), to);
        if successor.makes_dead
            && let Some(dead) = self.dead
        {
            cache.strip(dead, layout, to, start);
        }
    }

    /// Builds new worlds, and evaluates the properties that their steps may have changed.
    #[inline(never)]
    fn add_successors(&self, worker: &mut Worker, words: &[u32], new: &[Successor]) {
        let Worker { local, steps, dead, new_worlds, .. } = worker;
        if new.is_empty() {
            return;
        }
        if steps.lists.is_large() {
            new.iter().for_each(|successor| steps.prefetch_delta(successor.delta));
        }
        let chunk = open_chunk(new_worlds, self.shared, local, 0);
        for successor in new {
            let (delta, start) = (&steps.deltas[successor.delta as usize], chunk.words.len());
            self.append_successor((steps, dead), words, *successor, &mut chunk.words);
            let view = RecordView { context: self, record: &chunk.words[start..] };
            let number = local.add_world(successor.parent, delta.choice);
            chunk.fingerprints.push(successor.fingerprint);
            chunk.worlds += 1;
            if local.predicates.is_empty() {
                continue;
            }
            let same = |predicate: usize| !delta.may_change(&self.shape.predicates[predicate]);
            local.check_world(self.shared, self.memo.model, &view, number, same);
        }
    }

    /// Adds a new world that is built already, and evaluates the properties.
    fn add_world(&self, worker: &mut Worker, (record, fingerprint): (&[u32], u64), parent: u32, choice: u32) {
        let view = RecordView { context: self, record };
        let lane = self.lanes.map_or(0, |lanes| lanes.of(record));
        let chunk = open_chunk(&mut worker.new_worlds, self.shared, &worker.local, lane);
        let number = worker.local.add_world(parent, choice);
        chunk.words.extend_from_slice(record);
        chunk.fingerprints.push(fingerprint);
        chunk.worlds += 1;
        worker.local.check_world(self.shared, self.memo.model, &view, number, |_| false);
    }

    /// What the visited set stores of a world: its fingerprint, or that of its class under symmetry reduction.
    pub(super) fn key(&self, worker: &mut Worker, record: &[u32]) -> u64 {
        if self.is_symmetric {
            self.class_fingerprinter().of_record(&mut worker.symmetry, record)
        } else {
            fingerprints::of_record(self.layout, record)
        }
    }

    /// Looks up a world that is built already, or leaves it to the process that has it.
    pub(super) fn insert_world(&self, worker: &mut Worker, record: &[u32], parent: u32, choice: u32) {
        let state = |node: u32| record[self.layout.node(node as usize)];
        match self.other_owner(worker, state) {
            None => self.insert_own_world(worker, record, parent, choice),
            Some(owner) => {
                let fingerprint = self.key(worker, record);
                self.leave(worker, owner, fingerprint, |_, records| records.extend_from_slice(record));
            }
        }
    }

    /// Looks up a world that is built already and that this process has.
    pub(super) fn insert_own_world(&self, worker: &mut Worker, record: &[u32], parent: u32, choice: u32) {
        let fingerprint = self.key(worker, record);
        if worker.recent.slots(1).insert(fingerprint) {
            self.insert_built(worker, (record, fingerprint), parent, choice);
        }
    }

    pub(super) fn insert_built(
        &self,
        worker: &mut Worker,
        (record, fingerprint): (&[u32], u64),
        parent: u32,
        choice: u32,
    ) {
        match self.slots.insert(fingerprint) {
            Inserted::Known => {}
            Inserted::New => self.add_world(worker, (record, fingerprint), parent, choice),
            Inserted::Full => {
                worker.unplaced.push(BuiltWorld { fingerprint, record: record.to_vec(), parent, choice });
                self.shared.halt.store(true, Ordering::Relaxed);
            }
        }
    }
}

/// The chunk that the next new worlds of a lane go to.
#[inline(always)]
fn open_chunk<'c>(
    chunks: &'c mut Vec<Chunk>,
    shared: &SharedState,
    local: &WorkerState,
    lane: usize,
) -> &'c mut Chunk {
    // The worlds of a batch stay together, so some room is left for them.
    let size = shared.chunk_size(CHUNK);
    let last = chunks.iter().rposition(|chunk| chunk.lane == lane);
    match last.filter(|at| chunks[*at].words.len() <= size - size / 8) {
        Some(at) => &mut chunks[at],
        None => {
            let words = Vec::with_capacity(size);
            chunks.push_mut(Chunk { first: local.next_number(), words, lane, ..Chunk::default() })
        }
    }
}
