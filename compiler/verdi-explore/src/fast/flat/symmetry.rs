//! Symmetry reduction: worlds that differ only in which of several interchangeable nodes is which are one world.
//!
//! The visited set stores one fingerprint for each class of such worlds. It is computed without building, sorting or
//! choosing a representative:
//!
//! 1. The fingerprint of a world is a sum over its parts (`fingerprints`). So is the fingerprint of the world under any
//!    renaming of nodes: each part contributes the hash of its renamed form.
//! 2. A [`SymmetrySums`] holds these sums for all renamings side by side. What a part contributes to each of them is
//!    computed once and cached, so a step costs a few vector additions.
//! 3. Two worlds are in one class exactly if they have the same sums in another order. The fingerprint of the class mixes each
//!    sum and adds the results, which does not depend on the order.
//!
//! If interchangeable nodes do not mention each other, one sum for each of these nodes is enough (`columns`). The search assumes this
//! until it meets a part of a world that mentions several. Then it begins again with `renamings`.
//!
//! Which nodes are interchangeable is the subject of `verdi_core::reduce::symmetry`. The approach with a canonical
//! representative is that of Ip and Dill, "Better verification through symmetry" (1996).

mod columns;
mod renamings;

use super::fingerprints;
use super::record::RecordLayout;
use super::steps::{Delta, NONE};
use crate::fast::prefetch::prefetch;
use crate::fast::queues::Queues;
use crate::fast::space::Misfit;
use crate::fast::word::mix;
use crate::vec_map::entry;
use rustc_hash::FxHashMap;
use std::sync::atomic::Ordering;
use verdi_core::PacketStore;
use verdi_machine::{IndexedModel, Shape};

pub(super) use columns::Columns;
pub(super) use renamings::Renamings;

/// One number for each renaming, or for each column.
type Sums = Box<[u64]>;

/// How the search recognizes worlds of the same class.
#[derive(Debug)]
pub(super) struct Symmetry {
    pub(super) classes: Classes,
    /// Whether nobody asked for this. Then the search counts the worlds that it leaves out, and ends if contributions take up too much
    /// memory.
    pub(super) is_unasked: bool,
}

/// What a class has in common.
#[derive(Debug)]
pub(super) enum Classes {
    Renamings(Renamings),
    Columns(Columns),
}

/// The most memory for the contributions of a worker if nobody asked for symmetry reduction, in bytes.
const UNASKED_MAX: u64 = 1 << 30;

impl Symmetry {
    /// Whether there are classes of more than one world.
    pub(super) fn is_trivial(&self) -> bool {
        self.len() <= 1
    }

    /// Why the search must begin again in another way, if so.
    pub(super) fn misfit(&self, sums: &SymmetrySums) -> Option<Misfit> {
        match &self.classes {
            Classes::Columns(columns) if columns.has_failed.load(Ordering::Relaxed) => Some(Misfit::Mentions),
            _ if self.is_unasked && sums.bytes > UNASKED_MAX => Some(Misfit::Memory),
            _ => None,
        }
    }

    fn len(&self) -> usize {
        match &self.classes {
            Classes::Renamings(renamings) => renamings.len(),
            Classes::Columns(columns) => columns.len(),
        }
    }

    /// Adds some remaining firings of a counter.
    fn add_counter(&self, sums: &mut [u64], counter: usize, remaining: u64) {
        match &self.classes {
            Classes::Renamings(renamings) => {
                for (sum, image) in sums.iter_mut().zip(&renamings.counters) {
                    let one = fingerprints::counter(image[counter] as usize);
                    *sum = sum.wrapping_add(one.wrapping_mul(remaining));
                }
            }
            Classes::Columns(columns) => columns.add_counter(sums, counter, remaining),
        }
    }

    /// The fingerprint of a class, from the sums of one of its worlds in any order.
    ///
    /// The least of the sums would identify the class as well. But it is usually a small number, and keys should spread over
    /// the table and use all of their bits.
    #[inline(always)]
    fn class_fingerprint(&self, sums: impl Iterator<Item = u64>) -> u64 {
        match &self.classes {
            Classes::Renamings(_) => sums.fold(0, |total, sum| total.wrapping_add(mix(sum))),
            Classes::Columns(columns) => columns.class_fingerprint(sums),
        }
    }

    /// The fingerprint of the class that a delta leads to from the current world, if it was taken before. It must add no packets to a set,
    /// and make none dead.
    #[inline]
    pub(super) fn after_known(&self, sums: &SymmetrySums, delta: u32) -> Option<u64> {
        let change = sums.deltas.get(delta as usize)?.as_deref()?;
        Some(self.class_fingerprint(sums.current.iter().zip(change).map(|(sum, by)| sum.wrapping_add(*by))))
    }
}

/// The sums of the current world, and what each part of a world contributes to the sums.
#[derive(Debug, Default)]
pub(super) struct SymmetrySums {
    /// The sums of the world that is being expanded.
    current: Vec<u64>,
    /// By node and state.
    states: Vec<Vec<Option<Sums>>>,
    vars: Vec<Option<Sums>>,
    packets: Vec<Option<Sums>>,
    /// By queue and the id of its content.
    queues: FxHashMap<(u32, u32), Sums>,
    /// By the position of a delta: what the step contributes, without the packets that it adds to a set.
    deltas: Vec<Option<Sums>>,
    /// The approximate size of the cached contributions.
    bytes: u64,
    scratch: Vec<u64>,
}

impl SymmetrySums {
    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    #[inline]
    pub(super) fn prefetch_state(&self, node: usize, state: u32, depth: Depth) {
        self.states.get(node).into_iter().for_each(|states| depth.prefetch(states, state));
    }

    #[inline]
    pub(super) fn prefetch_delta(&self, at: u32, depth: Depth) {
        depth.prefetch(&self.deltas, at);
    }
}

/// What to prefetch of a contribution: its entry in a table, or the sums that this points to.
#[derive(Clone, Copy, Debug)]
pub(super) enum Depth {
    Entry,
    Sums,
}

impl Depth {
    #[inline(always)]
    fn prefetch(self, table: &[Option<Sums>], id: u32) {
        match (self, table.get(id as usize)) {
            (Self::Entry, Some(entry)) => prefetch(entry),
            (Self::Sums, Some(Some(sums))) => prefetch(sums.as_ptr()),
            _ => {}
        }
    }
}

/// Computes fingerprints of classes of worlds.
pub(super) struct ClassFingerprinter<'a> {
    pub(super) model: &'a dyn IndexedModel,
    pub(super) shape: &'a Shape,
    pub(super) queues: &'a Queues,
    pub(super) symmetry: &'a Symmetry,
    pub(super) layout: RecordLayout,
}

impl ClassFingerprinter<'_> {
    /// Computes a contribution, and adds its size to `bytes`: from the part under each renaming, or with columns.
    #[cold]
    #[inline(never)]
    fn contribution(
        &self,
        bytes: &mut u64,
        renamed: impl Fn(&[u32]) -> u64,
        with_columns: impl FnOnce(&Columns) -> Sums,
    ) -> Sums {
        *bytes += (self.symmetry.len() * size_of::<u64>() + 48) as u64;
        match &self.symmetry.classes {
            Classes::Renamings(renamings) => {
                renamings.nodes.iter().map(|renaming| renamed(renaming)).collect()
            }
            Classes::Columns(columns) => with_columns(columns),
        }
    }

    #[inline(always)]
    fn state<'c>(&self, symmetry: &'c mut SymmetrySums, node: u32, state: u32) -> &'c [u64] {
        let kind = self.shape.kinds[node as usize];
        let sums = entry(entry(&mut symmetry.states, node as usize), state as usize);
        sums.get_or_insert_with(|| {
            let renamed = |renaming: &[u32]| {
                let name = renaming[node as usize] as usize;
                fingerprints::state(name, self.model.renamed_state(renaming, kind, state))
            };
            self.contribution(&mut symmetry.bytes, renamed, |columns| {
                columns.state(self.model, kind, node, state)
            })
        })
    }

    #[inline(always)]
    fn vars<'c>(&self, symmetry: &'c mut SymmetrySums, vars: u32) -> &'c [u64] {
        entry(&mut symmetry.vars, vars as usize).get_or_insert_with(|| {
            let renamed = |renaming: &[u32]| fingerprints::vars(self.model.renamed_vars(renaming, vars));
            self.contribution(&mut symmetry.bytes, renamed, |columns| columns.vars(self.model, vars))
        })
    }

    #[inline(always)]
    fn packet<'c>(&self, symmetry: &'c mut SymmetrySums, packet: u32) -> &'c [u64] {
        entry(&mut symmetry.packets, packet as usize).get_or_insert_with(|| {
            let renamed =
                |renaming: &[u32]| fingerprints::packet(self.model.renamed_packet(renaming, packet));
            self.contribution(&mut symmetry.bytes, renamed, |columns| columns.packets(self.model, &[packet]))
        })
    }

    fn queue<'c>(&self, symmetry: &'c mut SymmetrySums, queue: u32, id: u32) -> &'c [u64] {
        symmetry.queues.entry((queue, id)).or_insert_with(|| {
            let content = self.queues.content(queue as usize, id);
            let renamed = |renaming: &[u32]| {
                let packets: Vec<u32> =
                    content.iter().map(|packet| self.model.renamed_packet(renaming, *packet)).collect();
                let queue = packets.first().map_or(0, |packet| self.queues.between(self.model.ends(*packet)));
                fingerprints::queue(queue as u32, self.queues.id(queue, &packets))
            };
            self.contribution(&mut symmetry.bytes, renamed, |columns| columns.packets(self.model, &content))
        })
    }

    /// Makes a world the current one, and returns the fingerprint of its class.
    pub(super) fn set_current(&self, symmetry: &mut SymmetrySums, record: &[u32]) -> u64 {
        let layout = self.layout;
        let mut sums = std::mem::take(&mut symmetry.current);
        sums.clear();
        sums.resize(self.symmetry.len(), fingerprints::trace(record[layout.trace()]));
        for (node, state) in (0..).zip(&record[1..layout.vars()]) {
            add(&mut sums, self.state(symmetry, node, *state));
        }
        add(&mut sums, self.vars(symmetry, record[layout.vars()]));
        for (counter, remaining) in record[layout.counter(0)..layout.header_len()].iter().enumerate() {
            self.symmetry.add_counter(&mut sums, counter, (*remaining).into());
        }
        let packets = &record[layout.header_len()..];
        if layout.store == PacketStore::Fifo {
            for pair in packets.chunks_exact(2) {
                add(&mut sums, self.queue(symmetry, pair[0], pair[1]));
            }
        } else {
            for packet in packets {
                add(&mut sums, self.packet(symmetry, *packet));
            }
        }
        symmetry.current = sums;
        self.symmetry.class_fingerprint(symmetry.current.iter().copied())
    }

    /// The number of worlds in the class of the current one.
    pub(super) fn class_size(&self, symmetry: &SymmetrySums) -> u64 {
        match &self.symmetry.classes {
            Classes::Renamings(_) => Renamings::class_size(&symmetry.current),
            Classes::Columns(columns) => columns.class_size(&symmetry.current),
        }
    }

    /// The fingerprint of the class of a world. The current world stays what it is.
    pub(super) fn of_record(&self, symmetry: &mut SymmetrySums, record: &[u32]) -> u64 {
        let current = std::mem::take(&mut symmetry.current);
        let fingerprint = self.set_current(symmetry, record);
        symmetry.current = current;
        fingerprint
    }

    /// The fingerprint of the class that a step leads to from the current world, whose record is `record`. `added` are the
    /// packets that are more in flight after the step, and `dying` those that then have no effect any more.
    pub(super) fn after(
        &self,
        symmetry: &mut SymmetrySums,
        (at, delta): (u32, &Delta),
        record: &[u32],
        mut added: impl Iterator<Item = u32>,
        dying: &[u32],
    ) -> u64 {
        let is_set = self.layout.store == PacketStore::Set;
        if symmetry.deltas.get(at as usize).is_none_or(Option::is_none) {
            let mut change = self.delta(symmetry, delta, record);
            if !is_set {
                added.by_ref().for_each(|packet| add(&mut change, self.packet(symmetry, packet)));
            }
            *entry(&mut symmetry.deltas, at as usize) = Some(change);
        }
        let mut added = is_set.then_some(added).into_iter().flatten().peekable();
        if dying.is_empty()
            && added.peek().is_none()
            && let Some(fingerprint) = self.symmetry.after_known(symmetry, at)
        {
            return fingerprint;
        }
        let mut sums = std::mem::take(&mut symmetry.scratch);
        sums.clear();
        sums.extend_from_slice(&symmetry.current);
        if let Some(Some(change)) = symmetry.deltas.get(at as usize) {
            add(&mut sums, change);
        }
        for packet in added {
            add(&mut sums, self.packet(symmetry, packet));
        }
        for packet in dying {
            subtract(&mut sums, self.packet(symmetry, *packet));
        }
        symmetry.scratch = sums;
        self.symmetry.class_fingerprint(symmetry.scratch.iter().copied())
    }

    /// What a step contributes, without the packets that it adds.
    fn delta(&self, symmetry: &mut SymmetrySums, delta: &Delta, record: &[u32]) -> Sums {
        let zeros = |columns: &Columns| vec![0; columns.len()].into();
        let mut sums = self.contribution(&mut symmetry.bytes, |_| 0, zeros);
        if delta.node != NONE {
            let before = record[self.layout.node(delta.node as usize)];
            subtract(&mut sums, self.state(symmetry, delta.node, before));
            add(&mut sums, self.state(symmetry, delta.node, delta.state));
        }
        if delta.vars != NONE {
            subtract(&mut sums, self.vars(symmetry, record[self.layout.vars()]));
            add(&mut sums, self.vars(symmetry, delta.vars));
        }
        if delta.counter != NONE {
            // One less.
            self.symmetry.add_counter(&mut sums, delta.counter as usize, u64::MAX);
        }
        if delta.removed != NONE {
            subtract(&mut sums, self.packet(symmetry, delta.removed));
        }
        sums
    }
}

#[inline(always)]
fn add(sums: &mut [u64], added: &[u64]) {
    sums.iter_mut().zip(added).for_each(|(sum, part)| *sum = sum.wrapping_add(*part));
}

fn subtract(sums: &mut [u64], removed: &[u64]) {
    sums.iter_mut().zip(removed).for_each(|(sum, part)| *sum = sum.wrapping_sub(*part));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_fingerprint_ignores_order_and_spreads() {
        let symmetry = Symmetry {
            classes: Classes::Renamings(Renamings { nodes: Vec::new(), counters: Vec::new() }),
            is_unasked: false,
        };
        let mut buckets = [0_usize; 16];
        for world in 0..4096_u64 {
            let mut sums: Vec<u64> = (0..6).map(|renaming| mix(world * 6 + renaming)).collect();
            let found = symmetry.class_fingerprint(sums.iter().copied());
            sums.rotate_left(2);
            sums.swap(0, 1);
            assert_eq!(symmetry.class_fingerprint(sums.iter().copied()), found);
            buckets[(found >> 60) as usize] += 1;
        }
        assert!(buckets.iter().all(|bucket| (150..400).contains(bucket)), "{buckets:?}");
    }
}
