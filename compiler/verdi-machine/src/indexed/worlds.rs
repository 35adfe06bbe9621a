//! Conversion between worlds of the machine and worlds of ids.

use super::{IndexedMachine, IndexedWorld};
use crate::packets::Packets;
use crate::world::Interned;
use crate::{Choice, World};
use std::sync::Arc;
use verdi_core::{PacketStore, Value};

impl IndexedMachine<'_> {
    /// The ids of a world.
    pub fn world_to_ids(&self, world: &World) -> IndexedWorld {
        let nodes = world.nodes.iter().zip(0..);
        let mut packets = Vec::with_capacity(world.packet_count() as usize);
        world.packets.each(&mut |packet, id| packets.push(self.packet_from_machine(packet, id)));
        if self.shape.packets != PacketStore::Fifo {
            packets.sort_unstable();
        }
        let trace = world.trace().iter();
        let trace = trace.fold(0, |trace, event| self.append_event(trace, self.events.id(event.clone())));
        IndexedWorld {
            nodes: nodes.map(|(state, node)| self.state_from_machine(node, state)).collect(),
            vars: self.vars_from_machine(&world.vars),
            trace: self.trace_id(trace, self.observers_from_machine(&world.observers)),
            remaining: world.remaining.to_vec(),
            packets,
        }
    }

    /// The world that ids stand for.
    pub fn ids_to_world(&self, world: &IndexedWorld) -> World {
        let nodes = world.nodes.iter().zip(0..);
        let mut packets = Packets::new(self.shape.packets);
        for id in &world.packets {
            let (packet, id) = self.machine_packet(*id);
            packets.add(packet, id);
        }
        let mut trace = Interned { id: 0, value: Arc::default() };
        for event in self.events_of(world.trace) {
            self.machine.tables.interner.trace(&mut trace, event);
        }
        World {
            nodes: nodes.map(|(state, node)| self.machine_state(node, *state)).collect(),
            packets,
            vars: self.machine_vars(world.vars),
            remaining: world.remaining.as_slice().into(),
            trace,
            observers: self.machine_observers(world.trace),
        }
    }

    /// The id of a choice.
    pub fn choice_to_id(&self, choice: &Choice) -> u32 {
        self.choices.id(choice.clone())
    }

    /// The packets of a world with all copies: in canonical order, or queue by queue.
    pub(super) fn packets_of(&self, world: &IndexedWorld) -> Vec<Value> {
        let values = self.packets.view();
        let mut packets: Vec<Value> = world.packets.iter().map(|id| Value::clone(values.get(*id))).collect();
        if self.shape.packets != PacketStore::Fifo {
            packets.sort_unstable();
        }
        packets
    }
}
