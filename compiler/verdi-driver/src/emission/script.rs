//! Runs of the model as scripts, which an emitted program repeats to compare its handlers with the model.
//!
//! A script has one line of JSON for each event at a node, with the effects of the handler and the state of the node
//! after it. If time passes in the run, `now` is the clock of the node. Values have the format of [`crate::trace::values::emitted`]. `verdi_runtime::replay` reads scripts.

use crate::Error;
use crate::check::prepare::{lowering_options, prepare};
use crate::check::replay::{TracedCheck, replay_steps};
use crate::options::{CheckOptions, Layer};
use crate::player::play;
use crate::results::TestOutcome;
use crate::session::Session;
use crate::session::constants::evaluate;
use crate::trace::values::emitted::to_plain;
use anyhow::anyhow;
use serde_json::{Map, Value as Json, json};
use verdi_core::{Durability, FieldRole, Program};
use verdi_diagnostics::Diagnostic;
use verdi_explore::Walk;
use verdi_hir::{Tickets, hir, lower};
use verdi_interp::Interp;
use verdi_machine::{Choice, Effect, Event, Machine, NodeEvent, NodeState, World};

/// The script of a random run with at most `steps` steps. `None` if there is no first world.
///
/// # Errors
/// What lowering reports about the check.
pub fn random(
    session: &Session,
    check: &hir::Check,
    seed: u64,
    steps: usize,
) -> Result<Option<String>, Vec<Diagnostic>> {
    let lowering = lowering_options(session, &CheckOptions::default()).unwrap_or_default();
    let lowering = lower::Options { tickets: Tickets::Numbered, tests_all_conditions: true, ..lowering };
    // Emitted nodes begin at their start.
    let check = &hir::Check { from: None, ..check.clone() };
    let machine = Machine::new(Interp::new(prepare(session, check, &lowering)?.lowered.program));
    let Ok(mut walk) = Walk::new(&machine, seed) else { return Ok(None) };
    Ok(Some(of_choices(&machine, std::iter::from_fn(|| walk.next()).take(steps))))
}

/// The script of a trace.
///
/// # Errors
/// As [`crate::replay::replay`].
pub fn of_trace(
    session: &Session,
    TracedCheck { file, check, options }: &TracedCheck<'_>,
) -> Result<String, Error> {
    let lowering = lower::Options { tests_all_conditions: true, ..lowering_options(session, options)? };
    let replayed = replay_steps(session, check, file, &lowering)?;
    Ok(of_choices(&replayed.machine, replayed.run.choices))
}

/// The script of a test.
///
/// # Errors
/// The test does not pass.
pub fn of_test(session: &Session, test: &hir::Test) -> Result<String, Error> {
    let lowered = |tickets| lower::lower_test(&session.program, test, tickets, &evaluate);
    let as_test = lowered(Tickets::Ordered)?;
    let mut deployed = lowered(Tickets::Numbered)?;
    let TestOutcome::Passed = play(session, as_test, Layer::All).0 else {
        return Err(anyhow::anyhow!(
            "the test \"{}\" does not pass: `verdic run --tests` shows why",
            test.title
        )
        .into());
    };
    // Between deployed nodes, answers that nobody waits for stay in flight. The script goes as far as the steps are possible there.
    deployed
        .steps
        .retain(|step| !matches!(step.kind, lower::StepKind::Expect(_) | lower::StepKind::Claim { .. }));
    let program = deployed.program.clone();
    let (_, trace) = play(session, deployed, Layer::All);
    // The first step is the start, which is a choice only if nodes choose how to begin.
    let steps = trace.steps.iter().skip(1 - program.uncounted_steps());
    let choices: Result<Vec<Choice>, String> = steps.map(|step| step.choice_in(&program)).collect();
    let choices = choices.map_err(|why| anyhow!("a step of \"{}\" cannot be replayed: {why}", test.title))?;
    Ok(of_choices(&Machine::new(Interp::new(program)), choices))
}

/// The script of the run with the given choices, up to the first that faults.
pub fn of_choices(machine: &Machine, choices: impl IntoIterator<Item = Choice>) -> String {
    let (ran, first) = machine.initial_step();
    let Ok(mut world) = first else { return String::new() };
    let mut all = lines(machine, &ran, &world);
    for choice in choices {
        let step = machine.step(&world, &choice);
        let Ok(after) = step.after else { break };
        let mut ran = step.ran;
        remove_fairness(machine.program(), &choice, &mut ran);
        if !machine.has_started(&world) && machine.program().clocks.is_some() {
            // The initial values of a node read its first clock, even if it has no `on start`.
            for node in 0..after.node_count() {
                if ran.iter().all(|ran| ran.node != node) {
                    ran.push(NodeEvent {
                        node,
                        event: Event::Start,
                        handler: None,
                        effects: Vec::new(),
                        chosen: Vec::new(),
                    });
                }
            }
        }
        all.extend(lines(machine, &ran, &after));
        world = after;
    }
    all.iter().map(|line| format!("{line}\n")).collect()
}

/// Removes the choice by which a handler declares its fairness. Emitted handlers do not make it.
fn remove_fairness(program: &Program, choice: &Choice, ran: &mut [NodeEvent]) {
    let mut chosen = choice.chosen(program);
    for ran in ran {
        ran.chosen
            .retain(|_| chosen.next().is_none_or(|(ty, value)| program.fairness_in(ty, value).is_none()));
    }
}

/// The lines for a step that led to the world `after`.
fn lines(machine: &Machine, ran: &[NodeEvent], after: &World) -> Vec<Json> {
    let program = machine.program();
    let line = |ran: &NodeEvent| {
        let (mut sends, mut outputs, mut timers) = (Vec::new(), Vec::new(), Vec::new());
        let caller = if let Event::Input { caller, .. } = ran.event { caller } else { 0 };
        for effect in &ran.effects {
            match effect {
                Effect::Send { to, body } => {
                    sends.push(json!([
                        program.node_name(*to),
                        to_plain(program, program.special.message, body)
                    ]));
                }
                Effect::Output { to, body } => {
                    let to = to.unwrap_or(caller);
                    outputs.push(json!([to, to_plain(program, program.special.output, body)]));
                }
                Effect::Release { .. } => {}
                Effect::StartTimer(timer) | Effect::StopTimer(timer) if ends_waits(program, *timer) => {}
                Effect::StartTimer(timer) => {
                    timers.push(json!([program.logged_timer(*timer as usize), true]))
                }
                Effect::StopTimer(timer) => {
                    timers.push(json!([program.logged_timer(*timer as usize), false]))
                }
            }
        }
        let mut line = json!({
            "node": program.node_name(ran.node),
            "event": event(program, &ran.event),
            "then": {
                "sends": sends,
                "outputs": outputs,
                "timers": timers,
                "state": state(program, ran.node, after.node(ran.node)),
            },
        });
        if let Some(clock_us) = machine.clock(after, ran.node) {
            line["now"] = clock_us.into();
        }
        if !ran.chosen.is_empty() {
            line["chose"] = json!(ran.chosen);
        }
        line
    };
    ran.iter().map(line).collect()
}

/// Whether a timer is one that emitted code never arms, because its node knows when each wait is due.
fn ends_waits(program: &Program, timer: u32) -> bool {
    program.timers[timer as usize].ends_waits()
}

fn event(program: &Program, event: &Event) -> Json {
    match event {
        Event::Start => "Start".into(),
        Event::Input { caller, body } => {
            json!({ "Input": { "caller": caller, "input": to_plain(program, program.special.input, body) } })
        }
        Event::Message { src, body } => json!({ "Message": {
            "source": program.node_name(*src),
            "message": to_plain(program, program.special.message, body),
        } }),
        Event::Timeout(timer) => json!({ "Timeout": program.logged_timer(*timer as usize) }),
        Event::Crash => "Crash".into(),
        Event::Reboot => "Reboot".into(),
    }
}

/// The state of a node as the emitted program writes it, without ghost fields. Its runtime has the clock and the countdowns.
fn state(program: &Program, node: u32, state: &NodeState) -> Json {
    let kind = program.kind_of(node);
    let (mut volatile, mut durable) = (Map::new(), Map::new());
    volatile.insert("self".into(), program.node_name(node).into());
    for (id, field) in kind
        .fields
        .iter()
        .filter(|(_, it)| !matches!(it.role, FieldRole::Clock | FieldRole::Up) && !it.role.holds_countdowns())
    {
        let value = || match field.role {
            FieldRole::Armed(timer) if ends_waits(program, timer) => false.into(),
            _ => to_plain(program, field.ty, state.field(id)),
        };
        match field.durability {
            Durability::Volatile => volatile.insert(field.name.to_string(), value()),
            Durability::Durable => durable.insert(field.name.to_string(), value()),
            Durability::Ghost => None,
        };
    }
    if !durable.is_empty() {
        volatile.insert("durable state".into(), durable.into());
    }
    json!({ (kind.name.as_str()): volatile })
}
