//! Borrowed records: a world as properties see it, and the world that is being expanded.

use super::ExpansionContext;
use crate::cache::WorldView;
use verdi_machine::IndexedWorld;

/// A record as properties see it.
pub(super) struct RecordView<'a> {
    pub(super) context: &'a ExpansionContext<'a>,
    pub(super) record: &'a [u32],
}

impl WorldView for RecordView<'_> {
    #[inline]
    fn state(&self, node: u32) -> u32 {
        self.record[self.context.layout.node(node as usize)]
    }

    #[inline]
    fn joint(&self, group: usize) -> u32 {
        self.state(group as u32)
    }

    fn vars(&self) -> u32 {
        self.record[self.context.layout.vars()]
    }

    fn trace(&self) -> u32 {
        self.record[self.context.layout.trace()]
    }

    fn packet_count(&self) -> u32 {
        self.context.layout.packet_count(self.record, self.context.queues) as u32
    }

    fn write_packets(&self, to: &mut Vec<u32>) {
        to.extend_from_slice(&self.record[self.context.layout.header_len()..]);
    }

    fn indexed(&self) -> IndexedWorld {
        self.context.layout.decode(self.record, self.context.queues)
    }
}

/// The world that is being expanded.
#[derive(Clone, Copy)]
pub(super) struct CurrentWorld<'r> {
    pub(super) record: &'r [u32],
    /// Where its record begins in the chunk.
    pub(super) offset: u32,
    pub(super) fingerprint: u64,
    pub(super) skips_successors: bool,
    /// Whether each successor is built: its tickets may get other numbers, or it may not be stored.
    pub(super) builds_successors: bool,
    /// Whether it is known that invisible steps from here leave the trace as it is.
    pub(super) is_stable: bool,
}
