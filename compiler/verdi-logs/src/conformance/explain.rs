//! Explains why the model cannot repeat an event.

use super::UnexplainedEvent;
use super::cursor::Cursor;
use super::log::{HandlerResult, LogEntry};
use verdi_core::{Fire, Program, Rule, TyId, Value, is_hidden, show};
use verdi_diagnostics::render::clip;
use verdi_driver::numbers::amount;
use verdi_machine::{Effect, Event, Footprint, LoggedEvent, Machine, World};

/// The maximum length of a value, in characters.
const VALUE_CHARS: usize = 160;

/// The most packets that are listed.
const PACKETS_MAX: usize = 4;

fn value_text(program: &Program, ty: TyId, value: &Value) -> String {
    clip(&show(program, ty, value).to_string(), VALUE_CHARS, false)
}

/// An event, written like a step of a test.
pub(super) fn event_text(program: &Program, node: u32, event: &Event) -> String {
    let at = program.node_name(node);
    match event {
        Event::Start => format!("start {at}"),
        Event::Input { body, .. } => {
            format!("input {} at {at}", value_text(program, program.special.input, body))
        }
        Event::Message { src, body } => {
            let body = value_text(program, program.special.message, body);
            format!("deliver {body} from {} to {at}", program.node_name(*src))
        }
        Event::Timeout(timer) => format!("timeout {} at {at}", program.timers[*timer as usize].name),
        Event::Crash => format!("crash {at}"),
        Event::Reboot => format!("reboot {at}"),
    }
}

/// The difference between what the program and the model did, if there is one.
pub(super) fn difference(
    program: &Program,
    effects: &[Effect],
    result: &HandlerResult,
) -> Option<Vec<String>> {
    let (mut sends, mut given) = (0, Vec::new());
    for effect in effects {
        match effect {
            Effect::Send { .. } => sends += 1,
            Effect::Output { to, body } => given.push((to.unwrap_or(0), body.clone())),
            Effect::StartTimer(_) | Effect::StopTimer(_) | Effect::Release { .. } => {}
        }
    }
    match result {
        HandlerResult::Failed(fault) => {
            Some(vec![format!("the handler failed in the program, but not in the model: {fault}")])
        }
        HandlerResult::Finished { sent, .. } if *sent != sends => Some(vec![format!(
            "the program sent {}, but the model sends {sends}",
            amount(*sent as u64, "message")
        )]),
        HandlerResult::Finished { outputs, .. } if *outputs != given => {
            let list = |outputs: &[(u32, Value)]| match outputs {
                [] => "none".to_owned(),
                some => {
                    let some = some.iter().map(|(to, body)| {
                        format!("{} to caller {to}", value_text(program, program.special.output, body))
                    });
                    some.collect::<Vec<_>>().join(", ")
                }
            };
            Some(vec![
                format!("outputs of the program: {}", list(outputs)),
                format!("outputs of the model: {}", list(&given)),
            ])
        }
        HandlerResult::Finished { .. } => None,
    }
}

/// The event that all logs wait for, as far as it can be determined.
pub(super) fn stuck_event(
    machine: &Machine,
    world: &World,
    cursors: &[Cursor<'_>],
) -> Option<UnexplainedEvent> {
    let stuck: Vec<&LogEntry> = cursors.iter().filter_map(|cursor| cursor.next.as_ref()).collect();
    let mut passed = Vec::new();
    let mut entry =
        *stuck.iter().find(|entry| !matches!(entry.event, Event::Message { .. })).or(stuck.first())?;
    // If the packet has not been sent yet, its sender is waiting itself.
    while let Event::Message { src, .. } = entry.event
        && let Some(sender) = stuck.iter().find(|other| other.node == src)
        && !passed.contains(&src)
    {
        passed.push(src);
        entry = sender;
    }
    Some(UnexplainedEvent::new(machine.program(), entry, not_possible(machine, world, entry)))
}

/// Why another run may allow an event at which the logs are stuck. The check follows one run: it takes
/// the first rule for each event, and no step between the events but copies and losses.
pub(super) fn doubt(program: &Program, stuck: &UnexplainedEvent) -> Option<String> {
    let fires = |rule: &Rule| program.functions[rule.body].body.fires();
    let is_silent =
        |rule: &&Rule| fires(rule).next().is_none() && Footprint::of(program, rule.body).writes_vars;
    let delivers = |rule: &&Rule| fires(rule).any(|fire| matches!(fire, Fire::Deliver(_)));

    let own =
        program.network.rules.iter().filter(|(id, it)| program.start != Some(*id) && !is_hidden(&it.name));
    let own = Vec::from_iter(own.map(|(_, rule)| rule));
    let untried =
        own.iter().copied().find(is_silent).or_else(|| own.iter().copied().filter(delivers).nth(1))?;

    let UnexplainedEvent { place, event, why } = stuck;
    Some(format!(
        "{place}: {event}: {}; a run with other steps of the rule `{}` may allow it",
        why.join("; "),
        untried.name
    ))
}

fn not_possible(machine: &Machine, world: &World, entry: &LogEntry) -> Vec<String> {
    let program = machine.program();
    let (network, at) = (&program.network.name, program.node_name(entry.node));
    let events = match &entry.event {
        Event::Reboot => vec![Event::Crash, Event::Reboot],
        event => vec![event.clone()],
    };
    if events
        .into_iter()
        .any(|event| machine.rules_for(&LoggedEvent::Event(entry.node, event)).next().is_none())
    {
        return vec![format!(
            "no rule of `{network}` can ever cause this event: select another network with `--under`"
        )];
    }
    match &entry.event {
        Event::Message { src, body } => {
            let source = program.node_name(*src);
            if world.copies(&LoggedEvent::packet(*src, entry.node, body.clone())) > 0 {
                return vec![format!(
                    "the message is in flight, but no rule of `{network}` can deliver it yet"
                )];
            }
            let mut why = vec![format!("no such message is in flight from {source} to {at}")];
            let packets = world.packets();
            let ends = [Value::Node(*src), Value::Node(entry.node)];
            let between = packets.iter().filter(|packet| packet.fields()[..2] == ends);
            let bodies: Vec<String> = between
                .take(PACKETS_MAX)
                .map(|packet| value_text(program, program.special.message, &packet.fields()[2]))
                .collect();
            if !bodies.is_empty() {
                why.push(format!("in flight between them: {}", bodies.join(", ")));
            }
            why
        }
        Event::Timeout(timer) if !world.node(entry.node).armed().contains(timer) => {
            vec![format!("{} is not armed at {at}", program.timers[*timer as usize].name)]
        }
        _ => vec![format!("no rule of `{network}` can cause this event here")],
    }
}
