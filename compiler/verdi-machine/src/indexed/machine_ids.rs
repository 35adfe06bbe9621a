use super::IndexedMachine;
use super::table::Memo;
use crate::NodeState;
use crate::world::{Interned, ObserverState};
use std::sync::Arc;
use verdi_core::Value;

/// A bidirectional map between the ids of this model and those of the machine's interner. With it, worlds are
/// converted without hashing their values.
#[derive(Debug, Default)]
pub(super) struct MachineIds {
    /// By kind of node.
    states: Vec<IdPair<Interned<NodeState>>>,
    packets: IdPair<(Value, u32)>,
    vars: IdPair<Interned<Vec<Value>>>,
    observers: IdPair<Interned<Vec<ObserverState>>>,
}

/// The map for one sort of id.
#[derive(Debug)]
struct IdPair<T> {
    /// The machine's value and id, by id of this model.
    to_machine: Memo<T>,
    /// The id of this model, by id of the machine.
    from_machine: Memo<u32>,
}

impl<T> Default for IdPair<T> {
    fn default() -> Self {
        Self { to_machine: Memo::default(), from_machine: Memo::default() }
    }
}

impl<T: Clone> IdPair<T> {
    fn id_to_machine(&self, id: u32, find: impl FnOnce() -> T) -> T {
        self.to_machine.get(id).unwrap_or_else(|| self.to_machine.insert(id, find(), 0))
    }

    fn machine_to_id(&self, machine_id: u32, find: impl FnOnce() -> u32) -> u32 {
        self.from_machine.get(machine_id).unwrap_or_else(|| self.from_machine.insert(machine_id, find(), 0))
    }

    fn bytes(&self) -> u64 {
        self.to_machine.bytes() + self.from_machine.bytes()
    }
}

impl MachineIds {
    pub(super) fn new(kinds: usize) -> Self {
        Self { states: (0..kinds).map(|_| IdPair::default()).collect(), ..Self::default() }
    }

    pub(super) fn bytes(&self) -> u64 {
        let states: u64 = self.states.iter().map(IdPair::bytes).sum();
        states + self.packets.bytes() + self.vars.bytes() + self.observers.bytes()
    }
}

impl IndexedMachine<'_> {
    fn state_ids(&self, node: u32) -> &IdPair<Interned<NodeState>> {
        &self.machine_ids.states[self.shape.kinds[node as usize] as usize]
    }

    /// The machine's form of a state.
    pub(super) fn machine_state(&self, node: u32, state: u32) -> Interned<NodeState> {
        self.state_ids(node).id_to_machine(state, || {
            let value = self.state(node, state);
            self.machine.tables.interner.state(NodeState::clone(&value))
        })
    }

    /// The id of a state that the machine interned.
    pub(super) fn state_from_machine(&self, node: u32, state: &Interned<NodeState>) -> u32 {
        self.state_ids(node).machine_to_id(state.id, || self.state_id(node, Arc::clone(&state.value)))
    }

    /// The machine's form of a packet.
    pub(super) fn machine_packet(&self, packet: u32) -> (Value, u32) {
        let find = || self.machine.tables.interner.packet(Value::clone(&self.packets.get(packet)));
        self.machine_ids.packets.id_to_machine(packet, find)
    }

    /// The id of a packet that the machine interned.
    pub(super) fn packet_from_machine(&self, packet: &Value, machine_id: u32) -> u32 {
        self.machine_ids.packets.machine_to_id(machine_id, || self.packets.id(packet.clone()))
    }

    /// The machine's form of the variables.
    pub(super) fn machine_vars(&self, vars: u32) -> Interned<Vec<Value>> {
        let find = || self.machine.tables.interner.vars(Vec::clone(&self.vars.get(vars)));
        self.machine_ids.vars.id_to_machine(vars, find)
    }

    /// The id of variables that the machine interned.
    pub(super) fn vars_from_machine(&self, vars: &Interned<Vec<Value>>) -> u32 {
        self.machine_ids.vars.machine_to_id(vars.id, || self.vars.id(Arc::clone(&vars.value)))
    }

    /// The machine's form of the observers' states.
    pub(super) fn machine_observers(&self, trace: u32) -> Interned<Vec<ObserverState>> {
        let find = |observers: Vec<ObserverState>| self.machine.tables.interner.observers(observers);
        match self.observers_id_of(trace) {
            Some(observers) => self
                .machine_ids
                .observers
                .id_to_machine(observers, || find(Vec::clone(&self.traces.observers.get(observers)))),
            None => find(Vec::new()),
        }
    }

    /// The id of the observers' states that the machine interned.
    pub(super) fn observers_from_machine(&self, observers: &Interned<Vec<ObserverState>>) -> u32 {
        self.machine_ids
            .observers
            .machine_to_id(observers.id, || self.traces.observers.id(Arc::clone(&observers.value)))
    }
}
