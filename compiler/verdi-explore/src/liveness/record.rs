//! Worlds as records of ids. Packets in queues are listed like those of a bag, but in their order.

use crate::bfs::RecordLayout;
use crate::cache::WorldView;
use verdi_machine::IndexedWorld;

/// The record of a world.
#[derive(Clone, Copy, Debug)]
pub(super) struct Record<'a> {
    pub(super) layout: RecordLayout,
    pub(super) words: &'a [u32],
}

impl<'a> Record<'a> {
    /// The record that some words begin with.
    #[inline]
    pub(super) fn first_of(layout: RecordLayout, words: &'a [u32]) -> Self {
        Self { layout, words: &words[..layout.len(words)] }
    }

    pub(super) fn remaining(self) -> &'a [u32] {
        &self.words[self.layout.counter(0)..self.layout.header_len()]
    }

    pub(super) fn packets(self) -> &'a [u32] {
        &self.words[self.layout.header_len()..]
    }

    pub(super) fn nodes(self) -> &'a [u32] {
        &self.words[self.layout.node(0)..self.layout.vars()]
    }
}

impl WorldView for Record<'_> {
    #[inline]
    fn state(&self, node: u32) -> u32 {
        self.words[self.layout.node(node as usize)]
    }

    #[inline]
    fn joint(&self, group: usize) -> u32 {
        self.state(group as u32)
    }

    fn vars(&self) -> u32 {
        self.words[self.layout.vars()]
    }

    fn trace(&self) -> u32 {
        self.words[self.layout.trace()]
    }

    fn packet_count(&self) -> u32 {
        self.packets().len() as u32
    }

    fn write_packets(&self, to: &mut Vec<u32>) {
        to.extend_from_slice(self.packets());
    }

    fn indexed(&self) -> IndexedWorld {
        let Self { layout, words } = *self;
        IndexedWorld {
            nodes: words[layout.node(0)..layout.vars()].to_vec(),
            vars: self.vars(),
            trace: self.trace(),
            remaining: self.remaining().to_vec(),
            packets: self.packets().to_vec(),
        }
    }
}

/// Records by their numbers.
#[derive(Debug)]
pub(super) struct Records {
    layout: RecordLayout,
    words: Vec<u32>,
    starts: Vec<usize>,
}

impl Records {
    pub(super) fn new(layout: RecordLayout) -> Self {
        Self { layout, words: Vec::new(), starts: Vec::new() }
    }

    pub(super) fn push(&mut self, record: Record<'_>) {
        self.starts.push(self.words.len());
        self.words.extend_from_slice(record.words);
    }

    pub(super) fn get(&self, number: u32) -> Record<'_> {
        Record::first_of(self.layout, &self.words[self.starts[number as usize]..])
    }

    pub(super) fn bytes(&self) -> u64 {
        (self.words.capacity() * size_of::<u32>() + self.starts.capacity() * size_of::<usize>()) as u64
    }
}

/// Appends the record of a world.
pub(super) fn append(world: &IndexedWorld, words: &mut Vec<u32>) {
    let IndexedWorld { nodes, vars, trace, remaining, packets } = world;
    words.push(packets.len() as u32);
    words.extend_from_slice(nodes);
    words.extend_from_slice(&[*vars, *trace]);
    words.extend_from_slice(remaining);
    words.extend_from_slice(packets);
}
