//! What the worlds and the events of the concrete system are to the subject.

use super::RefinementMachine;
use crate::machine::event::{input_event, output_event};
use crate::{Choice, Fault, NodeEvent, NodeState, Step, World};
use verdi_core::{FieldMapping, FieldRole, Lift, MappingSource, Value};

impl RefinementMachine<'_> {
    /// The subject's world that a concrete world maps to.
    ///
    /// # Errors
    /// The fault of the refinement mapping.
    pub fn lifted(&self, world: &World) -> Result<World, Fault> {
        let shared =
            self.mapping.vars.iter().map(|var| var.map(|var| world.vars.value[var as usize].clone()));
        // A last variable says that a system with several first worlds has chosen one.
        let vars = shared.chain(self.subject.program().start.map(|_| Some(Value::Bool(true)))).collect();

        match &self.mapping.source {
            MappingSource::Lift(lift) => {
                let packets = self.machine.evaluate(world, lift.packets, &[])?;
                self.subject.world_of(
                    self.lifted_nodes(world, lift)?,
                    packets.as_list().iter().cloned(),
                    vars,
                )
            }
            MappingSource::Fields(mapping) => {
                self.subject.world_of(self.mapped_nodes(world, mapping)?, std::iter::empty(), vars)
            }
        }
    }

    fn lifted_nodes(&self, world: &World, lift: &Lift) -> Result<Vec<NodeState>, Fault> {
        let mut nodes = Vec::new();
        for node in 0..self.subject.program().nodes.len() as u32 {
            let state = self.machine.evaluate(world, lift.state, &[Value::Node(node)])?;
            let timers = (0..).zip(&lift.timers).filter(|_| !lift.machine);
            let armed = timers.filter(|(_, timer)| self.is_armed(world, node, **timer)).map(|(own, _)| own);
            nodes.push(NodeState::new(state.fields().to_vec(), armed.collect()));
        }
        Ok(nodes)
    }

    /// Whether a timer of the subject is armed. Under `durable inner`, it stays so while its node is down.
    fn is_armed(&self, world: &World, node: u32, timer: u32) -> bool {
        let state = world.node(node);
        match self.machine.program().kind_of(node).own_field(FieldRole::Armed(timer)) {
            Some(field) => state.field(field).as_bool(),
            None => state.armed().contains(&timer),
        }
    }

    fn mapped_nodes(&self, world: &World, mapping: &FieldMapping) -> Result<Vec<NodeState>, Fault> {
        let program = self.subject.program();
        let mut nodes = Vec::new();
        for (id, node) in &program.nodes {
            let kind = &program.kinds[node.kind];
            let index = kind.nodes.iter().take_while(|other| **other != id).count();
            let args = [&[Value::Int(index as i64)], &mapping.nodes[..]].concat();

            let mut fields = Vec::new();
            for field in kind.fields.keys() {
                fields.push(match mapping.fields.get(&(node.kind, field)) {
                    Some(func) => self.machine.evaluate(world, *func, &args)?,
                    // The compiler has added the field, and no step changes it.
                    None => self.subject.tables.initial_states[id.as_u32() as usize].field(field).clone(),
                });
            }
            nodes.push(NodeState::new(fields, Vec::new()));
        }
        Ok(nodes)
    }

    /// The [shared events](Self::shared_events) of a concrete step. A wrapper accepts every input, so in a
    /// transformed design the handlers of the wrapped system decide whether an input is an event. If they do
    /// not get it, it is one unless the step has no effect.
    pub(super) fn events(&self, before: &World, choice: &Choice, step: &Step<World>) -> Vec<Value> {
        let mut events = self.shared_events(&step.ran);
        let is_wrapped = self.mapping.lift().is_none() && self.machine.program().transformed.is_some();
        if !is_wrapped || !events.iter().any(is_input) {
            return events;
        }

        let is_idle = |ran: &NodeEvent| {
            let is_unchanged = |after: &World| after.node(ran.node) == before.node(ran.node);
            ran.effects.is_empty() && step.after.as_ref().is_ok_and(is_unchanged)
        };
        if !self.calls.accepts_input(before, choice).unwrap_or_else(|| !step.ran.iter().all(is_idle)) {
            events.retain(|event| !is_input(event));
        }
        events
    }

    /// The inputs and outputs at concrete nodes that the subject has too, as values of its event type.
    pub(super) fn shared_events(&self, ran: &[NodeEvent]) -> Vec<Value> {
        match &self.mapping.source {
            MappingSource::Lift(lift) if lift.machine => Vec::new(),
            MappingSource::Lift(lift) => {
                let is_shared =
                    |event: &Value| body(event).tag() < [lift.inputs, lift.outputs][event.tag() as usize];
                ran.iter().flat_map(all_events).filter(is_shared).collect()
            }
            MappingSource::Fields(mapping) => {
                let renamed = |event: Value| {
                    let shared = [&mapping.inputs, &mapping.outputs][event.tag() as usize];
                    Some(without_node(&event, shared.apply(body(&event))?))
                };
                ran.iter().filter(|it| is_taken(it)).flat_map(all_events).filter_map(renamed).collect()
            }
        }
    }

    /// The events of a step of the subject that [those of a concrete step](Self::events) are compared with.
    pub(super) fn subject_events(&self, ran: &[NodeEvent]) -> Vec<Value> {
        match &self.mapping.source {
            MappingSource::Lift(lift) if lift.machine => Vec::new(),
            MappingSource::Lift(_) => ran.iter().flat_map(all_events).collect(),
            MappingSource::Fields(mapping) => {
                let is_shared = |event: &Value| {
                    let shared = [&mapping.inputs, &mapping.outputs][event.tag() as usize];
                    shared.tags().any(|theirs| theirs == Some(body(event).tag()))
                };
                let events = ran.iter().filter(|it| is_taken(it)).flat_map(all_events);
                events.filter(is_shared).map(|event| without_node(&event, body(&event).clone())).collect()
            }
        }
    }
}

/// An input that no handler accepts is no event.
fn is_taken(ran: &NodeEvent) -> bool {
    ran.handler.is_some() || !ran.effects.is_empty()
}

/// The input and the outputs at a node. The constructor of an input is the first, and each has its node, its
/// caller and its body.
fn all_events(ran: &NodeEvent) -> impl Iterator<Item = Value> {
    let outputs = ran.effects.iter().filter_map(|effect| output_event(ran.node, effect));
    input_event(ran.node, &ran.event).into_iter().chain(outputs)
}

fn is_input(event: &Value) -> bool {
    event.tag() == 0
}

/// The input or output of an event.
fn body(event: &Value) -> &Value {
    &event.fields()[2]
}

/// An event at the first node, with some body. The nodes of two systems are not compared.
fn without_node(event: &Value, body: Value) -> Value {
    Value::data(event.tag(), vec![Value::Node(0), event.fields()[1].clone(), body])
}
