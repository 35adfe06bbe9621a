//! The fingerprint of a world. It is a sum over the parts of the world, so that of a successor follows from what the step changes.

use super::record::Record;
use crate::bfs::{Delta, NONE};
use crate::cache::WorldView;
use crate::hash::splitmix64;
use std::ops::{Add, Mul, Sub};
use verdi_core::PacketStore;
use verdi_machine::Shape;

/// 128 bits, of which [`Numbers`](super::numbers::Numbers) stores 96. Among four billion worlds, two share these with a probability of 10⁻¹⁰.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Fingerprint(pub(super) u64, pub(super) u64);

impl Add for Fingerprint {
    type Output = Self;

    #[inline]
    fn add(self, other: Self) -> Self {
        Self(self.0.wrapping_add(other.0), self.1.wrapping_add(other.1))
    }
}

impl Sub for Fingerprint {
    type Output = Self;

    #[inline]
    fn sub(self, other: Self) -> Self {
        Self(self.0.wrapping_sub(other.0), self.1.wrapping_sub(other.1))
    }
}

impl Mul<u32> for Fingerprint {
    type Output = Self;

    fn mul(self, times: u32) -> Self {
        Self(self.0.wrapping_mul(times.into()), self.1.wrapping_mul(times.into()))
    }
}

/// The sorts of parts.
#[derive(Clone, Copy, Debug)]
enum Sort {
    State,
    Vars,
    Trace,
    Counter,
    Packet,
}

/// The contribution of a part: of the node, the counter or the place in line with this number, and an id.
#[inline]
fn part(sort: Sort, number: usize, id: u32) -> Fingerprint {
    let one = splitmix64((sort as u64) << 60 ^ (number as u64) << 32 ^ u64::from(id));
    Fingerprint(one, splitmix64(one ^ 0x2545_f491_4f6c_dd1d))
}

/// The packets of queues are in order, so their places count.
fn packets(store: PacketStore, packets: &[u32]) -> Fingerprint {
    let place = |at: usize| if store == PacketStore::Fifo { at + 1 } else { 0 };
    let parts = packets.iter().enumerate().map(|(at, packet)| part(Sort::Packet, place(at), *packet));
    parts.fold(Fingerprint::default(), Add::add)
}

impl Fingerprint {
    pub(super) fn of(shape: &Shape, world: Record<'_>) -> Self {
        let nodes = world.states(shape).enumerate().map(|(node, state)| part(Sort::State, node, state));
        let counters = world.remaining().iter().enumerate();
        let counters = counters.map(|(counter, remaining)| part(Sort::Counter, counter, 0) * *remaining);
        let rest = part(Sort::Vars, 0, world.vars()) + part(Sort::Trace, 0, world.trace());
        nodes.chain(counters).fold(rest + packets(shape.packets, world.packets()), Add::add)
    }

    /// By how much a step changes the fingerprint of a world. `added` are the packets that the step adds.
    pub(super) fn change(shape: &Shape, world: Record<'_>, (delta, added): (&Delta, &[u32])) -> Self {
        let mut sum = Self::default();
        if delta.counter != NONE {
            sum = sum - part(Sort::Counter, delta.counter as usize, 0);
        }
        if delta.vars != NONE {
            sum = sum - part(Sort::Vars, 0, world.vars()) + part(Sort::Vars, 0, delta.vars);
        }
        if delta.node != NONE {
            sum = sum - part(Sort::State, delta.node as usize, world.state(delta.node))
                + part(Sort::State, delta.node as usize, delta.state);
        }
        if delta.removed != NONE {
            sum = sum - part(Sort::Packet, 0, delta.removed);
        }
        let is_new = |packet: &&u32| shape.packets == PacketStore::Bag || !world.packets().contains(packet);
        added.iter().filter(is_new).fold(sum, |sum, packet| sum + part(Sort::Packet, 0, *packet))
    }
}
