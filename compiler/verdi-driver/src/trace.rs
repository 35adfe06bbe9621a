//! Runs as data for people. All names and values are text, and each copy of a packet has an id, so that a renderer
//! needs neither the program nor the machine.
//!
//! A run in which handlers wait is recorded twice. People see it with names for threads and handles, and
//! files for other tools have it [in full](Trace::in_full).

mod brief;
mod build;
mod calls;
mod choice;
mod describe;
mod diff;
mod elide;
mod flight;
mod handles;
mod inner;
mod itf;
mod json;
mod layer;
mod names;
mod printer;
mod reasons;
pub(crate) mod recorded;
mod repeated_values;
mod requests;
mod rounds;
mod rows;
mod threads;
mod time;
pub mod values;
mod waiting;

pub(crate) use build::is_ignored;
pub use build::{Builder, trace_of};
pub(crate) use calls::{Part, has_internals, part_of_call};
pub use choice::{choice_args, choice_from, rule_name};
pub(crate) use choice::{choosing, describe, list};
pub(crate) use describe::{notice_text, passing_text, shorten};
pub use itf::{trace_itf, value_to_itf};
pub(crate) use json::{ending_json, packet_json, shown_steps_json};
pub use json::{steps_json, view_json};
pub use layer::Layer;
pub(crate) use names::Names;
pub use printer::fault_text;
pub use reasons::{Reason, ReasonKind, SourceLine};
pub(crate) use rows::Row;
pub use time::Moment;
pub use waiting::Waiter;
pub(crate) use waiting::waiters;

use serde_json::Value as Json;
use std::borrow::Cow;
use verdi_diagnostics::Span;
use verdi_machine::{Choice, Source};

/// A run from the first world on.
#[derive(Clone, Debug, Default)]
pub struct Trace {
    /// The names of the nodes, in order: the lanes of a chart.
    pub nodes: Vec<String>,
    /// The steps. The first one is the start of the nodes.
    pub steps: Vec<Step>,
    /// The packets in flight in the last world.
    pub in_flight: Vec<Packet>,
    /// An explanation of the last world.
    pub ending: Ending,
    /// What the run needs in order to fail.
    pub reasons: Vec<Reason>,
    /// The parts of the last world that the violated property has read.
    pub reads: Vec<Source>,
    /// The choices that replay the run. A view of one layer has none.
    pub choices: Vec<Choice>,
    /// The tick of the run, if it is not that of its check.
    pub shorter_tick: Option<ShorterTick>,
    /// For each node, whether it is a service of a library.
    pub is_service: Vec<bool>,
    /// Whether details are left out. Lists and charts then mark the steps that the reasons are about.
    pub is_brief: bool,
    /// For an infinite run: the number of the step after which its cycle begins. It is the last step if nothing more
    /// happens.
    pub back: Option<usize>,
    /// The names of the variables in [`Trace::states`].
    pub vars: Vec<String>,
    /// The world after each step that did not fault, in the Informal Trace Format.
    pub states: Vec<Json>,
    /// What people are shown instead, if `--layer` selects one layer.
    pub view: Option<Box<Trace>>,
    /// The same steps without names for threads and handles, if these steps have any. Only it has `states` then.
    pub full: Option<Box<Trace>>,
    /// The name of each handle and function literal, and what it stands for.
    pub handles: Vec<(String, String)>,
    /// For each node, whether its own name is not enough to name its threads. Empty if threads have no names.
    pub has_threads: Vec<bool>,
}

/// A tick that divides the one of a check.
#[derive(Clone, Copy, Debug)]
pub struct ShorterTick {
    /// Its length in microseconds.
    pub us: i64,
    /// The bound on ticks that allows as much time as the check's own, if it has one.
    pub ticks_max: Option<u64>,
}

/// An explanation of the last world of a run.
#[derive(Clone, Debug, Default)]
pub struct Ending {
    /// One line, such as `mutual_exclusion fails`.
    pub headline: String,
    /// The facts behind it: what quantifiers drew, and which values were read.
    pub details: Vec<String>,
    /// In a deadlock or an infinite run: the threads that wait.
    pub waiting: Vec<Waiter>,
    /// The line of the invariant that is false, if the run has reasons.
    pub claim: Option<SourceLine>,
}

impl Ending {
    /// An ending that lists no threads.
    pub fn new(headline: String, details: Vec<String>) -> Self {
        Self { headline, details, waiting: Vec::new(), claim: None }
    }
}

/// One firing of a rule.
#[derive(Clone, Debug)]
pub struct Step {
    /// The number of the step in the run. A view of one layer skips numbers, and may have several steps with the same
    /// number.
    pub number: usize,
    /// The name of the rule; `start` for the first step.
    pub rule: String,
    /// The names of the rule's binders, and what each drew, as text.
    pub args: Vec<(String, String)>,
    /// What the binders drew, as JSON, to replay the step.
    pub choice: Vec<Json>,
    /// The timers that it drew, after the positions of their binders. JSON has only their names, which several
    /// timers may share.
    pub timers: Vec<(usize, u32)>,
    /// What its handler chose, as tests write it after the step: ` choosing 1`. May be empty.
    pub choosing: String,
    /// Whether it is known that its handler could have chosen nothing else.
    pub had_no_choice: bool,
    /// The call whose answer it brings.
    pub call: Option<Call>,
    /// The name of the thread that it continues.
    pub thread: Option<String>,
    /// The node for whose crash it runs `on down`.
    pub noticed: Option<usize>,
    /// The event that the rule caused at a node.
    pub event: Event,
    /// The nodes whose handlers ran, and the names of the handlers.
    pub handlers: Vec<(usize, String)>,
    /// Whether one of the handlers is an `on call`.
    pub handles_call: bool,
    /// The source of the wait that it ends, or else of the first of these handlers.
    pub span: Option<Span>,
    /// Whether no handler accepted the event.
    pub ignored: bool,
    /// In a view of the innermost system: whether it received a packet that it has not sent, or not as often.
    pub unsent: bool,
    /// Messages, outputs, timers and lost packets, in order.
    pub acts: Vec<Act>,
    /// The differences between the worlds before and after the step.
    pub changes: Vec<Change>,
    /// What becomes of threads. Where these have no names, their waits are among the `changes`.
    pub thread_changes: Vec<ThreadChange>,
    /// The fault of the step, if it has no world after it.
    pub fault: Option<String>,
    /// Its time, if the run has clocks.
    pub moment: Option<Moment>,
    /// How many ticks it stands for: 0 for an event, 1 for a tick or a slip, and more for a leap.
    pub ticks: u64,
}

impl Step {
    /// A step in which nothing happens but an event.
    pub fn new(number: usize, rule: &str, event: Event) -> Self {
        Self {
            number,
            rule: rule.to_owned(),
            args: Vec::new(),
            choice: Vec::new(),
            timers: Vec::new(),
            choosing: String::new(),
            had_no_choice: false,
            call: None,
            thread: None,
            noticed: None,
            event,
            handlers: Vec::new(),
            handles_call: false,
            span: None,
            ignored: false,
            unsent: false,
            acts: Vec::new(),
            changes: Vec::new(),
            thread_changes: Vec::new(),
            fault: None,
            moment: None,
            ticks: 0,
        }
    }

    /// Whether nothing happens in it but that all clocks advance.
    pub fn is_tick(&self) -> bool {
        self.fault.is_none() && self.moment.as_ref().is_some_and(|it| it.passes > 0 && it.slip.is_none())
    }
}

/// A call that has been answered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// Where its caller waits: `line 22`.
    pub place: String,
    /// The request, as a call writes it: `Write(1, None)`.
    pub request: String,
    /// The value of the answer, or `done`.
    pub answer: String,
}

/// What a step does to a thread.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ThreadChange {
    /// The position of its node.
    pub node: usize,
    /// Its name.
    pub thread: String,
    /// What becomes of it.
    pub fate: Fate,
    /// The place at which it waits or has waited, with its variables. `None` if the user's code has no such place.
    pub place: Option<String>,
}

/// What becomes of a thread in a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// `spawn` creates it.
    Spawned,
    /// It comes to a wait.
    Waits,
    /// It runs to its end.
    Ends,
    /// Its node crashes.
    Lost,
}

/// An event at a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The nodes start.
    Start,
    /// A client sends an input.
    Input {
        /// The node.
        at: usize,
        /// The number of the caller, if there are several.
        caller: Option<u32>,
        /// The input.
        body: String,
    },
    /// A packet arrives.
    Deliver(Packet),
    /// A timer fires.
    Timeout {
        /// The node.
        at: usize,
        /// The timer.
        timer: String,
    },
    /// A node loses its volatile state.
    Crash {
        /// The node.
        at: usize,
    },
    /// A node restarts.
    Reboot {
        /// The node.
        at: usize,
    },
    /// None: only the network changes.
    Network,
    /// In lists and charts: repeated rounds, with the line that is shown instead.
    Rounds(String),
    /// In a view of one layer: steps in which nothing happened there.
    Folded {
        /// The number of steps.
        steps: usize,
        /// The layers that took them.
        of: String,
    },
}

impl Event {
    /// The node at which it happens, if it happens at one.
    pub(crate) fn node(&self) -> Option<usize> {
        match self {
            Self::Input { at, .. } | Self::Timeout { at, .. } | Self::Crash { at } | Self::Reboot { at } => {
                Some(*at)
            }
            Self::Deliver(packet) => Some(packet.dst),
            Self::Start | Self::Network | Self::Rounds(_) | Self::Folded { .. } => None,
        }
    }
}

/// A copy of a packet, from the step that put it in flight to the step that removed it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Packet {
    /// The id of the copy, unique in its trace.
    pub id: usize,
    /// The position of its source among the nodes.
    pub src: usize,
    /// The position of its destination.
    pub dst: usize,
    /// The message.
    pub body: String,
    /// Whether the message is the answer to a call.
    pub is_answer: bool,
    /// The number of the step that put it in flight.
    pub sent_in: usize,
}

/// Something that a step did other than change state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Act {
    /// A node sent a message.
    Send(Packet),
    /// The network put a packet in flight that no node sent: a duplicate.
    Add(Packet),
    /// The network removed a packet that was not delivered: a drop.
    Lose(Packet),
    /// A node gave an output to a client.
    Output {
        /// The node.
        at: usize,
        /// The number of the caller, if there are several.
        caller: Option<u32>,
        /// The output.
        body: String,
    },
    /// A node armed a timer.
    StartTimer(usize, String),
    /// A node disarmed a timer.
    StopTimer(usize, String),
}

/// A part of the world that a step changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The position of the node; `None` for a variable of the network.
    pub node: Option<usize>,
    /// The field or variable that contains the part, if it is known.
    pub source: Option<Source>,
    /// The path to the part, such as `queue` or `next[Server]`.
    pub path: String,
    /// The value before the step.
    pub before: String,
    /// The value after the step.
    pub after: String,
}

impl Trace {
    /// The name of a node.
    pub fn node(&self, at: usize) -> &str {
        self.nodes.get(at).map_or("?", String::as_str)
    }

    /// The number of steps after the start.
    pub fn len(&self) -> usize {
        self.steps.last().map_or(0, |step| step.number)
    }

    /// Whether nothing happened after the start.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The steps with all values in full, and without the names of threads.
    pub fn in_full(&self) -> &Self {
        self.full.as_deref().unwrap_or(self)
    }

    /// What people are shown: the view of one layer if there is one, and otherwise the run itself.
    pub fn visible(&self) -> Cow<'_, Self> {
        match &self.view {
            None => Cow::Borrowed(self),
            Some(view) => Cow::Owned(Self {
                ending: self.ending.clone(),
                reasons: self.reasons.clone(),
                back: self.back,
                ..Self::clone(view)
            }),
        }
    }

    /// The run with ticks in a row as one step, which has the number of the last. The cycle of an infinite run begins a new one.
    pub fn with_ticks_joined(&self) -> Cow<'_, Self> {
        if !self.steps.iter().any(Step::is_tick) {
            return Cow::Borrowed(self);
        }
        let joins =
            |one: &Step, next: &Step| one.is_tick() && next.is_tick() && Some(one.number) != self.back;
        let joined = self.steps.chunk_by(joins).map(|steps| {
            let mut last = steps[steps.len() - 1].clone();
            last.ticks = steps.iter().map(|step| step.ticks).sum();
            if let Some(moment) = &mut last.moment {
                moment.passes = steps.iter().flat_map(|step| &step.moment).map(|it| it.passes).sum();
            }
            last
        });
        Cow::Owned(Self { steps: joined.collect(), ..self.clone() })
    }

    /// Whether the step at a position is the first with its number.
    pub fn is_numbered(&self, at: usize) -> bool {
        let step = &self.steps[at];
        let before = at.checked_sub(1).map(|at| self.steps[at].number);
        !matches!(step.event, Event::Rounds(_) | Event::Folded { .. }) && before != Some(step.number)
    }

    /// For an infinite run: the position of the first step of its cycle.
    pub fn loop_start(&self) -> Option<usize> {
        let back = self.back?;
        self.steps.iter().position(|step| step.number > back)
    }
}
