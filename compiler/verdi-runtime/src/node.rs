//! A single node without clock, disk and network. Events go in; records for the disk and effects come out. The caller provides the
//! surroundings, which can be real or simulated.
//!
//! Handlers are deterministic, so the log of a node's events, choices and readings of its clock is all that has to be stored. Messages and
//! outputs are held back until all earlier events that changed durable state are on the disk.

mod agenda;
mod attempts;
mod conditions;
mod event;
mod put_off;
#[cfg(test)]
mod tests;
pub(crate) mod tickets;
#[cfg(test)]
mod time_tests;
mod timers;
mod waiting;

pub(crate) use agenda::{Crowd, Deadlines};
pub use event::Event;
pub(crate) use event::start;

use crate::choices::replaying;
use crate::clock::{self, Clock};
use crate::external::Outside;
use crate::machine::{Applied, record, take_unhandled};
use crate::process::{Caller, Effects, Handled, Process};
use crate::stored::newly_logged;
use crate::{Fault, Random, Time};
use agenda::{Agenda, Step, ends_waits};
use attempts::Attempt;
use put_off::PutOff;
use std::collections::VecDeque;
use std::time::Duration;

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

/// A wait whose handler has faulted at its end is tried again after this time.
const RETRY_AFTER_FAULT: Duration = Duration::from_secs(60);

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
    agenda: Agenda<P>,
    outside: Outside,
    /// See [`Deadlines::is_newly_logged`].
    is_newly_logged: bool,
    clock: Clock,
    /// Whether the last handler has read the clock.
    has_read_clock: bool,
    /// When to try again what may only wait for the clock.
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
    /// The ticket of the wait for which the last event has fired a timer.
    offered_wait: Option<i64>,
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
        Self::with_deadlines(me, process, at, &Deadlines::default(), seed)
    }

    /// A [restored](Self::restored) node whose waits and timers keep their times.
    pub(crate) fn with_deadlines(
        me: P::Node,
        process: P,
        at: Position,
        deadlines: &Deadlines,
        seed: u64,
    ) -> Self {
        Self {
            me,
            agenda: Agenda::new(&process, deadlines, seed),
            process,
            outside: Outside::Model,
            is_newly_logged: deadlines.is_newly_logged,
            clock: Clock::at(deadlines.clock),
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
            offered_wait: None,
            has_rolled_back: false,
            has_ignored_input: false,
            condition_faults: Vec::new(),
            put_off: PutOff::new(),
            random: Random::new(!seed),
        }
    }

    /// Lets the clock of a [restored](Self::restored) node go on after the time of its last event.
    pub(crate) fn resume_clock(&mut self, last: Time) {
        self.clock = if P::READS_CLOCK { Clock::after(last) } else { Clock::at(last.max(self.clock.last)) };
    }

    /// The source of the values that its events get from outside the model.
    pub(crate) fn outside(&mut self) -> &mut Outside {
        &mut self.outside
    }

    /// What a restart keeps besides its state.
    pub(crate) fn deadlines(&self) -> Deadlines {
        if !P::IS_LOGGED {
            return Deadlines::default();
        }
        let deadlines = self.agenda.deadlines(&self.process);
        Deadlines { clock: self.clock.last, is_newly_logged: self.is_newly_logged, ..deadlines }
    }

    /// The time of its [`Agenda`].
    fn agenda_time(&self, now: Duration) -> Duration {
        if P::IS_LOGGED { clock::since_1970(self.clock.shows(now)) } else { now }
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
        let mut time = None;
        if let Event::At(stamp, _) = event {
            self.resume_clock(stamp);
            time = Some(clock::since_1970(stamp));
        }
        let is_restart = event.is_restart();
        let timer = event.timer();
        let before = (P::IS_LOGGED && !P::PLACES.is_empty()).then(|| self.process.clone());
        let mut fx = Effects::new();
        replaying(|| self.run(event, &mut fx))?;

        if P::IS_LOGGED {
            timer.zip(time).into_iter().for_each(|(timer, time)| self.agenda.timers.fire(timer, time));
            self.agenda
                .follow(&Step { before: before.as_ref(), after: &self.process, fx: &fx, is_restart }, time);
        }
        self.is_newly_logged = false;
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
        if P::READS_CLOCK || P::IS_LOGGED {
            self.clock.read(now);
        }
        let is_restart = event.is_restart();
        let timer = event.timer();
        let asked = if let Event::Input { caller, .. } = event { caller } else { Caller::ANYBODY };
        let may_be_lost = matches!(event, Event::Input { .. } | Event::Message { .. });
        let needs_copy = self.undoes_faults() || P::CHOOSES || !P::PLACES.is_empty();
        let before = needs_copy.then(|| self.process.clone());
        let block = tickets::block(&mut self.process);

        let written = self.records.len();
        let mut fx = Effects::new();
        let event = self.with_ticket_skip(event, block);
        take_unhandled();
        let handled = self.run_and_write(event, before.as_ref(), &mut fx, now);
        self.has_ignored_input = take_unhandled()
            && fx == Effects::new()
            && self.undoes_faults()
            && before.as_ref() == Some(&self.process);

        let taken = match handled {
            Some(Ok(taken)) => taken,
            Some(Err(fault)) => {
                self.records.truncate(written);
                self.roll_back(before, may_be_lost, now);
                return Err(fault);
            }
            None => {
                self.agenda.waits.follow_clock(self.agenda_time(now), self.clock.last);
                return Ok(false);
            }
        };
        self.at += 1;
        self.is_newly_logged = false;
        self.follow_step(before.as_ref(), &fx, is_restart, now);

        let outputs = fx.outputs.into_iter().map(|(to, output)| (to.unwrap_or(asked), output)).collect();
        let effects = Released { sends: fx.sends, outputs };
        let reserves = P::READS_CLOCK && self.clock.reserve();
        // Even a node without durable fields must remember its start, or a crash would make it start again.
        let has_changed = self.process.take_changed() || (P::DURABLE && self.at == 1);
        // After a crash, a periodic timer must not repeat a firing that others have seen.
        let moves_deadline = !effects.is_empty() && timer.is_some_and(timers::is_kept::<P>);
        if has_changed || reserves || moves_deadline || tickets::block(&mut self.process) != block {
            self.changed_at = self.at;
        }
        if !effects.is_empty() {
            self.pending.push_back(Pending { at: self.at, needed: self.changed_at, effects });
        }
        Ok(taken)
    }

    /// Runs an event, and adds it to the records. `None` if it is put off.
    fn run_and_write(
        &mut self,
        event: Event<P>,
        before: Option<&P>,
        fx: &mut Effects<P>,
        now: Duration,
    ) -> Option<Handled> {
        self.offered_wait = None;
        let Some(before) = before.filter(|_| P::CHOOSES) else {
            self.write(&event);
            return Some(self.run(event, fx));
        };
        if let Event::Message { message, .. } = &event {
            self.outside.note_packet(message);
        }

        self.chosen = None;
        let Attempt::Ran(event, handled) = self.attempt(event, before, fx, now) else { return None };
        let values = if handled.is_ok() { self.outside.take_used() } else { Vec::new() };
        self.write(&if values.is_empty() { event } else { Event::Given(values, Box::new(event)) });
        self.put_off.wake();
        Some(handled)
    }

    /// Updates the agenda after an event that has happened.
    fn follow_step(&mut self, mut before: Option<&P>, fx: &Effects<P>, is_restart: bool, now: Duration) {
        // Only `logged` has followed the waits in the journal.
        if is_restart && !P::IS_LOGGED {
            (self.agenda.waits, before) = (waiting::Waits::new(), None);
        }
        let time = self.agenda_time(now);
        self.agenda.follow(&Step { before, after: &self.process, fx, is_restart }, Some(time));
        self.agenda.look_for_crashes(&self.process, time);

        if let Some(ticket) = self.offered_wait.filter(|ticket| self.agenda.waits.contains(*ticket)) {
            self.agenda.waits.set_aside(ticket);
        }
        self.agenda.waits.follow_clock(time, self.clock.last);
    }

    /// Whether a fault leaves the state from before its event. A replicated machine rolls back by itself, and
    /// a fault of the code around it is a bug.
    pub(crate) fn undoes_faults(&self) -> bool {
        !crate::process::has_machine::<P>() && self.process.replicated_log().is_none()
    }

    /// Restores the state from before a fault. The node can go on if the model has a run in which the event
    /// does not happen now: an input or a message is lost, or a wait ends later.
    fn roll_back(&mut self, before: Option<P>, may_be_lost: bool, now: Duration) {
        let before = before.filter(|_| self.undoes_faults());
        self.has_rolled_back = before.is_some() && (may_be_lost || self.offered_wait.is_some());
        let Some(before) = before else { return };

        self.process = before;
        if let Some(ticket) = self.offered_wait {
            let time = self.agenda_time(now);
            self.agenda.waits.try_at(ticket, time + RETRY_AFTER_FAULT);
            self.agenda.waits.follow_clock(time, self.clock.last);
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
            let _ = if P::READS_CLOCK || P::IS_LOGGED {
                // These are the bytes of an `Event::At`, for which the event would have to be copied.
                postcard::to_extend(&(event::AT, self.clock.last, event), &mut self.records)
            } else {
                postcard::to_extend(event, &mut self.records)
            };
        }
    }

    fn run(&mut self, event: Event<P>, fx: &mut Effects<P>) -> Handled {
        let Self { me, process, applied, outside, .. } = self;
        let is_newly_logged = self.is_newly_logged && event.is_restart();
        let run = || newly_logged(is_newly_logged, || record(applied, || event.happen(*me, process, fx)));
        let (handled, has_read_clock) = clock::during(self.clock.last, || outside.during(run));
        self.has_read_clock |= has_read_clock;
        handled
    }

    /// The oldest message that was put off before the last event. The caller must run it again.
    pub fn retry(&mut self) -> Option<Event<P>> {
        self.put_off.retry()
    }

    /// The positions of what the last event chose. `None` if it was put off.
    pub(crate) fn chosen(&self) -> Option<&[u32]> {
        self.chosen.as_deref()
    }

    /// The ticket of the wait for which the last event has fired a timer.
    pub(crate) fn offered_wait(&self) -> Option<i64> {
        self.offered_wait
    }

    /// The places at which its handlers wait.
    pub(crate) fn crowds(&self, now: Duration) -> Vec<Crowd<P::Timer>> {
        self.agenda.crowds(self.agenda_time(now))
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
        let next = self
            .agenda
            .next()
            .map(|(at, _)| if P::IS_LOGGED { self.clock.when(clock::instant(at)) } else { at });
        let instant = self.agenda.waits.next_instant().map(|time| self.clock.when(time));
        [next, instant, self.poll_at].into_iter().flatten().min()
    }

    /// Returns a timer that is due. It is disarmed, or armed again if it is periodic. The caller must run [`Event::Timeout`] for it.
    pub fn due(&mut self, now: Duration) -> Option<P::Timer> {
        let time = self.agenda_time(now);
        if self.poll_at.take_if(|at| *at <= now).is_some() {
            self.agenda.look_for_crashes(&self.process, time);
            self.agenda.waits.unblock();
            self.put_off.wake();
        }
        self.agenda.waits.follow_clock(time, self.clock.shows(now));

        let (_, timer) = self.agenda.next().filter(|(at, _)| *at <= time)?;
        if !ends_waits::<P>(timer) {
            self.agenda.timers.fire(timer, time);
        }
        Some(timer)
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
}

/// The deadlines of a state that has just run `on start` outside a node, at the time `clock`.
pub(crate) fn first_deadlines<P: Process>(
    me: P::Node,
    process: &P,
    fx: &Effects<P>,
    clock: Time,
) -> Deadlines {
    let mut node = Node::restored(me, process.clone(), 0, 0);
    node.clock = Clock::at(clock);
    node.follow_step(None, fx, true, Duration::ZERO);
    node.deadlines()
}

impl<P: Process> Released<P> {
    fn is_empty(&self) -> bool {
        self.sends.is_empty() && self.outputs.is_empty()
    }
}
