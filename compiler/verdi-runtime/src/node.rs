//! A single node without clock, disk and network. Events go in; records for the disk and effects come out. The caller provides the
//! surroundings, which can be real or simulated.
//!
//! Handlers are deterministic, so the log of a node's events is all that has to be stored. Messages and outputs are held back until
//! all earlier events that changed durable state are on the disk.

#[cfg(test)]
mod tests;
mod timers;

use crate::machine::{Applied, record};
use crate::process::{Caller, Effects, Handled, Process, Wire};
use crate::{Fault, Set};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::time::Duration;
use timers::Timers;

/// Something that happens to a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Event<P: Process> {
    /// The node runs for the first time.
    Start,
    /// An input of a client arrives.
    Input {
        /// The request that it belongs to.
        caller: Caller,
        /// The input.
        input: P::Input,
    },
    /// A message arrives.
    Message {
        /// The sender.
        source: P::Node,
        /// The message.
        message: P::Message,
    },
    /// A timer fires.
    Timeout(P::Timer),
    /// The node comes back from a crash: it has lost its volatile state.
    Reboot,
}

/// The position of an event among all events of its node. The first has position 1.
pub type Position = u64;

/// Events for the disk, in order.
#[derive(Clone, Debug, PartialEq)]
pub struct Batch {
    /// The events in postcard's format, one after the other.
    pub records: Vec<u8>,
    /// The position of the last event.
    pub up_to: Position,
    /// Whether effects wait until the events are on the disk.
    pub sync: bool,
}

/// Events that no effect waits for are written when they have this many bytes.
const GATHERED: usize = 256 << 10;

/// Effects that may happen now.
#[derive(Clone, Debug, PartialEq)]
pub struct Released<P: Process> {
    /// Messages and their destinations.
    pub sends: Vec<(P::Node, P::Message)>,
    /// Outputs and their callers.
    pub outputs: Vec<(Caller, P::Output)>,
}

/// A node.
#[derive(Debug)]
pub struct Node<P: Process> {
    me: P::Node,
    process: P,
    timers: Timers<P>,
    at: Position,
    /// The last event that changed durable state.
    changed_at: Position,
    /// The last such event that was in a batch.
    taken: Position,
    on_disk: Position,
    /// The events since the last batch.
    records: Vec<u8>,
    pending: VecDeque<Pending<P>>,
    /// The inputs that the last event applied to the machine.
    applied: Vec<Applied>,
}

/// The effects of an event, before they are released.
#[derive(Debug)]
struct Pending<P: Process> {
    at: Position,
    /// The event that must be on the disk first.
    needed: Position,
    effects: Released<P>,
}

impl<P: Process> Node<P> {
    /// A node that has never run. Its first event must be [`Event::Start`]. The delays of its timers are drawn from `seed`.
    ///
    /// # Errors
    /// The fault of an initial value.
    pub fn new(me: P::Node, seed: u64) -> Result<Self, Fault> {
        Ok(Self::restored(me, P::new(me)?, 0, seed))
    }

    /// A node in the state that it had at a position. [Replay](Self::replay) the later events from the disk; the first new event must
    /// then be [`Event::Reboot`].
    pub fn restored(me: P::Node, process: P, at: Position, seed: u64) -> Self {
        let timers = Timers::new(seed);
        Self {
            me,
            process,
            timers,
            at,
            changed_at: at,
            taken: at,
            on_disk: at,
            records: Vec::new(),
            pending: VecDeque::new(),
            applied: Vec::new(),
        }
    }

    /// Runs an event from the disk again. Its effects are dropped: they have happened already, or are lost.
    ///
    /// # Errors
    /// The handler's fault.
    pub fn replay(&mut self, event: Event<P>) -> Result<(), Fault> {
        self.run(event, &mut Effects::new())?;
        self.at += 1;
        self.process.take_changed();
        (self.changed_at, self.taken, self.on_disk) = (self.at, self.at, self.at);
        Ok(())
    }

    /// Runs an event. Returns whether a handler accepted it.
    ///
    /// # Errors
    /// The handler's fault. The node must stop, and the event has no effects. It is not written to the disk, because it would stop the
    /// node again after each restart.
    pub fn handle(&mut self, event: Event<P>, now: Duration) -> Handled {
        let before = self.records.len();
        if P::DURABLE {
            // This cannot fail: the buffer is a vector, and all values of the language can be serialized.
            let records = std::mem::take(&mut self.records);
            self.records = postcard::to_extend(&event, records).unwrap_or_default();
        }
        let is_reboot = matches!(event, Event::Start | Event::Reboot);
        let asked = if let Event::Input { caller, .. } = event { caller } else { Caller::ANYBODY };
        let mut fx = Effects::new();
        if is_reboot {
            self.timers.reset(self.process.timers(), now);
        }
        let taken = self.run(event, &mut fx).inspect_err(|_| self.records.truncate(before))?;
        self.at += 1;
        if self.process.take_changed() {
            self.changed_at = self.at;
        }
        self.timers.follow(&fx.timers, now);
        let outputs = fx.outputs.into_iter().map(|(to, output)| (to.unwrap_or(asked), output)).collect();
        let effects = Released { sends: fx.sends, outputs };
        if !effects.is_empty() {
            self.pending.push_back(Pending { at: self.at, needed: self.changed_at, effects });
        }
        Ok(taken)
    }

    fn run(&mut self, event: Event<P>, fx: &mut Effects<P>) -> Handled {
        record(&mut self.applied, || match event {
            Event::Start => self.process.start(fx),
            Event::Input { caller, input } => self.process.input(input, caller, fx),
            Event::Message { source, message } => self.process.message(message, source, fx),
            Event::Timeout(timer) => self.process.timeout(timer, fx),
            Event::Reboot => {
                self.process.crash()?;
                self.process.reboot(fx)
            }
        })
    }

    /// The inputs that the last event applied to the machine.
    pub(crate) fn applied(&self) -> &[Applied] {
        &self.applied
    }

    /// Whether it is time to write a batch: durable state has changed, or there are many events.
    pub fn needs_disk(&self) -> bool {
        self.changed_at > self.taken || self.records.len() > GATHERED
    }

    /// The events since the last batch, for the disk. `None` if there are none.
    pub fn take_batch(&mut self) -> Option<Batch> {
        if self.records.is_empty() {
            return None;
        }
        let sync = self.changed_at > self.taken;
        self.taken = self.changed_at;
        Some(Batch { records: std::mem::take(&mut self.records), up_to: self.at, sync })
    }

    /// Reports that all batches up to a position have been appended to the journal.
    pub fn stored(&mut self, up_to: Position) {
        self.on_disk = self.on_disk.max(up_to);
    }

    /// The effects of the last event, until they are released.
    pub fn caused(&self) -> Option<&Released<P>> {
        self.pending.back().filter(|pending| pending.at == self.at).map(|pending| &pending.effects)
    }

    /// The next effects that may happen, in order.
    pub fn release(&mut self) -> Option<Released<P>> {
        let next = self.pending.front()?;
        if P::DURABLE && next.needed > self.on_disk {
            return None;
        }
        self.pending.pop_front().map(|pending| pending.effects)
    }

    /// When the next timer fires, if one is armed.
    pub fn deadline(&self) -> Option<Duration> {
        self.timers.deadline()
    }

    /// Returns a timer that is due. It is disarmed, or armed again if it is periodic. The caller must run [`Event::Timeout`] for it.
    pub fn due(&mut self, now: Duration) -> Option<P::Timer> {
        self.timers.due(now)
    }

    /// Its identity.
    pub fn me(&self) -> P::Node {
        self.me
    }

    /// Its state.
    pub fn process(&self) -> &P {
        &self.process
    }

    /// The number of events that it has run.
    pub fn at(&self) -> Position {
        self.at
    }

    /// The armed timers.
    pub fn armed(&self) -> Set<P::Timer>
    where
        P::Timer: Wire,
    {
        self.timers.armed()
    }
}

impl<P: Process> Released<P> {
    fn is_empty(&self) -> bool {
        self.sends.is_empty() && self.outputs.is_empty()
    }
}
