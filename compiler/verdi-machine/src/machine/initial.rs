use super::chooser::Chooser;
use super::time::invalid_offset;
use super::{Machine, Tables, pure, result};
use crate::env::NodeEnv;
use crate::packets::Packets;
use crate::world::Interned;
use crate::{Choice, Engine, Event, Fault, NodeEvent, NodeState, World};
use std::cell::RefCell;
use std::sync::Arc;
use verdi_core::{Micros, Prefix, Program, TyId, Value};

impl Tables {
    /// Computes the initial states and the inputs of all nodes, and the initial variables.
    pub(super) fn prepare(&mut self, engine: &dyn Engine) -> Result<(), Fault> {
        let program = engine.program();
        for node in 0..program.nodes.len() as u32 {
            self.initial_states.push(Arc::new(initial_state(engine, program, node)?));
            self.inputs.push(pure(engine, program.kind_of(node).inputs)?);
        }
        let invocations = self.inputs.iter().flat_map(|inputs| inputs.as_list().iter());
        let earlier = program.prefix.iter().flat_map(|it| &it.firings).flat_map(|(rule, args)| {
            let drawn = program.network.rules[*rule].binders.iter().zip(args);
            drawn.filter(|(binder, _)| binder.ty == program.special.invocation).map(|(_, it)| it)
        });
        self.callers = invocations
            .chain(earlier)
            .map(|it| it.fields()[0].as_caller().saturating_add(1))
            .max()
            .unwrap_or(0);

        for var in program.network.vars.values() {
            self.initial_vars.push(pure(engine, var.init)?);
        }
        Ok(())
    }
}

/// The state of a node before any handler ran.
fn initial_state(engine: &dyn Engine, program: &Program, node: u32) -> Result<NodeState, Fault> {
    let kind = program.kind_of(node);
    let mut state = NodeState::default();
    // An initial value reads no field but the clock.
    let at_zero = Arc::new(NodeState::new(vec![Micros::exact(0).into(); kind.fields.len()], Vec::new()));
    for field in kind.fields.values() {
        let mut chooser = Chooser::first();
        let mut env = NodeEnv::new(node, 0, Arc::clone(&at_zero), &mut chooser);
        state.fields.push(result(engine, field.init, &[], &mut env)?);
    }
    for timer in kind.timers.iter().filter(|timer| program.timers[**timer as usize].every) {
        state.arm(*timer);
        super::time::begin_countdown(program, kind, &mut state, *timer);
    }
    Ok(state)
}

impl Machine {
    /// The initial world, and the start handlers that ran: one for each node that has one, in order. If a
    /// handler faults, the events before it and the fault.
    pub fn initial_step(&self) -> (Vec<NodeEvent>, Result<World, Fault>) {
        let mut ran = Vec::new();
        let world = self.start(&mut ran);
        if self.program().prefix.is_some() {
            ran.clear();
        }
        (ran, world)
    }

    /// The events of [`Program::prefix`], which come before the initial world. Empty without a prefix.
    pub fn prefix_events(&self) -> Vec<NodeEvent> {
        let mut ran = Vec::new();
        if self.program().prefix.is_some() {
            _ = self.start(&mut ran);
        }
        ran
    }

    /// The same after [`Program::start`], for deployed nodes. Each has read its clock, and chosen the elements at some positions.
    ///
    /// # Errors
    /// The fault of an initial value or of a handler.
    pub fn logged_start(&self, starts: &[(i64, Vec<u32>)]) -> Result<(Vec<NodeEvent>, World), Fault> {
        let (mut ran, mut world) = (Vec::new(), self.unstarted()?);
        for (node, (clock_us, _)) in (0..).zip(starts) {
            self.set_first_clock(&mut world, node, *clock_us)?;
        }
        if self.program().start.is_none() {
            self.start_nodes(&mut world, &mut ran, &mut Chooser::first())?;
        } else {
            let mut vars = world.vars.value.to_vec();
            vars.last_mut().into_iter().for_each(|started| *started = Value::Bool(true));
            world.vars = self.tables.interner.vars(vars);
            for (node, (_, chosen)) in (0..).zip(starts) {
                ran.push(self.run_event(&mut world, node, Event::Start, &mut Chooser::logged(chosen))?);
            }
        }
        self.notify_observers(&mut world, &ran, false);
        Ok((ran, world))
    }

    fn start(&self, ran: &mut Vec<NodeEvent>) -> Result<World, Fault> {
        let mut world = self.unstarted()?;
        if self.program().start.is_none() {
            self.start_nodes(&mut world, ran, &mut Chooser::first())?;
            self.notify_observers(&mut world, ran, false);
        }
        if let Some(prefix) = &self.program().prefix {
            self.take_prefix(&mut world, prefix, ran)?;
        }
        Ok(world)
    }

    fn take_prefix(&self, world: &mut World, prefix: &Prefix, ran: &mut Vec<NodeEvent>) -> Result<(), Fault> {
        let remaining = world.remaining.clone();
        for (rule, args) in &prefix.firings {
            let choice = Choice { rule: *rule, args: args.clone() };
            // The later steps name instants as the test did.
            if self.program().passes_time(*rule) {
                self.pass_time(world, &choice, 1, false)?;
                self.notify_observers(world, &[], true);
                continue;
            }
            let chosen = &args[choice.drawn(self.program()).len()..];
            let (_, events, result) = self.run_choosing(world, &choice, &mut Chooser::at_least(chosen));
            ran.extend(events);
            result?;
        }
        world.remaining = remaining;
        if prefix.is_quiet {
            world.packets = Packets::new(self.program().network.packets);
        }
        Ok(())
    }

    pub(super) fn start_nodes(
        &self,
        world: &mut World,
        ran: &mut Vec<NodeEvent>,
        chooser: &mut Chooser<'_>,
    ) -> Result<(), Fault> {
        self.set_clocks(world, chooser)?;
        for node in 0..world.node_count() {
            if self.has_start_event(node) {
                ran.push(self.run_event(world, node, Event::Start, chooser)?);
            }
        }
        Ok(())
    }

    /// The first enabled start that begins with the values of `start`. No other start is tried.
    pub(super) fn completed_start(&self, world: &World, start: &Choice) -> Option<Choice> {
        if self.has_started(world) {
            return None;
        }

        let chosen = RefCell::new(Vec::<Value>::new());
        let pick = |ty: TyId, among: &[Value]| {
            let position = chosen.borrow().len();
            let (its, value) = start.args.get(position).map_or((ty, among.first()?), Choice::untyped);
            // `set_clocks` validates the offsets.
            if its != ty || position >= self.offset_count() && !among.contains(value) {
                return None;
            }
            chosen.borrow_mut().push(Choice::typed(ty, value.clone()));
            Some(value.clone())
        };
        let mut chooser = Chooser::picking(&pick);
        chooser.is_trial = true;
        let result = self.run_body(&mut world.clone(), start, &mut chooser).2;

        let args = chosen.take();
        let has_invalid_offset = self.program().clocks.iter().any(|it| result == Err(invalid_offset(it)));
        let is_enabled = !has_invalid_offset && args.len() >= start.args.len();
        is_enabled.then_some(Choice { rule: start.rule, args })
    }

    /// Whether a node runs a handler or chooses a field when it starts.
    pub(super) fn has_start_event(&self, node: u32) -> bool {
        let kind = self.program().kind_of(node);
        kind.on_start.is_some() || kind.fields.values().any(|field| field.is_chosen)
    }

    /// Whether a world is any other than the one before [`Program::start`].
    pub fn has_started(&self, world: &World) -> bool {
        self.has_started_with(&world.vars.value)
    }

    /// The same, given the variables of the network.
    pub(crate) fn has_started_with(&self, vars: &[Value]) -> bool {
        self.program().start.is_none() || vars.last().is_some_and(Value::as_bool)
    }

    /// A world with the given parts. Variables that are `None` have their initial values.
    pub(crate) fn world_of(
        &self,
        nodes: Vec<NodeState>,
        packets: impl Iterator<Item = Value>,
        vars: Vec<Option<Value>>,
    ) -> Result<World, Fault> {
        let mut world = self.unstarted()?;
        let interner = &self.tables.interner;
        world.nodes = nodes.into_iter().map(|state| interner.state(state)).collect();
        let initial = world.vars.value.iter();
        let vars = vars.into_iter().zip(initial).map(|(given, first)| given.unwrap_or_else(|| first.clone()));
        world.vars = interner.vars(vars.collect());
        packets.for_each(|packet| self.put(&mut world, packet));
        Ok(world)
    }

    /// A world that no run needs to reach. Packets enter their queues in order, and the observers have seen nothing.
    ///
    /// # Errors
    /// The fault of an initial value.
    pub fn any_world(
        &self,
        nodes: Vec<NodeState>,
        packets: &[Value],
        vars: &[Value],
        trace: &[Value],
    ) -> Result<World, Fault> {
        let mut world =
            self.world_of(nodes, packets.iter().cloned(), vars.iter().cloned().map(Some).collect())?;
        trace.iter().for_each(|event| self.append_to_history(&mut world, event.clone()));
        Ok(world)
    }

    /// The world before any handler ran.
    ///
    /// # Errors
    /// The fault of an initial value.
    pub fn unstarted(&self) -> Result<World, Fault> {
        if let Some(fault) = &self.tables.initial_fault {
            return Err(fault.clone());
        }
        let (network, interner) = (&self.program().network, &self.tables.interner);
        Ok(World {
            nodes: self.tables.initial_states.iter().map(|state| interner.state(Arc::clone(state))).collect(),
            packets: Packets::new(network.packets),
            vars: interner.vars(self.tables.initial_vars.clone()),
            remaining: self.tables.bounds.initial.clone().into(),
            trace: Interned { id: 0, value: Arc::default() },
            observers: interner.observers(self.initial_observers()),
        })
    }
}
