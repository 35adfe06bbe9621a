//! Follows each handler that waits from wait to wait, and names it after what has started it.
//!
//! A world has only waits, under tickets that change from one to the next. A handler takes up at most one wait. The
//! waits that are new after it belong to that thread or to one that the event starts, unless they were spawned.
//!
//! Other modules name the rest of a run. `trace/handles.rs` gives handles names such as `t1`, `trace/rows.rs`
//! joins a call with its answer, and `trace/waiting.rs` says who waits for what. JSON and ITF files keep the
//! full values.

use super::calls::{Part, has_internals, part_of_call, waits_field};
use super::printer::ValuePrinter;
use super::{Fate, ThreadChange, shorten};
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{CtorRole, Program, TyId, Value};
use verdi_machine::{Choice, Effect, Event, NodeEvent, World};

/// The most columns of a name, without its number.
const NAME_MAX: usize = 40;

/// The name of a thread of which the run does not show what has started it.
const UNKNOWN: &str = "thread";

/// A handler that waits.
pub(super) struct Thread {
    pub(super) node: u32,
    pub(super) name: String,
    /// Its name without a number.
    stem: String,
    pub(super) wait: Wait,
    /// The number of the last step in which it has run.
    pub(super) since: usize,
    /// The requests of its wait that have not been answered, each with the node that it asks.
    pub(super) requests: Vec<(u32, Value)>,
    /// The node and the ticket of the wait that it has to answer.
    pub(super) asker: Option<(u32, Value)>,
}

/// An entry among the waits of a node.
#[derive(Clone)]
pub(super) struct Wait {
    pub(super) ticket: Value,
    /// The place, with the variables.
    pub(super) place: Value,
    /// The type of places.
    pub(super) ty: TyId,
}

impl Wait {
    /// If a thread waits here for its first step: the proc with its arguments.
    pub(super) fn spawned(&self, printer: ValuePrinter<'_>) -> Option<String> {
        let ctor = printer.ctor(self.ty, &self.place)?;
        let CtorRole::Spawn(proc) = &ctor.role else { return None };
        Some(format!("{proc}({})", printer.arguments(ctor, &self.place).join(", ")))
    }
}

impl Thread {
    /// Where it waits, with its variables, if that is a line of the user's code.
    pub(super) fn place(&self, printer: ValuePrinter<'_>) -> Option<String> {
        let is_hidden =
            has_internals(printer.program.kind_of(self.node)) || self.wait.spawned(printer).is_some();
        (!is_hidden).then(|| printer.show(self.wait.ty, &self.wait.place))
    }

    fn change(&self, printer: ValuePrinter<'_>, fate: Fate) -> ThreadChange {
        ThreadChange { node: self.node as usize, thread: self.name.clone(), fate, place: self.place(printer) }
    }
}

/// The threads of a run.
#[derive(Default)]
pub(super) struct Threads {
    /// Those that wait, the oldest first.
    pub(super) waiting: Vec<Thread>,
    /// See [`super::Trace::has_threads`].
    pub(super) has_threads: Vec<bool>,
    /// For each node, how many threads with each stem have begun there.
    begun: Vec<BTreeMap<String, usize>>,
}

/// An event in a step of a run.
pub(super) struct Turn<'a> {
    pub(super) printer: ValuePrinter<'a>,
    pub(super) number: usize,
    pub(super) choice: Option<&'a Choice>,
    pub(super) ran: &'a NodeEvent,
}

impl Threads {
    pub(super) fn new(program: &Program) -> Self {
        let nodes = program.nodes.len();
        Self { waiting: Vec::new(), has_threads: vec![false; nodes], begun: vec![BTreeMap::new(); nodes] }
    }

    /// The position of the thread that waits under a ticket.
    pub(super) fn position(&self, node: u32, ticket: &Value) -> Option<usize> {
        self.waiting.iter().position(|thread| thread.node == node && thread.wait.ticket == *ticket)
    }

    /// Adds the threads that a test has left in the first world. The run does not have what started them.
    pub(super) fn inherit(&mut self, printer: ValuePrinter<'_>, world: &World) {
        for node in 0..world.node_count() {
            for wait in waits(printer.program, world, node) {
                let stem = wait.spawned(printer).unwrap_or_else(|| UNKNOWN.to_owned());
                self.begin(node, &stem, wait, 0);
            }
        }
    }

    /// The position of the thread that an event continues. `after` is `None` if the step faults.
    pub(super) fn continued(&self, turn: &Turn<'_>, after: Option<&World>) -> Option<usize> {
        let (program, node) = (turn.printer.program, turn.ran.node);
        let ticket = match &turn.ran.event {
            Event::Crash => return None,
            Event::Message { body, .. } => match part_of_call(program, body) {
                Some(Part::Answer(ticket)) => turn.ran.handler.and(Some(ticket)),
                _ => None,
            },
            _ => turn.choice.and_then(|choice| choice.ticket(program)),
        };
        ticket.and_then(|ticket| self.position(node, ticket)).or_else(|| {
            // A transformer hides answers in its own messages. Its tickets are never used again.
            match self.moved(node, &waits(program, after?, node))[..] {
                [only] => Some(only),
                _ => None,
            }
        })
    }

    /// The positions of the threads of a node that are not among its waits as they were.
    fn moved(&self, node: u32, waits: &[Wait]) -> Vec<usize> {
        let is_left = |own: &Wait| under(waits, &own.ticket).is_some_and(|it| it.place == own.place);
        let of_node = self.waiting.iter().enumerate().filter(|(_, thread)| thread.node == node);
        of_node.filter(|(_, thread)| !is_left(&thread.wait)).map(|(at, _)| at).collect()
    }

    /// Moves the threads of a node to where they are after an event.
    pub(super) fn follow(&mut self, turn: &Turn<'_>, after: &World) -> Vec<ThreadChange> {
        let (printer, node) = (turn.printer, turn.ran.node);
        let (mut continued, mut changes) = (self.continued(turn, Some(after)), Vec::new());
        let others =
            self.waiting.iter().enumerate().filter(|(at, it)| it.node == node && Some(*at) != continued);
        let taken: BTreeSet<&Value> = others.map(|(_, thread)| &thread.wait.ticket).collect();
        let waits = waits(printer.program, after, node);
        let new: Vec<Wait> = waits.iter().filter(|wait| !taken.contains(&wait.ticket)).cloned().collect();
        let (spawned, reached): (Vec<Wait>, Vec<Wait>) =
            new.into_iter().partition(|it| it.spawned(printer).is_some());
        // A transformer may run several handlers in one step. Then it is not known which thread has come where.
        let moved = if printer.program.transformed.is_some() { self.moved(node, &waits).len() } else { 0 };
        let is_ambiguous = reached.len() > 1 || moved > 1 && !reached.is_empty();
        if is_ambiguous {
            continued = None;
            self.waiting.retain(|it| it.node != node || under(&waits, &it.wait.ticket).is_some());
            self.waiting.retain(|it| it.node != node || under(&reached, &it.wait.ticket).is_none());
        }
        for thread in self.waiting.iter_mut().filter(|it| it.node == node && moved > 1) {
            // One that waits for more answers has the same ticket.
            if let Some(wait) = under(&waits, &thread.wait.ticket).filter(|it| it.place != thread.wait.place)
            {
                (thread.wait, thread.since) = (wait.clone(), turn.number);
            }
        }
        for wait in reached {
            let at = match continued.take() {
                None if is_ambiguous => self.begin(node, UNKNOWN, wait, turn.number),
                Some(at) => self.advance(at, wait, turn),
                None => self.begin_handler(wait, turn),
            };
            changes.push(self.waiting[at].change(printer, Fate::Waits));
        }
        if let Some(at) = continued {
            changes.push(self.waiting.remove(at).change(printer, Fate::Ends));
        }
        let is_gone = |it: &mut Thread| it.node == node && under(&waits, &it.wait.ticket).is_none();
        let fate = if turn.ran.event == Event::Crash { Fate::Lost } else { Fate::Ends };
        changes.extend(self.waiting.extract_if(.., is_gone).map(|thread| thread.change(printer, fate)));
        let mut spawns = Vec::new();
        for wait in spawned {
            let at = self.begin(node, &wait.spawned(printer).unwrap_or_default(), wait, turn.number);
            self.has_threads[node as usize] = true;
            spawns.push(self.waiting[at].change(printer, Fate::Spawned));
        }
        debug_assert_eq!(
            self.waiting.iter().filter(|it| it.node == node).count(),
            waits.len(),
            "a thread for each wait"
        );
        self.note_calls(turn);
        [spawns, changes].concat()
    }

    /// Moves the thread at a position to its next wait, and returns that position.
    fn advance(&mut self, at: usize, wait: Wait, turn: &Turn<'_>) -> usize {
        let thread = &mut self.waiting[at];
        match &turn.ran.event {
            // It may still wait for the answers of others.
            Event::Message { src, .. } if wait.ticket == thread.wait.ticket => {
                thread.requests.retain(|(peer, _)| peer != src);
            }
            _ => thread.requests.clear(),
        }
        (thread.wait, thread.since) = (wait, turn.number);
        at
    }

    /// Adds the thread of an event's handler, and returns its position.
    fn begin_handler(&mut self, wait: Wait, turn: &Turn<'_>) -> usize {
        let (printer, node) = (turn.printer, turn.ran.node);
        let program = printer.program;
        let stem = match &turn.ran.event {
            Event::Start => "start".to_owned(),
            Event::Crash | Event::Reboot => "reboot".to_owned(),
            Event::Timeout(timer) => format!("timeout {}", program.timers[*timer as usize].name),
            Event::Input { body, .. } => printer.without_labels(program.special.input, body),
            Event::Message { body, .. } => printer.without_labels(program.special.message, body),
        };
        let at = self.begin(node, &stem, wait, turn.number);
        if let Event::Message { src, body } = &turn.ran.event
            && let Some(Part::Request(ticket)) = part_of_call(program, body)
        {
            self.waiting[at].asker = ticket.map(|ticket| (*src, ticket.clone()));
            self.has_threads[node as usize] = true;
        }
        at
    }

    /// Adds a thread, and returns its position. It has a number if another with its name waits at its node.
    fn begin(&mut self, node: u32, stem: &str, wait: Wait, since: usize) -> usize {
        let (stem, begun) = (shorten(stem, NAME_MAX, false), &mut self.begun[node as usize]);
        let count = begun.entry(stem.clone()).or_default();
        *count += 1;
        let has_twin = self.waiting.iter().any(|other| other.node == node && other.stem == stem);
        let name = if has_twin { format!("{} {stem}", ordinal(*count)) } else { stem.clone() };
        self.has_threads[node as usize] |= has_twin || begun.len() > 1;
        self.waiting.push(Thread { node, name, stem, wait, since, requests: Vec::new(), asker: None });
        self.waiting.len() - 1
    }

    /// Notes the requests that an event sends, and the answers that it gives up.
    fn note_calls(&mut self, turn: &Turn<'_>) {
        let node = turn.ran.node;
        for effect in &turn.ran.effects {
            match effect {
                Effect::Send { to, body } => {
                    if let Some(Part::Request(Some(ticket))) = part_of_call(turn.printer.program, body)
                        && let Some(at) = self.position(node, ticket)
                    {
                        self.waiting[at].requests.push((*to, body.clone()));
                    }
                }
                Effect::Release { peer, ticket } => {
                    let is_meant = |held: &Value| ticket.as_ref().is_none_or(|ticket| ticket == held);
                    for thread in &mut self.waiting {
                        if thread.node == *peer {
                            thread.asker.take_if(|(asker, held)| *asker == node && is_meant(held));
                        } else if thread.node == node && is_meant(&thread.wait.ticket) {
                            thread.requests.retain(|(asked, _)| asked != peer);
                        }
                    }
                }
                Effect::Output { .. } | Effect::StartTimer(_) | Effect::StopTimer(_) => {}
            }
        }
    }
}

/// The waits of a node, in the order of their tickets.
fn waits(program: &Program, world: &World, node: u32) -> Vec<Wait> {
    let Some((field, ty)) = waits_field(program, program.kind_of(node)) else { return Vec::new() };
    let entries = world.node(node).field(field).as_map().iter();
    entries.map(|(ticket, place)| Wait { ticket: ticket.clone(), place: place.clone(), ty }).collect()
}

fn under<'w>(waits: &'w [Wait], ticket: &Value) -> Option<&'w Wait> {
    waits.binary_search_by(|wait| wait.ticket.cmp(ticket)).ok().map(|at| &waits[at])
}

/// `2nd`, `3rd`, `11th`.
fn ordinal(number: usize) -> String {
    let suffix = match (number % 100, number % 10) {
        (11..=13, _) => "th",
        (_, 1) => "st",
        (_, 2) => "nd",
        (_, 3) => "rd",
        _ => "th",
    };
    format!("{number}{suffix}")
}
