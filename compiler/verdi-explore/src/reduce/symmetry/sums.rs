//! The sums of a world, from what each of its parts and each step contributes.

use super::columns::Contribution;
use super::contributions::{Block, ContributionId, Contributions, blocks_for};
use super::{Classes, Columns, Links, Renamings, Symmetry, class_fingerprint};
use crate::bfs::prefetch::prefetch;
use crate::bfs::queues::Queues;
use crate::bfs::records::fingerprints;
use crate::bfs::records::record::RecordLayout;
use crate::bfs::records::steps::{Delta, NONE};
use crate::vec_map::entry;
use rustc_hash::FxHashMap;
use verdi_core::PacketStore;
use verdi_machine::{IndexedModel, Mover, Shape};

/// The sums of the current world, and what each part of a world contributes to the sums.
#[derive(Debug, Default)]
pub(crate) struct SymmetrySums {
    /// The sums of the world that is being expanded.
    current: Vec<Block>,
    /// The positions of its ties.
    ties: Vec<u32>,
    /// The sums that its trace alone gives, and this trace.
    of_trace: (Vec<Block>, Option<u32>),
    contributions: Contributions,
    /// By node and state.
    states: Vec<Vec<Option<ContributionId>>>,
    vars: Vec<Option<ContributionId>>,
    /// By counter and the number of its firings that are used up.
    counters: Vec<Vec<Option<ContributionId>>>,
    packets: Vec<Option<ContributionId>>,
    /// By queue and the id of its content.
    queues: FxHashMap<(u32, u32), ContributionId>,
    /// By the position of a delta: what the step contributes, without the packets that it adds to a set.
    deltas: Vec<Option<ContributionId>>,
    /// Memory for the sums and the ties of another world.
    scratch: Vec<Block>,
    other_ties: Vec<u32>,
    /// Memory for the contributions to a world.
    parts: Vec<ContributionId>,
}

impl SymmetrySums {
    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.contributions.bytes() + 32 * self.queues.len() as u64
    }

    /// Adds the tie of a part to the other world, if it has one.
    fn add_tie(&mut self, part: ContributionId) {
        self.other_ties.extend(self.contributions.tie_of(part));
    }

    fn remove_tie(&mut self, part: ContributionId) {
        let tie = self.contributions.tie_of(part);
        if let Some(at) = tie.and_then(|tie| self.other_ties.iter().position(|other| *other == tie)) {
            self.other_ties.swap_remove(at);
        }
    }

    /// Exchanges the current world with the other one.
    fn swap_worlds(&mut self) {
        std::mem::swap(&mut self.current, &mut self.scratch);
        std::mem::swap(&mut self.ties, &mut self.other_ties);
    }

    #[inline]
    pub(crate) fn prefetch_states(&self, states: &[u32], depth: Depth) {
        self.states.iter().zip(states).for_each(|(table, state)| self.prefetch(table, *state, depth));
    }

    #[inline]
    pub(crate) fn prefetch_delta(&self, at: u32, depth: Depth) {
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
pub(crate) enum Depth {
    Entry,
    Sums,
}

/// Computes fingerprints of classes of worlds.
pub(crate) struct ClassFingerprinter<'a> {
    pub(crate) model: &'a dyn IndexedModel,
    pub(crate) shape: &'a Shape,
    pub(crate) queues: &'a Queues,
    pub(crate) symmetry: &'a Symmetry,
    pub(crate) layout: RecordLayout,
}

impl ClassFingerprinter<'_> {
    /// Computes a contribution and stores it: from the part under each renaming, or with columns.
    fn contribution(
        &self,
        contributions: &mut Contributions,
        renamed: impl Fn(&[u32]) -> u64,
        with_columns: impl FnOnce(&Columns) -> Contribution,
    ) -> ContributionId {
        let (sums, tie) = match &self.symmetry.classes {
            Classes::Renamings(renamings) => {
                (renamings.nodes.iter().map(|renaming| renamed(renaming)).collect(), None)
            }
            Classes::Columns(columns) => with_columns(columns),
        };
        let id = contributions.add(&sums);
        tie.into_iter().for_each(|tie| contributions.add_tie(id, tie));
        id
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
            fingerprints::state(name, self.model.renaming().renamed_state(renaming, kind, state))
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
        let renamed =
            |renaming: &[u32]| fingerprints::vars(self.model.renaming().renamed_vars(renaming, vars));
        let id =
            self.contribution(&mut symmetry.contributions, renamed, |columns| columns.vars(self.model, vars));
        *entry(&mut symmetry.vars, vars as usize).insert(id)
    }

    #[inline(always)]
    fn counter(&self, symmetry: &mut SymmetrySums, counter: usize, used: u32) -> ContributionId {
        let known = symmetry.counters.get(counter).and_then(|by_used| *by_used.get(used as usize)?);
        known.unwrap_or_else(|| self.learn_counter(symmetry, counter, used))
    }

    #[cold]
    fn learn_counter(&self, symmetry: &mut SymmetrySums, counter: usize, used: u32) -> ContributionId {
        let mut sums = vec![0; self.symmetry.len];
        self.symmetry.add_counter(&mut sums, counter, (self.shape.counters[counter] - used).into());
        *entry(entry(&mut symmetry.counters, counter), used as usize)
            .insert(symmetry.contributions.add(&sums))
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
        let renamed =
            |renaming: &[u32]| fingerprints::packet(self.model.renaming().renamed_packet(renaming, packet));
        let id = self.contribution(&mut symmetry.contributions, renamed, |columns| {
            columns.packets(self.model, &[packet])
        });
        *entry(&mut symmetry.packets, packet as usize).insert(id)
    }

    fn queue(&self, symmetry: &mut SymmetrySums, queue: u32, id: u32) -> ContributionId {
        *symmetry.queues.entry((queue, id)).or_insert_with(|| {
            let content = self.queues.content(queue as usize, id);
            let renamed = |renaming: &[u32]| {
                let mut packets: Vec<u32> = content
                    .iter()
                    .map(|packet| self.model.renaming().renamed_packet(renaming, *packet))
                    .collect();
                Mover::default().restore_order(self.model, &mut packets, 0);
                let queue = packets.first().map_or(0, |packet| self.queues.between(self.model.ends(*packet)));
                fingerprints::queue(queue as u32, self.queues.id(queue, &packets))
            };
            self.contribution(&mut symmetry.contributions, renamed, |columns| {
                columns.packets(self.model, &content)
            })
        })
    }

    /// Makes a world the current one.
    pub(crate) fn set_current(&self, symmetry: &mut SymmetrySums, record: &[u32]) {
        let SymmetrySums { current, of_trace: (first, trace), .. } = symmetry;
        if trace.replace(record[self.layout.trace()]) != Some(record[self.layout.trace()]) {
            self.symmetry.begin_sums(record[self.layout.trace()], first);
        }
        current.resize(first.len(), Block::default());
        let added = match first.len() {
            _ if self.symmetry.links() == Links::Any => None,
            1 => self.add_up_known::<1>(symmetry, record),
            2 => self.add_up_known::<2>(symmetry, record),
            3 => self.add_up_known::<3>(symmetry, record),
            _ => None,
        };
        added.unwrap_or_else(|| self.add_up(symmetry, record));
    }

    /// Adds up the contributions to a world in registers, if all are known and packets are in no queues.
    #[inline(always)]
    fn add_up_known<const BLOCKS: usize>(&self, symmetry: &mut SymmetrySums, record: &[u32]) -> Option<()> {
        let layout = Some(self.layout).filter(|layout| layout.store != PacketStore::Fifo)?;
        let mut sums: [Block; BLOCKS] = *symmetry.of_trace.0.first_chunk()?;
        let all = &symmetry.contributions;
        for (known, state) in symmetry.states.get(..layout.nodes)?.iter().zip(&record[layout.node(0)..]) {
            all.add_known(known, *state, &mut sums)?;
        }
        all.add_known(&symmetry.vars, record[layout.vars()], &mut sums)?;
        let (counters, packets) = record[layout.counter(0)..].split_at(layout.counters);
        for (counter, (most, remaining)) in self.shape.counters.iter().zip(counters).enumerate() {
            if *most > 0 {
                all.add_known(symmetry.counters.get(counter)?, most - remaining, &mut sums)?;
            }
        }
        for packet in packets {
            all.add_known(&symmetry.packets, *packet, &mut sums)?;
        }
        *symmetry.current.first_chunk_mut()? = sums;
        Some(())
    }

    /// Adds up the contributions to any world.
    #[inline(never)]
    fn add_up(&self, symmetry: &mut SymmetrySums, record: &[u32]) {
        let (layout, mut parts) = (self.layout, std::mem::take(&mut symmetry.parts));
        parts.clear();
        let states = record[1..layout.vars()].iter().enumerate();
        parts.extend(states.map(|(node, state)| self.state(symmetry, node as u32, *state)));
        parts.push(self.vars(symmetry, record[layout.vars()]));
        let (counters, packets) = record[layout.counter(0)..].split_at(layout.counters);
        for (counter, (all, remaining)) in self.shape.counters.iter().zip(counters).enumerate() {
            if *all > 0 {
                parts.push(self.counter(symmetry, counter, all - remaining));
            }
        }
        if layout.store == PacketStore::Fifo {
            parts
                .extend(packets.as_chunks::<2>().0.iter().map(|pair| self.queue(symmetry, pair[0], pair[1])));
        } else {
            parts.extend(packets.iter().map(|packet| self.packet(symmetry, *packet)));
        }
        symmetry.contributions.add_up(&symmetry.of_trace.0, &parts, &mut symmetry.current);
        symmetry.ties.clear();
        symmetry.ties.extend(parts.iter().filter_map(|part| symmetry.contributions.tie_of(*part)));
        symmetry.parts = parts;
    }

    /// The number of worlds in the class of the current one.
    pub(crate) fn class_size(&self, symmetry: &SymmetrySums) -> u64 {
        let sums = &symmetry.current.as_flattened()[..self.symmetry.len];
        match &self.symmetry.classes {
            Classes::Renamings(_) => Renamings::class_size(sums),
            Classes::Columns(columns) => {
                columns.class_size(sums, symmetry.contributions.ties(&symmetry.ties))
            }
        }
    }

    /// The fingerprint of the class of a world. The current world stays what it is.
    pub(crate) fn of_record(&self, symmetry: &mut SymmetrySums, record: &[u32]) -> u64 {
        symmetry.swap_worlds();
        self.set_current(symmetry, record);
        symmetry.swap_worlds();
        self.symmetry.fingerprint(&symmetry.scratch, symmetry.contributions.ties(&symmetry.other_ties))
    }

    /// The fingerprint of the class that a step leads to from the current world, whose record is `record`. `added` are the
    /// packets that are more in flight after the step, and `dying` those that then have no effect any more.
    pub(crate) fn after(
        &self,
        symmetry: &mut SymmetrySums,
        (at, delta): (u32, &Delta),
        record: &[u32],
        added: impl Iterator<Item = u32> + Clone,
        dying: &[u32],
    ) -> u64 {
        let is_set = self.layout.store == PacketStore::Set;
        if symmetry.deltas.get(at as usize).is_none_or(Option::is_none) {
            let mut change = self.delta(symmetry, delta, record);
            if !is_set {
                added.clone().for_each(|packet| {
                    self.packet(symmetry, packet).add_to(&symmetry.contributions, &mut change)
                });
            }
            *entry(&mut symmetry.deltas, at as usize) =
                Some(symmetry.contributions.add(change.as_flattened()));
            symmetry.scratch = change;
        }
        if self.symmetry.links() == Links::Any {
            self.find_ties_after(symmetry, delta, record, added.clone(), dying);
        }
        let mut added = is_set.then_some(added).into_iter().flatten().peekable();
        if dying.is_empty()
            && added.peek().is_none()
            && let Some(fingerprint) = self.symmetry.after_known(symmetry)(at)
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
        self.symmetry.fingerprint(&symmetry.scratch, symmetry.contributions.ties(&symmetry.other_ties))
    }

    /// Makes the ties after such a step those of the other world.
    fn find_ties_after(
        &self,
        symmetry: &mut SymmetrySums,
        delta: &Delta,
        record: &[u32],
        added: impl Iterator<Item = u32>,
        dying: &[u32],
    ) {
        symmetry.other_ties.clone_from(&symmetry.ties);
        if delta.node != NONE {
            let before = record[self.layout.node(delta.node as usize)];
            let (old, new) =
                (self.state(symmetry, delta.node, before), self.state(symmetry, delta.node, delta.state));
            symmetry.remove_tie(old);
            symmetry.add_tie(new);
        }
        if delta.vars != NONE {
            let (old, new) =
                (self.vars(symmetry, record[self.layout.vars()]), self.vars(symmetry, delta.vars));
            symmetry.remove_tie(old);
            symmetry.add_tie(new);
        }
        for packet in added {
            let new = self.packet(symmetry, packet);
            symmetry.add_tie(new);
        }
        for packet in dying.iter().copied().chain((delta.removed != NONE).then_some(delta.removed)) {
            let old = self.packet(symmetry, packet);
            symmetry.remove_tie(old);
        }
    }

    /// What a step contributes, without the packets that it adds.
    fn delta(&self, symmetry: &mut SymmetrySums, delta: &Delta, record: &[u32]) -> Vec<Block> {
        let mut sums = std::mem::take(&mut symmetry.scratch);
        sums.clear();
        sums.resize(blocks_for(self.symmetry.len), Block::default());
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

impl Symmetry {
    /// For a delta, the fingerprint of the class that it leads to from the current world, if it was taken before and that takes little time. It
    /// must add no packets to a set, and make none dead.
    #[inline(always)]
    pub(crate) fn after_known(&self, sums: &SymmetrySums) -> impl Fn(u32) -> Option<u64> {
        let deltas = if self.links() == Links::None { sums.deltas.as_slice() } else { &[] };
        let current = sums.current.as_flattened().get(..self.len).unwrap_or_default();
        move |delta| {
            let change = sums.contributions.get((*deltas.get(delta as usize)?)?).as_flattened();
            Some(class_fingerprint(current.iter().zip(change).map(|(sum, by)| sum.wrapping_add(*by))))
        }
    }
}
