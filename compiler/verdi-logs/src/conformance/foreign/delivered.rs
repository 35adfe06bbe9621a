//! The packets that have been delivered and can arrive again, under a network of the library that copies
//! them.
//!
//! Such a network can copy a packet at any time while it is in flight, and a copy in flight prevents no step.
//! So only the set of the packets that were ever sent matters, and no step is spent on a copy. A packet that
//! arrives again is taken from here, and the run gets its copy afterwards, before the delivery that left it
//! here.

use super::state::digest;
use imbl::OrdMap;
use verdi_core::Value;
use verdi_machine::{Effect, Machine, NodeEvent};

#[derive(Clone, Default)]
pub(super) struct Delivered {
    /// Each packet, with the position of the step in the run that last delivered it.
    packets: OrdMap<Value, u64>,
    pub(super) fingerprint: u128,
}

impl Delivered {
    pub(super) fn add(&mut self, packet: Value, step: u64) {
        let own = digest(&packet);
        if self.packets.insert(packet, step).is_none() {
            self.fingerprint ^= own;
        }
    }

    /// The step that last delivered a packet.
    pub(super) fn step_of(&self, packet: &Value) -> Option<u64> {
        self.packets.get(packet).copied()
    }

    pub(super) fn packets(&self) -> impl Iterator<Item = &Value> {
        self.packets.keys()
    }

    pub(super) fn len(&self) -> usize {
        self.packets.len()
    }

    /// Does to the packets what the end of a wait does to those in flight.
    pub(super) fn release(&mut self, machine: &Machine, ran: &NodeEvent) {
        if !ran.effects.iter().any(|effect| matches!(effect, Effect::Release { .. })) {
            return;
        }

        let mut changed = Vec::new();
        for (packet, step) in &self.packets {
            let left = machine.after_releases(ran.node, &ran.effects, packet.clone());
            if left.as_ref() != Some(packet) {
                changed.push((packet.clone(), left, *step));
            }
        }
        for (packet, ..) in &changed {
            self.packets.remove(packet);
            self.fingerprint ^= digest(packet);
        }
        for (_, left, step) in changed {
            left.into_iter().for_each(|packet| self.add(packet, step));
        }
    }
}
