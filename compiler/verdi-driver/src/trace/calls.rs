//! Calls and waits in the words of the source.

use verdi_core::{CtorRole, Field, FieldId, FieldRole, Kind, Program, Span, Ty, TyId, Value, show};
use verdi_machine::{Choice, Effect, Event, Machine, NodeEvent, World};

/// A message of a call, with its ticket.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part<'v> {
    /// A request. It has no ticket if nobody waits for its answer.
    Request(Option<&'v Value>),
    Answer(&'v Value),
}

/// What a message is to a call; `None` if it is a declared message.
pub(crate) fn part_of_call<'v>(program: &Program, body: &'v Value) -> Option<Part<'v>> {
    let ctor = program.types.as_data(program.special.message)?.1.ctors.get(body.tag() as usize)?;
    match ctor.role {
        CtorRole::Answer(_) => Some(Part::Answer(body.fields().last()?)),
        CtorRole::Request | CtorRole::Release => Some(Part::Request(body.fields().last()?.fields().first())),
        CtorRole::Plain
        | CtorRole::Restart
        | CtorRole::Place(_)
        | CtorRole::PlaceInCall(_)
        | CtorRole::Spawn(_)
        | CtorRole::Function(_) => None,
    }
}

/// Whether the handler that took an event is an `on call`.
pub(super) fn handles_call(program: &Program, ran: &NodeEvent) -> bool {
    let handler = ran.handler.and_then(|at| program.kind_of(ran.node).handlers.get(at));
    handler.is_some_and(|handler| handler.request.is_some())
}

/// The field of a kind that holds its waits, and the type of their places.
pub(super) fn waits_field(program: &Program, kind: &Kind) -> Option<(FieldId, TyId)> {
    let (id, field) = kind.fields.iter().find(|(_, it)| it.role == FieldRole::Waits)?;
    let Ty::Map(_, place) = program.types.get(field.ty) else { return None };
    Some((id, *place))
}

/// Whether a kind is a node from a library that keeps its workings to itself.
pub(crate) fn has_internals(kind: &Kind) -> bool {
    kind.fields.values().any(|field| field.role == FieldRole::Internal)
}

/// The node and the ticket of the wait that a timeout or `resume` ends.
pub(super) fn ended_ticket<'c>(program: &Program, choice: &'c Choice) -> Option<(u32, &'c Value)> {
    let (_, ticket) = choice.chosen(program).next().filter(|(ty, _)| program.is_ticket(*ty))?;
    Some((choice.args.iter().find(|it| matches!(it, Value::Node(_)))?.as_node(), ticket))
}

/// The wait that a timeout or `resume` ends.
pub(super) struct EndedWait<'p> {
    pub(super) node: u32,
    /// Such as `line 32`.
    pub(super) place: &'p str,
    /// Whether a thread has waited for its first step.
    pub(super) is_spawn: bool,
    pub(super) span: Option<Span>,
}

pub(super) fn ended_wait<'p>(program: &'p Program, world: &World, choice: &Choice) -> Option<EndedWait<'p>> {
    let (node, ticket) = ended_ticket(program, choice)?;
    let (field, ty) = waits_field(program, program.kind_of(node))?;
    let tag = world.node(node).field(field).as_map().iter().find(|(key, _)| key == ticket)?.1.tag();
    let place = program.types.as_data(ty)?.1.ctors.get(tag as usize)?;
    Some(EndedWait {
        node,
        place: place.shown_name(),
        is_spawn: matches!(place.role, CtorRole::Spawn(_)),
        span: program.wait_spans.get(&tag).and_then(|spans| spans.first().copied()),
    })
}

/// What the nodes have chosen at the start: ` with Peer[0].deaf = false, Peer[1] choosing 2`.
pub(super) fn first_values(machine: &Machine, choice: &Choice) -> String {
    let (program, Ok(world)) = (machine.program(), machine.initial_step().1) else { return String::new() };
    let mut chosen =
        choice.chosen(program).skip(machine.offset_count()).map(|(ty, it)| show(program, ty, it));
    let mut texts = Vec::new();
    for ran in machine.step(&world, choice).ran {
        let mut fields = program.kind_of(ran.node).fields.values().filter(|field| field.is_chosen);
        let node = program.node_name(ran.node);
        texts.extend(chosen.by_ref().take(ran.chosen.len()).map(|value| match fields.next() {
            Some(field) => format!("{node}.{} = {value}", field.name),
            None => format!("{node} choosing {value}"),
        }));
    }
    if texts.is_empty() { String::new() } else { format!(" with {}", texts.join(", ")) }
}

/// Whether an effect starts or stops a timer without a statement of the user that says so.
pub(super) fn is_unwritten(program: &Program, ran: &NodeEvent, effect: &Effect) -> bool {
    let (Effect::StartTimer(at) | Effect::StopTimer(at)) = *effect else { return false };
    let (timer, kind) = (&program.timers[at as usize], program.kind_of(ran.node));
    let is_held = |field: &Field| field.role == FieldRole::Held(at);
    let is_for_period =
        timer.every && (ran.event == Event::Timeout(at) || matches!(effect, Effect::StartTimer(_)));
    timer.ends_waits() || has_internals(kind) || is_for_period && kind.fields.values().any(is_held)
}
