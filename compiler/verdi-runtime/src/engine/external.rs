//! The engine of an [extern node](crate::external). It meets other nodes and takes part in backups like any
//! engine, and hands calls to its driver.

use super::{Engine, Packet};
use crate::disk::Disk;
use crate::external::Call;
use crate::node::Event;
use crate::process::{self, Identity, Process};
use crate::stored::encoded;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

/// The pause before a failed call runs again, at first and later. Each is twice as long as the one before.
const PAUSE: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(30));

/// Under a transformer, the driver has at most so many calls at a time. The others wait here.
const RUNNING_MAX: usize = 1024;

/// The calls of a node that runs the user's code.
pub(super) struct Calls<P: Process> {
    /// Those that the driver has yet to take.
    queue: VecDeque<Call>,
    /// The number of those that it has.
    running: usize,
    /// Under a transformer: the messages that wait for calls, by the keys of these.
    open: BTreeMap<String, Open<P>>,
    /// When failed calls run again.
    retries: BTreeMap<(Duration, String), Call>,
    /// By node, if the system [keeps the order](Process::KEEPS_ORDER) and one of its messages waits for a
    /// call: its later messages. The transformer would take them, and have them all wait for the last call.
    behind: BTreeMap<P::Node, Line<P::Message>>,
}

struct Open<P: Process> {
    message: P::Message,
    pause: Duration,
}

/// Messages in the order of their arrival, without copies.
struct Line<M> {
    order: VecDeque<M>,
    members: BTreeSet<M>,
}

impl<M: Clone + Ord> Line<M> {
    fn push(&mut self, message: M) {
        if self.members.insert(message.clone()) {
            self.order.push_back(message);
        }
    }

    fn pop(&mut self) -> Option<M> {
        self.members.take(&self.order.pop_front()?)
    }
}

impl<P: Process> Calls<P> {
    pub(super) fn new() -> Self {
        Self {
            queue: VecDeque::new(),
            running: 0,
            open: BTreeMap::new(),
            retries: BTreeMap::new(),
            behind: BTreeMap::new(),
        }
    }

    /// When the next failed call runs again.
    pub(super) fn next_retry(&self) -> Option<Duration> {
        self.retries.first_key_value().map(|((at, _), _)| *at)
    }
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    /// Whether the node only passes requests to the user's code, and runs none of its handlers.
    pub(super) fn is_diverted(&self) -> bool {
        self.calls.is_some() && !process::has_transformer::<P>()
    }

    /// Passes a message of another node to the handlers, or to the user's code.
    pub(super) fn dispatch_message(&mut self, source: P::Node, message: P::Message, now: Duration) {
        match &mut self.calls {
            None => _ = self.happen(Event::Message { source, message }, now),
            Some(calls) if !process::has_transformer::<P>() => {
                calls.queue.push_back(Call {
                    asker: source.index(),
                    request: encoded(&message),
                    key: String::new(),
                });
            }
            Some(calls) => match calls.behind.get_mut(&source) {
                Some(line) => line.push(message),
                None => _ = self.deliver_or_call(source, message, now),
            },
        }
    }

    /// Runs the event of a message. Returns false if it has to wait for a call. A copy does not start the
    /// call again.
    fn deliver_or_call(&mut self, source: P::Node, message: P::Message, now: Duration) -> bool {
        self.happen(Event::Message { source, message: message.clone() }, now);
        let (Some(call), Some(calls)) = (self.node.outside().take_call(), &mut self.calls) else {
            return true;
        };

        if !calls.open.contains_key(&call.key) {
            calls.open.insert(call.key.clone(), Open { message, pause: PAUSE.0 });
            calls.queue.push_back(call);
        }
        if P::KEEPS_ORDER {
            calls.behind.entry(source).or_insert(Line { order: VecDeque::new(), members: BTreeSet::new() });
        }
        false
    }

    /// Takes the calls that should run now. Each must come back through [`Self::finish_call`].
    pub(crate) fn take_calls(&mut self, now: Duration) -> Vec<Call> {
        let Some(calls) = &mut self.calls else { return Vec::new() };
        while let Some(retry) = calls.retries.first_entry().filter(|retry| retry.key().0 <= now) {
            calls.queue.push_back(retry.remove());
        }

        let room = if process::has_transformer::<P>() { RUNNING_MAX - calls.running } else { usize::MAX };
        let taken = Vec::from_iter(calls.queue.drain(..room.min(calls.queue.len())));
        calls.running += taken.len();
        taken
    }

    /// Reports the [reply](crate::external::Reply) of the user's code. Under a transformer, a call without
    /// one runs again.
    pub(crate) fn finish_call(&mut self, call: Call, reply: Option<Vec<u8>>, now: Duration) {
        let (Some(calls), Some(asker)) = (&mut self.calls, P::Node::from_index(call.asker)) else { return };
        calls.running -= 1;

        match (calls.open.get_mut(&call.key), reply) {
            (None, None) => {}
            (None, Some(reply)) => {
                if let Ok(Some(answer)) = postcard::from_bytes(&reply) {
                    self.send(asker, Packet::Message(answer), now);
                }
            }
            (Some(open), None) => {
                calls.retries.insert((now + open.pause, call.key.clone()), call);
                open.pause = PAUSE.1.min(2 * open.pause);
            }
            (Some(open), Some(reply)) => {
                let message = open.message.clone();
                calls.open.remove(&call.key);
                self.node.outside().add_result(call.key, reply);
                self.deliver_in_order(asker, message, now);
            }
        }
    }

    /// Runs the event of a message whose call has returned, and then those of the messages behind it.
    fn deliver_in_order(&mut self, source: P::Node, first: P::Message, now: Duration) {
        let mut next = Some(first);
        while let Some(message) = next {
            if !self.deliver_or_call(source, message, now) {
                return;
            }
            next = self.calls.as_mut().and_then(|calls| calls.behind.get_mut(&source)?.pop());
        }
        self.calls.as_mut().and_then(|calls| calls.behind.remove(&source));
    }
}
