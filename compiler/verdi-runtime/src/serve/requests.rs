use super::metrics::Stopwatch;
use crate::engine::Answer;
use crate::net::outbox::Outbox;
use crate::succession::Encoded;
use crate::translation::Translation;
use serde::Serialize;
use std::cell::Cell;
use std::rc::Rc;
use tokio::sync::{Notify, oneshot};

/// A connection of a client that speaks the binary protocol.
#[derive(Default)]
pub(crate) struct Connection {
    pub(crate) outbox: Outbox,
    /// The number of its unanswered inputs.
    pub(crate) open: Cell<usize>,
    /// Notified when one of them is answered.
    pub(crate) answered: Notify,
    /// How to understand the client, if it was made for the program before this one.
    pub(crate) before: Option<Translation>,
    /// Whether the client may give operators' commands.
    pub(crate) is_operator: bool,
}

impl Connection {
    /// Sends the answer to an input with this number.
    pub(crate) fn answer<O: Serialize>(&self, number: u64, answer: &Answer<O>) {
        let Some(before) = self.before else {
            self.outbox.push(&(number, answer));
            return;
        };
        let translated = match answer {
            Answer::Output(output) => {
                let output = postcard::to_vec(output).ok().and_then(|output| (before.output_before)(&output));
                // The client only learns that it cannot know what happened.
                output.map_or(Answer::TimedOut, |output| Answer::Output(Encoded(output)))
            }
            Answer::Declined => Answer::Declined,
            Answer::TimedOut => Answer::TimedOut,
            Answer::Accepted => Answer::Accepted,
            Answer::Failed(fault) => Answer::Failed(fault.clone()),
        };
        self.outbox.push(&(number, translated));
    }
}

/// The recipient of an answer.
pub(crate) enum Asker<O> {
    /// A connection, and the client's number for the input.
    Connection(Rc<Connection>, u64, Stopwatch),
    /// A request over HTTP, of a tool, or of the program around the node.
    Http(oneshot::Sender<Answer<O>>, Stopwatch),
}

impl<O: Serialize> Asker<O> {
    /// Whether the client was made for the program before this one.
    pub(crate) fn is_earlier(&self) -> bool {
        matches!(self, Self::Connection(connection, ..) if connection.before.is_some())
    }

    pub(crate) fn answer(self, answer: Answer<O>) {
        let (Self::Connection(.., stopwatch) | Self::Http(_, stopwatch)) = &self;
        stopwatch.stop(&answer);
        match self {
            Self::Connection(connection, number, _) => {
                connection.answer(number, &answer);
                connection.open.set(connection.open.get() - 1);
                connection.answered.notify_one();
            }
            // The client may have disconnected.
            Self::Http(asker, _) => drop(asker.send(answer)),
        }
    }
}
