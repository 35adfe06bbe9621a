//! Explains the failure of an observer: the assertion of a monitor, or the operations of clients that are not
//! linearizable.

use super::place::place;
use crate::trace::{Ending, fault_text};
use std::collections::BTreeMap;
use verdi_core::{PropertyId, Specification, Value, show};
use verdi_diagnostics::Files;
use verdi_machine::{Effect, Event, Machine, NodeEvent, World};

/// Explains a property that fails because its observer has. `None` if the property has no observer that failed.
pub(super) fn explain_failure(
    machine: &Machine,
    files: &Files,
    property: PropertyId,
    world: &World,
) -> Option<Ending> {
    let fault = machine.failure(world, property)?;
    let program = machine.program();
    let observer = &program.observers[program.observer_of(property)?];
    let name = &program.properties[property].name;
    let reason = match (&observer.specification(), fault.detail.is_empty()) {
        (Some(_), false) => fault.detail.to_string(),
        _ => fault_text(&fault),
    };
    let span = if observer.specification().is_some() { observer.span } else { fault.span };
    Some(Ending::new(format!("{name} fails: {reason}"), vec![place(files, span)]))
}

/// An operation of a client, with the numbers of the steps of its input and its answer. The steps of the test
/// with which a check begins have no numbers.
struct Operation {
    caller: u32,
    input: String,
    invoked_in: Option<usize>,
    answer: Option<(String, Option<usize>)>,
}

/// An operation that its caller begins while another one is open.
pub(in crate::check) struct Overlap {
    pub(in crate::check) caller: u32,
    /// The inputs of both, with their nodes.
    pub(in crate::check) open: String,
    pub(in crate::check) next: String,
}

/// The first overlap in the test with which a check begins. A search has none.
pub(in crate::check) fn overlap_in_prefix(machine: &Machine) -> Option<Overlap> {
    let mut specifications = machine.program().observers.values().filter_map(|it| it.specification());
    specifications.find_map(|specification| OperationLog::after_prefix(machine, specification).overlap)
}

/// One line for each operation in a run, and the states that the specification could be in before the last answer.
/// Empty for properties other than `linearizable`. `steps` has the events of each step; the first step starts the
/// nodes.
pub(super) fn operations(
    machine: &Machine,
    property: PropertyId,
    steps: &[Vec<NodeEvent>],
    before: Option<&World>,
) -> Vec<String> {
    let program = machine.program();
    let Some(id) = program.observer_of(property) else { return Vec::new() };
    let Some(specification) = program.observers[id].specification() else { return Vec::new() };
    let mut log = OperationLog::after_prefix(machine, specification);
    for (number, step) in steps.iter().enumerate() {
        step.iter().for_each(|event| log.add(Some(number), event));
    }
    let mut lines: Vec<String> = log.operations.iter().map(operation_text).collect();
    if let Some(Ok(configurations)) = before.map(|world| machine.observer_state(world, id)) {
        lines.push(format!(
            "possible states of the machine before the last answer: {}",
            states_text(specification, &configurations)
        ));
    }
    lines
}

fn operation_text(operation: &Operation) -> String {
    let Operation { caller, input, invoked_in, answer } = operation;
    let Some((answer, answered_in)) = answer else {
        let from = invoked_in.map_or_else(|| "the test".to_owned(), |from| format!("step {from}"));
        return format!("caller {caller}, from {from}: {input}, not answered");
    };
    let steps = match (invoked_in, answered_in) {
        (_, None) => "in the test".to_owned(),
        (None, Some(to)) => format!("from the test to step {to}"),
        (Some(from), Some(to)) if from == to => format!("step {to}"),
        (Some(from), Some(to)) => format!("steps {from} to {to}"),
    };
    format!("caller {caller}, {steps}: {input}, answered {answer}")
}

/// The distinct states among the configurations that a specification could be in.
fn states_text(specification: &Specification, configurations: &Value) -> String {
    let program = &specification.machine;
    let fields = program.kinds.values().next().map(|kind| &kind.fields);
    let mut texts: Vec<String> = Vec::new();
    for configuration in configurations.as_set().iter() {
        let state = configuration.fields()[0].fields();
        let parts = fields.into_iter().flat_map(|fields| fields.values()).zip(state);
        let parts: Vec<String> = parts
            .map(|(field, value)| format!("{} = {}", field.name, show(program, field.ty, value)))
            .collect();
        let text = parts.join(", ");
        if !texts.contains(&text) {
            texts.push(text);
        }
    }
    texts.join(", or ")
}

/// Collects the operations of a run.
struct OperationLog<'a> {
    machine: &'a Machine,
    specification: &'a Specification,
    /// In the order of their inputs.
    operations: Vec<Operation>,
    /// The position of the operation that each caller has open.
    open: BTreeMap<u32, usize>,
    /// The first one.
    overlap: Option<Overlap>,
}

impl<'a> OperationLog<'a> {
    /// The operations before the first world: those of the test with which the check begins, if it has one.
    fn after_prefix(machine: &'a Machine, specification: &'a Specification) -> Self {
        let mut log =
            Self { machine, specification, operations: Vec::new(), open: BTreeMap::new(), overlap: None };
        machine.prefix_events().iter().for_each(|event| log.add(None, event));
        log
    }

    /// Adds what an event in a step begins and answers.
    fn add(&mut self, step: Option<usize>, event: &NodeEvent) {
        let program = self.machine.program();
        if let Event::Input { caller, body } = &event.event
            && self.specification.inputs.is_shared(body)
        {
            let input = show(program, program.special.input, body);
            let input = format!("{input} at {}", program.node_name(event.node));
            if let Some(at) = self.open.insert(*caller, self.operations.len()) {
                let open = self.operations[at].input.clone();
                self.overlap.get_or_insert(Overlap { caller: *caller, open, next: input.clone() });
            }
            self.operations.push(Operation { caller: *caller, input, invoked_in: step, answer: None });
        }
        for effect in &event.effects {
            if let Effect::Output { to, body } = effect
                && self.specification.outputs.is_shared(body)
                && let Some(at) = self.open.remove(&to.unwrap_or(0))
            {
                self.operations[at].answer = Some((show(program, program.special.output, body), step));
            }
        }
    }
}
