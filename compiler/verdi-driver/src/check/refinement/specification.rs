//! What a report says of `refines … by { … }`: why a step fails, and what a pass has compared.

use super::words::{change_text, world_lines};
use crate::notes::{Note, ProofNote};
use crate::trace::Ending;
use verdi_core::{FieldMapping, Program, Ty, TyId, Value, show};
use verdi_machine::{Machine, Mismatch, NearestStep, NodeEvent, RefinementMachine, World};

/// Explains a step or a first world that the specification does not have. `step` names the step.
pub(super) fn ending(step: &str, subject: &Machine, mapping: &FieldMapping, mismatch: &Mismatch) -> Ending {
    let program = subject.program();
    let name = &program.name;
    let Some(before) = &mismatch.before else {
        let mut details = vec!["the mapped world:".to_owned()];
        details.extend(world_lines(subject, &mismatch.after));
        details.push(format!("shared outputs at the start: {}", events_text(program, &mismatch.events)));
        if let Some(first) = subject.initial_worlds().flatten().next() {
            details.push(format!("a first world of {name}:"));
            details.extend(world_lines(subject, &first));
        }
        return Ending::new(format!("the first world corresponds to no first world of {name}"), details);
    };

    let mut details = vec!["before:".to_owned()];
    details.extend(world_lines(subject, before));
    details.push(format!("the mapped world {}", changes_text(subject, before, &mismatch.after)));
    details.push(format!("shared inputs and outputs: {}", events_text(program, &mismatch.events)));
    if let Some(NearestStep { ran, events, after }) = &mismatch.nearest {
        details.push(format!("the nearest step of {name} is {}", step_text(program, ran)));
        details.push(format!("  its world {}", changes_text(subject, before, after)));
        details.push(format!("  its shared inputs and outputs: {}", events_text(program, events)));
        let has = |events: &[Value], tag: u32| events.iter().any(|event| event.tag() == tag);
        if has(&mismatch.events, 0) && !has(&mismatch.events, 1) && has(events, 0) && has(events, 1) {
            details.push(format!("{name} answers in the step of the input, and this system does not"));
            details.push(format!("to let an answer come later, claim `linearizable as {name}` instead"));
        }
    }
    if !mismatch.longer.is_empty() {
        let steps = Vec::from_iter(mismatch.longer.iter().map(|ran| step_text(program, ran)));
        details.push(format!("these steps would match: {}", steps.join(", then ")));
        details.push(format!("to allow them, add `steps = {}` to the mapping", steps.len()));
    }

    let amount =
        if mapping.steps > 1 { format!("sequence of up to {} steps", mapping.steps) } else { "step".into() };
    Ending::new(
        format!("{step} corresponds to no {amount} of {name} under {}", program.network.name),
        details,
    )
}

/// The notes of a pass, which show a mapping that compares too little.
pub(super) fn notes(refining: &RefinementMachine<'_>, mapping: &FieldMapping) -> Vec<Note> {
    let program = refining.subject().program();
    let specification = program.name.to_string();
    let mut shared = Vec::new();
    shared.extend(
        mapping.inputs.tags().flatten().map(|input| constructor_name(program, program.special.input, input)),
    );
    shared.extend(
        mapping
            .outputs
            .tags()
            .flatten()
            .map(|output| constructor_name(program, program.special.output, output)),
    );
    let mut notes = vec![ProofNote::SharedEvents { specification: specification.clone(), shared }];

    let needed = refining.needed_handlers();
    let mut handlers = Vec::new();
    for (id, kind) in &program.kinds {
        let idle = kind
            .handlers
            .iter()
            .enumerate()
            .filter(|(at, it)| !needed.contains(&(id, *at)) && it.name != "on start");
        handlers.extend(idle.map(|(_, handler)| format!("`{}` of `{}`", handler.name, kind.name)));
    }
    notes.extend((!handlers.is_empty()).then_some(ProofNote::UnneededHandlers { specification, handlers }));
    notes.into_iter().map(Note::Proof).collect()
}

fn constructor_name(program: &Program, ty: TyId, tag: u32) -> String {
    let Ty::Data(id) = program.types.get(ty) else { unreachable!("inputs and outputs are data") };
    format!("`{}`", program.types.data(*id).ctors[tag as usize].name)
}

fn changes_text(subject: &Machine, before: &World, after: &World) -> String {
    let changes =
        Vec::from_iter(subject.diff(before, after).iter().map(|it| change_text(subject.program(), it)));
    if changes.is_empty() { "does not change".to_owned() } else { format!("changes: {}", changes.join("; ")) }
}

fn events_text(program: &Program, events: &[Value]) -> String {
    let text = |event: &Value| match event.tag() {
        0 => format!("input {}", show(program, program.special.input, &event.fields()[2])),
        _ => format!("output {}", show(program, program.special.output, &event.fields()[2])),
    };
    if events.is_empty() { "none".to_owned() } else { Vec::from_iter(events.iter().map(text)).join(", ") }
}

/// The handler that a step runs, and its node.
fn step_text(program: &Program, ran: &[NodeEvent]) -> String {
    let Some(NodeEvent { node, handler: Some(handler), .. }) = ran.first() else {
        return "a step of the network".to_owned();
    };
    format!("`{}` at {}", program.kind_of(*node).handlers[*handler].name, program.node_name(*node))
}
