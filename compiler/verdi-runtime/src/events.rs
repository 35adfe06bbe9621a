//! The log of the events at a node, for people and for `verdic trace check`. Each line is a JSON object.
//!
//! ```text
//! {"node":"Replica[0]","n":17,"at":123456,"event":{"Input":{"caller":7,"input":"Read"}},"sent":2,"outputs":[[7,"Empty"]]}
//! ```
//!
//! `n` is the position of the event, `at` the time in microseconds, and `sent` the number of messages that were sent. Each output is
//! a pair of its caller and its value. An event is `"Start"`, `"Reboot"`, `{"Input": …}`,
//! `{"Message": {"source": …, "message": …}}` or `{"Timeout": "election"}`. If the handler faulted, the object has the reason as
//! `fault`, and neither `sent` nor `outputs`. If it chose, `chose` has the position of each chosen element.
//! If a timer has fired for a wait, `wait` is the number of its ticket. If the system reads the clock, `now`
//! is what it showed, in microseconds since 1970. If the node reserves tickets in blocks, a start or reboot
//! has `tickets`: the counter before its handler.

mod rotated;
#[cfg(test)]
mod tests;

pub use rotated::Rotated;

use crate::Time;
use crate::node::{Event, Node, Position};
use crate::process::{Caller, Handled, Identity, Process, Timer};
use serde::Serialize;
use std::io::{Result, Write};
use std::time::Duration;

/// Writes the events of a node.
#[derive(Debug)]
pub struct EventLog<W> {
    to: W,
    line: Vec<u8>,
}

#[derive(Serialize)]
struct Before<'a, P: Process> {
    node: &'static str,
    n: Position,
    at: u64,
    event: Shown<'a, P>,
}

#[derive(Serialize)]
#[serde(bound = "")]
enum Shown<'a, P: Process> {
    Start,
    Input { caller: Caller, input: &'a P::Input },
    Message { source: P::Node, message: &'a P::Message },
    Timeout(&'static str),
    Reboot,
}

#[derive(Serialize)]
#[serde(untagged, bound = "")]
enum After<'a, P: Process> {
    Done { sent: usize, outputs: &'a [(Caller, P::Output)] },
    Stopped { fault: String },
}

#[derive(Serialize)]
#[serde(bound = "")]
struct Outcome<'a, P: Process> {
    #[serde(skip_serializing_if = "Option::is_none")]
    now: Option<Time>,
    #[serde(skip_serializing_if = "Option::is_none")]
    tickets: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    wait: Option<i64>,
    #[serde(skip_serializing_if = "<[u32]>::is_empty")]
    chose: &'a [u32],
    #[serde(flatten)]
    after: After<'a, P>,
}

impl<W: Write> EventLog<W> {
    /// A log that is written to a [`Rotated`] file, or to any other writer. Each line is a single write.
    pub fn new(to: W) -> Self {
        Self { to, line: Vec::new() }
    }

    /// Records an event that a node is about to handle.
    ///
    /// # Errors
    /// If a message or input cannot be written as JSON. All values of the language can.
    pub fn begin<P: Process>(&mut self, node: &Node<P>, event: &Event<P>, now: Duration) -> Result<()> {
        let event: Shown<'_, P> = match event {
            Event::Start => Shown::Start,
            Event::Input { caller, input } => Shown::Input { caller: *caller, input },
            Event::Message { source, message } => Shown::Message { source: *source, message },
            Event::Timeout(timer) | Event::Ending { timer, .. } => Shown::Timeout(timer.name()),
            Event::Reboot => Shown::Reboot,
            Event::Choosing(event, _) | Event::At(_, event) | Event::Given(_, event) => {
                return self.begin(node, event, now);
            }
        };
        let (name, at) = (node.me().name(), now.as_micros() as u64);
        self.line.clear();
        Ok(serde_json::to_writer(&mut self.line, &Before { node: name, n: node.at() + 1, at, event })?)
    }

    /// Records the result, before any effect of the event is released.
    ///
    /// # Errors
    /// Those of the writer.
    pub fn end<P: Process>(&mut self, node: &Node<P>, handled: &Handled) -> Result<()> {
        // An event that was put off has not happened.
        let Some(chose) = node.chosen() else { return Ok(()) };
        let after: After<'_, P> = match (handled, node.caused()) {
            (Err(fault), _) => After::Stopped { fault: fault.to_string() },
            (Ok(_), Some(caused)) => After::Done { sent: caused.sends.len(), outputs: &caused.outputs },
            (Ok(_), None) => After::Done { sent: 0, outputs: &[] },
        };
        // Two objects become one.
        let middle = self.line.len();
        let tickets = node.initial_tickets();
        let wait = node.offered_wait();
        serde_json::to_writer(&mut self.line, &Outcome { now: node.clock(), tickets, wait, chose, after })?;
        self.line.remove(middle - 1);
        self.line[middle - 1] = b',';
        self.line.push(b'\n');
        self.to.write_all(&self.line)
    }

    /// The writer.
    pub fn get_mut(&mut self) -> &mut W {
        &mut self.to
    }

    /// The writer, without the log.
    pub fn into_inner(self) -> W {
        self.to
    }
}
