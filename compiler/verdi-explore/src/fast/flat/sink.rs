//! Looks up successors in the visited set, and builds those that are new.
//!
//! Successors are pending until there are enough to wait for their slots together.

use super::chunk::Chunk;
use super::expand::{CurrentWorld, ExpansionContext, RecordView, Worker};
use super::fingerprints;
use super::steps::NONE;
use crate::fast::visited::Inserted;
use std::sync::atomic::Ordering;
use verdi_machine::Predicate;

/// How many words a chunk has before the next one begins.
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

/// A successor that is built already.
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
                Inserted::New => self.add_world(worker, &world.record, world.parent, world.choice),
                Inserted::Full => worker.unplaced.push(world),
            }
        }
        worker.unplaced.is_empty()
    }

    /// Adds a successor to the pending ones, unless the step is a self-loop.
    #[inline]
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
            worker.pending.push(Successor { fingerprint, offset, delta, parent, makes_dead });
        }
    }

    /// Looks up all pending successors. `words` are those of the chunk that their predecessors are in.
    pub(super) fn insert_pending(&self, worker: &mut Worker, words: &[u32]) {
        let mut pending = std::mem::take(&mut worker.pending);
        let (mut recent, mut kept) = (worker.recent.slots(pending.len()), 0);
        for at in 0..pending.len() {
            pending[kept] = pending[at];
            let is_new = recent.insert(pending[at].fingerprint);
            self.slots.prefetch_if(is_new, pending[at].fingerprint);
            kept += usize::from(is_new);
        }
        pending.truncate(kept);
        if self.share.is_some() {
            pending.retain(|successor| !self.leave_successor(worker, words, *successor));
        }
        let new = self.slots.retain_new(&mut pending, |successor| successor.fingerprint);
        pending[..new].iter().for_each(|successor| self.add_successor(worker, words, *successor));
        pending[new..].iter().for_each(|successor| self.keep_unplaced(worker, words, *successor));
        pending.clear();
        worker.pending = pending;
    }

    /// Keeps a successor that found the table full.
    #[cold]
    fn keep_unplaced(&self, worker: &mut Worker, words: &[u32], successor: Successor) {
        let Successor { fingerprint, parent, .. } = successor;
        let choice = worker.steps.deltas[successor.delta as usize].choice;
        let mut record = Vec::new();
        self.append_successor(worker, words, successor, &mut record);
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
            self.append_successor(worker, words, successor, records);
        });
        true
    }

    /// Appends the record of a successor to `to`. `words` are those of the chunk that its predecessor is in.
    #[inline(always)]
    fn append_successor(&self, worker: &mut Worker, words: &[u32], successor: Successor, to: &mut Vec<u32>) {
        let (layout, delta) = (self.layout, &worker.steps.deltas[successor.delta as usize]);
        let words = &words[successor.offset as usize..];
        let from = &words[..layout.len(words)];
        let start = to.len();
        layout.append_after(from, delta, worker.steps.added_by(delta), to);
        if successor.makes_dead
            && let Some(dead) = self.dead
        {
            worker.dead.strip(dead, layout, to, start);
        }
    }

    /// The position of the chunk that the next new world goes to.
    #[inline(always)]
    fn open_chunk(worker: &mut Worker) -> usize {
        if worker.new_worlds.last().is_none_or(|chunk| chunk.words.len() > CHUNK) {
            let words = Vec::with_capacity(CHUNK + CHUNK / 16);
            let first = worker.local.next_number();
            worker.new_worlds.push(Chunk { first, words, ..Chunk::default() });
        }
        worker.new_worlds.len() - 1
    }

    /// Builds a new world, and evaluates the properties that its step may have changed.
    fn add_successor(&self, worker: &mut Worker, words: &[u32], successor: Successor) {
        let delta = worker.steps.deltas[successor.delta as usize];
        let open = Self::open_chunk(worker);
        let mut records = std::mem::take(&mut worker.new_worlds[open].words);
        let start = records.len();
        self.append_successor(worker, words, successor, &mut records);
        let chunk = &mut worker.new_worlds[open];
        chunk.words = records;
        let view = RecordView { context: self, record: &chunk.words[start..] };
        if !worker.local.leads_on(self.shared, self.memo.model, &view) {
            return chunk.words.truncate(start);
        }
        let number = worker.local.add_world(successor.parent, delta.choice);
        chunk.worlds += 1;
        let record = &worker.new_worlds[open].words[start..];
        let key = worker.harmless.key(record);
        if worker.local.predicates.is_empty() || key.is_some_and(|key| worker.harmless.contains(key)) {
            return;
        }
        let packets = delta.removed != NONE || delta.added.0 != delta.added.1;
        let same = |at: usize| {
            let predicate: &Predicate = &self.shape.predicates[at];
            !(delta.node != NONE && predicate.nodes.contains(&delta.node)
                || delta.vars != NONE && predicate.vars
                || packets && predicate.packets)
        };
        let view = RecordView { context: self, record };
        if !worker.local.check_world(self.shared, self.memo.model, &view, number, same) {
            key.into_iter().for_each(|key| worker.harmless.insert(key));
        }
    }

    /// Adds a new world that is built already, and evaluates the properties.
    fn add_world(&self, worker: &mut Worker, record: &[u32], parent: u32, choice: u32) {
        let view = RecordView { context: self, record };
        if !worker.local.leads_on(self.shared, self.memo.model, &view) {
            return;
        }
        let open = Self::open_chunk(worker);
        let number = worker.local.add_world(parent, choice);
        let chunk = &mut worker.new_worlds[open];
        chunk.words.extend_from_slice(record);
        chunk.worlds += 1;
        worker.local.check_world(self.shared, self.memo.model, &view, number, |_| false);
    }

    /// What the visited set stores of a world: its fingerprint, or that of its class under symmetry reduction.
    pub(super) fn key(&self, worker: &mut Worker, record: &[u32]) -> u64 {
        if self.is_symmetric() {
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
        if !worker.recent.slots(1).insert(fingerprint) {
            return;
        }
        match self.slots.insert(fingerprint) {
            Inserted::Known => {}
            Inserted::New => self.add_world(worker, record, parent, choice),
            Inserted::Full => {
                worker.unplaced.push(BuiltWorld { fingerprint, record: record.to_vec(), parent, choice });
                self.shared.halt.store(true, Ordering::Relaxed);
            }
        }
    }
}
