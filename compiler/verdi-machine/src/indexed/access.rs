//! Conversions between ids and values, for models that keep a second representation of the same ids.

use super::predicates::Evaluator;
use super::{IndexedMachine, Script};
use crate::{Fault, NodeState};
use std::sync::Arc;
use verdi_core::{FieldId, FuncId, Value};

impl IndexedMachine<'_> {
    /// The id of a packet.
    pub fn packet_to_id(&self, packet: Value) -> u32 {
        self.packets.id(packet)
    }

    /// The packet with an id.
    pub fn id_to_packet(&self, packet: u32) -> Arc<Value> {
        self.packets.get(packet)
    }

    /// The id of an event of the history.
    pub fn event_to_id(&self, event: Value) -> u32 {
        self.events.id(event)
    }

    /// The network's variables with an id.
    pub fn id_to_vars(&self, vars: u32) -> Arc<Vec<Value>> {
        self.vars.get(vars)
    }

    /// The id of the network's variables.
    pub fn vars_to_id(&self, vars: Vec<Value>) -> u32 {
        self.vars.id(vars)
    }

    /// The event with an id.
    pub fn id_to_event(&self, event: u32) -> Arc<Value> {
        self.events.get(event)
    }

    /// The states of the observers in a trace.
    pub fn id_to_observers(&self, trace: u32) -> Arc<Vec<Result<Value, Fault>>> {
        self.observers_of(trace)
    }

    /// The effect of a firing, as far as it does not depend on the state of a node.
    pub fn id_to_script(&self, firing: u32) -> Arc<Script> {
        self.scripts.at(firing)
    }

    /// The id of a choice with more chosen values, which are [typed](crate::Choice::typed).
    pub fn choosing(&self, choice: u32, chosen: &[Value]) -> u32 {
        self.choices.id(self.choices.get(choice).choosing(chosen))
    }

    /// The function of a predicate; `None` for the state of an observer.
    pub fn predicate_function(&self, predicate: u32) -> Option<FuncId> {
        match self.predicates[predicate as usize].evaluator {
            Evaluator::Function(func) | Evaluator::Constraint(func) | Evaluator::Guard(func) => Some(func),
            Evaluator::Observer(_) | Evaluator::ObserverReads => None,
        }
    }

    /// For each kind of node, the fields that a predicate may read, and whether it may read the timers;
    /// `None` if it may read everything.
    pub fn predicate_reads(&self, predicate: u32) -> Vec<Option<(Vec<FieldId>, bool)>> {
        self.predicates[predicate as usize].reads()
    }

    /// The state of a node before any handler ran; its `every` timers are armed.
    pub fn initial_state(&self, node: u32) -> Option<Arc<NodeState>> {
        self.machine.tables.initial_states.get(node as usize).cloned()
    }

    /// The invocations that a node may receive, as a list.
    pub fn inputs(&self, node: u32) -> Option<Value> {
        self.machine.tables.inputs.get(node as usize).cloned()
    }
}
