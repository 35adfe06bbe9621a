//! The environments of Core functions in an indexed model.

use super::{IndexedMachine, IndexedWorld, PacketOp};
use crate::env::{delivery, input};
use crate::machine::Tables;
use crate::{Env, Event, Fault, NodeState};
use std::cell::OnceCell;
use std::sync::Arc;
use verdi_core::{FieldId, KindId, PacketStore, Value, VarId};
use verdi_values::{List, set};

/// The environment of domains and guards that read at most the variables and the state of one node.
pub(super) struct LocalEnv<'a> {
    pub(super) tables: &'a Tables,
    pub(super) vars: &'a [Value],
    pub(super) state: Option<&'a NodeState>,
}

impl Env for LocalEnv<'_> {
    fn node_field(&self, _node: u32, _kind: KindId, field: FieldId) -> Value {
        self.state.map_or(Value::Bool(false), |state| state.field(field).clone())
    }

    fn timers(&self, _node: u32) -> Value {
        self.tables.armed(self.state.map_or(&[], NodeState::armed))
    }

    fn inputs(&self, node: u32) -> Value {
        self.tables.inputs[node as usize].clone()
    }

    fn var(&self, var: VarId) -> Value {
        self.vars[var.as_u32() as usize].clone()
    }
}

/// The environment of a rule's body that reads at most the variables, or is a filter. It records the effects.
pub(super) struct ScriptEnv<'a> {
    pub(super) tables: &'a Tables,
    pub(super) packet_id: &'a dyn Fn(&Value) -> u32,
    pub(super) vars: &'a [Value],
    /// What a filter sees in flight.
    pub(super) packets: &'a [Value],
    pub(super) written: Option<Vec<Value>>,
    /// The changes of packets before the event, or all of them if there is no event.
    pub(super) before: Vec<PacketOp>,
    pub(super) event: Option<(u32, Event)>,
    /// The changes of packets after the event.
    pub(super) after: Vec<PacketOp>,
}

impl ScriptEnv<'_> {
    fn op(&mut self, op: PacketOp) {
        if self.event.is_none() { &mut self.before } else { &mut self.after }.push(op);
    }

    fn fire(&mut self, node: u32, event: Event) -> Result<(), Fault> {
        self.event = Some((node, event));
        Ok(())
    }
}

impl Env for ScriptEnv<'_> {
    fn inputs(&self, node: u32) -> Value {
        self.tables.inputs[node as usize].clone()
    }

    fn var(&self, var: VarId) -> Value {
        self.written.as_deref().unwrap_or(self.vars)[var.as_u32() as usize].clone()
    }

    fn packets(&self) -> Value {
        Value::list(self.packets.to_vec())
    }

    fn store_var(&mut self, var: VarId, value: Value) {
        self.written.get_or_insert_with(|| self.vars.to_vec())[var.as_u32() as usize] = value;
    }

    fn add_packet(&mut self, packet: Value) {
        self.op(PacketOp::Add((self.packet_id)(&packet)));
    }

    fn remove_packet(&mut self, packet: &Value) {
        self.op(PacketOp::Remove((self.packet_id)(packet)));
    }

    fn fire_input(&mut self, invocation: Value, at: u32) -> Result<(), Fault> {
        self.fire(at, input(&invocation))
    }

    fn fire_deliver(&mut self, packet: Value) -> Result<(), Fault> {
        let (node, event) = delivery(&packet);
        self.fire(node, event)
    }

    fn fire_timeout(&mut self, timer: Value, at: u32) -> Result<(), Fault> {
        self.fire(at, Event::Timeout(timer.tag()))
    }

    fn fire_crash(&mut self, node: u32) -> Result<(), Fault> {
        self.fire(node, Event::Crash)
    }

    fn fire_reboot(&mut self, node: u32) -> Result<(), Fault> {
        self.fire(node, Event::Reboot)
    }
}

/// The environment of properties and constraints. It looks up only the parts that are read.
pub(super) struct IndexedWorldEnv<'a> {
    indexed: &'a IndexedMachine<'a>,
    world: &'a IndexedWorld,
    states: Vec<OnceCell<Arc<NodeState>>>,
    vars: OnceCell<Arc<Vec<Value>>>,
    /// All packets, the distinct packets, and the first packet of each queue.
    packets: [OnceCell<List>; 3],
}

impl<'a> IndexedWorldEnv<'a> {
    pub(super) fn new(indexed: &'a IndexedMachine<'a>, world: &'a IndexedWorld) -> Self {
        let states = vec![OnceCell::new(); world.nodes.len()];
        Self { indexed, world, states, vars: OnceCell::new(), packets: Default::default() }
    }

    fn state(&self, node: u32) -> &NodeState {
        let at = node as usize;
        self.states[at].get_or_init(|| self.indexed.state(node, self.world.nodes[at]))
    }

    fn all_packets(&self) -> &List {
        self.packets[0].get_or_init(|| Arc::new(self.indexed.packets_of(self.world)))
    }
}

impl Env for IndexedWorldEnv<'_> {
    fn node_field(&self, node: u32, _kind: KindId, field: FieldId) -> Value {
        self.state(node).field(field).clone()
    }

    fn timers(&self, node: u32) -> Value {
        self.indexed.machine.tables.armed(self.state(node).armed())
    }

    fn inputs(&self, node: u32) -> Value {
        self.indexed.machine.tables.available_inputs(node, &self.indexed.observers_of(self.world.trace))
    }

    fn var(&self, var: VarId) -> Value {
        let vars = self.vars.get_or_init(|| self.indexed.vars.get(self.world.vars));
        vars[var.as_u32() as usize].clone()
    }

    fn packets(&self) -> Value {
        Value::List(Arc::clone(self.all_packets()))
    }

    fn distinct_packets(&self) -> Value {
        let distinct = self.packets[1].get_or_init(|| set::of(Arc::clone(self.all_packets())));
        Value::List(Arc::clone(distinct))
    }

    fn heads(&self) -> Value {
        if self.indexed.shape.packets != PacketStore::Fifo {
            return self.distinct_packets();
        }
        let heads = self.packets[2].get_or_init(|| {
            let mut heads = Vec::clone(self.all_packets());
            heads.dedup_by(|later, first| later.fields()[..2] == first.fields()[..2]);
            Arc::new(heads)
        });
        Value::List(Arc::clone(heads))
    }

    fn trace(&self) -> Value {
        Value::list(self.indexed.events_of(self.world.trace))
    }

    fn monitor(&self, observer: verdi_core::ObserverId) -> Value {
        let states = self.indexed.observers_of(self.world.trace);
        Value::list(states[observer.as_u32() as usize].iter().cloned().collect())
    }
}
