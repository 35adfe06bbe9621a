//! The engine of an [extern node](crate::external). It meets other nodes and takes part in backups like any
//! engine, but hands requests to its driver, and fires no timers.

use super::{Engine, Packet};
use crate::disk::Disk;
use crate::node::Event;
use crate::process::Process;
use std::time::Duration;

/// A request for the user's code.
pub(crate) struct Call<P: Process> {
    pub(crate) asker: P::Node,
    pub(crate) request: P::Message,
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    /// Keeps all further messages from the handlers and the journal, for [`Self::take_calls`].
    pub(crate) fn divert_calls(&mut self) {
        self.diverted = Some(Vec::new());
    }

    /// Passes a message of another node to the handlers, unless it is diverted.
    pub(super) fn dispatch_message(&mut self, source: P::Node, message: P::Message, now: Duration) {
        if let Some(calls) = &mut self.diverted {
            calls.push(Call { asker: source, request: message });
        } else {
            self.happen(Event::Message { source, message }, now);
        }
    }

    /// Removes the requests that have been diverted.
    pub(crate) fn take_calls(&mut self) -> Vec<Call<P>> {
        self.diverted.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Sends the answer to a diverted request.
    pub(crate) fn answer_call(&mut self, asker: P::Node, answer: P::Message, now: Duration) {
        self.send(asker, Packet::Message(answer), now);
    }
}
