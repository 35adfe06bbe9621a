//! The packets that a [filter](crate::indexed::filters) drops, cached by firing and packet.

use super::{Expansion, NeedsValues};
use crate::indexed::{Firing, IndexedMachine, Script};
use verdi_core::Value;

/// The result of running a filter with nothing in flight but copies of one packet.
#[derive(Clone, Copy)]
pub(super) struct Probe {
    copies: usize,
    /// An error if the body faults. Which fault comes first in a world depends on its other packets.
    drops: Result<bool, NeedsValues>,
}

impl Probe {
    /// Probes a packet for worlds with up to `in_flight` packets. Such a world needs no more fuel than that
    /// many copies of its most expensive packet, so the body runs out of fuel only if some probe does.
    #[cold]
    fn run(indexed: &IndexedMachine<'_>, firing: u32, packet: u32, in_flight: usize) -> Self {
        let copies = in_flight.next_power_of_two();
        let packets = vec![Value::clone(&indexed.packets.get(packet)); copies];
        let script = indexed.script_among(indexed.scripts.key(firing), &packets);

        let drops = op_count(&script) > op_count(&indexed.scripts.at(firing));
        Self { copies, drops: if script.result.is_ok() { Ok(drops) } else { Err(NeedsValues) } }
    }
}

fn op_count(script: &Script) -> usize {
    script.before.len() + script.after.len()
}

impl Expansion<'_> {
    /// The packets that the firing of a filter leaves in flight.
    pub(super) fn kept_packets(&mut self, firing: &Firing, packets: &[u32]) -> Result<Vec<u32>, NeedsValues> {
        // With `ordered`, a step chooses among the copies of a packet if others stand between them.
        let is_ordered = self.indexed.machine.program().ordered.is_some();
        if is_ordered && op_count(&self.indexed.scripts.at(firing.id)) > 0 {
            return Err(NeedsValues);
        }

        let mut kept = Vec::with_capacity(packets.len());
        for (at, &packet) in packets.iter().enumerate() {
            if !self.drops(firing.id, packet, packets.len())? {
                kept.push(packet);
            } else if is_ordered && packets[..at].contains(&packet) && packets[at - 1] != packet {
                return Err(NeedsValues);
            }
        }
        Ok(kept)
    }

    #[inline]
    fn drops(&mut self, firing: u32, packet: u32, in_flight: usize) -> Result<bool, NeedsValues> {
        let indexed = self.indexed;
        let run = || Probe::run(indexed, firing, packet, in_flight);
        let probe = self.cache.probes.entry((firing, packet)).or_insert_with(run);
        if probe.copies < in_flight {
            *probe = run();
        }
        probe.drops
    }
}
