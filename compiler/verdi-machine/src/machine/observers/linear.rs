//! An incremental checker of linearizability (Herlihy and Wing, "Linearizability: a correctness condition for
//! concurrent objects", 1990).
//!
//! The state of the checker is a set of configurations. A configuration is a possible state of the sequential
//! machine, and for each open operation whether it has taken effect, and with which answer.
//!
//! Open operations take effect only when an answer requires it (Lowe, "Testing for linearizability", 2017).
//! When caller `c` is answered, the checker tries all orders of open operations that end with the one of `c`,
//! and keeps the configurations in which the machine gives the same answer. Operations that have not taken
//! effect by then can still do so later, or never. If no configuration remains, the history is not
//! linearizable.

use crate::world::ObserverState;
use crate::{Effect, Engine, Event, Fault, Machine, Milestone, Milestones, Model, NodeState};
use smol_str::format_smolstr;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use verdi_core::{FaultKind, Specification, Value};

/// The constructor of inputs in the program's event type.
const INPUT: u32 = 0;

/// The constructors for the status of an open operation.
const PENDING: u32 = 0;
const ANSWERED: u32 = 1;
const UNANSWERED: u32 = 2;

/// A specification and its sequential machine.
pub(crate) struct LinearizableObserver {
    specification: Specification,
    machine: Machine,
    milestones: Option<Arc<Milestones>>,
}

/// A possible state of the machine, and the open operations by caller.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Configuration {
    state: Vec<Value>,
    open: BTreeMap<u32, Value>,
}

impl Configuration {
    fn of(value: &Value) -> Self {
        let [state, open] = [0, 1].map(|field| &value.fields()[field]);
        let open = open.as_map().iter().map(|(caller, operation)| (caller.as_caller(), operation.clone()));
        Self { state: state.fields().to_vec(), open: open.collect() }
    }

    fn value(self) -> Value {
        let open = self.open.into_iter().map(|(caller, operation)| (Value::Caller(caller), operation));
        Value::data(0, vec![Value::data(0, self.state), Value::map(open.collect())])
    }
}

/// The callers with an open operation. They are the same in every configuration.
pub(super) fn open_callers(state: &Value) -> BTreeSet<u32> {
    let first = state.as_set().first();
    first.map(|configuration| Configuration::of(configuration).open.into_keys().collect()).unwrap_or_default()
}

impl fmt::Debug for LinearizableObserver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LinearizableObserver")
            .field("specification", &self.specification)
            .finish_non_exhaustive()
    }
}

impl LinearizableObserver {
    pub(super) fn new(engine: &dyn Engine, specification: &Specification) -> Self {
        let machine = Machine::new(engine.another(&specification.machine));
        Self { specification: specification.clone(), machine, milestones: engine.milestones().cloned() }
    }

    /// The state before the first event.
    pub(super) fn initial(&self) -> ObserverState {
        let state = self.machine.initial()?.node(0).fields.clone();
        Ok(Value::set(vec![Configuration { state, open: BTreeMap::new() }.value()]))
    }

    /// The caller of an invocation, if it is an operation of the specification.
    pub(super) fn operation_of(&self, invocation: &Value) -> Option<u32> {
        let [caller, body] = [0, 1].map(|field| &invocation.fields()[field]);
        self.specification.inputs.is_shared(body).then(|| caller.as_caller())
    }

    /// The state after an event.
    pub(super) fn next(&self, state: &Value, event: &Value) -> ObserverState {
        let [caller, body] = [1, 2].map(|field| &event.fields()[field]);
        let caller = caller.as_caller();
        let Specification { inputs, outputs, .. } = &self.specification;
        let is_input = event.tag() == INPUT;
        let Some(body) = (if is_input { inputs } else { outputs }).apply(body) else {
            return Ok(state.clone());
        };
        let configurations = state.as_set().iter().map(Configuration::of);
        if is_input {
            if let Some(milestones) = &self.milestones
                && !open_callers(state).is_empty()
            {
                milestones.record(Milestone::Overlap);
            }
            let opened = configurations.map(|mut configuration| {
                configuration.open.entry(caller).or_insert_with(|| Value::data(PENDING, vec![body.clone()]));
                configuration.value()
            });
            return Ok(Value::set(opened.collect()));
        }
        // An output to a caller without an open operation answers nothing.
        if !open_callers(state).contains(&caller) {
            return Ok(state.clone());
        }
        if let Some(milestones) = &self.milestones {
            milestones.record(Milestone::OperationAnswered);
        }

        let mut matching = BTreeSet::new();
        for configuration in configurations {
            self.after_answer(configuration, caller, &body, &mut matching)?;
        }
        if matching.is_empty() {
            let detail =
                format_smolstr!("no order of the operations explains what caller {caller} is answered");
            return Err(Fault { kind: FaultKind::Assert, span: Default::default(), detail });
        }
        Ok(Value::set(matching.into_iter().map(Configuration::value).collect()))
    }

    /// Adds the configurations that are possible after a caller got an answer.
    fn after_answer(
        &self,
        configuration: Configuration,
        caller: u32,
        answer: &Value,
        matching: &mut BTreeSet<Configuration>,
    ) -> Result<(), Fault> {
        let expected = Value::data(ANSWERED, vec![answer.clone()]);
        let mut visited = BTreeSet::from([configuration.clone()]);
        let mut frontier = vec![configuration];
        while let Some(mut configuration) = frontier.pop() {
            match configuration.open.get(&caller) {
                Some(operation) if operation.tag() != PENDING => {
                    if *operation == expected {
                        configuration.open.remove(&caller);
                        matching.insert(configuration);
                    }
                    continue;
                }
                Some(_) | None => {}
            }
            let pending = configuration.open.iter().filter(|(_, operation)| operation.tag() == PENDING);
            for (other, operation) in pending {
                let next = self.after_operation(&configuration, *other, &operation.fields()[0])?;
                if visited.insert(next.clone()) {
                    frontier.push(next);
                }
            }
        }
        Ok(())
    }

    /// The configuration after the open operation of a caller took effect.
    fn after_operation(
        &self,
        configuration: &Configuration,
        caller: u32,
        input: &Value,
    ) -> Result<Configuration, Fault> {
        let before = Arc::new(NodeState::new(configuration.state.clone(), Vec::new()));
        let event = Event::Input { caller, body: input.clone() };
        let reaction =
            self.machine.react(0, &event, before, &mut crate::machine::chooser::Chooser::default())?;
        let answer = reaction.effects.into_iter().find_map(|effect| match effect {
            Effect::Output { to: Some(to), body } if to == caller => Some(body),
            Effect::Output { .. } | Effect::Send { .. } => None,
            Effect::StartTimer(_) | Effect::StopTimer(_) | Effect::Release { .. } => None,
        });
        let mut next = configuration.clone();
        next.state = Arc::unwrap_or_clone(reaction.state).fields;
        let done = answer.map_or(Value::unit(UNANSWERED), |answer| Value::data(ANSWERED, vec![answer]));
        next.open.insert(caller, done);
        Ok(next)
    }
}
