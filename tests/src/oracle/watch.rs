//! A naive implementation of monitors and of `linearizable`, based on whole histories and on all orders of operations.

use super::{Scene, World, first_world};
use std::sync::Arc;
use verdi_core::{FuncId, ObserverKind, Program, PropertyId, Specification};
use verdi_machine::{Engine, Env};
use verdi_values::Value;

/// The state of a monitor, or its fault.
pub(super) type Watch = Result<Value, String>;

/// Updates the monitors with the events after position `before` of the history, and clears a history that nothing needs.
pub(super) fn settle(engine: &dyn Engine, world: &mut World, before: usize, is_step: bool) {
    let program = engine.program();
    let events: Vec<Value> = world.trace[before..].to_vec();
    for (at, observer) in program.observers.values().enumerate() {
        let ObserverKind::Monitor(monitor) = &observer.kind else { continue };
        let mut known = world.watch[at].clone();
        let tell = |known: Watch, func: Option<FuncId>, event: Option<&Value>| {
            let Some(func) = func else { return known };
            let args: Vec<Value> = std::iter::once(known?).chain(event.cloned()).collect();
            let mut scene = Scene::of(engine, world);
            scene.value(func, &args).map_err(|fault| format!("{fault:?}"))
        };
        for event in &events {
            known = tell(known, monitor.on_event, Some(event));
        }
        if is_step {
            known = tell(known, monitor.on_step, None);
        }
        world.watch[at] = known;
    }
    if !program.keeps_trace && !program.limits_operations() {
        world.trace.clear();
    }
}

/// The initial states of the monitors.
pub(super) fn first(engine: &dyn Engine, world: &World) -> Vec<Watch> {
    let mut scene = Scene::of(engine, world);
    let observers = engine.program().observers.values();
    observers
        .map(|observer| match &observer.kind {
            ObserverKind::Monitor(monitor) => {
                scene.value(monitor.init, &[]).map_err(|fault| format!("{fault:?}"))
            }
            ObserverKind::Linearizable(_) => Ok(Value::Bool(true)),
        })
        .collect()
}

/// Whether what a property's watcher looks for has not happened; `true` where it has none.
pub(super) fn holds(engine: &dyn Engine, world: &World, property: PropertyId) -> bool {
    let program = engine.program();
    let Some(id) = program.observer_of(property) else { return true };
    match &program.observers[id].kind {
        ObserverKind::Monitor(_) => world.watch[id.as_u32() as usize].is_ok(),
        ObserverKind::Linearizable(specification) => is_linearizable(engine, specification, &world.trace),
    }
}

/// The invocations of a list, without operations of callers that have an open one.
pub(super) fn allowed(program: &Program, inputs: Value, history: &[Value]) -> Value {
    let Some(specification) = program.observers.values().find_map(|observer| observer.specification()) else {
        return inputs;
    };
    let all = operations(specification, history);
    let is_open =
        |caller: u32| all.iter().any(|operation| operation.caller == caller && operation.answer.is_none());
    let allowed = inputs.as_list().iter().filter(|invocation| {
        let [caller, body] = [0, 1].map(|field| &invocation.fields()[field]);
        !specification.inputs.is_shared(body) || !is_open(caller.as_caller())
    });
    Value::list(allowed.cloned().collect())
}

struct Operation {
    caller: u32,
    input: Value,
    /// Its position in the history.
    asked: usize,
    answer: Option<(usize, Value)>,
}

fn operations(specification: &Specification, history: &[Value]) -> Vec<Operation> {
    let mut found: Vec<Operation> = Vec::new();
    for (at, event) in history.iter().enumerate() {
        let (caller, body) = (event.fields()[1].as_caller(), &event.fields()[2]);
        if event.tag() == 0 {
            let input = specification.inputs.apply(body);
            found.extend(input.map(|input| Operation { caller, input, asked: at, answer: None }));
        } else if let Some(answer) = specification.outputs.apply(body) {
            let open = found.iter_mut().find(|known| known.caller == caller && known.answer.is_none());
            if let Some(open) = open {
                open.answer = Some((at, answer));
            }
        }
    }
    found
}

/// Whether an order of all completed operations and some of the open ones leads to the same answers.
fn is_linearizable(engine: &dyn Engine, specification: &Specification, history: &[Value]) -> bool {
    let mut machine = Program::clone(&specification.machine);
    machine.keeps_trace = true;
    let machine = engine.another(&Arc::new(machine));
    let all = operations(specification, history);
    let first = first_world(&*machine).expect("the machine has a first world");
    explained(&*machine, &first, &all, &mut vec![false; all.len()])
}

fn explained(machine: &dyn Engine, world: &World, all: &[Operation], done: &mut Vec<bool>) -> bool {
    if all.iter().zip(&*done).all(|(operation, done)| *done || operation.answer.is_none()) {
        return true;
    }
    for at in 0..all.len() {
        let operation = &all[at];
        // Operations that were answered before this one was invoked come first.
        let early = |(other, done): (&Operation, &bool)| {
            !done && other.answer.as_ref().is_some_and(|(answered, _)| *answered < operation.asked)
        };
        if done[at] || all.iter().zip(&*done).any(early) {
            continue;
        }
        let mut scene = Scene::of(machine, world);
        let invocation = Value::data(0, vec![Value::Caller(operation.caller), operation.input.clone()]);
        scene.fire_input(invocation, 0).expect("the machine does not fault");
        let to_caller =
            |event: &&Value| event.tag() == 1 && event.fields()[1].as_caller() == operation.caller;
        let told = scene.world.trace[world.trace.len()..].iter().find(to_caller);
        let told = told.map(|event| &event.fields()[2]);
        if operation.answer.as_ref().is_some_and(|(_, answer)| Some(answer) != told) {
            continue;
        }
        done[at] = true;
        let found = explained(machine, &scene.world, all, done);
        done[at] = false;
        if found {
            return true;
        }
    }
    false
}
