//! Explains the last world of a run: which part of a property fails there, what its quantifiers drew, and which values
//! it read.

mod conjunct;
pub(super) mod observers;
mod place;

pub(crate) use place::place;

use crate::trace::{Ending, Layer, Trace, fault_text, trace_of, waiters};
use conjunct::{Call, Conjunct, false_conjunct};
use verdi_core::{FaultKind, Program, PropertyId, PropertyKind, show};
use verdi_diagnostics::Files;
use verdi_explore::{FaultSite, Run};
use verdi_machine::{Explanation, Fault, Machine, Model, Source, World};
use verdi_syntax::{free_names, one_line};

/// The most values that are listed.
const READS_MAX: usize = 12;

/// The trace of a run that a search found for a property, with an explanation of its end.
pub(crate) fn trace_for(
    machine: &Machine,
    files: &Files,
    property: PropertyId,
    run: &Run,
    layer: Layer,
) -> Trace {
    let mut trace = trace_of(machine, &run.choices, layer);
    let ending = fault_ending(machine.program(), files, run);
    trace.ending = ending.or_else(|| explain_run(machine, files, property, run)).unwrap_or_default();
    trace
}

/// Explains the runtime error in which a run ends. `None` if it has none.
pub(super) fn fault_ending(program: &Program, files: &Files, run: &Run) -> Option<Ending> {
    let (fault, site) = run.fault.as_ref()?;
    let details = remedy(files, fault).into_iter().chain([place(files, fault.span)]).collect();
    Some(Ending::new(fault_headline(program, run, *site, &fault_text(fault)), details))
}

/// How to read an entry that may be missing. The maps of other languages have a default.
fn remedy(files: &Files, fault: &Fault) -> Option<String> {
    let source = one_line(files.slice(fault.span));
    let (map, key) = source.strip_suffix(']')?.split_once('[')?;
    (fault.kind == FaultKind::MissingKey && !key.contains(']'))
        .then(|| format!("a missing entry has no default: give one, as in `{map}.get({key}, 0)`"))
}

/// Explains the last world of a run, with the operations of clients that led to it. `None` if a step faults.
pub(crate) fn explain_run(
    machine: &Machine,
    files: &Files,
    property: PropertyId,
    run: &Run,
) -> Option<Ending> {
    let (started, first) = machine.initial_step();
    let (mut steps, mut before, mut world) = (vec![started], None, first.ok()?);
    for choice in &run.choices {
        let step = machine.step(&world, choice);
        if machine.program().start == Some(choice.rule) {
            steps.clear();
        }
        steps.push(step.ran);
        before = Some(std::mem::replace(&mut world, step.after.ok()?));
    }
    let mut ending = explain_world(machine, files, property, &world);
    ending.details.extend(observers::operations(machine, property, &steps, before.as_ref()));
    if matches!(
        machine.program().properties[property].kind,
        PropertyKind::NoDeadlock | PropertyKind::SettledInvariant
    ) {
        // A step that changes nothing may still be a round of a thread.
        let settled = machine.choices(&world).enabled.is_empty().then_some(run.choices.len());
        ending.waiting = waiters(machine, files, &run.choices, settled);

        let is_deadlock = machine.program().properties[property].kind == PropertyKind::NoDeadlock;
        if is_deadlock && settled.is_some() && machine.program().waits() && ending.waiting.is_empty() {
            let advice = "`deadlock free` is for systems that never end; to claim that the work gets done, use \
                          `settled` or liveness";
            ending = Ending::new(
                "deadlock: every handler has finished, and nothing waits".into(),
                vec![advice.into()],
            );
        }
    }
    Some(ending)
}

fn fault_headline(program: &Program, run: &Run, site: FaultSite, fault: &str) -> String {
    let site = match site {
        FaultSite::Step if run.choices.len() <= program.uncounted_steps() => {
            "the initial world cannot be computed".to_owned()
        }
        FaultSite::Step => "the last step has a runtime error".to_owned(),
        FaultSite::Rule(rule) => {
            format!("the rule {} has a runtime error here", program.network.rules[rule].name)
        }
        FaultSite::Property(property) => {
            format!("{} has a runtime error here", program.properties[property].name)
        }
        FaultSite::Constraint => "the constraint has a runtime error here".to_owned(),
    };
    format!("{site}: {fault}")
}

/// Explains why a property is violated or reached in a world.
pub fn explain_world(machine: &Machine, files: &Files, property: PropertyId, world: &World) -> Ending {
    let program = machine.program();
    let info = &program.properties[property];
    let name = &info.name;
    match info.kind {
        PropertyKind::Reach | PropertyKind::SettledReach => {
            Ending::new(format!("{name} is reached"), Vec::new())
        }
        PropertyKind::NoDeadlock => {
            let what = match machine.choices(world).enabled.is_empty() {
                true => "no rule is enabled here",
                false => "no step that can still happen changes anything",
            };
            Ending::new(format!("deadlock: {what}"), Vec::new())
        }
        PropertyKind::NoFault | PropertyKind::LeadsTo | PropertyKind::Eventually(_) => Ending::default(),
        PropertyKind::Invariant | PropertyKind::SettledInvariant => match machine.explain(property, world) {
            Some(explanation) => {
                let mut details = facts(machine, files, property, world, &explanation);
                details.push(place(files, explanation.span));
                let world = if info.kind.is_settled() { " in this settled world" } else { "" };
                Ending::new(format!("{name} fails{world}"), details)
            }
            None => observers::explain_failure(machine, files, property, world)
                .unwrap_or_else(|| Ending::new(format!("{name} fails"), Vec::new())),
        },
    }
}

/// Why an invariant fails in a world: the false part, what quantifiers drew, and the values that were read.
pub(crate) fn facts(
    machine: &Machine,
    files: &Files,
    property: PropertyId,
    world: &World,
    explanation: &Explanation,
) -> Vec<String> {
    let program = machine.program();
    let mut details = failing_part(machine, files, property, world, explanation);

    let bindings: Vec<String> = explanation
        .bindings
        .iter()
        .filter(|binding| !binding.name.is_empty())
        .map(|binding| format!("{} = {}", binding.name, show(program, binding.ty, &binding.value)))
        .collect();
    if !bindings.is_empty() {
        details.push(format!("for {}", bindings.join(", ")));
    }

    let is_shown = |source| match source {
        Source::Field(_, kind, field) => program.kinds[kind].fields[field].shown_name().is_some(),
        Source::Var(var) => !program.is_start_flag(var),
        Source::Timers(_) | Source::Packets | Source::Trace | Source::Monitor(_) => true,
    };
    let shown: Vec<_> = explanation.reads.iter().filter(|read| is_shown(read.source)).collect();
    let reads: Vec<String> = shown
        .iter()
        .take(READS_MAX)
        .map(|read| {
            format!("{} = {}", source_name(program, read.source), read.source.show(program, &read.value))
        })
        .collect();
    if !reads.is_empty() {
        let more = shown.len().saturating_sub(READS_MAX);
        let more = if more > 0 { format!(", and {more} more") } else { String::new() };
        details.push(format!("it read {}{more}", reads.join(", ")));
    }
    if let Some(fault) = &explanation.fault {
        details.push(format!("its evaluation fails: {}", fault_text(fault)));
    }
    details
}

/// Names the innermost conjunct that is false, and the call that it is in.
fn failing_part(
    machine: &Machine,
    files: &Files,
    property: PropertyId,
    world: &World,
    explanation: &Explanation,
) -> Vec<String> {
    let parts = &machine.program().properties[property].parts;
    let whole_part = (parts.len() > 1).then_some(Conjunct { span: explanation.span, call: None });
    let found = false_conjunct(machine, files, parts[explanation.part].func, world).or(whole_part);
    let Some(Conjunct { span, call }) = found.filter(|it| !files.slice(it.span).is_empty()) else {
        return Vec::new();
    };

    let source = one_line(files.slice(span));
    let mut lines = vec![format!("the part that fails: {source}")];
    lines.extend(call.map(|call| call_text(machine.program(), files, &call, &source)));
    lines
}

/// A call, with the parameters that a conjunct of its function mentions: `in fits(n.used), where size = 4`.
/// A parameter is left out if a variable has its name, because the conjunct may mean that variable.
fn call_text(program: &Program, files: &Files, call: &Call, conjunct: &str) -> String {
    let mentioned = free_names(conjunct);
    let locals = &program.functions[call.func].locals;
    let is_unique = |name: &str| locals.values().filter(|local| local.name == name).count() == 1;
    let params = locals.values().zip(&call.args);
    let values: Vec<String> = params
        .filter(|(param, _)| mentioned.contains(&param.name.as_str()) && is_unique(&param.name))
        .map(|(param, value)| format!("{} = {}", param.name, show(program, param.ty, value)))
        .collect();

    let source = one_line(files.slice(call.span));
    if values.is_empty() {
        format!("in {source}")
    } else {
        format!("in {source}, where {}", values.join(", "))
    }
}

fn source_name(program: &Program, source: Source) -> String {
    match source {
        Source::Field(node, kind, field) => {
            let field = &program.kinds[kind].fields[field];
            format!("{}.{}", program.node_name(node), field.shown_name().unwrap_or(&field.name))
        }
        Source::Timers(node) => format!("timers({})", program.node_name(node)),
        Source::Var(var) => program.network.vars[var].name.to_string(),
        Source::Packets => "packets".into(),
        Source::Trace => "trace".into(),
        Source::Monitor(observer) => program.observers[observer].name.to_string(),
    }
}
