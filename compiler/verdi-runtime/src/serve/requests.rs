use super::metrics::Stopwatch;
use crate::net::outbox::Outbox;
use crate::process::{Caller, Identity};
use crate::succession::{Encoded, Translation};
use serde::{Deserialize, Serialize};
use std::cell::Cell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::{Duration, SystemTime};
use tokio::sync::{Notify, oneshot};

/// The answer to an input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer<O> {
    /// The first output for the sender of the input.
    Output(O),
    /// No handler of the node accepted the input, and it had no effect. Another node may accept it.
    Declined,
    /// There was no output in time. Whether it took effect is unknown.
    TimedOut,
    /// A handler accepted the input, which never has an output. Clients that speak the binary protocol do not get this answer.
    Accepted,
    /// The machine faulted at the input, as the text says. This attempt had no effect.
    Failed(String),
}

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
                let output =
                    postcard::to_stdvec(output).ok().and_then(|output| (before.output_before)(&output));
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

/// The unanswered inputs.
///
/// The number of a caller contains the time at which the node started, so that an output from before a restart is not mistaken for an
/// answer. It also contains the index of the node, so that every node knows where to send an output.
pub(crate) struct Requests<O> {
    me: u64,
    nodes: u64,
    /// The number of the first unanswered input.
    first: u64,
    waiting: VecDeque<Option<(Duration, Asker<O>)>>,
    /// The generation of new inputs.
    pub(crate) generation: usize,
}

impl<O: Serialize> Requests<O> {
    pub(crate) fn new<N: Identity>(me: N) -> Self {
        // Numbers stay below 2^53 for the next hundred years in a cluster of three: JSON has no more.
        let first = SystemTime::UNIX_EPOCH.elapsed().map_or(1, |time| time.as_micros() as u64);
        Self {
            me: me.index() as u64,
            nodes: N::NAMES.len() as u64,
            first,
            waiting: VecDeque::new(),
            generation: 0,
        }
    }

    /// Adds an input, and returns the caller that stands for it.
    pub(crate) fn open(&mut self, asker: Asker<O>, until: Duration) -> Caller {
        let number = self.first + self.waiting.len() as u64;
        self.waiting.push_back(Some((until, asker)));
        Caller(number * self.nodes + self.me).with_generation(self.generation)
    }

    /// The node that a caller is connected to. `None` for [`Caller::ANYBODY`].
    pub(crate) fn owner(&self, caller: Caller) -> Option<usize> {
        (caller != Caller::ANYBODY).then_some((caller.number() % self.nodes) as usize)
    }

    /// Removes an input, and returns the recipient of its answer. `None` if it has been answered already.
    pub(crate) fn close(&mut self, caller: Caller) -> Option<Asker<O>> {
        let at = (caller.number() / self.nodes).checked_sub(self.first)?;
        let (_, asker) = self.waiting.get_mut(at as usize)?.take()?;
        self.skip();
        Some(asker)
    }

    /// Removes an input whose time is up.
    pub(crate) fn expired(&mut self, now: Duration) -> Option<Asker<O>> {
        let late = self.waiting.front_mut()?.take_if(|(until, _)| *until <= now);
        self.skip();
        late.map(|(_, asker)| asker)
    }

    /// The number of inputs since the first unanswered one. Some of them may be answered.
    pub(crate) fn len(&self) -> usize {
        self.waiting.len()
    }

    fn skip(&mut self) {
        while let Some(None) = self.waiting.front() {
            self.waiting.pop_front();
            self.first += 1;
        }
    }
}
