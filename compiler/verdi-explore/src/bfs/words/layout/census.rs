use crate::bfs::overflow::Overflow;
use verdi_core::PacketStore;
use verdi_machine::Shape;

/// The ranges of ids that a layout must support, according to those that occurred so far. It only grows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Census {
    /// The number of states of each kind of node.
    pub(crate) states: Vec<u32>,
    /// The number of rows of variables.
    pub(crate) vars: u32,
    /// The number of traces.
    pub(crate) traces: u32,
    /// The number of contents of each queue.
    pub(crate) queues: Vec<u32>,
    /// The maximum number of copies of each packet.
    pub(crate) copies: Vec<u32>,
}

impl Census {
    pub(crate) fn new(shape: &Shape) -> Self {
        let kinds = shape.kinds.iter().max().map_or(0, |kind| *kind as usize + 1);
        let queues =
            if shape.packets == PacketStore::Fifo { shape.kinds.len() * shape.kinds.len() } else { 0 };
        Self { states: vec![1; kinds], vars: 1, traces: 1, queues: vec![1; queues], copies: Vec::new() }
    }

    /// Adds an overflow.
    pub(crate) fn add(&mut self, overflow: Overflow) {
        let (count, least) = match overflow {
            Overflow::State { kind, id } => (&mut self.states[kind as usize], id + 1),
            Overflow::Vars(id) => (&mut self.vars, id + 1),
            Overflow::Trace(id) => (&mut self.traces, id + 1),
            Overflow::Queue { queue, id } => (&mut self.queues[queue as usize], id + 1),
            Overflow::Copies { packet, copies } => {
                let packets = self.copies.len().max(packet as usize + 1);
                self.copies.resize(packets, 1);
                (&mut self.copies[packet as usize], copies)
            }
        };
        *count = (*count).max(least);
    }
}
