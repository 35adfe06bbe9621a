//! Events at nodes, and the effects of their handlers.

use super::Machine;
use super::chooser::Chooser;
use crate::Env;
use crate::env::{GhostVars, NodeEnv};
use crate::{Effect, Event, Fault, NodeEvent, NodeState, World};
use std::sync::Arc;
use verdi_core::{Durability, FieldId, FieldRole, FuncId, Kind, Program, Value};

/// The constructors of the program's event type.
const INPUT: u32 = 0;
const OUTPUT: u32 = 1;

/// The result of an event at a node.
pub(crate) struct Reaction {
    /// The state after it. It is the same allocation as before if nothing was written.
    pub(crate) state: Arc<NodeState>,
    /// The effects of the handler, in order.
    pub(crate) effects: Vec<Effect>,
    /// The position of the handler in its kind; see [`NodeEvent::handler`].
    pub(crate) handler: Option<usize>,
}

/// An effect as the rest of the world sees it.
pub(crate) enum ExternalEffect {
    /// A packet that is put in flight.
    Packet(Value),
    /// An event for the history.
    Event(Value),
}

impl Machine {
    /// Lets an event happen at a node: runs its handler, and applies the effects to the world. After a fault
    /// the state of the node is the initial one.
    pub(crate) fn run_event(
        &self,
        world: &mut World,
        node: u32,
        event: Event,
        chooser: &mut Chooser<'_>,
    ) -> Result<NodeEvent, Fault> {
        if let Some(input) = input_event(node, &event) {
            self.append_to_history(world, input);
        }
        let (slot, fresh) = (&mut world.nodes[node as usize], &self.tables.initial_states[node as usize]);
        let before = Arc::as_ptr(&slot.value);
        let state = std::mem::replace(&mut slot.value, Arc::clone(fresh));

        let mut written = None;
        let vars = GhostVars { before: &world.vars.value, written: &mut written };
        let Reaction { state, effects, handler } = self.react_with(node, &event, state, vars, chooser)?;
        if let Some(vars) = written {
            world.vars = self.tables.interner.vars(vars);
        }

        // An interned state is shared with the interner, so it is never changed in place.
        if std::ptr::eq(before, Arc::as_ptr(&state)) {
            slot.value = state;
        } else {
            *slot = self.tables.interner.state(state);
        }
        for effect in &effects {
            if let Effect::Release { peer, ticket } = effect {
                self.release(world, (node, *peer), ticket.as_ref())?;
            }
            match external_effect(self.program(), node, effect) {
                Some(ExternalEffect::Packet(packet)) => self.put(world, packet),
                Some(ExternalEffect::Event(output)) => self.append_to_history(world, output),
                None => {}
            }
        }
        Ok(NodeEvent { node, event, handler, effects, chosen: std::mem::take(&mut chooser.positions) })
    }

    /// The result of an event in a state of a node: first what the event itself changes, then what its
    /// handler does.
    pub(crate) fn react(
        &self,
        node: u32,
        event: &Event,
        state: Arc<NodeState>,
        chooser: &mut Chooser<'_>,
    ) -> Result<Reaction, Fault> {
        let vars = GhostVars { before: &self.tables.initial_vars, written: &mut None };
        self.react_with(node, event, state, vars, chooser)
    }

    fn react_with(
        &self,
        node: u32,
        event: &Event,
        state: Arc<NodeState>,
        vars: GhostVars<'_>,
        chooser: &mut Chooser<'_>,
    ) -> Result<Reaction, Fault> {
        let reaction = self.run_handler(node, event, state, vars, chooser);
        if event.is_forced() {
            chooser.force();
        }
        reaction
    }

    fn run_handler(
        &self,
        node: u32,
        event: &Event,
        mut state: Arc<NodeState>,
        vars: GhostVars<'_>,
        chooser: &mut Chooser<'_>,
    ) -> Result<Reaction, Fault> {
        let kind = self.program().kind_of(node);
        let caller = if let Event::Input { caller, .. } = event { *caller } else { 0 };
        let lists = self.list_cache.of_event(node, event, &state, chooser);
        self.before_handler(node, event, &mut state)?;
        let (func, args) = handler(kind, event);
        let mut env = NodeEnv::new(node, caller, state, chooser).with_lists(lists).with_vars(vars);
        if self.tables.chooses {
            for id in self.fields_chosen_at(node, event) {
                let value = super::result(self.engine(), kind.fields[id].init, &[], &mut env)?;
                env.store_field(id, value);
            }
        }
        let result = func.map(|func| self.engine().call(func, &args, &mut env)).transpose()?.flatten();
        let (mut state, mut effects) = env.finish();
        self.mark_releases(event, &mut effects);
        for effect in &effects {
            match effect {
                Effect::StartTimer(timer) => Arc::make_mut(&mut state).arm(*timer),
                Effect::StopTimer(timer) => Arc::make_mut(&mut state).disarm(*timer),
                Effect::Send { .. } | Effect::Output { .. } | Effect::Release { .. } => {}
            }
        }
        let handler = result.and_then(|position| usize::try_from(position.as_int()).ok());
        Ok(Reaction { state, effects, handler })
    }

    /// Applies what an event does by itself, before fields are chosen and its handler runs.
    ///
    /// # Errors
    /// The fault of an initial value that reads the clock.
    pub fn before_handler(&self, node: u32, event: &Event, state: &mut Arc<NodeState>) -> Result<(), Fault> {
        let kind = self.program().kind_of(node);
        self.on_event(kind, node, event, state);
        if self.tables.time.is_some() {
            self.on_timed_event(node, event, state)?;
        } else if matches!(event, Event::Crash) && kind.own_field(FieldRole::Clock).is_some() {
            self.read_clock_anew(node, state, |field| field.durability == Durability::Volatile)?;
        }
        Ok(())
    }

    /// The fields whose values an event chooses anew, in order.
    pub fn fields_chosen_at<'a>(&'a self, node: u32, event: &'a Event) -> impl Iterator<Item = FieldId> + 'a {
        let fields = self.program().kind_of(node).fields.iter();
        fields.filter(|(_, field)| is_chosen_at(self.program(), field, event)).map(|(id, _)| id)
    }

    /// The part of [`Self::before_handler`] that has nothing to do with time.
    fn on_event(&self, kind: &Kind, node: u32, event: &Event, state: &mut Arc<NodeState>) {
        let fresh = &self.tables.initial_states[node as usize];
        match event {
            Event::Start | Event::Input { .. } | Event::Message { .. } => {}
            Event::Timeout(timer) => {
                if !self.program().timers[*timer as usize].every {
                    Arc::make_mut(state).disarm(*timer);
                }
            }
            Event::Crash => {
                self.record_crash(node);
                crash(kind, Arc::make_mut(state), fresh);
            }
            // An initial state has exactly the `every` timers armed.
            Event::Reboot => fresh.armed.iter().for_each(|timer| Arc::make_mut(state).arm(*timer)),
        }
    }

    /// Appends to the history, if the program keeps one.
    pub(super) fn append_to_history(&self, world: &mut World, event: Value) {
        if self.program().keeps_trace {
            self.tables.interner.trace(&mut world.trace, event);
        }
    }
}

/// The entry of an event in the history; only inputs have one.
pub(crate) fn input_event(node: u32, event: &Event) -> Option<Value> {
    if let Event::Input { caller, body } = event {
        Some(event_value(INPUT, node, *caller, body))
    } else {
        None
    }
}

/// Whether a caller received an output.
pub(crate) fn sends_output(ran: &[NodeEvent]) -> bool {
    ran.iter().flat_map(|ran| &ran.effects).any(|effect| matches!(effect, Effect::Output { .. }))
}

/// The packet or the output that an effect is; `None` for other effects.
pub(crate) fn external_effect(program: &Program, node: u32, effect: &Effect) -> Option<ExternalEffect> {
    match effect {
        Effect::Send { to, body } => {
            Some(ExternalEffect::Packet(program.new_packet(node, *to, body.clone())))
        }
        Effect::Output { .. } => output_event(node, effect).map(ExternalEffect::Event),
        Effect::StartTimer(_) | Effect::StopTimer(_) | Effect::Release { .. } => None,
    }
}

/// The entry of an effect in the history; only outputs have one.
pub(crate) fn output_event(node: u32, effect: &Effect) -> Option<Value> {
    let Effect::Output { to, body } = effect else { return None };
    Some(event_value(OUTPUT, node, to.unwrap_or(0), body))
}

/// A value of the program's event type.
fn event_value(tag: u32, node: u32, caller: u32, body: &Value) -> Value {
    Value::data(tag, vec![Value::Node(node), Value::Caller(caller), body.clone()])
}

/// The handler of an event, and its arguments.
pub(crate) fn handler(kind: &Kind, event: &Event) -> (Option<FuncId>, Vec<Value>) {
    match event {
        Event::Start => (kind.on_start, Vec::new()),
        Event::Input { caller, body } => (kind.on_input, vec![Value::Caller(*caller), body.clone()]),
        Event::Message { src, body } => (kind.on_message, vec![Value::Node(*src), body.clone()]),
        Event::Timeout(timer) => (kind.on_timeout, vec![Value::unit(*timer)]),
        Event::Crash => (None, Vec::new()),
        Event::Reboot => (kind.on_reboot, Vec::new()),
    }
}

/// Whether an event chooses the value of a field anew.
fn is_chosen_at(program: &Program, field: &verdi_core::Field, event: &Event) -> bool {
    let resets = || *event == Event::Crash || *event == Event::Reboot && program.starts_from_clock(field);
    field.is_chosen && (*event == Event::Start || field.durability == Durability::Volatile && resets())
}

/// Resets the volatile fields to their initial values, and disarms all timers.
fn crash(kind: &Kind, state: &mut NodeState, fresh: &NodeState) {
    state.armed.clear();
    for (id, field) in &kind.fields {
        if field.durability == Durability::Volatile {
            state.fields[id.as_u32() as usize] = fresh.field(id).clone();
        }
    }
}
