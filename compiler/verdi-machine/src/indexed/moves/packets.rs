//! Where the order of packets matters.

use super::Expansion;
use super::listing::Listed;
use crate::indexed::PacketOp;
use crate::machine::order::stays_ahead;
use std::sync::Arc;
use verdi_core::{PacketStore, Value};

fn ends(packet: &Value) -> (u32, u32) {
    (packet.fields()[0].as_node(), packet.fields()[1].as_node())
}

impl Expansion<'_> {
    /// The values of packets by their ids, at least of these.
    pub(super) fn packet_values<'p>(&mut self, packets: impl IntoIterator<Item = &'p u32>) -> &[Arc<Value>] {
        let known = self.cache.packets.len() as u32;
        if let Some(last) = packets.into_iter().max().filter(|last| **last >= known) {
            let rows = self.model.packets.view();
            self.cache.packets.extend((known..=*last).map(|id| Arc::clone(rows.get(id))));
        }
        &self.cache.packets
    }

    /// The first packet of each queue, or each distinct one, in the order in which a rule draws them.
    pub(super) fn drawn_packets(&mut self, heads: bool) -> Vec<u32> {
        let (mut packets, store) = (self.world.packets.clone(), self.model.shape.packets);
        let values = self.packet_values(&packets);
        if heads && store == PacketStore::Fifo {
            packets.dedup_by_key(|packet| ends(&values[*packet as usize]));
        } else {
            packets.sort_unstable_by_key(|packet| &values[*packet as usize]);
            packets.dedup();
        }
        packets
    }

    pub(super) fn move_packet(&mut self, packets: &mut Vec<u32>, op: PacketOp) {
        let (model, PacketOp::Add(packet) | PacketOp::Remove(packet)) = (self.model, op);
        let values = self.packet_values(packets.iter().chain([&packet]));
        let value = |packet: u32| &*values[packet as usize];
        match (op, &model.machine.program().ordered) {
            (PacketOp::Add(_), Some(ordered)) => {
                let (new, queue) = (value(packet), ends(value(packet)));
                let is_ahead = |it| ends(it) < queue || ends(it) == queue && stays_ahead(it, new, ordered);
                packets.insert(packets.partition_point(|it| is_ahead(value(*it))), packet);
            }
            _ => op.apply(packets, model.shape.packets, |packet| ends(value(packet))),
        }
    }

    /// Whether a firing delivers a packet that is behind another one.
    pub(super) fn overtakes(&mut self, firing: &Listed) -> bool {
        let (model, packets) = (self.model, &self.world.packets);
        let Some(ordered) = &model.machine.program().ordered else { return false };
        let values = self.packet_values(packets);
        let value = |packet: &u32| &*values[*packet as usize];
        firing.in_order.iter().filter(|packet| packets.contains(packet)).any(|packet| {
            let mut ahead = packets.iter().take_while(|it| *it != packet).map(value);
            ahead.any(|it| ends(it) == ends(value(packet)) && ordered.has(it))
        })
    }
}
