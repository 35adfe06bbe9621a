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
//! until it meets a part of a world that mentions several. Then it begins again: with a sum for each pair of them if they are
//! many (`pairs`), and if a part ties three together, with `renamings`.
//!
//! Which nodes are interchangeable is the subject of `verdi_core::reduce::symmetry`. The approach with a canonical
//! representative is that of Ip and Dill, "Better verification through symmetry" (1996).

mod columns;
mod contributions;
mod pairs;
mod renamings;

use super::fingerprints;
use super::record::RecordLayout;
use super::steps::{Delta, NONE};
use crate::fast::prefetch::prefetch;
use crate::fast::queues::Queues;
use crate::fast::space::Misfit;
use crate::fast::word::mix;
use crate::vec_map::entry;
use contributions::{Block, ContributionId, Contributions, blocks_for, plus};
use rustc_hash::FxHashMap;
use std::sync::atomic::Ordering;
use verdi_core::PacketStore;
use verdi_machine::{IndexedModel, Shape};

pub(super) use columns::Columns;
pub(super) use renamings::Renamings;
pub use renamings::renaming_count;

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
            _ if self.is_unasked && sums.bytes() > UNASKED_MAX => Some(Misfit::Memory),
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

    /// The columns, if they have rows.
    #[inline(always)]
    fn with_rows(&self) -> Option<&Columns> {
        match &self.classes {
            Classes::Columns(columns) if columns.has_rows => Some(columns),
            _ => None,
        }
    }

    /// The fingerprint of the class of a world with these sums.
    #[inline(always)]
    fn fingerprint(&self, sums: &[Block]) -> u64 {
        match self.with_rows() {
            None => class_fingerprint(sums.iter().copied()),
            Some(columns) => {
                mix(sums[0][0]).wrapping_add(columns.class_by_rows(sums.as_flattened()).fingerprint)
            }
        }
    }

    /// The fingerprint of the class that a delta leads to from the current world, if it was taken before and that takes little time. It must
    /// add no packets to a set, and make none dead.
    #[inline(always)]
    pub(super) fn after_known(&self, sums: &SymmetrySums, delta: u32) -> Option<u64> {
        let change = sums.contributions.get((*sums.deltas.get(delta as usize)?)?);
        let after = sums.current.iter().zip(change).map(|(sums, by)| plus(sums, by));
        if self.with_rows().is_some() { None } else { Some(class_fingerprint(after)) }
    }

    /// The sums of a world that has nothing but a trace.
    fn begin_sums(&self, trace: u32, sums: &mut Vec<Block>) {
        sums.resize(blocks_for(self.len()), Block::default());
        for (at, sum) in sums.as_flattened_mut()[..self.len()].iter_mut().enumerate() {
            *sum = match &self.classes {
                Classes::Renamings(_) => fingerprints::trace(trace),
                Classes::Columns(_) if at == 0 => fingerprints::trace(trace),
                Classes::Columns(columns) => columns.salt(at),
            };
        }
    }
}

/// The fingerprint of a class, from the sums of one of its worlds in any order. Sums of 0 make no difference.
///
/// The least of the sums would identify the class as well. But it is usually a small number, and keys should spread over
/// the table and use all of their bits.
#[inline(always)]
fn class_fingerprint(mut sums: impl Iterator<Item = Block>) -> u64 {
    let add = |total: u64, block: Block| block.into_iter().map(mix).fold(total, u64::wrapping_add);
    // Often there is only one block.
    let first = sums.next().map_or(0, |block| add(0, block));
    sums.fold(first, add)
}

/// The sums of the current world, and what each part of a world contributes to the sums.
#[derive(Debug, Default)]
pub(super) struct SymmetrySums {
    /// The sums of the world that is being expanded.
    current: Vec<Block>,
    /// The sums that its trace alone gives, and this trace.
    of_trace: (Vec<Block>, Option<u32>),
    contributions: Contributions,
    /// By node and state.
    states: Vec<Vec<Option<ContributionId>>>,
    vars: Vec<Option<ContributionId>>,
    packets: Vec<Option<ContributionId>>,
    /// By queue and the id of its content.
    queues: FxHashMap<(u32, u32), ContributionId>,
    /// By the position of a delta: what the step contributes, without the packets that it adds to a set.
    deltas: Vec<Option<ContributionId>>,
    scratch: Vec<Block>,
    /// Memory for the contributions to a world.
    parts: Vec<ContributionId>,
}

impl SymmetrySums {
    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        self.contributions.bytes() + 32 * self.queues.len() as u64
    }

    #[inline]
    pub(super) fn prefetch_state(&self, node: usize, state: u32, depth: Depth) {
        self.states.get(node).into_iter().for_each(|states| self.prefetch(states, state, depth));
    }

    #[inline]
    pub(super) fn prefetch_delta(&self, at: u32, depth: Depth) {
        self.prefetch(&self.deltas, at, depth);
    }

    #[inline(always)]
    fn prefetch(&self, table: &[Option<ContributionId>], at: u32, depth: Depth) {
        match (depth, table.get(at as usize)) {
            (Depth::Entry, Some(entry)) => prefetch(entry),
            (Depth::Sums, Some(Some(id))) => self.contributions.prefetch(*id),
            _ => {}
        }
    }
}

/// What to prefetch of a contribution: its entry in a table, or the sums that this points to.
#[derive(Clone, Copy, Debug)]
pub(super) enum Depth {
    Entry,
    Sums,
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
    /// Computes a contribution and stores it: from the part under each renaming, or with columns.
    fn contribution(
        &self,
        contributions: &mut Contributions,
        renamed: impl Fn(&[u32]) -> u64,
        with_columns: impl FnOnce(&Columns) -> Sums,
    ) -> ContributionId {
        contributions.add(&match &self.symmetry.classes {
            Classes::Renamings(renamings) => {
                renamings.nodes.iter().map(|renaming| renamed(renaming)).collect()
            }
            Classes::Columns(columns) => with_columns(columns),
        })
    }

    #[inline(always)]
    fn state(&self, symmetry: &mut SymmetrySums, node: u32, state: u32) -> ContributionId {
        let known = symmetry.states.get(node as usize).and_then(|states| *states.get(state as usize)?);
        known.unwrap_or_else(|| self.learn_state(symmetry, node, state))
    }

    #[cold]
    fn learn_state(&self, symmetry: &mut SymmetrySums, node: u32, state: u32) -> ContributionId {
        let kind = self.shape.kinds[node as usize];
        let renamed = |renaming: &[u32]| {
            let name = renaming[node as usize] as usize;
            fingerprints::state(name, self.model.renamed_state(renaming, kind, state))
        };
        let id = self.contribution(&mut symmetry.contributions, renamed, |columns| {
            columns.state(self.model, kind, node, state)
        });
        *entry(entry(&mut symmetry.states, node as usize), state as usize).insert(id)
    }

    #[inline(always)]
    fn vars(&self, symmetry: &mut SymmetrySums, vars: u32) -> ContributionId {
        symmetry.vars.get(vars as usize).copied().flatten().unwrap_or_else(|| self.learn_vars(symmetry, vars))
    }

    #[cold]
    fn learn_vars(&self, symmetry: &mut SymmetrySums, vars: u32) -> ContributionId {
        let renamed = |renaming: &[u32]| fingerprints::vars(self.model.renamed_vars(renaming, vars));
        let id =
            self.contribution(&mut symmetry.contributions, renamed, |columns| columns.vars(self.model, vars));
        *entry(&mut symmetry.vars, vars as usize).insert(id)
    }

    #[inline(always)]
    fn packet(&self, symmetry: &mut SymmetrySums, packet: u32) -> ContributionId {
        symmetry
            .packets
            .get(packet as usize)
            .copied()
            .flatten()
            .unwrap_or_else(|| self.learn_packet(symmetry, packet))
    }

    #[cold]
    fn learn_packet(&self, symmetry: &mut SymmetrySums, packet: u32) -> ContributionId {
        let renamed = |renaming: &[u32]| fingerprints::packet(self.model.renamed_packet(renaming, packet));
        let id = self.contribution(&mut symmetry.contributions, renamed, |columns| {
            columns.packets(self.model, &[packet])
        });
        *entry(&mut symmetry.packets, packet as usize).insert(id)
    }

    fn queue(&self, symmetry: &mut SymmetrySums, queue: u32, id: u32) -> ContributionId {
        *symmetry.queues.entry((queue, id)).or_insert_with(|| {
            let content = self.queues.content(queue as usize, id);
            let renamed = |renaming: &[u32]| {
                let packets: Vec<u32> =
                    content.iter().map(|packet| self.model.renamed_packet(renaming, *packet)).collect();
                let queue = packets.first().map_or(0, |packet| self.queues.between(self.model.ends(*packet)));
                fingerprints::queue(queue as u32, self.queues.id(queue, &packets))
            };
            self.contribution(&mut symmetry.contributions, renamed, |columns| {
                columns.packets(self.model, &content)
            })
        })
    }

    /// Makes a world the current one, and returns the fingerprint of its class.
    pub(super) fn set_current(&self, symmetry: &mut SymmetrySums, record: &[u32]) -> u64 {
        let (layout, mut parts) = (self.layout, std::mem::take(&mut symmetry.parts));
        parts.clear();
        let states = record[1..layout.vars()].iter().enumerate();
        parts.extend(states.map(|(node, state)| self.state(symmetry, node as u32, *state)));
        parts.push(self.vars(symmetry, record[layout.vars()]));
        let packets = &record[layout.header_len()..];
        if layout.store == PacketStore::Fifo {
            parts.extend(packets.chunks_exact(2).map(|pair| self.queue(symmetry, pair[0], pair[1])));
        } else {
            parts.extend(packets.iter().map(|packet| self.packet(symmetry, *packet)));
        }
        let SymmetrySums { current: sums, of_trace: (first, trace), .. } = symmetry;
        if trace.replace(record[layout.trace()]) != Some(record[layout.trace()]) {
            self.symmetry.begin_sums(record[layout.trace()], first);
        }
        sums.resize(first.len(), Block::default());
        symmetry.contributions.add_up(first, &parts, sums);
        for (counter, remaining) in record[layout.counter(0)..layout.header_len()].iter().enumerate() {
            if *remaining > 0 {
                self.symmetry.add_counter(sums.as_flattened_mut(), counter, (*remaining).into());
            }
        }
        symmetry.parts = parts;
        self.symmetry.fingerprint(sums)
    }

    /// The number of worlds in the class of the current one.
    pub(super) fn class_size(&self, symmetry: &SymmetrySums) -> u64 {
        let sums = &symmetry.current.as_flattened()[..self.symmetry.len()];
        match &self.symmetry.classes {
            Classes::Renamings(_) => Renamings::class_size(sums),
            Classes::Columns(columns) => columns.class_size(sums),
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
                added.by_ref().for_each(|packet| {
                    self.packet(symmetry, packet).add_to(&symmetry.contributions, &mut change)
                });
            }
            *entry(&mut symmetry.deltas, at as usize) =
                Some(symmetry.contributions.add(change.as_flattened()));
            symmetry.scratch = change;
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
            change.add_to(&symmetry.contributions, &mut sums);
        }
        for packet in added {
            self.packet(symmetry, packet).add_to(&symmetry.contributions, &mut sums);
        }
        for packet in dying {
            self.packet(symmetry, *packet).subtract_from(&symmetry.contributions, &mut sums);
        }
        symmetry.scratch = sums;
        self.symmetry.fingerprint(&symmetry.scratch)
    }

    /// What a step contributes, without the packets that it adds.
    fn delta(&self, symmetry: &mut SymmetrySums, delta: &Delta, record: &[u32]) -> Vec<Block> {
        let mut sums = std::mem::take(&mut symmetry.scratch);
        sums.clear();
        sums.resize(blocks_for(self.symmetry.len()), Block::default());
        if delta.node != NONE {
            let before = record[self.layout.node(delta.node as usize)];
            self.state(symmetry, delta.node, before).subtract_from(&symmetry.contributions, &mut sums);
            self.state(symmetry, delta.node, delta.state).add_to(&symmetry.contributions, &mut sums);
        }
        if delta.vars != NONE {
            self.vars(symmetry, record[self.layout.vars()]).subtract_from(&symmetry.contributions, &mut sums);
            self.vars(symmetry, delta.vars).add_to(&symmetry.contributions, &mut sums);
        }
        if delta.counter != NONE {
            // One less.
            self.symmetry.add_counter(sums.as_flattened_mut(), delta.counter as usize, u64::MAX);
        }
        if delta.removed != NONE {
            self.packet(symmetry, delta.removed).subtract_from(&symmetry.contributions, &mut sums);
        }
        sums
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_fingerprint_ignores_order_and_spreads() {
        let mut buckets = [0_usize; 16];
        for world in 0..4096_u64 {
            let mut sums: Vec<u64> = (0..6).map(|renaming| mix(world * 6 + renaming)).collect();
            sums.resize(8, 0);
            let found = class_fingerprint(sums.as_chunks().0.iter().copied());
            assert_eq!(found, sums[..6].iter().copied().map(mix).fold(0, u64::wrapping_add));
            sums.rotate_left(2);
            sums.swap(0, 1);
            assert_eq!(class_fingerprint(sums.as_chunks().0.iter().copied()), found);
            buckets[(found >> 60) as usize] += 1;
        }
        assert!(buckets.iter().all(|bucket| (150..400).contains(bucket)), "{buckets:?}");
    }
}
