//! Stores the worlds at the end of several steps.
//!
//! While parents are recorded, the level of a world is the number of steps that lead to it, so that runs are as short
//! as in the search of every world. A world that is several steps away waits for its level. A search that records
//! no parents or takes eager steps has no shortest runs, and needs no such order.

use super::lazy::Path;
use super::{ExpansionContext, Worker};
use rustc_hash::FxHashSet;
use std::collections::VecDeque;

/// The worlds of one later level.
#[derive(Debug, Default)]
struct Waiting {
    /// The fingerprint of each, its parent, and the id of the steps that lead there.
    worlds: Vec<(u64, u32, u32)>,
    records: Vec<u32>,
    known: FxHashSet<u64>,
    /// How many of the worlds were looked up, and how many words these have.
    done: (usize, usize),
}

/// The worlds that wait, by level, from the next one on.
#[derive(Debug, Default)]
pub(super) struct Delayed(VecDeque<Waiting>);

impl Delayed {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        let of =
            |it: &Waiting| 16 * it.worlds.capacity() + 4 * it.records.capacity() + 9 * it.known.capacity();
        self.0.iter().map(of).sum::<usize>() as u64
    }
}

impl ExpansionContext<'_> {
    /// Makes the tickets of a successor canonical, and passes it on to its level.
    #[inline]
    pub(super) fn store_as_it_is(
        &self,
        worker: &mut Worker,
        record: &mut [u32],
        Path { length, choices }: Path,
    ) {
        if let Some(renumberer) = &mut worker.renumberer {
            let (header, packets) = record.split_at_mut(self.layout.header_len());
            renumberer.renumber(
                self.memo.model,
                &mut header[self.layout.node(0)..self.layout.vars()],
                packets,
            );
        }
        if length == 1 || worker.local.parents.is_none() || self.memo.eager().is_some() {
            return self.stage(worker, record, choices);
        }
        let (fingerprint, levels) = (self.key(worker, record), &mut worker.delayed.0);
        if levels.len() < length as usize {
            levels.resize_with(length as usize, Waiting::default);
        }
        let level = &mut levels[length as usize - 1];
        if level.known.insert(fingerprint) {
            level.worlds.push((fingerprint, worker.local.current, choices));
            level.records.extend_from_slice(record);
        }
    }

    /// See [`StateSpace::insert_due`](crate::bfs::space::StateSpace::insert_due).
    pub(super) fn insert_due(&self, worker: &mut Worker, most: usize) -> bool {
        let Some(mut level) = worker.delayed.0.pop_front() else { return false };
        let worlds = &level.worlds[level.done.0..];
        let worlds = &worlds[..worlds.len().min(most)];
        worlds.iter().for_each(|(fingerprint, ..)| self.slots.prefetch_if(true, *fingerprint));
        let records = self.layout.records(&level.records[level.done.1..]);
        for (&(fingerprint, parent, choices), record) in worlds.iter().zip(records) {
            self.insert_built(worker, (record, fingerprint), parent, choices);
            level.done = (level.done.0 + 1, level.done.1 + record.len());
        }
        let has_more = level.done.0 < level.worlds.len();
        if has_more {
            worker.delayed.0.push_front(level);
        }
        has_more
    }
}
