use super::steps::{Delta, NONE};
use crate::bfs::queues::Queues;
use verdi_core::PacketStore;
use verdi_machine::{IndexedModel, IndexedWorld, Shape};

/// How a world lies in words.
///
/// The header is the number of words after it, the state of each node, the variables, the trace and the counters. Then
/// come the packets: of a bag or set, the id of each copy, ascending; of queues, the number of each queue that is not
/// empty and the id of its content, ascending.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RecordLayout {
    pub(crate) nodes: usize,
    pub(crate) counters: usize,
    pub(crate) store: PacketStore,
}

impl RecordLayout {
    pub(crate) fn new(shape: &Shape) -> Self {
        Self { nodes: shape.kinds.len(), counters: shape.counters.len(), store: shape.packets }
    }

    /// The number of words before the packets.
    #[inline]
    pub(crate) fn header_len(self) -> usize {
        1 + self.nodes + 2 + self.counters
    }

    #[inline]
    pub(crate) fn node(self, node: usize) -> usize {
        1 + node
    }

    #[inline]
    pub(crate) fn vars(self) -> usize {
        1 + self.nodes
    }

    #[inline]
    pub(crate) fn trace(self) -> usize {
        2 + self.nodes
    }

    #[inline]
    pub(crate) fn counter(self, counter: usize) -> usize {
        3 + self.nodes + counter
    }

    /// The length of the record at the start of some words.
    #[inline]
    pub(crate) fn len(self, words: &[u32]) -> usize {
        self.header_len() + words[0] as usize
    }

    /// The records that some words consist of.
    #[inline]
    pub(crate) fn records(self, mut words: &[u32]) -> impl Iterator<Item = &[u32]> {
        std::iter::from_fn(move || words.split_off(..self.header_len() + *words.first()? as usize))
    }

    /// Those of the first 32 counters that are 0, a bit for each.
    #[inline(always)]
    pub(crate) fn exhausted(self, record: &[u32]) -> u32 {
        let counters = record[self.counter(0)..self.header_len()].iter().rev();
        counters.fold(0, |all, remaining| all << 1 | u32::from(*remaining == 0))
    }

    /// The number of packets in flight, copies included.
    pub(crate) fn packet_count(self, record: &[u32], queues: &Queues) -> u64 {
        let packets = &record[self.header_len()..];
        match self.store {
            PacketStore::Bag | PacketStore::Set => packets.len() as u64,
            PacketStore::Fifo => {
                let content = |pair: &[u32; 2]| queues.content(pair[0] as usize, pair[1]).len() as u64;
                packets.as_chunks::<2>().0.iter().map(content).sum()
            }
        }
    }

    pub(crate) fn encode(self, world: &IndexedWorld, queues: &Queues, model: &dyn IndexedModel) -> Vec<u32> {
        let mut record = Vec::with_capacity(self.header_len() + world.packets.len());
        self.encode_into(world, queues, model, &mut record);
        record
    }

    /// Overwrites a record.
    pub(crate) fn encode_into(
        self,
        world: &IndexedWorld,
        queues: &Queues,
        model: &dyn IndexedModel,
        record: &mut Vec<u32>,
    ) {
        record.clear();
        record.push(0);
        record.extend(&world.nodes);
        record.extend([world.vars, world.trace]);
        record.extend(&world.remaining);
        if self.store == PacketStore::Fifo {
            let ids = queues.split(&world.packets, |packet| model.ends(packet));
            let full = (0..).zip(ids).filter(|(_, id)| *id > 0);
            record.extend(full.flat_map(|(queue, id): (u32, u32)| [queue, id]));
        } else {
            record.extend(&world.packets);
        }
        record[0] = (record.len() - self.header_len()) as u32;
    }

    pub(crate) fn decode(self, record: &[u32], queues: &Queues) -> IndexedWorld {
        let packets = &record[self.header_len()..];
        IndexedWorld {
            nodes: record[1..self.vars()].to_vec(),
            vars: record[self.vars()],
            trace: record[self.trace()],
            remaining: record[self.counter(0)..self.header_len()].to_vec(),
            packets: match self.store {
                PacketStore::Bag | PacketStore::Set => packets.to_vec(),
                PacketStore::Fifo => {
                    let content = |pair: &[u32; 2]| queues.content(pair[0] as usize, pair[1]).to_vec();
                    packets.as_chunks::<2>().0.iter().flat_map(content).collect()
                }
            },
        }
    }

    /// Overwrites a world, if packets are not in queues.
    pub(crate) fn decode_into(self, record: &[u32], world: &mut IndexedWorld) {
        record[self.node(0)..self.vars()].clone_into(&mut world.nodes);
        (world.vars, world.trace) = (record[self.vars()], record[self.trace()]);
        record[self.counter(0)..self.header_len()].clone_into(&mut world.remaining);
        record[self.header_len()..].clone_into(&mut world.packets);
    }

    /// Appends the record that a delta leads to from another one. `added` are the packets that it adds.
    #[inline(always)]
    pub(crate) fn append_after(self, from: &[u32], delta: &Delta, added: &[u32], to: &mut Vec<u32>) {
        let (start, head) = (to.len(), self.header_len());
        to.extend_from_slice(from);
        let (header, packets) = to[start..].split_at_mut(head);
        // Without a node, this is the length, which is set last.
        header[delta.node.wrapping_add(1) as usize] = delta.state;
        if delta.vars != NONE {
            header[self.vars()] = delta.vars;
        }
        if delta.counter != NONE {
            header[self.counter(delta.counter as usize)] -= 1;
        }
        if delta.removed != NONE {
            // From the last packet on, each takes the place of the one before, down to the removed one.
            let mut moved = NONE;
            for packet in packets.iter_mut().rev() {
                moved = std::mem::replace(packet, moved);
                if moved == delta.removed {
                    break;
                }
            }
            to.pop();
        }
        self.add_to_last(start, added, to);
    }

    /// Adds packets to the last record of some words, which begins at `start`, and sets its length.
    #[inline(always)]
    pub(crate) fn add_to_last(self, start: usize, added: &[u32], to: &mut Vec<u32>) {
        let head = self.header_len();
        for &packet in added {
            if self.store == PacketStore::Bag || !to[start + head..].contains(&packet) {
                to.push(packet);
                let packets = &mut to[start + head..];
                let mut at = packets.len() - 1;
                while at > 0 && packets[at - 1] > packet {
                    (packets[at], at) = (packets[at - 1], at - 1);
                }
                packets[at] = packet;
            }
        }
        to[start] = (to.len() - start - head) as u32;
    }

    /// The id of a queue's content.
    pub(crate) fn queue(self, record: &[u32], queue: u32) -> u32 {
        let (pairs, _) = record[self.header_len()..].as_chunks::<2>();
        pairs.iter().find(|pair| pair[0] == queue).map_or(0, |pair| pair[1])
    }

    /// Sets the id of a queue's content.
    pub(crate) fn set_queue(self, record: &mut Vec<u32>, queue: u32, id: u32) {
        let head = self.header_len();
        let place = record[head..].as_chunks::<2>().0.iter().position(|pair| pair[0] >= queue);
        let at = place.map_or(record.len(), |pair| head + 2 * pair);
        let present = record.get(at) == Some(&queue);
        match (present, id) {
            (true, 0) => drop(record.drain(at..at + 2)),
            (true, id) => record[at + 1] = id,
            (false, 0) => {}
            (false, id) => drop(record.splice(at..at, [queue, id])),
        }
        record[0] = (record.len() - head) as u32;
    }

    /// Adds a copy of a packet to a bag or set.
    pub(crate) fn add(self, record: &mut Vec<u32>, packet: u32) {
        let head = self.header_len();
        let at = head + record[head..].partition_point(|known| *known < packet);
        if self.store == PacketStore::Set && record.get(at) == Some(&packet) {
            return;
        }
        record.insert(at, packet);
        record[0] += 1;
    }

    /// Removes a copy of a packet from a bag or set, if there is one.
    pub(crate) fn remove(self, record: &mut Vec<u32>, packet: u32) {
        let head = self.header_len();
        if let Ok(at) = record[head..].binary_search(&packet) {
            record.remove(head + at);
            record[0] -= 1;
        }
    }
}
