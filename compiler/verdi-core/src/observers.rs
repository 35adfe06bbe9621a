//! Observers: monitors and linearizability checks, which follow a run without taking part in it.

use crate::{Conversion, FuncId, Program, PropertyId, Span, TyId};
use cranelift_entity::entity_impl;
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use std::sync::Arc;

/// An observer of a program, by its position.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct ObserverId(u32);
entity_impl!(ObserverId, "observer");

/// An observer of runs. Its state is part of the world. Once it has failed, its state does not change any more.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Observer {
    /// Its name.
    pub name: SmolStr,
    /// Where it was written.
    pub span: Span,
    /// The invariant that holds in the worlds in which it has not failed.
    pub property: PropertyId,
    /// What it checks.
    pub kind: ObserverKind,
}

/// What an observer checks.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub enum ObserverKind {
    /// It runs functions, and fails if one of them faults.
    Monitor(Monitor),
    /// It fails if no order of the clients' operations explains their answers.
    Linearizable(Specification),
}

/// A monitor: a fold over the events of each step, in order, and then over the world after the step. All its functions
/// read the world after the step.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Monitor {
    /// The type of its state, a tuple.
    pub state: TyId,
    /// The names of the parts of its state, in order.
    pub fields: Vec<SmolStr>,
    /// Pure function `() -> state`: its first state.
    pub init: FuncId,
    /// World function `(state, event) -> state`: runs for each event of a step.
    pub on_event: Option<FuncId>,
    /// World function `(state) -> state`: runs after the events of each step, but not for the first world.
    pub on_step: Option<FuncId>,
}

/// What clients' operations must look like: as if a machine of one node had done them one after the other, each at some
/// moment between its input and its answer (Herlihy and Wing, "Linearizability", 1990).
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Specification {
    /// The machine, a program of one node that sends nothing.
    pub machine: Arc<Program>,
    /// The inputs that are operations, as the machine gets them.
    pub inputs: Conversion,
    /// The outputs that are answers, as the machine gives them.
    pub outputs: Conversion,
}

impl Observer {
    /// The functions of the program that it runs after steps.
    pub fn functions(&self) -> impl Iterator<Item = FuncId> {
        let functions = match &self.kind {
            ObserverKind::Monitor(monitor) => [monitor.on_event, monitor.on_step],
            ObserverKind::Linearizable(_) => [None, None],
        };
        functions.into_iter().flatten()
    }

    /// Its monitor, if it is one.
    pub fn monitor(&self) -> Option<&Monitor> {
        match &self.kind {
            ObserverKind::Monitor(monitor) => Some(monitor),
            ObserverKind::Linearizable(_) => None,
        }
    }

    /// What the operations must look like, if it checks that.
    pub fn specification(&self) -> Option<&Specification> {
        match &self.kind {
            ObserverKind::Monitor(_) => None,
            ObserverKind::Linearizable(specification) => Some(specification),
        }
    }
}

impl Program {
    /// The names and types of the fields of a monitor.
    pub fn monitor_fields(&self, observer: ObserverId) -> impl Iterator<Item = (&SmolStr, TyId)> {
        self.observers[observer].monitor().into_iter().flat_map(|monitor| {
            let types = self.types.as_data(monitor.state).into_iter().flat_map(|it| &it.1.ctors[0].fields);
            monitor.fields.iter().zip(types.map(|it| it.1))
        })
    }

    /// Whether worlds record something of clients' events: the history, or the states of observers.
    pub fn notes_events(&self) -> bool {
        self.keeps_trace || !self.observers.is_empty()
    }

    /// Whether clients' events matter at all: to the history, or to an observer.
    pub fn tells_events(&self) -> bool {
        let reads_events = |observer: &Observer| match &observer.kind {
            ObserverKind::Monitor(monitor) => monitor.on_event.is_some(),
            ObserverKind::Linearizable(_) => true,
        };
        self.keeps_trace || self.observers.values().any(reads_events)
    }

    /// Whether the inputs that a node may be given depend on the operations that are open.
    pub fn limits_operations(&self) -> bool {
        self.observers.values().any(|observer| observer.specification().is_some())
    }

    /// The observer that decides a property, if one does.
    pub fn observer_of(&self, property: PropertyId) -> Option<ObserverId> {
        self.observers.iter().find(|(_, observer)| observer.property == property).map(|(id, _)| id)
    }
}
