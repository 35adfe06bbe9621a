//! The packets in flight, in the three forms that networks can have: bag, set, and queues.

mod bag;
mod queues;

pub(crate) use bag::Bag;
pub(crate) use queues::Queues;

use verdi_core::PacketStore;
use verdi_values::{List, Value};

/// The packets in flight; cheap to clone. Each packet is stored with the id that the machine interned it as.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Packets {
    /// A multiset; or a set, if at most one copy is allowed.
    Bag(Bag),
    /// A queue for each ordered pair of nodes.
    Queues(Queues),
}

impl Packets {
    pub(crate) fn new(store: PacketStore) -> Self {
        match store {
            PacketStore::Bag => Self::Bag(Bag::new(u32::MAX)),
            PacketStore::Set => Self::Bag(Bag::new(1)),
            PacketStore::Fifo => Self::Queues(Queues::default()),
        }
    }

    pub(crate) fn add(&mut self, packet: Value, id: u32) {
        self.insert(self.queue(&packet).len(), packet, id);
    }

    /// Removes one copy, if there is one.
    pub(crate) fn remove(&mut self, packet: &Value) {
        match self {
            Self::Bag(bag) => bag.remove(packet),
            Self::Queues(queues) => queues.remove(packet),
        }
    }

    /// The queue between the ends of a packet. It is empty if there are no queues.
    pub(crate) fn queue(&self, packet: &Value) -> &[Value] {
        if let Self::Queues(queues) = self { queues.of(packet) } else { &[] }
    }

    /// Adds a packet at a place of its queue.
    pub(crate) fn insert(&mut self, place: usize, packet: Value, id: u32) {
        match self {
            Self::Bag(bag) => bag.add(packet, id),
            Self::Queues(queues) => queues.insert(place, packet, id),
        }
    }

    /// Removes the copy at a place of its queue.
    pub(crate) fn remove_at(&mut self, place: usize, packet: &Value) {
        match self {
            Self::Bag(bag) => bag.remove(packet),
            Self::Queues(queues) => queues.remove_at(place, packet),
        }
    }

    /// The number of packets, with all copies.
    pub(crate) fn total(&self) -> u64 {
        match self {
            Self::Bag(bag) => bag.total(),
            Self::Queues(queues) => queues.total(),
        }
    }

    /// The number of copies of a packet.
    pub(crate) fn copies(&self, packet: &Value) -> u64 {
        match self {
            Self::Bag(bag) => bag.copies(packet),
            Self::Queues(queues) => queues.copies(packet),
        }
    }

    /// All packets with all copies: in canonical order, or queue by queue.
    pub(crate) fn all(&self) -> List {
        match self {
            Self::Bag(bag) => bag.all(),
            Self::Queues(queues) => queues.all(),
        }
    }

    /// Visits the packets of [`Packets::all`] with their ids.
    pub(crate) fn each(&self, visit: &mut dyn FnMut(&Value, u32)) {
        match self {
            Self::Bag(bag) => bag.each(visit),
            Self::Queues(queues) => queues.each(visit),
        }
    }

    /// Each distinct packet once, in canonical order.
    pub(crate) fn distinct(&self) -> List {
        match self {
            Self::Bag(bag) => bag.distinct(),
            Self::Queues(queues) => verdi_values::set::of(queues.all()),
        }
    }

    /// The first packet of each queue; without queues, each distinct packet.
    pub(crate) fn heads(&self) -> List {
        match self {
            Self::Bag(bag) => bag.distinct(),
            Self::Queues(queues) => queues.heads(),
        }
    }

    /// Appends words that identify the packets.
    pub(crate) fn key(&self, words: &mut Vec<u32>) {
        match self {
            Self::Bag(bag) => bag.key(words),
            Self::Queues(queues) => queues.key(words),
        }
    }
}
