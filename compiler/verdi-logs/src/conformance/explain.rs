//! Explains why the model cannot repeat an event.

use super::UnexplainedEvent;
use super::cursor::Cursor;
use super::log::{HandlerResult, LogEntry};
use verdi_core::{Program, TyId, Value, show};
use verdi_diagnostics::render::clip;
use verdi_driver::numbers::amount;
use verdi_machine::{Effect, Event, LoggedEvent, Machine, World};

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

/// Why the next event of a log cannot happen in a world.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Obstacle {
    /// No rule of the network has such an event.
    NoRule,
    /// The timer is not armed.
    NotArmed,
    /// The packet is not in flight.
    NotInFlight,
    /// The rules that have such an event do not allow it.
    Refused,
}

impl Obstacle {
    fn of(machine: &Machine, world: &World, entry: &LogEntry) -> Self {
        let has_rule =
            |event: Event| machine.rules_for(&LoggedEvent::Event(entry.node, event)).next().is_some();
        if !has_rule(entry.event.clone()) || entry.event == Event::Reboot && !has_rule(Event::Crash) {
            return Self::NoRule;
        }

        match &entry.event {
            Event::Message { src, body }
                if world.copies(&LoggedEvent::packet(*src, entry.node, body.clone())) == 0 =>
            {
                Self::NotInFlight
            }
            Event::Timeout(timer) if !world.node(entry.node).armed().contains(timer) => Self::NotArmed,
            _ => Self::Refused,
        }
    }
}

/// The event that all logs wait for, and why it cannot happen.
pub(super) fn stuck_event(
    machine: &Machine,
    world: &World,
    cursors: &[Cursor<'_>],
) -> Option<(UnexplainedEvent, Obstacle)> {
    let program = machine.program();
    let stuck: Vec<&LogEntry> = cursors.iter().filter_map(|cursor| cursor.next.as_ref()).collect();
    let entry = first_cause(&stuck)?;

    let obstacle = Obstacle::of(machine, world, entry);
    let why = obstacle_text(program, world, entry, obstacle);
    Some((UnexplainedEvent::new(program, entry, why), obstacle))
}

/// The stuck event that the others wait for, as far as it can be determined.
fn first_cause<'a>(stuck: &[&'a LogEntry]) -> Option<&'a LogEntry> {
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
    Some(entry)
}

fn obstacle_text(program: &Program, world: &World, entry: &LogEntry, obstacle: Obstacle) -> Vec<String> {
    let (network, at) = (&program.network.name, program.node_name(entry.node));
    match (obstacle, &entry.event) {
        (Obstacle::NoRule, _) => vec![format!(
            "no rule of `{network}` can ever cause this event: select another network with `--under`"
        )],
        (Obstacle::NotInFlight, Event::Message { src, .. }) => {
            let source = program.node_name(*src);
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
        (Obstacle::NotArmed, Event::Timeout(timer)) => {
            vec![format!("{} is not armed at {at}", program.timers[*timer as usize].name)]
        }
        (_, Event::Message { .. }) => {
            vec![format!("the message is in flight, but no rule of `{network}` can deliver it yet")]
        }
        _ => vec![format!("no rule of `{network}` can cause this event here")],
    }
}
