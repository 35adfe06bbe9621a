use verdi_machine::{IndexedWorld, Shape};

/// A world as predicates see it.
pub(crate) trait WorldView {
    /// The state of a node.
    fn state(&self, node: u32) -> u32;
    /// The states of a group of nodes, as one number.
    fn joint(&self, group: usize) -> u32;
    /// The network's variables.
    fn vars(&self) -> u32;
    /// The history, and the states of the observers.
    fn trace(&self) -> u32;
    /// The number of packets in flight, copies included.
    fn packet_count(&self) -> u32;
    /// Appends numbers that identify the packets in flight.
    fn write_packets(&self, to: &mut Vec<u32>);
    /// The whole world.
    fn indexed(&self) -> IndexedWorld;

    /// The states of all nodes.
    fn states(&self, shape: &Shape) -> impl Iterator<Item = u32> + Clone {
        (0..shape.kinds.len() as u32).map(|node| self.state(node))
    }
}

/// A world in which each node is a group of its own.
pub(crate) struct IndexedView<'w>(pub(crate) &'w IndexedWorld);

impl WorldView for IndexedView<'_> {
    fn state(&self, node: u32) -> u32 {
        self.0.nodes[node as usize]
    }

    fn joint(&self, group: usize) -> u32 {
        self.0.nodes[group]
    }

    fn vars(&self) -> u32 {
        self.0.vars
    }

    fn trace(&self) -> u32 {
        self.0.trace
    }

    fn packet_count(&self) -> u32 {
        self.0.packets.len() as u32
    }

    fn write_packets(&self, to: &mut Vec<u32>) {
        to.extend_from_slice(&self.0.packets);
    }

    fn indexed(&self) -> IndexedWorld {
        self.0.clone()
    }
}
