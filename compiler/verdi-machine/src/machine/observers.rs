//! Observers of runs: monitors, and checkers of linearizability.
//!
//! An observer is a fold over the client events of a run; a monitor can also read the world after each step.
//! Its state is a part of the world, so that two runs which the observer distinguishes lead to different
//! worlds.

mod linear;

use super::event::{input_event, output_event};
use super::{Tables, pure, result};
use crate::env::{PureEnv, WorldEnv};
use crate::world::ObserverState;
use crate::{Engine, Env, Fault, Machine, NodeEvent, World};
use linear::LinearizableObserver;
use verdi_core::{FaultKind, FuncId, Monitor, Observer, ObserverId, ObserverKind, PropertyId, TyId, Value};
use verdi_values::List;

/// The checker of each observer that is a specification; `None` for monitors.
pub(crate) type LinearizableObservers = Vec<Option<LinearizableObserver>>;

/// The checkers of a program's specifications.
pub(crate) fn linearizable_observers(engine: &dyn Engine) -> LinearizableObservers {
    let observers = engine.program().observers.values();
    observers
        .map(|observer| observer.specification().map(|it| LinearizableObserver::new(engine, it)))
        .collect()
}

/// The client events of a step as values of the program's event type, oldest first.
pub(crate) fn events(ran: &[NodeEvent]) -> impl Iterator<Item = Value> {
    ran.iter().flat_map(|ran| {
        let outputs = ran.effects.iter().filter_map(|effect| output_event(ran.node, effect));
        input_event(ran.node, &ran.event).into_iter().chain(outputs)
    })
}

impl Machine {
    fn observers(&self) -> impl Iterator<Item = (usize, &Observer)> {
        self.program().observers.values().enumerate()
    }

    /// The states of the observers before the first event.
    pub(crate) fn initial_observers(&self) -> Vec<ObserverState> {
        self.observers()
            .map(|(at, observer)| match (&observer.kind, &self.tables.linearizable_observers[at]) {
                (ObserverKind::Monitor(monitor), _) => pure(self.engine(), monitor.init),
                (_, Some(linearizable)) => linearizable.initial(),
                (_, None) => unreachable!("every specification has an observer"),
            })
            .collect()
    }

    /// Updates the observers after the events of a step. `world` is the world after the step, but has the
    /// states of the observers from before it.
    pub(crate) fn notify_observers(&self, world: &mut World, ran: &[NodeEvent], is_step: bool) {
        if self.program().observers.is_empty() {
            return;
        }
        let mut env = WorldEnv::new(&self.tables, world);
        let states = self.after_step(&world.observers.value, events(ran), is_step, &mut env);
        world.observers = self.tables.interner.observers(states);
    }

    /// The states of the observers after some events and, if `is_step`, after the end of the step. Monitors
    /// read the world through `env`.
    pub(crate) fn after_step(
        &self,
        before: &[ObserverState],
        events: impl Iterator<Item = Value>,
        is_step: bool,
        env: &mut dyn Env,
    ) -> Vec<ObserverState> {
        let mut states = before.to_vec();
        for event in events {
            states = self.notify(&states, &event, env);
        }
        if is_step {
            for (at, observer) in self.observers() {
                if let ObserverKind::Monitor(monitor) = &observer.kind {
                    states[at] = self.next(states[at].clone(), monitor.on_step, &[], env);
                }
            }
        }
        states
    }

    fn notify(&self, states: &[ObserverState], event: &Value, env: &mut dyn Env) -> Vec<ObserverState> {
        self.observers()
            .map(|(at, observer)| match (&observer.kind, &self.tables.linearizable_observers[at]) {
                (ObserverKind::Monitor(monitor), _) => {
                    self.next(states[at].clone(), monitor.on_event, std::slice::from_ref(event), env)
                }
                (_, Some(linearizable)) => {
                    states[at].clone().and_then(|state| linearizable.next(&state, event))
                }
                (_, None) => unreachable!("every specification has an observer"),
            })
            .collect()
    }

    /// The same for monitors that read nothing of the world.
    pub(crate) fn notify_pure(&self, states: &[ObserverState], event: &Value) -> Vec<ObserverState> {
        self.notify(states, event, &mut PureEnv)
    }

    fn next(
        &self,
        state: ObserverState,
        func: Option<FuncId>,
        args: &[Value],
        env: &mut dyn Env,
    ) -> ObserverState {
        let Some(func) = func else { return state };
        let args: Vec<Value> = std::iter::once(state?).chain(args.iter().cloned()).collect();
        result(self.engine(), func, &args, env)
    }

    /// The state of an observer; for a monitor, its fields.
    ///
    /// # Errors
    /// The fault that ended the observer.
    pub fn observer_state(&self, world: &World, observer: ObserverId) -> Result<Value, Fault> {
        world.observers.value[observer.as_u32() as usize].clone()
    }

    /// For each monitor whether it holds, and then the fields of each. One that has failed has its first values. If it has none, the list
    /// ends there.
    pub fn monitor_values(&self, world: &World) -> Vec<Value> {
        let states = self.monitors().map(|(at, monitor)| {
            let state = world.observers.value[at].clone();
            (Value::Bool(state.is_ok()), state.or_else(|_| pure(self.engine(), monitor.init)).ok())
        });
        let (holds, states): (Vec<_>, Vec<_>) = states.unzip();
        holds
            .into_iter()
            .chain(states.iter().map_while(Option::as_ref).flat_map(Value::fields).cloned())
            .collect()
    }

    /// The types of these values.
    pub fn monitor_types(&self) -> Vec<TyId> {
        let program = self.program();
        let fields = program.observers.keys().flat_map(|id| program.monitor_fields(id)).map(|it| it.1);
        self.monitors().map(|_| program.special.bool).chain(fields).collect()
    }

    /// A world in which the monitors have such values.
    pub fn with_monitor_values(&self, mut world: World, values: &[Value]) -> World {
        let (holds, fields) = values.split_at(self.monitors().count().min(values.len()));
        let (mut fields, mut states) = (fields.iter().cloned(), world.observers.value.to_vec());
        for ((at, monitor), holds) in self.monitors().zip(holds) {
            let state = Vec::from_iter(fields.by_ref().take(monitor.fields.len()));
            let span = self.program().observers[ObserverId::from_u32(at as u32)].span;
            states[at] = match holds.as_bool() && state.len() == monitor.fields.len() {
                true => Ok(Value::tuple(state)),
                false => Err(Fault { kind: FaultKind::Assert, span, detail: Default::default() }),
            };
        }
        world.observers = self.tables.interner.observers(states);
        world
    }

    fn monitors(&self) -> impl Iterator<Item = (usize, &Monitor)> {
        self.observers().filter_map(|(at, observer)| Some((at, observer.monitor()?)))
    }

    /// The fault of the observer that a property belongs to, if it has failed.
    pub fn failure(&self, world: &World, property: PropertyId) -> Option<Fault> {
        let observer = self.program().observer_of(property)?;
        self.observer_state(world, observer).err()
    }
}

impl Tables {
    /// The checkers that have not failed, with their position among all checkers and their state.
    fn specification_states<'a>(
        &'a self,
        states: &'a [ObserverState],
    ) -> impl Iterator<Item = (u32, &'a LinearizableObserver, &'a Value)> {
        let linearizable_observers = self
            .linearizable_observers
            .iter()
            .zip(states)
            .filter_map(|(linearizable, state)| Some((linearizable.as_ref()?, state)));
        linearizable_observers
            .zip(0..)
            .filter_map(|((linearizable, state), at)| Some((at, linearizable, state.as_ref().ok()?)))
    }

    /// The invocations that a node may receive: all, except for operations of callers that have an open
    /// operation.
    pub(crate) fn available_inputs(&self, node: u32, states: &[ObserverState]) -> Value {
        let all = &self.inputs[node as usize];
        self.specification_states(states).fold(all.clone(), |inputs, (_, linearizable, state)| {
            let open = linear::open_callers(state);
            if open.is_empty() {
                return inputs;
            }
            let is_blocked = |invocation: &Value| {
                linearizable.operation_of(invocation).is_some_and(|caller| open.contains(&caller))
            };
            let available = inputs.as_list().iter().filter(|invocation| !is_blocked(invocation));
            Value::List(List::from(available.cloned().collect::<Vec<_>>()))
        })
    }

    /// The maximum number of open operations: one for each caller and specification.
    pub(crate) fn operations(&self) -> u32 {
        (self.linearizable_observers.iter().flatten().count() as u32).saturating_mul(self.callers)
    }

    /// The open operations as a bit set. Only valid if [`Self::operations`] is at most 64.
    pub(crate) fn open(&self, states: &[ObserverState]) -> u64 {
        let open = self.specification_states(states).flat_map(|(at, _, state)| {
            linear::open_callers(state).into_iter().map(move |caller| at * self.callers + caller)
        });
        open.fold(0, |open, bit| open | bit_of(bit))
    }

    /// The bits that an invocation sets in [`Self::open`]: several if it is an operation of several
    /// specifications.
    pub(crate) fn operation(&self, invocation: &Value) -> u64 {
        let linearizable_observers = self.linearizable_observers.iter().flatten().zip(0..);
        let bits = linearizable_observers.filter_map(|(linearizable, at)| {
            Some(at * self.callers + linearizable.operation_of(invocation)?)
        });
        bits.fold(0, |bits, bit| bits | bit_of(bit))
    }
}

fn bit_of(at: u32) -> u64 {
    1_u64.checked_shl(at).unwrap_or(0)
}
