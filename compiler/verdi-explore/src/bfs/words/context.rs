//! What the expansion of packed worlds reads, and how properties see such a world.

use super::layout::Layout;
use super::sleep::SleepSets;
use crate::bfs::memo::Memo;
use crate::bfs::overflow::Overflow;
use crate::bfs::queues::Queues;
use crate::bfs::slow::SlowPath;
use crate::bfs::visited::Slots;
use crate::bfs::worker::SharedState;
use crate::cache::WorldView;
use verdi_core::PacketStore;
use verdi_machine::{IndexedWorld, Shape};

/// What an expansion reads besides the worker.
pub(super) struct ExpansionContext<'a> {
    pub(super) memo: &'a Memo<'a>,
    pub(super) queues: &'a Queues,
    pub(super) shape: &'a Shape,
    pub(super) layout: &'a Layout,
    pub(super) slots: Slots<'a>,
    pub(super) sleep_sets: &'a SleepSets,
    /// By predicate: the bits that it reads.
    pub(super) reads: &'a [u64],
    /// The bits that any property reads.
    pub(super) reads_any: u64,
    /// A new world is checked if its step changes one of these bits. While a premise is unconfirmed, all
    /// count.
    pub(super) checked_bits: u64,
    /// The bits of the packets in flight.
    pub(super) packet_bits: u64,
    /// Whether packets are a set.
    pub(super) is_set: bool,
    /// Whether observers may read the world that a step leads to.
    pub(super) has_observers: bool,
    /// The bits that they read, and those of their own states.
    pub(super) observed: u64,
    pub(super) shared: &'a SharedState,
}

/// A packed world as properties see it.
pub(super) struct PackedView<'a> {
    pub(super) context: &'a ExpansionContext<'a>,
    pub(super) word: u64,
}

impl WorldView for PackedView<'_> {
    #[inline]
    fn state(&self, node: u32) -> u32 {
        self.context.layout.nodes[node as usize].get(self.word)
    }

    #[inline]
    fn joint(&self, group: usize) -> u32 {
        self.context.layout.groups[group].reader.get(self.word)
    }

    fn vars(&self) -> u32 {
        self.context.layout.vars.get(self.word)
    }

    fn trace(&self) -> u32 {
        self.context.layout.trace.get(self.word)
    }

    fn packet_count(&self) -> u32 {
        self.context.packet_count(&self.word) as u32
    }

    fn write_packets(&self, to: &mut Vec<u32>) {
        let packets = self.word & self.context.packet_bits;
        to.extend([packets as u32, (packets >> u32::BITS) as u32]);
    }

    fn indexed(&self) -> IndexedWorld {
        self.context.unpack(self.word)
    }
}

/// The world that a word stands for.
pub(super) fn unpack(layout: &Layout, queues: &Queues, word: u64) -> IndexedWorld {
    let (mut world, contents) = layout.unpack(word);
    if !contents.is_empty() {
        world.packets = queues.join(&contents);
    }
    world
}

impl ExpansionContext<'_> {
    pub(super) fn unpack(&self, word: u64) -> IndexedWorld {
        unpack(self.layout, self.queues, word)
    }

    pub(super) fn pack(&self, world: &IndexedWorld) -> Result<u64, Overflow> {
        if self.shape.packets != PacketStore::Fifo {
            return self.layout.pack(world, &[]);
        }
        let queues = self.queues.split(&world.packets, |packet| self.memo.model.ends(packet));
        self.layout.pack(world, &queues)
    }
}
