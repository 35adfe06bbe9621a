use crate::engine::Fault;
use crate::packets::Packets;
use std::sync::Arc;
use verdi_core::{FieldId, VarId};
use verdi_values::{List, Value};

/// A world: the states of the nodes, the packets in flight, the network's variables, the counters of the
/// bounds, the states of the observers, and the history if a property reads it. Cheap to clone.
///
/// The parts carry the ids that the machine interned them as, so a world belongs to its machine.
#[derive(Clone, Debug)]
pub struct World {
    pub(crate) nodes: Vec<Interned<NodeState>>,
    pub(crate) packets: Packets,
    pub(crate) vars: Interned<Vec<Value>>,
    /// The counters of the bounds; see `Bounds`.
    pub(crate) remaining: Arc<[u32]>,
    /// The history, oldest event first.
    pub(crate) trace: Interned<Vec<Value>>,
    /// The state of each observer.
    pub(crate) observers: Interned<Vec<ObserverState>>,
}

/// The state of an observer, or the fault that ended it. After a fault it sees no more events.
pub(crate) type ObserverState = Result<Value, Fault>;

/// A shared value, and the id that represents it in keys.
#[derive(Debug)]
pub(crate) struct Interned<T> {
    pub(crate) id: u32,
    pub(crate) value: Arc<T>,
}

impl<T> Clone for Interned<T> {
    fn clone(&self) -> Self {
        Self { id: self.id, value: Arc::clone(&self.value) }
    }
}

/// The state of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct NodeState {
    pub(crate) fields: Vec<Value>,
    /// The positions of the armed timers among the program's timers, ascending.
    pub(crate) armed: Vec<u32>,
}

impl NodeState {
    /// A state with these fields. `armed` has the positions of the armed timers, ascending.
    pub fn new(fields: Vec<Value>, armed: Vec<u32>) -> Self {
        Self { fields, armed }
    }

    /// The value of a field.
    pub fn field(&self, field: FieldId) -> &Value {
        &self.fields[field.as_u32() as usize]
    }

    /// The values of all fields.
    pub fn fields(&self) -> &[Value] {
        &self.fields
    }

    /// The positions of the armed timers among the program's timers, ascending.
    pub fn armed(&self) -> &[u32] {
        &self.armed
    }

    pub(crate) fn arm(&mut self, timer: u32) {
        if let Err(at) = self.armed.binary_search(&timer) {
            self.armed.insert(at, timer);
        }
    }

    pub(crate) fn disarm(&mut self, timer: u32) {
        if let Ok(at) = self.armed.binary_search(&timer) {
            self.armed.remove(at);
        }
    }
}

impl World {
    /// Whether the nodes, the packets and the network's variables are equal; bounds, history and observers
    /// may differ.
    pub(crate) fn has_same_system_state(&self, other: &Self) -> bool {
        let nodes = self.nodes.iter().zip(&other.nodes);
        nodes.into_iter().all(|(a, b)| a.value == b.value)
            && self.vars.value == other.vars.value
            && self.packets.all() == other.packets.all()
    }

    /// The number of nodes.
    pub fn node_count(&self) -> u32 {
        self.nodes.len() as u32
    }

    /// The state of a node.
    pub fn node(&self, node: u32) -> &NodeState {
        &self.nodes[node as usize].value
    }

    /// The packets in flight with all copies, as values of the program's packet type: in canonical order, or
    /// queue by queue.
    pub fn packets(&self) -> List {
        self.packets.all()
    }

    /// Each packet in flight once, in canonical order.
    pub fn distinct_packets(&self) -> List {
        self.packets.distinct()
    }

    /// The number of packets in flight.
    pub fn packet_count(&self) -> u64 {
        self.packets.total()
    }

    /// The number of copies of a packet in flight.
    pub fn copies(&self, packet: &Value) -> u64 {
        self.packets.copies(packet)
    }

    /// The value of a network's variable.
    pub fn var(&self, var: VarId) -> &Value {
        &self.vars.value[var.as_u32() as usize]
    }

    /// The values of all variables of the network.
    pub fn vars(&self) -> &[Value] {
        &self.vars.value
    }

    /// The state of each observer, unless it has failed.
    pub fn observers(&self) -> impl Iterator<Item = Option<&Value>> {
        self.observers.value.iter().map(|state| state.as_ref().ok())
    }

    /// The state of a monitor, unless it has failed.
    pub fn monitor(&self, observer: verdi_core::ObserverId) -> Option<&Value> {
        self.observers.value[observer.as_u32() as usize].as_ref().ok()
    }

    /// The history of client input and output, oldest first, as values of the program's event type. Empty if
    /// the program does not keep it.
    pub fn trace(&self) -> &[Value] {
        &self.trace.value
    }
}
