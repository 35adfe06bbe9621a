//! What the compiler has added an item for.
//!
//! Calls, waits and clocks become ordinary fields, timers, types and functions. A pass that needs one of them
//! finds it by its role, never by its name. Roles are not part of printed Core, which checkpoints hash.

use crate::{Field, FieldId, HIDDEN, Kind, Timer, TransformedSystem};
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

/// What a field of a node holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum FieldRole {
    /// Ordinary state.
    Plain,
    /// State that a node from a library keeps to itself. In the source, its name begins with `_`.
    Internal,
    /// The handlers that wait, by their tickets.
    Waits,
    /// The calls that the node has not answered yet: by the ticket of its own wait, the asker and the asker's
    /// ticket.
    Replies,
    /// The number of waits so far, unless tickets are used again.
    Tickets,
    /// Whether the timer at this position is to be armed when its handler no longer waits.
    Held(u32),
    /// The node's clock.
    Clock,
    /// The [countdowns](crate::Countdown) of the declared timers.
    Countdowns,
    /// The countdowns of `within` and `sleep`, by ticket.
    Deadlines,
    /// The countdowns of `yield` and `await until`, by ticket, if lateness is limited.
    Pauses,
    /// The callers that have crashed, and for which `on down` has not run yet.
    Crashed,
    /// A countdown for each of these callers, if `delay` limits how late `on down` runs.
    Notices,
    /// Whether the node has started or rebooted since its last crash, if it watches or has a process number.
    Running,
    /// A number that rises at each restart of the node, if it is watched and tickets are numbered.
    Process,
    /// The highest such number that the node has seen of each caller.
    Processes,
    /// Under `durable inner`: whether the timer at this position is armed, even while the node is down.
    Armed(u32),
    /// Under `durable inner`, in checks and tests: false from a crash until the reboot.
    Up,
}

impl FieldRole {
    /// Whether reports leave the field out of a node's ordinary state.
    pub fn is_hidden(self) -> bool {
        self != Self::Plain
    }

    /// Whether the field has the handlers that wait, or the calls that they have to answer.
    pub fn holds_threads(self) -> bool {
        matches!(self, Self::Waits | Self::Replies)
    }

    /// Whether the field is a map of countdowns.
    pub fn holds_countdowns(self) -> bool {
        matches!(self, Self::Countdowns | Self::Deadlines | Self::Pauses | Self::Notices)
    }
}

/// What the firing of a timer means.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum TimerRole {
    /// A timer of the source runs its handler.
    Declared,
    /// A wait with `within` times out.
    Within,
    /// A `sleep` ends.
    Sleep,
    /// A step of the rule `resume` ends a `yield` or `await until`, or begins a thread. The timer is never
    /// armed.
    Resume,
    /// A step of the rule `down` runs `on down`. The timer is never armed.
    Down,
}

impl TimerRole {
    /// Whether the timer has a rule of its own, so that it needs no network with timeouts.
    pub fn has_own_rule(self) -> bool {
        matches!(self, Self::Resume | Self::Down)
    }
}

/// What the values of a data type stand for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum DataRole {
    /// Ordinary data.
    Plain,
    /// The names of waits.
    Ticket,
    /// The places of waits, with their variables.
    Wait,
    /// The fairness that a handler declares; see [`crate::FAIRNESS`].
    Fairness,
    /// The caller for which a step runs `on down`.
    Notice,
}

/// What a constructor stands for.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum CtorRole {
    /// Ordinary data, or a declared message, input or output.
    Plain,
    /// The message that makes a call.
    Request,
    /// The message that answers the call of this name.
    Answer(SmolStr),
    /// The message that stands for a [release](crate::Calls).
    Release,
    /// The message by which a node tells its watchers that it has restarted.
    Restart,
    /// A place in the source at which a handler waits.
    Place(PlaceNames),
    /// A place at which the thread that serves a call waits.
    PlaceInCall(PlaceNames),
    /// The place at which a thread waits for its first step in the proc of this name.
    Spawn(SmolStr),
    /// A function that is passed to a call or proc, with its source. The fields are what it has captured.
    Function(SmolStr),
}

/// The names of a place at which a handler waits. The name of its constructor, such as `line 9#1`, is the one
/// that older traces and checkpoints have, and the one from which emitted variants get their identifiers.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct PlaceNames {
    /// Its name in stored data, which is unique and depends on no line: `Shop, on start, after Charge 2`.
    pub stored: SmolStr,
    /// Its name in reports: `line 9`.
    pub shown: SmolStr,
}

impl CtorRole {
    /// The names of a place in the source.
    pub fn place_names(&self) -> Option<&PlaceNames> {
        match self {
            Self::Place(names) | Self::PlaceInCall(names) => Some(names),
            Self::Plain
            | Self::Request
            | Self::Answer(_)
            | Self::Release
            | Self::Restart
            | Self::Spawn(_)
            | Self::Function(_) => None,
        }
    }

    /// Whether the constructor is a message of a call, whose last field is for a ticket.
    pub fn has_ticket(&self) -> bool {
        matches!(self, Self::Request | Self::Answer(_) | Self::Release)
    }
}

/// What a function does for its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum FunctionRole {
    /// Nothing that a pass treats specially.
    Plain,
    /// It says whether an `await until` can go on.
    WaitCondition,
    /// It runs the handlers of the outermost transformer's subject for one class of events.
    SubjectHandlers,
}

impl Field {
    /// What reports call a field with [`FieldRole::Waits`].
    pub const WAITS_LABEL: &str = "waits at";

    /// Whether the field has this role in the system itself, rather than in the subject of a transformer.
    pub fn is_own(&self, role: FieldRole) -> bool {
        self.role == role && self.depth == 0
    }

    /// What reports call the field. Of the hidden fields, they show only the waits and the clock.
    pub fn shown_name(&self) -> Option<&str> {
        match self.role {
            FieldRole::Plain => Some(&self.name),
            FieldRole::Clock => Some("now"),
            FieldRole::Waits => Some(Self::WAITS_LABEL),
            _ => None,
        }
    }

    /// The name in the field's declaration, if it has one.
    pub fn declared_name(&self) -> Option<&str> {
        match self.role {
            FieldRole::Plain => Some(self.unwrapped_name()),
            FieldRole::Internal => Some(self.unwrapped_name().trim_start_matches(HIDDEN)),
            _ => None,
        }
    }

    /// The name that the field had before any transformer wrapped it.
    pub(crate) fn unwrapped_name(&self) -> &str {
        self.name.trim_start_matches(TransformedSystem::INNER)
    }
}

impl Kind {
    /// The field that has this role in the system itself; see [`Field::is_own`].
    pub fn own_field(&self, role: FieldRole) -> Option<FieldId> {
        self.fields.iter().find(|(_, field)| field.is_own(role)).map(|(id, _)| id)
    }
}

impl Timer {
    /// Whether it ends the waits of `within`, `sleep`, `yield` or `await until`, and is not declared.
    pub fn ends_waits(&self) -> bool {
        self.role != TimerRole::Declared
    }
}
