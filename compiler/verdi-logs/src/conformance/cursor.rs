//! The position in a node's log.

use super::log::{HandlerResult, LogEntry, Reader, Start};
use super::survey::{LogSummary, Survey};
use verdi_core::{Durability, Field, FieldId, FieldRole, Program};
use verdi_driver::trace::values::emitted::is_partly_unknown;
use verdi_machine::{Event, NodeState, World};

/// The next event in a node's log, and what is known about the node before it.
pub(super) struct Cursor<'a> {
    pub(super) node: u32,
    log: Reader<'a>,
    /// See [`super::survey::LogSummary::start`].
    pub(super) start: Start,
    /// See [`super::survey::LogSummary::remembered`].
    remembered: Vec<Option<u64>>,
    /// The number of restarts so far.
    restarts: usize,
    /// Whether the node has restarted with data from its disk.
    has_rebooted: bool,
    /// Whether the node's current process takes tickets without waiting for the disk.
    reserves_tickets: bool,
    /// The position of the last event among all events of the node.
    at: u64,
    /// Whether the next restart undoes the events up to it.
    pub(super) undone: bool,
    /// The world after the undone events so far, if the model could follow them.
    pub(super) undone_world: Option<World>,
    /// The number of events that the first pass found and that are not read yet.
    left: u64,
    pub(super) next: Option<LogEntry>,
}

/// Whether events are missing before the one that was read.
pub(super) enum Gap {
    /// No event is missing.
    Nothing,
    /// Events are missing, so the state of the node is unknown. The text says why.
    StateUnknown(String),
    /// The node restarted without durable state, so its state is known again. The text says which events are missing.
    StateReset(Option<String>),
}

impl<'a> Cursor<'a> {
    pub(super) fn new(log: Reader<'a>, node: u32, summary: LogSummary) -> Self {
        let LogSummary { remembered, events: left, start, .. } = summary;
        Self {
            node,
            log,
            start,
            remembered,
            restarts: 0,
            has_rebooted: false,
            reserves_tickets: false,
            at: 0,
            undone: false,
            undone_world: None,
            left,
            next: None,
        }
    }

    /// Reads the next event.
    pub(super) fn advance(&mut self, program: &Program, survey: &Survey) -> anyhow::Result<Gap> {
        let is_first = self.at == 0 && self.next.is_none();
        let name = program.node_name(self.node);
        if self.left == 0 {
            self.next = None;
            return Ok(Gap::Nothing);
        }
        self.left -= 1;
        self.next = self.log.next(&mut |caller| survey.caller(caller))?;
        let Some(LogEntry { n, event, result, place, tickets, .. }) = &self.next else {
            anyhow::bail!("the log of {name} was truncated while it was being read: check a copy of it");
        };
        let is_restart = matches!(event, Event::Start | Event::Reboot);
        let has_lost_data = *event == Event::Start && self.has_rebooted;
        self.has_rebooted |= *event == Event::Reboot;
        if is_restart && !is_first {
            self.restarts += 1;
        }
        if is_restart || is_first {
            self.undone = self.remembered.get(self.restarts) == Some(&None);
            self.undone_world = None;
            self.reserves_tickets = tickets.is_some();
        }
        let expected = self.at + 1;
        let is_missing = match event {
            Event::Start => *n != 1,
            Event::Reboot => *n > expected || is_first,
            _ => *n != expected,
        };
        let failed = matches!(result, HandlerResult::Failed(_));
        self.at = if failed { n.saturating_sub(1) } else { *n };
        let missing = is_missing.then(|| {
            format!("{place}: events of {name} are missing before this one, which has the number {n}")
        });
        if *event == Event::Reboot
            && fields(program, self.node).all(|(_, field)| field.durability == Durability::Volatile)
        {
            return Ok(Gap::StateReset(missing));
        }
        if has_lost_data {
            return Ok(Gap::StateUnknown(format!(
                "{place}: {name} starts without the data that it had at an earlier reboot, which no node of the model does"
            )));
        }
        if matches!(event, Event::Message { body, .. } if is_partly_unknown(body)) {
            return Ok(Gap::StateUnknown(format!(
                "{place}: {name} receives the state of an extern machine, which the model does not know, \
                 so later events of {name} cannot be checked"
            )));
        }
        Ok(missing.map_or(Gap::Nothing, Gap::StateUnknown))
    }

    /// Whether the node still remembered the last event after its next restart.
    pub(super) fn is_remembered(&self) -> bool {
        self.remembered.get(self.restarts).copied().flatten().is_none_or(|remembered| self.at <= remembered)
    }

    /// Whether a crash undid an event that the node did not remember. It did if the event changed durable state,
    /// because this change never reached the disk. Until then, no effects of this event and of those after it are
    /// visible to others.
    pub(super) fn undoes(&mut self, program: &Program, before: &NodeState, after: &NodeState) -> bool {
        let reserved = self.reserves_tickets.then_some(FieldRole::Tickets);
        let mut durable = fields(program, self.node)
            .filter(|(_, field)| field.durability == Durability::Durable && Some(field.role) != reserved);
        self.undone |= durable.any(|(id, _)| before.field(id) != after.field(id));
        self.undone
    }
}

/// The fields of a node without its clock, which each event sets.
fn fields(program: &Program, node: u32) -> impl Iterator<Item = (FieldId, &Field)> {
    program.kind_of(node).fields.iter().filter(|(_, field)| field.role != FieldRole::Clock)
}
