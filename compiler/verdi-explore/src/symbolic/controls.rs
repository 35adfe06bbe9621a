//! Control states: worlds without their packets.

use crate::cache::WorldView;
use crate::hash::splitmix64;
use hashbrown::HashTable;
use verdi_machine::{IndexedWorld, Shape};

/// The positions in the words of a control state. The states of the nodes follow, and then the counters.
pub(super) const VARS: usize = 0;
pub(super) const TRACE: usize = 1;
/// The number of packets in flight if anything depends on it, and otherwise 0.
pub(super) const PACKETS: usize = 2;
pub(super) const NODES: usize = 3;

/// Numbers control states from 0 on.
#[derive(Debug)]
pub(super) struct Controls {
    nodes: usize,
    /// For each word of a control state, its factor in the hash.
    factors: Vec<u64>,
    words: Vec<u32>,
    /// Each with the upper half of its hash.
    numbers: HashTable<(u32, u32)>,
}

impl Controls {
    pub(super) fn new(shape: &Shape) -> Self {
        let nodes = shape.kinds.len();
        let factors = (0..NODES + nodes + shape.counters.len()).map(|at| splitmix64(at as u64 + 1) | 1);
        Self { nodes, factors: factors.collect(), words: Vec::new(), numbers: HashTable::new() }
    }

    /// The words of a world, with the number of its packets if that `is_counted`.
    pub(super) fn words_of(world: &IndexedWorld, is_counted: bool) -> Vec<u32> {
        let packets = if is_counted { world.packets.len() as u32 } else { 0 };
        [&[world.vars, world.trace, packets], &world.nodes[..], &world.remaining].concat()
    }

    pub(super) fn words(&self, control: u32) -> &[u32] {
        &self.words[control as usize * self.factors.len()..][..self.factors.len()]
    }

    pub(super) fn hash(&self, words: &[u32]) -> u64 {
        words.iter().enumerate().fold(0, |hash, (at, word)| self.rehash(hash, at, 0, *word))
    }

    /// The hash after a word has changed.
    #[inline]
    pub(super) fn rehash(&self, hash: u64, at: usize, before: u32, after: u32) -> u64 {
        hash.wrapping_add(self.factors[at].wrapping_mul(u64::from(after).wrapping_sub(before.into())))
    }

    #[inline]
    pub(super) fn number(&mut self, words: &[u32], hash: u64) -> u32 {
        let half = (hash >> 32) as u32;
        let spread = |half: u32| u64::from(half) << 32 | u64::from(half);
        let is_same = |(control, _): &(u32, u32)| self.words(*control) == words;
        if let Some((known, _)) = self.numbers.find(spread(half), is_same) {
            return *known;
        }
        let next = self.numbers.len() as u32;
        self.numbers.insert_unique(spread(half), (next, half), |(_, half)| spread(*half));
        self.words.extend_from_slice(words);
        next
    }

    pub(super) fn view(&self, control: u32) -> ControlView<'_> {
        ControlView { words: self.words(control), nodes: self.nodes }
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        (self.words.capacity() * 4 + self.numbers.capacity() * 10) as u64
    }
}

/// A control state, for predicates that read no more of the packets than their number.
pub(super) struct ControlView<'a> {
    words: &'a [u32],
    nodes: usize,
}

impl WorldView for ControlView<'_> {
    fn state(&self, node: u32) -> u32 {
        self.words[NODES + node as usize]
    }

    fn joint(&self, group: usize) -> u32 {
        self.words[NODES + group]
    }

    fn vars(&self) -> u32 {
        self.words[VARS]
    }

    fn trace(&self) -> u32 {
        self.words[TRACE]
    }

    fn packet_count(&self) -> u32 {
        self.words[PACKETS]
    }

    fn write_packets(&self, to: &mut Vec<u32>) {
        to.push(self.packet_count());
    }

    fn indexed(&self) -> IndexedWorld {
        let (nodes, remaining) = self.words[NODES..].split_at(self.nodes);
        IndexedWorld {
            nodes: nodes.to_vec(),
            vars: self.vars(),
            trace: self.trace(),
            remaining: remaining.to_vec(),
            packets: vec![0; self.packet_count() as usize],
        }
    }
}
