//! Why a world does not fit into the present layout. Workers report it, and the search widens the layout.

/// An id that does not fit into its field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Overflow {
    /// A state of a kind of node.
    State { kind: u32, id: u32 },
    /// A row of variables.
    Vars(u32),
    /// A trace.
    Trace(u32),
    /// The content of a queue.
    Queue { queue: u32, id: u32 },
    /// The number of copies of a packet.
    Copies { packet: u32, copies: u32 },
}
