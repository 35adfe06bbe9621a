//! The fingerprint of a world: the sum of a hash of each of its parts, modulo `2^64`.
//!
//! The fingerprint of a successor differs by the parts that the step changed, so it is computed without building the
//! successor. (Zobrist, "A New Hashing Method with Application for Game Playing", 1970, uses exclusive or; with it, two
//! equal packets would cancel out.)

use super::record::RecordLayout;
use crate::hash::splitmix64;
use verdi_core::PacketStore;

const STATES: u64 = 1 << 56;
const VARS: u64 = 2 << 56;
const TRACES: u64 = 3 << 56;
const COUNTERS: u64 = 4 << 56;
const PACKETS: u64 = 5 << 56;
const QUEUES: u64 = 6 << 56;

/// The fingerprint of a whole record.
pub(crate) fn of_record(layout: RecordLayout, record: &[u32]) -> u64 {
    let nodes = record[1..layout.vars()].iter().enumerate().map(|(node, id)| state(node, *id));
    let counters = record[layout.counter(0)..layout.header_len()].iter().enumerate();
    let counters = counters.map(|(at, remaining)| counter(at).wrapping_mul(u64::from(*remaining)));
    let sum = nodes.chain(counters).fold(0, u64::wrapping_add);
    let sum = sum.wrapping_add(vars(record[layout.vars()])).wrapping_add(trace(record[layout.trace()]));
    let packets = &record[layout.header_len()..];
    match layout.store {
        PacketStore::Bag | PacketStore::Set => {
            packets.iter().fold(sum, |sum, id| sum.wrapping_add(packet(*id)))
        }
        PacketStore::Fifo => {
            packets.as_chunks::<2>().0.iter().fold(sum, |sum, pair| sum.wrapping_add(queue(pair[0], pair[1])))
        }
    }
}

/// A fingerprint with one copy less of some packets.
#[inline(always)]
pub(crate) fn without(fingerprint: u64, packets: &[u32]) -> u64 {
    packets.iter().map(|id| packet(*id)).fold(fingerprint, u64::wrapping_sub)
}

#[inline]
pub(crate) fn state(node: usize, state: u32) -> u64 {
    splitmix64(STATES | (node as u64) << 32 | u64::from(state))
}

#[inline]
pub(crate) fn vars(vars: u32) -> u64 {
    splitmix64(VARS | u64::from(vars))
}

#[inline]
pub(crate) fn trace(trace: u32) -> u64 {
    splitmix64(TRACES | u64::from(trace))
}

/// One remaining firing of a counter.
#[inline]
pub(crate) fn counter(counter: usize) -> u64 {
    splitmix64(COUNTERS | counter as u64)
}

/// One copy of a packet.
#[inline]
pub(crate) fn packet(packet: u32) -> u64 {
    splitmix64(PACKETS | u64::from(packet))
}

/// The content of a queue.
pub(crate) fn queue(queue: u32, id: u32) -> u64 {
    splitmix64(QUEUES | u64::from(queue) << 32 | u64::from(id))
}
