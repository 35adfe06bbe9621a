//! Everything that a node decides, without network, clock and threads: which inputs it takes, whom it talks to, and by which program inputs
//! are applied. [`serve`](crate::serve) and the [simulation](crate::sim) drive the same engine. They tell it what happens and when, and
//! carry out its [`Action`]s.

mod admission;
#[cfg(test)]
mod availability_tests;
mod clocks;
mod counters;
mod doubt;
mod external;
mod links;
mod meeting;
mod report;
mod requests;
mod resending;
#[cfg(test)]
mod return_tests;
mod status;
#[cfg(test)]
mod tests;

pub(crate) use admission::Refusal;
pub(crate) use counters::Counters;
pub(crate) use meeting::{Visit, Welcome};
pub(crate) use report::Report;

use crate::disk::Disk;
use crate::events::EventLog;
use crate::external::Outside;
use crate::folders::first_states::FirstStates;
use crate::folders::{Folders, Standing};
use crate::journal::doubt::Reach;
use crate::journal::{JournalError, Snapshot};
use crate::members::Change;
use crate::node::{Batch, Event, Node, Position, Released};
use crate::process::{self, Caller, Identity, Process, Timer};
use crate::{Fault, FaultKind, Time};
use clocks::Clocks;
use doubt::{Doubt, ELECTION};
use external::Calls;
use links::Link;
use meeting::Peer;
use requests::Requests;
use resending::Channel;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::io::Write;
use std::rc::Rc;
use std::time::Duration;

/// The interval at which requests that have waited for too long are removed.
const SWEEP: Duration = Duration::from_millis(100);

/// A timer that is later than this lets messages go first that have arrived in the meantime.
const LATE: Duration = Duration::from_millis(10);

/// How long timers wait after a part of a long message has arrived.
const TIMERS_HELD: Duration = Duration::from_millis(200);

/// How long a node stands still for a backup at most. A leader that is silent for longer might be replaced.
pub(crate) const HOLD_MAX: Duration = Duration::from_millis(200);

/// Why a node stops that has more than its leader, and talks to nobody after its next start.
const LOST: &str = "this node has committed entries that the others have lost, because a majority has come back with old data. To keep \
                    the entries, start this node, back it up without the others, and restore the cluster from that. To drop them, replace \
                    this node";

/// What a node sends to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Packet<M, O> {
    /// A message of the system.
    Message(M),
    /// An output for a client that is connected to the other node.
    Output(Caller, O),
}

/// The packets of a system.
pub(crate) type PacketOf<P> = Packet<<P as Process>::Message, <P as Process>::Output>;

/// The answer to an input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer<O> {
    /// The first output for the sender of the input.
    Output(O),
    /// No handler of the node accepted the input, and it had no effect. Another node may accept it.
    Declined,
    /// There was no output in time. Whether it took effect is unknown.
    TimedOut,
    /// A handler accepted the input, which never has an output, and its changes of durable state are on the
    /// disk. Clients that speak the binary protocol do not get this answer.
    Accepted,
    /// A handler faulted at the input, as the text says. This attempt had no effect.
    Failed(String),
}

/// What the engine asks of its driver. `A` stands for a client that waits.
pub(crate) enum Action<P: Process, A> {
    Send(P::Node, PacketOf<P>),
    Answer(A, Answer<P::Output>),
    /// An output for all clients that listen.
    Announce(P::Output),
    /// Append this to the journal, and then call [`Engine::stored`]. There is one at a time. It has a reach if other nodes could repair it.
    Write(Batch, Option<Reach>),
    /// Show this to a node, and then call [`Engine::visited`], even if it does not answer.
    Visit(P::Node, Box<Standing>),
    /// A line for the operator's log.
    Info(String),
    Warn(String),
}

/// Why a node must stop.
#[derive(Debug)]
pub(crate) enum Stop {
    Fault(Fault),
    Journal(JournalError),
}

/// How an engine is set up.
pub(crate) struct Settings {
    /// The [`LOGIC`](Process::LOGIC) of the program. A simulation makes up others.
    pub(crate) logic: Vec<u64>,
    /// By node: whether a new cluster begins without it, and refuses it.
    pub(crate) spare: Vec<bool>,
    pub(crate) request_time: Duration,
    /// How many bytes of inputs may wait to be applied.
    pub(crate) pending_bytes: usize,
    /// Microseconds since 1970. Callers are numbered from here, so that an output from before a restart is not taken for an answer.
    pub(crate) started_us: u64,
    /// What the clock of the host shows.
    pub(crate) date: Time,
    /// A random number, which marks this start.
    pub(crate) mark: u64,
    pub(crate) events: Option<EventLog<Box<dyn Write>>>,
    /// Whether the user's code answers the calls of extern nodes. Otherwise their models do.
    pub(crate) runs_extern_code: bool,
    /// Accept any folder. This is a deliberate error, to test that a simulation finds it.
    pub(crate) forgetful: bool,
}

/// A node, its open requests, and what it knows of the others. Times count from its start.
pub(crate) struct Engine<P: Process, D: Disk, A> {
    node: Node<P>,
    folders: Folders<D>,
    doubt: Doubt<D>,
    clocks: Clocks,
    settings: Settings,
    requests: Requests<A>,
    /// The inputs without an output that wait for the disk, each with the event that must be there first.
    unstored: VecDeque<(Position, Caller)>,
    /// By index. The entry of the node itself is not used.
    peers: Vec<Peer>,
    links: Vec<Link<PacketOf<P>>>,
    channels: Vec<Channel>,
    /// The inputs of operators.
    changes: Vec<(Change<P::Node>, P::Input)>,
    counters: Rc<Counters>,
    actions: Vec<Action<P, A>>,
    /// The messages that the node has sent to itself.
    own: Vec<P::Message>,
    /// `None` unless the node runs the user's code.
    calls: Option<Calls<P>>,
    /// Whether the node has never run. It waits until the others have accepted its folder.
    is_new: bool,
    is_writing: bool,
    /// The last event that is in the journal, and the one with which a node that joins has become a member.
    stored: Position,
    joined_at: Option<Position>,
    /// Since when others need its vote, while it follows a leader that is gone.
    needed_since: Option<Duration>,
    /// No timer fires before this time, because a long message is arriving. It shows that its sender is alive, and may be what a timer
    /// waits for.
    timers_from: Duration,
    /// The end of a standstill for a backup.
    held_until: Duration,
    /// What was last logged about the node's condition, and when it was last looked at.
    reported: (status::Condition, Duration),
    /// The fault of the machine's timers that was logged last. They are tried again and again.
    timer_fault: Option<Fault>,
    /// The fault of the last message or wait that was rolled back, or of a waiting condition.
    background_fault: Option<Fault>,
    /// Why the node must stop. It handles no more events, and nothing more leaves it.
    stop: Option<Stop>,
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    /// Starts a node whose journal was opened on a disk. `is_new` is whether it has never run.
    ///
    /// # Errors
    /// Those of the disk, and that the folder needs another program.
    pub(crate) fn start(
        mut node: Node<P>,
        is_new: bool,
        disk: D,
        settings: Settings,
    ) -> Result<Self, JournalError> {
        let me = node.me();
        let doubt = Doubt::read(disk.clone(), node.process())?;
        let mut folders = Folders::open(disk, settings.mark, is_new)?;
        let members = all::<P>().filter(|other| *other != me && node.process().relies_on(*other));
        folders.admit_program(&settings.logic, members.map(Identity::name))?;
        folders.admit_first_states(FirstStates::of::<P>())?;
        folders.retain_nodes(P::Node::NAMES)?;

        let is_extern = |node: P::Node| settings.runs_extern_code && P::implementation(node).is_some();
        if process::has_transformer::<P>() && all::<P>().any(is_extern) {
            *node.outside() = Outside::host(settings.mark);
        }

        let mut engine = Self {
            calls: is_extern(me).then(Calls::new),
            requests: Requests::new(me, settings.started_us),
            unstored: VecDeque::new(),
            stored: node.at(),
            joined_at: None,
            needed_since: None,
            node,
            folders,
            doubt,
            clocks: Clocks::new(settings.date),
            settings,
            peers: all::<P>().map(|_| Peer::new(!P::DURABLE)).collect(),
            links: all::<P>().map(|_| Link::new()).collect(),
            channels: all::<P>().map(|_| Channel::default()).collect(),
            changes: Change::all::<P>().collect(),
            counters: Rc::default(),
            actions: Vec::new(),
            own: Vec::new(),
            is_new,
            is_writing: false,
            timers_from: Duration::ZERO,
            held_until: Duration::ZERO,
            reported: Default::default(),
            timer_fault: None,
            background_fault: None,
            stop: None,
        };
        engine.warn_of_doubt();
        engine.compare_clocks(Duration::ZERO);
        if !is_new {
            engine.reboot(Duration::ZERO);
        }
        engine.reconsider(Duration::ZERO);
        Ok(engine)
    }

    /// Drops the volatile state of the node. The folder keeps how far it knew the log to be committed.
    fn reboot(&mut self, now: Duration) {
        let process = self.node.process();
        if let Some(end) = process.replicated_log()
            && let Some(term) = process.term_at(end.commit)
        {
            let kept = self.folders.keep_committed(end.commit, term);
            self.check(kept);
        }
        self.happen(Event::Reboot, now);
    }

    /// Handles a packet of a node that this one talks to.
    fn handle_packet(&mut self, source: P::Node, packet: PacketOf<P>, now: Duration) {
        self.peers[source.index()].absence = None;
        match packet {
            Packet::Message(message) if self.asks_too_much(&message) || self.leads_blindly(now) => {
                self.counters.messages_dropped.add(1);
            }
            Packet::Message(message) => {
                self.counters.messages_received.add(1);
                self.note_answer(source, &message);
                self.dispatch_message(source, message, now);
            }
            Packet::Output(caller, output) => self.answer(caller, output, now),
        }
    }

    /// Whether the node leads, and might give requests a time that is long past.
    fn leads_blindly(&self, now: Duration) -> bool {
        self.is_time_unknown(now) && self.leads()
    }

    /// Runs an event. Returns whether a handler accepted it, or `None` if it faulted or the node has to stop.
    fn happen(&mut self, event: Event<P>, now: Duration) -> Option<bool> {
        if self.stop.is_some() {
            return None;
        }
        self.note(|log, node| log.begin(node, &event, now));
        if let Event::Message { source, message } = &event {
            self.note_acknowledgement(*source, message);
        }
        let caller = if let Event::Input { caller, .. } = event { Some(caller) } else { None };
        let reported = self.node.condition_faults().len();
        let handled = self.node.handle(event, now);
        self.report_conditions(reported);

        let handled = match handled {
            Ok(taken) => self.verify().map(|()| taken),
            Err(fault) if P::is_loss_of_entries(&fault) => Err(Fault { at: fault.at, ..self.witness_loss() }),
            Err(fault) if self.node.has_rolled_back() => {
                self.report_rollback(fault, caller);
                return None;
            }
            Err(fault) => Err(fault),
        };
        self.note(|log, node| log.end(node, &handled));
        self.follow_applied();
        handled.map_err(|fault| self.stop = Some(Stop::Fault(fault))).ok()
    }

    /// Reports the faults of waiting conditions, apart from the first `reported`. A condition is tested
    /// again and again, so each fault is logged and counted only once.
    fn report_conditions(&mut self, reported: usize) {
        for fault in &self.node.condition_faults()[reported..] {
            let text = fault.describe::<P>();
            self.counters.handlers_failed.add(1);
            self.actions
                .push(Action::Warn(format!("a waiting condition failed, and counts as false: {text}")));
            self.background_fault = Some(fault.clone());
        }
    }

    /// Reports an event that faulted and was rolled back. `caller` is given if the event was an input.
    ///
    /// A client whose handler faults after a wait is not told that its input failed, because the steps before
    /// the wait keep their effects.
    fn report_rollback(&mut self, fault: Fault, caller: Option<Caller>) {
        self.note(|log, node| log.end(node, &Err(fault.clone())));
        self.counters.handlers_failed.add(1);

        let text = fault.describe::<P>();
        if let Some(asker) = caller.and_then(|caller| self.requests.close(caller)) {
            self.actions.push(Action::Warn(format!("an input failed, and had no effect: {text}")));
            self.actions.push(Action::Answer(asker, Answer::Failed(text)));
        } else if self.background_fault.as_ref() != Some(&fault) {
            // A message may be sent again and again, so a repeated fault is only counted.
            self.actions.push(Action::Warn(format!("a handler failed, and its step had no effect: {text}")));
            self.background_fault = Some(fault);
        }
    }

    /// The last fault that the node has survived without telling a client.
    pub(crate) fn background_fault(&self) -> Option<&Fault> {
        self.background_fault.as_ref()
    }

    /// Checks that the last event has done nothing that the rules of meetings should have prevented.
    fn verify(&mut self) -> Result<(), Fault> {
        let known = self.settings.logic.len().max(1);
        if self.node.applied().iter().any(|input| (known..usize::MAX).contains(&input.caller.generation())) {
            let reason =
                "the cluster applies inputs as a later program does. Start this node with that program";
            return Err(FaultKind::Assert(reason).here());
        }
        if let Some((index, term)) = self.folders.committed()
            && self.node.process().term_at(index).is_some_and(|found| found != term)
        {
            return Err(self.witness_loss());
        }
        Ok(())
    }

    /// Marks the folder, so that no later start lets a leader replace the entries that only this node has. Returns why it stops.
    fn witness_loss(&mut self) -> Fault {
        // The node stops in any case, and for the more important reason.
        let _ = self.folders.become_witness();
        FaultKind::Assert(LOST).here()
    }

    /// Notes the inputs that the last event has applied, and tells their clients of faults.
    fn follow_applied(&mut self) {
        let mut latest = 0;
        for input in self.node.applied() {
            if let (Caller::ANYBODY, Some(fault)) = (input.caller, &input.fault) {
                self.counters.timers_failed.add(1);
                if self.timer_fault.replace(fault.clone()).as_ref() != Some(fault) {
                    let text = fault.describe::<P>();
                    self.actions.push(Action::Warn(format!(
                        "a timer of the machine failed, had no effect, and is tried again each second: {text}"
                    )));
                }
                continue;
            }
            self.requests.applied(input.caller);
            if input.caller.generation() < self.settings.logic.len() {
                latest = latest.max(input.caller.generation());
            }
            if let Some(fault) = &input.fault
                && let Some(asker) = self.requests.close(input.caller)
            {
                let text = fault.describe::<P>();
                self.actions.push(Action::Warn(format!("an input failed, and had no effect: {text}")));
                self.actions.push(Action::Answer(asker, Answer::Failed(text)));
            }
            if input.is_unhandled
                && let Some((asker, answer)) = self.requests.decline(input.caller)
            {
                self.counters.inputs_declined.add(1);
                self.actions.push(Action::Answer(asker, answer));
            }
        }
        self.raise_generation(latest);
    }

    /// Writes to the event log, if there is one. If this fails, the node continues without the log.
    fn note(&mut self, write: impl FnOnce(&mut EventLog<Box<dyn Write>>, &Node<P>) -> std::io::Result<()>) {
        if let Some(log) = &mut self.settings.events
            && let Err(error) = write(log, &self.node)
        {
            self.actions
                .push(Action::Warn(format!("cannot write the event log, so it is now disabled: {error}")));
            self.settings.events = None;
        }
    }

    /// Lets the node stop if its folder could not be written.
    fn check<T>(&mut self, written: Result<T, JournalError>) -> Option<T> {
        written.map_err(|error| self.stop = Some(Stop::Journal(error))).ok()
    }

    /// Does everything that is due, and adds what the driver must do to `actions`. Returns the time of the next turn, if there is any
    /// reason for one. A turn must also follow every other call that changes the engine.
    ///
    /// # Errors
    /// If the node must stop.
    pub(crate) fn turn(
        &mut self,
        now: Duration,
        actions: &mut Vec<Action<P, A>>,
    ) -> Result<Option<Duration>, Stop> {
        if let Some(until) = self.held(now) {
            return Ok(Some(until));
        }

        self.flush_links(now);
        for message in std::mem::take(&mut self.own) {
            self.dispatch_message(self.node.me(), message, now);
        }
        // Each timer fires at most once in a turn, so that short delays do not block everything else.
        for _ in 0..self.node.process().timers().len().max(1) {
            let is_due = self.next_timer().is_some_and(|at| at <= now);
            let Some(timer) = is_due.then(|| self.node.due(now)).flatten() else { break };
            if self.abstains().is_some() && timer.name() == ELECTION && !self.leads() {
                // It must forget its leader all the same, or it would refuse the votes that others need.
                self.reboot(now);
            } else if Some(timer) != P::RESEND || self.plan_resending(now) {
                self.happen(Event::Timeout(timer), now);
            }
        }
        while let Some(message) = self.node.retry() {
            self.happen(message, now);
        }
        if let Some(stop) = self.stop.take() {
            return Err(stop);
        }
        // Everything that others can see of this node must be in the event log first, even if the process is killed.
        self.note(|log, _| log.get_mut().flush());
        if !self.is_writing
            && self.node.needs_disk()
            && let Some(batch) = self.node.take_batch()
        {
            self.is_writing = true;
            let reach = self.begin_writing();
            self.actions.push(Action::Write(batch, reach));
        }
        self.acknowledge_stored();
        while let Some(released) = self.node.release() {
            self.leave(released, now);
        }
        while let Some(asker) = self.requests.expired(now, self.node.process().replicated_log().is_some()) {
            self.counters.inputs_timed_out.add(1);
            self.actions.push(Action::Answer(asker, Answer::TimedOut));
        }
        let visit = self.visit_others(now);
        self.log_changes(now);
        actions.append(&mut self.actions);
        let own = (!self.own.is_empty()).then_some(now);
        let sweep = (self.requests.len() > 0).then_some(now + SWEEP);
        let retry = self.calls.as_ref().and_then(Calls::next_retry);
        Ok([own, sweep, visit, retry, self.next_timer()].into_iter().flatten().min())
    }

    /// When the next timer fires. Those of a node that joins do not, unless its log makes it a member: it would act on members that it only
    /// believes to have.
    fn next_timer(&self) -> Option<Duration> {
        self.node
            .deadline()
            .filter(|_| !self.is_diverted())
            .filter(|_| self.folders.joins().is_none() || self.added_at().is_some())
            .map(|at| at.max(self.timers_from))
    }

    /// Reports that the last batch, which ends at this position, is in the journal.
    pub(crate) fn stored(&mut self, up_to: Position) {
        self.is_writing = false;
        self.node.stored(up_to);
        self.stored = up_to;
        self.doubt.stored();
        self.settle_doubt();
        self.finish_joining();
    }

    /// Releases effects as if the events up to a position were in the journal. This is a deliberate error, to test that a simulation finds it.
    pub(crate) fn hasten(&mut self, up_to: Position) {
        self.node.stored(up_to);
    }

    /// The position of the logic by which new inputs are applied.
    pub(crate) fn generation(&self) -> usize {
        self.folders.generation()
    }

    /// The logics that a program must have to go on from the state of this node.
    pub(crate) fn promised(&self) -> &[u64] {
        self.settings.logic.get(..self.folders.promised()).unwrap_or_default()
    }

    /// Whether a batch is being written.
    pub(crate) fn is_writing(&self) -> bool {
        self.is_writing
    }

    /// The events that no batch has had yet, for a node that stops.
    pub(crate) fn take_last_batch(&mut self) -> Option<Batch> {
        self.node.take_batch()
    }

    fn leave(&mut self, released: Released<P>, now: Duration) {
        for (to, message) in released.sends {
            if !self.admit_message(to, &message, now) {
                continue;
            }
            if to == self.node.me() {
                self.own.push(message);
            } else {
                self.send(to, Packet::Message(message), now);
            }
        }
        for (caller, output) in released.outputs {
            self.answer(caller, output, now);
        }
    }

    fn send(&mut self, to: P::Node, packet: PacketOf<P>, now: Duration) {
        let is_withheld =
            self.abstains().is_some() && matches!(&packet, Packet::Message(it) if P::candidacy(it).is_some());
        if is_withheld {
            self.counters.messages_dropped.add(1);
        } else {
            self.transmit(to, packet, now);
        }
    }

    fn answer(&mut self, caller: Caller, output: P::Output, now: Duration) {
        let Some(owner) = self.requests.owner(caller).and_then(P::Node::from_index) else {
            return self.actions.push(Action::Announce(output));
        };
        if owner != self.node.me() {
            self.send(owner, Packet::Output(caller, output), now);
        } else if let Some(asker) = self.requests.close(caller) {
            self.actions.push(Action::Answer(asker, Answer::Output(output)));
        } else {
            self.counters.outputs_unclaimed.add(1);
        }
    }

    /// Lets timers wait for the rest of a long message.
    pub(crate) fn hold_timers(&mut self, now: Duration) {
        self.timers_from = now + TIMERS_HELD;
    }

    /// Whether a timer should have fired a while ago, because the thread was busy.
    pub(crate) fn is_late(&self, now: Duration) -> bool {
        self.next_timer().is_some_and(|at| at + LATE < now)
    }

    /// Lets the node stand still for a backup. While all nodes do, their states together are one state of the cluster. Returns false if it
    /// does not take part or is joining, since its data may be of another cluster or missing, or if it stands still for somebody else.
    pub(crate) fn hold(&mut self, now: Duration) -> bool {
        let can = (self.waits_for().is_empty() || self.folders.is_witness())
            && self.folders.joins().is_none()
            && self.stop.is_none()
            && self.held(now).is_none();
        if can {
            self.held_until = now + HOLD_MAX;
        }
        can
    }

    /// When the standstill ends, if there is one. Until then, the driver must keep packets and inputs back.
    pub(crate) fn held(&self, now: Duration) -> Option<Duration> {
        (now < self.held_until).then_some(self.held_until)
    }

    /// Ends the standstill. Returns the state, if the node has stood still until now.
    pub(crate) fn copy(&mut self, now: Duration) -> Option<Snapshot<P>> {
        (now < std::mem::take(&mut self.held_until)).then(|| Snapshot::of(&self.node))
    }

    pub(crate) fn node(&self) -> &Node<P> {
        &self.node
    }

    pub(crate) fn counters(&self) -> &Rc<Counters> {
        &self.counters
    }

    /// The number of inputs since the first unanswered one.
    pub(crate) fn waiting(&self) -> usize {
        self.requests.len()
    }
}

/// All nodes of a system.
pub(crate) fn all<P: Process>() -> impl Iterator<Item = P::Node> {
    (0..P::Node::NAMES.len()).filter_map(P::Node::from_index)
}
