//! A single node without clock, disk and network. Events go in; records for the disk and effects come out. The caller provides the
//! surroundings, which can be real or simulated.
//!
//! Handlers are deterministic, so the log of a node's events, choices and readings of its clock is all that has to be stored. Messages and
//! outputs are held back until all earlier events that changed durable state are on the disk.

mod put_off;
#[cfg(test)]
mod tests;
pub(crate) mod tickets;
#[cfg(test)]
mod time_tests;
mod timers;

use crate::choices::{Choices, replaying};
use crate::clock::{self, Clock};
use crate::machine::{Applied, record, take_unhandled};
use crate::process::{Caller, Effects, Handled, Process, Purpose, Timer, Wire};
use crate::{Fault, FaultKind, Random, Set, Time};
use put_off::PutOff;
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
    /// In a journal: an event, and the positions of the elements that its handler chose.
    ///
    /// Without positions, it marks a reboot that skips the reserved tickets. The reboots in the journals of
    /// earlier releases skip none, and these releases never wrote an empty list. If such a reboot has a
    /// time, the node has lost its folder, and the time determines its next ticket.
    Choosing(#[serde(deserialize_with = "crate::data::bounded::nested")] Box<Event<P>>, Vec<u32>),
    /// In the journal of a system that reads the clock: the time of an event.
    At(Time, #[serde(deserialize_with = "crate::data::bounded::nested")] Box<Event<P>>),
}

/// The position of [`Event::At`] among the variants.
const AT: u32 = 6;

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

/// An event is put off after so many combinations of choices that lead to one without elements.
const TRIES_MAX: usize = 1 << 16;

/// What was put off and has read the clock is tried again after this time, even if nothing happens.
const POLL: Duration = Duration::from_millis(10);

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
    clock: Clock,
    /// Whether the last handler has read the clock.
    has_read_clock: bool,
    /// When to try again what may only wait for the clock, or a thread that has faulted.
    poll_at: Option<Duration>,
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
    /// What its handler chose. `None` if it had nothing to choose from, so that the event has not happened.
    chosen: Option<Vec<u32>>,
    /// The ticket counter before the last handler, if its event was a start or reboot.
    initial_tickets: Option<i64>,
    /// When the node came back without its data folder, until its first reboot.
    returned_at: Option<Time>,
    /// The wait that the current event ends by a timeout: its timer and its ticket.
    ended_wait: Option<(P::Timer, i64)>,
    /// Whether the last event that faulted was rolled back.
    has_rolled_back: bool,
    /// Whether the last event was an input that a transformer took only to find no handler for it.
    has_ignored_input: bool,
    condition_faults: Vec<Fault>,
    put_off: PutOff<Event<P>>,
    random: Random,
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
    /// A node that has never run. Its first event must be [`Event::Start`]. Its choices and the delays of its timers are drawn from `seed`.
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
            clock: Clock::default(),
            has_read_clock: false,
            poll_at: None,
            at,
            changed_at: at,
            taken: at,
            on_disk: at,
            records: Vec::new(),
            pending: VecDeque::new(),
            applied: Vec::new(),
            chosen: Some(Vec::new()),
            initial_tickets: None,
            returned_at: None,
            ended_wait: None,
            has_rolled_back: false,
            has_ignored_input: false,
            condition_faults: Vec::new(),
            put_off: PutOff::new(),
            random: Random::new(!seed),
        }
    }

    /// Lets the clock of a [restored](Self::restored) node go on after the time of its last event.
    pub(crate) fn with_clock_after(self, last: Time) -> Self {
        Self { clock: Clock::after(last), ..self }
    }

    /// Reports what the machine's clock shows. The node's own follows it forwards, and otherwise advances with `now`.
    pub fn follow_clock(&mut self, machine: Time, now: Duration) {
        self.clock.follow(machine, now);
    }

    /// How long a node that has been restored should wait before it runs, or its clock is ahead of the machine's. This is more than a second
    /// only if that was set back.
    pub fn clock_lead(&self, machine: Time) -> Duration {
        if P::READS_CLOCK { self.clock.lead(machine) } else { Duration::ZERO }
    }

    /// What its clock shows, if the system reads it.
    pub(crate) fn clock_at(&self, now: Duration) -> Option<Time> {
        P::READS_CLOCK.then(|| self.clock.shows(now))
    }

    /// The time of the last event, if the system reads the clock.
    pub fn clock(&self) -> Option<Time> {
        P::READS_CLOCK.then_some(self.clock.last)
    }

    /// Runs an event from the disk again. Its effects are dropped: they have happened already, or are lost.
    ///
    /// # Errors
    /// The handler's fault.
    pub fn replay(&mut self, event: Event<P>) -> Result<(), Fault> {
        if let Event::At(time, _) = event {
            self.clock = Clock::after(time);
        }
        replaying(|| self.run(event, &mut Effects::new()))?;
        self.at += 1;
        self.process.take_changed();
        (self.changed_at, self.taken, self.on_disk) = (self.at, self.at, self.at);
        Ok(())
    }

    /// Runs an event. Returns whether a handler accepted it. If that has nothing to choose from, nothing happens: a timer fires again
    /// later, and a message comes back from [`Self::retry`].
    ///
    /// # Errors
    /// The handler's fault. The node must stop, unless it [has rolled back](Self::has_rolled_back). The event
    /// has no effects. It is not written to the disk, because it would fault again after each restart.
    pub fn handle(&mut self, event: Event<P>, now: Duration) -> Handled {
        let before = self.records.len();
        let is_reboot = matches!(event, Event::Start | Event::Reboot);
        let asked = if let Event::Input { caller, .. } = event { caller } else { Caller::ANYBODY };
        let mut fx = Effects::new();
        if is_reboot {
            self.timers.reset(self.process.timers(), now);
        }
        if P::READS_CLOCK {
            self.clock.read(now);
        }

        let saved = self.undoes_faults().then(|| self.process.clone());
        let may_be_lost = matches!(event, Event::Input { .. } | Event::Message { .. });
        let block = tickets::block(&mut self.process);
        let event = self.with_ticket_skip(event, block);
        take_unhandled();
        let handled = if P::CHOOSES {
            self.run_choosing(event, &mut fx, now)
        } else {
            self.write(&event);
            self.run(event, &mut fx)
        };
        self.has_ignored_input =
            take_unhandled() && fx == Effects::new() && saved.as_ref() == Some(&self.process);
        let taken = handled.inspect_err(|_| {
            self.records.truncate(before);
            self.roll_back(saved, may_be_lost, now);
        })?;
        if self.chosen.is_none() {
            return Ok(false);
        }

        self.at += 1;
        let reserves = P::READS_CLOCK && self.clock.reserve();
        // Even a node without durable fields must remember its start, or a crash would make it start again.
        let has_changed = self.process.take_changed() || (P::DURABLE && self.at == 1);
        if has_changed || reserves || tickets::block(&mut self.process) != block {
            self.changed_at = self.at;
        }
        self.timers.follow(&fx, now);
        let outputs = fx.outputs.into_iter().map(|(to, output)| (to.unwrap_or(asked), output)).collect();
        let effects = Released { sends: fx.sends, outputs };
        if !effects.is_empty() {
            self.pending.push_back(Pending { at: self.at, needed: self.changed_at, effects });
        }
        Ok(taken)
    }

    /// Whether a fault leaves the state from before its event. A replicated machine rolls back by itself, and
    /// a fault of the code around it is a bug.
    pub(crate) fn undoes_faults(&self) -> bool {
        !crate::process::has_machine::<P>() && self.process.replicated_log().is_none()
    }

    /// Restores the state from before a fault. The node can go on if the model has a run in which the event
    /// does not happen now: an input or a message is lost, or a wait ends later.
    fn roll_back(&mut self, saved: Option<P>, may_be_lost: bool, now: Duration) {
        self.has_rolled_back = saved.is_some() && (may_be_lost || self.ended_wait.is_some());
        let Some(saved) = saved else { return };

        self.process = saved;
        if let Some((timer, ticket)) = self.ended_wait {
            self.timers.postpone_wait(timer, ticket, now);
        }
    }

    /// Whether the last event was an input that had no effect, since the subject of the system's transformer
    /// has no handler for it.
    pub(crate) fn has_ignored_input(&self) -> bool {
        self.has_ignored_input
    }

    /// After [`Self::handle`] has returned a fault: whether the state is as before, so the node can go on.
    pub fn has_rolled_back(&self) -> bool {
        self.has_rolled_back
    }

    /// The distinct faults of waiting conditions since the node was opened, the oldest first.
    pub(crate) fn condition_faults(&self) -> &[Fault] {
        &self.condition_faults
    }

    /// Makes a reboot skip the rest of the current block of tickets, and notes the counter for the event log.
    fn with_ticket_skip(&mut self, event: Event<P>, block: Option<i64>) -> Event<P> {
        if let Some(time) = self.returned_at.take_if(|_| matches!(event, Event::Reboot) && block.is_some()) {
            self.initial_tickets = Some(tickets::at_time(time));
            return Event::Choosing(Box::new(Event::At(time, Box::new(event))), Vec::new());
        }

        self.initial_tickets = match event {
            Event::Start => block.and(Some(0)),
            Event::Reboot => block.map(tickets::after_block),
            _ => None,
        };
        match event {
            Event::Reboot if block.is_some() => Event::Choosing(Box::new(Event::Reboot), Vec::new()),
            event => event,
        }
    }

    /// Notes that the node has run before, in another folder. Its next event must be [`Event::Reboot`].
    pub(crate) fn note_return(&mut self, time: Time) {
        self.returned_at = Some(time);
    }

    /// Drops the messages of a node that were put off.
    pub(crate) fn forget_messages_of(&mut self, node: P::Node) {
        self.put_off.retain(|event| !matches!(event, Event::Message { source, .. } if *source == node));
    }

    /// The ticket counter with which the last event began, if that was a start or reboot.
    pub(crate) fn initial_tickets(&self) -> Option<i64> {
        self.initial_tickets
    }

    fn write(&mut self, event: &Event<P>) {
        if P::DURABLE {
            // This cannot fail: the buffer is a vector, and all values of the language can be serialized.
            let records = std::mem::take(&mut self.records);
            let written = match self.clock() {
                // These are the bytes of an `Event::At`, for which the event would have to be copied.
                Some(time) => postcard::to_extend(&(AT, time, event), records),
                None => postcard::to_extend(event, records),
            };
            self.records = written.unwrap_or_default();
        }
    }

    fn run(&mut self, event: Event<P>, fx: &mut Effects<P>) -> Handled {
        let (me, time) = (self.me, self.clock.last);
        let run = || record(&mut self.applied, || event.happen(me, &mut self.process, fx));
        let (handled, has_read_clock) = clock::during(time, run);
        self.has_read_clock |= has_read_clock;
        handled
    }

    /// Runs and records an event with random choices, or with others if these lead to one without elements.
    fn run_choosing(&mut self, event: Event<P>, fx: &mut Effects<P>, now: Duration) -> Handled {
        let early = match event {
            Event::Timeout(timer) => self.timers.early(timer, now).map(|(ticket, _)| ticket).collect(),
            _ => Vec::new(),
        };
        self.has_read_clock = false;
        self.ended_wait = None;

        let (before, mut choices) = (self.process.clone(), Choices::open(self.random.draw(), early));
        choices.can_put_off =
            matches!(event, Event::Input { .. } | Event::Message { .. } | Event::Timeout(_));
        choices.condition_faults.clone_from(&self.condition_faults);

        let mut tries = 1..TRIES_MAX;
        let nothing = loop {
            let handled = choices.during(|| self.run(event.clone(), fx));
            self.chosen = Some(choices.positions());
            self.condition_faults.clone_from(&choices.condition_faults);
            match handled {
                Err(fault) if fault.kind == FaultKind::NothingToChoose => {
                    (self.process, *fx) = (before.clone(), Effects::new());
                    if tries.next().is_none() || !choices.advance() {
                        break fault;
                    }
                }
                handled => {
                    if let Event::Timeout(timer) = event {
                        self.ended_wait = choices.ended_wait.map(|ticket| (timer, ticket));
                    }
                    let tickets = before.tickets() + 1..=self.process.tickets();
                    self.timers.begin_waits(self.process.timers(), tickets, now);
                    self.timers.resume(self.process.timers(), now);
                    self.put_off.wake();
                    match choices.positions() {
                        positions if positions.is_empty() => self.write(&event),
                        positions => self.write(&Event::Choosing(Box::new(event), positions)),
                    }
                    return handled;
                }
            }
        };
        match event {
            Event::Start | Event::Reboot | Event::Choosing(..) | Event::At(..) => return Err(nothing),
            Event::Input { .. } => {}
            Event::Timeout(timer) if timer.purpose() == Purpose::Resumes => {
                // Arming the timer for a postponed wait would delay the other waits until then.
                let postponed = self.timers.early(timer, now).map(|(_, at)| at);
                self.poll_at = postponed.chain(self.poll_at).min();
            }
            Event::Timeout(timer) => self.timers.put_off(timer, choices.is_too_early, now),
            Event::Message { .. } => self.put_off.keep(event, choices.has_false_guard),
        }
        if self.has_read_clock {
            self.poll_at = Some(self.poll_at.unwrap_or(Duration::MAX).min(now + POLL));
        }
        self.chosen = None;
        Ok(false)
    }

    /// The oldest message that was put off before the last event. The caller must run it again.
    pub fn retry(&mut self) -> Option<Event<P>> {
        self.put_off.retry()
    }

    /// The positions of what the last event chose. `None` if it was put off.
    pub(crate) fn chosen(&self) -> Option<&[u32]> {
        self.chosen.as_deref()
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
        if !self.is_stored(self.pending.front()?.needed) {
            return None;
        }
        self.pending.pop_front().map(|pending| pending.effects)
    }

    /// The last event that must be on the disk before anybody learns of the current state.
    pub(crate) fn changed_at(&self) -> Position {
        self.changed_at
    }

    /// Whether nothing has to wait for the event at a position any more.
    pub(crate) fn is_stored(&self, at: Position) -> bool {
        !P::DURABLE || at <= self.on_disk
    }

    /// When [`Self::due`] has to be called next: a timer fires, or something that was put off is tried again.
    pub fn deadline(&self) -> Option<Duration> {
        self.timers.deadline().into_iter().chain(self.poll_at).min()
    }

    /// Returns a timer that is due. It is disarmed, or armed again if it is periodic. The caller must run [`Event::Timeout`] for it.
    pub fn due(&mut self, now: Duration) -> Option<P::Timer> {
        if self.poll_at.take_if(|at| *at <= now).is_some() {
            self.timers.resume(self.process.timers(), now);
            self.put_off.wake();
        }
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

impl<P: Process> Event<P> {
    fn happen(self, me: P::Node, process: &mut P, fx: &mut Effects<P>) -> Handled {
        match self {
            Self::Start => start(me, process, fx),
            Self::Input { caller, input } => process.input(input, caller, fx),
            Self::Message { source, message } => process.message(message, source, fx),
            Self::Timeout(timer) => process.timeout(timer, fx),
            Self::Reboot => {
                process.crash()?;
                process.reboot(fx)
            }
            Self::Choosing(event, positions) if positions.is_empty() => {
                match *event {
                    Self::Reboot => tickets::skip_block(process),
                    Self::At(time, _) => tickets::skip_to_time(process, time),
                    _ => {}
                }
                event.happen(me, process, fx)
            }
            Self::Choosing(event, positions) => {
                Choices::given(&positions).during(|| event.happen(me, process, fx))
            }
            Self::At(_, event) => event.happen(me, process, fx),
        }
    }
}

/// Runs [`Event::Start`]. Initial values read the time of this event.
pub(crate) fn start<P: Process>(me: P::Node, process: &mut P, fx: &mut Effects<P>) -> Handled {
    if P::READS_CLOCK {
        *process = P::new(me)?;
    }
    process.start(fx)
}

impl<P: Process> Released<P> {
    fn is_empty(&self) -> bool {
        self.sends.is_empty() && self.outputs.is_empty()
    }
}
