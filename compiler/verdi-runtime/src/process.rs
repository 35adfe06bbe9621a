//! The interface between the handlers of a system and the runtime.
//!
//! A [`Process`] is the state of one node. Its handlers are deterministic functions of that state, an event, its
//! [time](crate::Time::now) and what they [choose](crate::choices). They perform no I/O, and return the actions to take as [`Effects`].

use crate::Fault;
use crate::data::Data;
use crate::external::Implementation;
use crate::predecessor::Predecessor;
use crate::stored::{FieldDefault, Function};
use crate::translation::Translation;
use crate::waits::{Changes, Place};
use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::any::Any;
use std::fmt;
use std::ops::{Deref, DerefMut};
use std::time::Duration;

/// A value that is sent, logged, or shown.
pub trait Wire: Data + Serialize + DeserializeOwned {}

impl<T: Data + Serialize + DeserializeOwned> Wire for T {}

/// The sender of an input. Each request of a client has its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Caller(pub u64);

impl Caller {
    /// The recipient of unrequested outputs: all clients that listen.
    pub const ANYBODY: Self = Self(0);

    /// The position of the generation in the number.
    const GENERATION_AT: u32 = 56;

    /// Callers of real clients have greater numbers, because these contain the time. Those of tests and simulations are smaller.
    const FIRST_REAL: u64 = 1 << 40;

    /// The generation of the program by whose logic the input is applied: its position in [`Process::LOGIC`]. For tests and
    /// simulations, this is the latest one.
    pub fn generation(self) -> usize {
        if self.number() < Self::FIRST_REAL { usize::MAX } else { (self.0 >> Self::GENERATION_AT) as usize }
    }

    /// The same caller, with an input for another generation.
    #[must_use]
    pub fn with_generation(self, generation: usize) -> Self {
        Self(self.number() | (generation as u64) << Self::GENERATION_AT)
    }

    /// The same caller for a program with another number of nodes. `None` if that program does not have the node that it is connected to.
    pub fn renumbered(self, from: usize, to: usize) -> Option<Self> {
        if from == to || self.number() < Self::FIRST_REAL {
            return Some(self);
        }
        let (from, to) = (from as u64, to as u64);
        let (request, node) = (self.number() / from, self.number() % from);
        (node < to).then(|| Self(request * to + node).with_generation(self.generation()))
    }

    /// Its number without the generation.
    pub fn number(self) -> u64 {
        self.0 & ((1 << Self::GENERATION_AT) - 1)
    }
}

/// The identity of a node.
pub trait Identity: Copy + Wire + fmt::Display {
    /// The names of all nodes, such as `Replica[0]`, in order.
    const NAMES: &'static [&'static str];

    /// The node at a position among all nodes, if there is one.
    fn from_index(index: usize) -> Option<Self>;

    /// Its position among all nodes.
    fn index(self) -> usize;

    /// Its name.
    fn name(self) -> &'static str {
        Self::NAMES.get(self.index()).copied().unwrap_or("?")
    }
}

/// There is no node of this name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoSuchNode {
    name: String,
    names: &'static [&'static str],
}

impl fmt::Display for NoSuchNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "there is no node `{}`; the nodes are {}", self.name, self.names.join(", "))
    }
}

impl std::error::Error for NoSuchNode {}

/// The node with a name or number.
///
/// # Errors
/// If there is none.
pub fn named<N: Identity>(name: &str) -> Result<N, NoSuchNode> {
    let index = N::NAMES.iter().position(|known| *known == name).or_else(|| name.parse().ok());
    index.and_then(N::from_index).ok_or_else(|| NoSuchNode { name: name.to_owned(), names: N::NAMES })
}

/// Writes a node: by name in human-readable formats, otherwise by number.
///
/// # Errors
/// The serializer's.
pub fn write_node<N: Identity, S: Serializer>(node: N, serializer: S) -> Result<S::Ok, S::Error> {
    match serializer.is_human_readable() {
        true => serializer.serialize_str(N::NAMES[node.index()]),
        false => serializer.serialize_u32(node.index() as u32),
    }
}

/// Reads what [`write_node`] writes.
///
/// # Errors
/// The deserializer's, or that there is no such node.
pub fn read_node<'de, N: Identity, D: Deserializer<'de>>(deserializer: D) -> Result<N, D::Error> {
    if deserializer.is_human_readable() {
        let name = <std::borrow::Cow<'de, str>>::deserialize(deserializer)?;
        return named(&name).map_err(D::Error::custom);
    }
    let index = u32::deserialize(deserializer)? as usize;
    N::from_index(index)
        .ok_or_else(|| D::Error::custom(format_args!("there is no node with the number {index}")))
}

/// A timer of a system.
pub trait Timer: Copy + Wire {
    /// All timers of all kinds of nodes.
    const ALL: &'static [Self];

    /// Its name in the source.
    fn name(self) -> &'static str;

    /// Its delays.
    fn schedule(self) -> Schedule;

    /// What it is for.
    fn purpose(self) -> Purpose {
        Purpose::Declared
    }
}

/// What a timer is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The source declares it.
    Declared,
    /// It ends a `within` or `sleep` whose time is over.
    EndsWaits,
    /// It ends `yield` and `await until`, or runs `on down`.
    Resumes,
}

/// The delays of a timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// Whether it is periodic: armed when its node starts, and again whenever it fires.
    pub every: bool,
    /// The least delay.
    pub from: Duration,
    /// The greatest delay: each is drawn between the two.
    pub to: Duration,
}

/// Whether a handler accepted an event, or its fault.
pub type Handled = Result<bool, Fault>;

/// One node: its state and its handlers.
pub trait Process: Clone + PartialEq + fmt::Debug + Serialize + DeserializeOwned + Send + 'static {
    /// The nodes of the system.
    type Node: Identity;
    /// The messages between nodes.
    type Message: Wire;
    /// The inputs of clients.
    type Input: Wire;
    /// The outputs for clients.
    type Output: Wire;
    /// The timers of all nodes.
    type Timer: Timer;

    /// The system as it is written in the source, such as `raft(KV)`.
    const SYSTEM: &'static str;

    /// A number that differs between systems with different types or nodes, which could not understand each other.
    const PROTOCOL: u64;

    /// A fingerprint of the nodes, messages, inputs and outputs. Programs that share it talk to each other,
    /// whatever their protocols are. 0 in a system with a machine, and in the crates of earlier releases.
    const WIRE: u64 = 0;

    /// Fingerprints of how replicas apply inputs: by the programs that this one takes over from, and by itself. Nodes that apply inputs
    /// differently would disagree.
    const LOGIC: &'static [u64] = &[];

    /// For each entry of [`Self::LOGIC`], a fingerprint of what the machine does without inputs: its initial
    /// values, `on start` and timers. 0 stands for an unknown one. An `extern` machine without a logic has
    /// one entry too. Empty in a system without a machine, and in the crates of earlier releases.
    const FIRST_STATES: &'static [u64] = &[];

    /// A fingerprint of the handlers of nodes and their parameters, without the machine; 0 if it is unknown. A log of events can only be
    /// replayed by the handlers that wrote it.
    const HANDLERS: u64 = 0;

    /// How to understand the program that this one takes over from, if its types differ.
    const BEFORE: Option<Translation> = None;

    /// In a system without a machine: the earlier program whose folders and backups this one can open.
    const PREDECESSOR: Option<Predecessor> = None;

    /// The options `--rename` with which it was emitted from its [predecessor](Self::PREDECESSOR): each old
    /// name with the new one.
    const RENAMED: &'static [(&'static str, &'static str)] = &[];

    /// The options `--discard` with which it was emitted from its predecessor.
    const DISCARDED: &'static [&'static str] = &[];

    /// The fields that have defaults.
    const DEFAULTS: &'static [FieldDefault] = &[];

    /// The functions that its messages can carry.
    const FUNCTIONS: &'static [Function] = &[];

    /// The number of transformers around the innermost system. `None` in the crates of earlier releases.
    const TRANSFORMERS: Option<usize> = None;

    /// The durable fields of transformers that [`Self::recover_from`] makes consistent with the other nodes.
    const RECOVERED: &'static [&'static str] = &[];

    /// Whether any node has durable state. If not, nothing has to be stored on a disk.
    const DURABLE: bool;

    /// Whether the system has members that change. Then nodes do not always [rely on](Self::relies_on) each other.
    const HAS_MEMBERS: bool = false;

    /// Whether a handler [chooses](crate::choices), or waits for anything but an answer.
    const CHOOSES: bool = false;

    /// Whether a handler or an initial value reads [`now`](crate::Time::now). Such a system must be [durable](Self::DURABLE), or its
    /// clocks could go back in a restart.
    const READS_CLOCK: bool = false;

    /// The places at which its handlers wait.
    const PLACES: &'static [Place<Self::Timer>] = &[];

    /// Whether a transformer with `durable inner`, such as `logged`, keeps waits and timers in a crash.
    const IS_LOGGED: bool = false;

    /// The declared timers that are kept, each with its name in the source.
    const KEPT_TIMERS: &'static [(Self::Timer, &'static str)] = &[];

    /// If the system is `logged`: what other programs need to know of its waits and timers, as JSON.
    const OUTLINE: Option<&'static str> = None;

    /// The timer that sends all [numbered](Self::as_numbered) packets again that have no acknowledgement.
    const RESEND: Option<Self::Timer> = None;

    /// Whether a transformer may keep a message until earlier ones have arrived.
    const KEEPS_ORDER: bool = false;

    /// A node with its initial state. `on_start` has not run.
    ///
    /// # Errors
    /// The fault of an initial value.
    fn new(node: Self::Node) -> Result<Self, Fault>;

    /// The timers that this node has.
    fn timers(&self) -> &'static [Self::Timer];

    /// Runs `on start`.
    ///
    /// # Errors
    /// The handler's fault, here and below.
    fn start(&mut self, fx: &mut Effects<Self>) -> Handled;

    /// Runs `on input`.
    ///
    /// # Errors
    /// The handler's fault.
    fn input(&mut self, input: Self::Input, caller: Caller, fx: &mut Effects<Self>) -> Handled;

    /// Runs `on message`.
    ///
    /// # Errors
    /// The handler's fault.
    fn message(&mut self, message: Self::Message, source: Self::Node, fx: &mut Effects<Self>) -> Handled;

    /// Runs `on timeout`.
    ///
    /// # Errors
    /// The handler's fault.
    fn timeout(&mut self, timer: Self::Timer, fx: &mut Effects<Self>) -> Handled;

    /// Runs `on reboot`.
    ///
    /// # Errors
    /// The handler's fault.
    fn reboot(&mut self, fx: &mut Effects<Self>) -> Handled;

    /// Resets the volatile state to its initial values, as a crash does.
    ///
    /// # Errors
    /// The fault of an initial value.
    fn crash(&mut self) -> Result<(), Fault>;

    /// Whether durable state may have changed since the last call.
    fn take_changed(&mut self) -> bool;

    /// Compares this state with the one `before` an event, as far as waiting handlers are concerned. Without
    /// an earlier state, all waits are new.
    fn note_changes(&self, _before: Option<&Self>, _changes: &mut Changes) {}

    /// What a message is to the outermost transformer, if that is `reliable` or `reliable_durable`.
    fn as_numbered(_message: &Self::Message) -> Option<Numbered> {
        None
    }

    /// The user's code that answers the calls of a node on a real host, if its kind is extern.
    fn implementation(_node: Self::Node) -> Option<Implementation<Self>> {
        None
    }

    /// The durable counter from which waits take their tickets, if [`Self::take_changed`] ignores it.
    /// A [`Node`](crate::Node) then reserves tickets in blocks. Any other driver must store the counter.
    fn ticket_counter(&mut self) -> Option<&mut i64> {
        None
    }

    /// Whether an input may lead to an output for its sender.
    fn may_answer(_input: &Self::Input) -> bool {
        true
    }

    /// Whether an input carries another that does not belong there, as a request of a session that opens a session.
    fn is_misplaced(_input: &Self::Input) -> bool {
        false
    }

    /// An output as the clients of this program get it. It differs if the program before this one has made
    /// it.
    fn current_output(output: Self::Output) -> Self::Output {
        output
    }

    /// Whether an input is a numbered request of a session.
    fn is_in_session(_input: &Self::Input) -> bool {
        false
    }

    /// The fields of the state with short values, for operators: numbers, nodes, and constructors without fields.
    fn summary(&self) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// What this node knows about who leads.
    fn leadership(&self) -> Leadership<Self::Node> {
        Leadership { is_leader: None, term: None, leader: None, joining: None }
    }

    /// Whether a fault means that the leader lacks entries which this node knows to be committed.
    fn is_loss_of_entries(_fault: &Fault) -> bool {
        false
    }

    /// Whether this node relies on what another one has stored or promised. If no node does, the other may come back without its data.
    fn relies_on(&self, _node: Self::Node) -> bool {
        true
    }

    /// Whether a node has durable fields of its own. Any other node may come back with an empty data folder.
    fn keeps_state(_node: Self::Node) -> bool {
        true
    }

    /// Lets a node that has lost its data learn the [recovered](Self::RECOVERED) fields from another node.
    /// Returns false if the other node has noticed that messages of the lost one are missing.
    fn recover_from(&mut self, _other: &Self) -> bool {
        true
    }

    /// Whether a node is among the members that count for majorities: those of the last change, committed or not.
    fn is_member(&self, node: Self::Node) -> bool {
        self.relies_on(node)
    }

    /// How far the log of this node goes, if the system replicates one.
    fn replicated_log(&self) -> Option<LogEnd> {
        None
    }

    /// The term of an entry of the replicated log: 0 beyond its end, and `None` if a snapshot has replaced the entry.
    fn term_at(&self, _index: i64) -> Option<i64> {
        None
    }

    /// The index of the last change of members after an index of the replicated log, and whether this node is a member then.
    fn last_change(&self, _after: i64) -> Option<(i64, bool)> {
        None
    }

    /// If the system elects its leaders as the library's `raft` does: the durable state of this node besides the replicated log.
    fn promises(&self) -> Option<[i64; 3]> {
        None
    }

    /// In such a system: the term and the index of the last entry of a node that asks for a vote with a message.
    fn candidacy(_message: &Self::Message) -> Option<(i64, i64)> {
        None
    }

    /// The durable fields that are neither in the replicated log nor among the [promises](Self::promises).
    /// No other node can repair a write that changes one of them.
    fn extra_promises(&self) -> Vec<Promise> {
        Vec::new()
    }

    /// The state with which a node of a restored cluster begins, if all of them can begin with the replicated log of this one.
    fn copy_for(&self, _node: Self::Node) -> Option<Self> {
        None
    }

    /// The file and line of the `.verdi` source from which the code at a location was emitted, such as `locks.verdi:29`.
    fn source_of(_location: &std::panic::Location<'_>) -> Option<&'static str> {
        None
    }
}

/// Whether a system is known to apply inputs to a state machine. An `extern` one may have no logic.
pub(crate) fn has_machine<P: Process>() -> bool {
    !P::LOGIC.is_empty() || !P::FIRST_STATES.is_empty()
}

pub(crate) fn has_transformer<P: Process>() -> bool {
    P::TRANSFORMERS > Some(0)
}

/// Whether a node is extern in a plain system. It then runs no handlers, and its fields are only a model.
pub(crate) fn is_plain_extern<P: Process>(node: P::Node) -> bool {
    P::implementation(node).is_some() && !has_transformer::<P>()
}

/// A packet of a transformer that sends packets again until they are acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Numbered {
    /// A packet with its number.
    Data(i64),
    /// The acknowledgement of a number.
    Ack(i64),
}

/// What a node knows about who leads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leadership<N> {
    /// Whether the node leads; `None` in a system without roles. A deposed leader may not know it yet.
    pub is_leader: Option<bool>,
    /// The current term; `None` in a system without terms.
    pub term: Option<i64>,
    /// The leader that the node follows.
    pub leader: Option<N>,
    /// The node that this leader is about to add to the members.
    pub joining: Option<N>,
}

/// A copy of a durable field of any type, to compare with a later value of the field.
#[derive(Debug)]
pub struct Promise {
    value: Box<dyn Any + Send + Sync>,
    equals: fn(&Promise, &Promise) -> bool,
}

impl Promise {
    /// Copies the value of a field.
    pub fn of<T: Data>(value: &T) -> Self {
        Self {
            value: Box::new(value.clone()),
            equals: |one, other| one.value.downcast_ref::<T>() == other.value.downcast_ref::<T>(),
        }
    }
}

impl PartialEq for Promise {
    fn eq(&self, other: &Self) -> bool {
        (self.equals)(self, other)
    }
}

/// How far a replicated log goes. Of two logs, the greater one is more up to date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LogEnd {
    /// The term of the last entry.
    pub term: i64,
    /// Its index.
    pub index: i64,
    /// The last index that the node knows to be committed.
    pub commit: i64,
}

/// The actions that a handler requests, in order.
#[derive(Clone, Debug, PartialEq)]
pub struct Effects<P: Process> {
    /// Messages and their destinations.
    pub sends: Vec<(P::Node, P::Message)>,
    /// Outputs and their callers. `None` stands for the caller whose input the handler runs for, or for [`Caller::ANYBODY`] if it runs
    /// for another event.
    pub outputs: Vec<(Option<Caller>, P::Output)>,
    /// Timers to arm (`true`) or disarm.
    pub timers: Vec<(P::Timer, bool)>,
    /// Changes of when timers are due, each with the number of entries of `timers` that come before it.
    pub countdowns: Vec<(usize, P::Timer, Countdown)>,
}

/// A change of the time at which a timer is due. If the timer is armed next, it has this time instead of a new delay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Countdown {
    /// It is due after this duration.
    Set(Duration),
    /// It is due after its own delay, unless it has a time.
    Begin,
    /// It has no time.
    Clear,
    /// The wait with this ticket is due after this duration.
    BeginWait(i64, Duration),
    /// The wait with this ticket has ended.
    EndWait(i64),
}

impl<P: Process> Effects<P> {
    /// No actions.
    pub fn new() -> Self {
        Self { sends: Vec::new(), outputs: Vec::new(), timers: Vec::new(), countdowns: Vec::new() }
    }

    /// `send`.
    pub fn send(&mut self, message: P::Message, to: P::Node) {
        self.sends.push((to, message));
    }

    /// `broadcast`: sends to all of these nodes except `me`.
    pub fn broadcast(&mut self, message: P::Message, to: impl IntoIterator<Item = P::Node>, me: P::Node) {
        self.sends.extend(to.into_iter().filter(|node| *node != me).map(|node| (node, message.clone())));
    }

    /// `output`.
    pub fn output(&mut self, output: P::Output) {
        self.outputs.push((None, output));
    }

    /// `output … to …`.
    pub fn output_to(&mut self, output: P::Output, caller: Caller) {
        self.outputs.push((Some(caller), output));
    }

    /// `start`. The delay of an armed timer begins anew.
    pub fn arm(&mut self, timer: P::Timer) {
        self.timers.push((timer, true));
    }

    /// `stop`.
    pub fn disarm(&mut self, timer: P::Timer) {
        self.timers.push((timer, false));
    }

    /// `start`. An armed timer keeps its time.
    pub fn keep_armed(&mut self, timer: P::Timer) {
        self.begin_countdown(timer);
        self.arm(timer);
    }

    /// The first half of `start … after …`, which arming the timer completes.
    pub fn set_countdown(&mut self, timer: P::Timer, duration: crate::Duration) {
        self.count(timer, Countdown::Set(duration.to_wait()));
    }

    /// `start` while the handler of the timer waits: its delay begins, and it is armed when the handler ends.
    pub fn begin_countdown(&mut self, timer: P::Timer) {
        self.count(timer, Countdown::Begin);
    }

    /// `stop` while the handler of the timer waits.
    pub fn clear_countdown(&mut self, timer: P::Timer) {
        self.count(timer, Countdown::Clear);
    }

    /// Begins a `within` or `sleep`, which a timer ends after a duration.
    pub fn begin_wait(&mut self, timer: P::Timer, ticket: i64, duration: crate::Duration) {
        self.count(timer, Countdown::BeginWait(ticket, duration.to_wait()));
    }

    /// Ends one.
    pub fn end_wait(&mut self, timer: P::Timer, ticket: i64) {
        self.count(timer, Countdown::EndWait(ticket));
    }

    fn count(&mut self, timer: P::Timer, change: Countdown) {
        self.countdowns.push((self.timers.len(), timer, change));
    }
}

impl<P: Process> Default for Effects<P> {
    fn default() -> Self {
        Self::new()
    }
}

/// State that survives a crash. It records whether it was changed, so that the runtime knows when to wait for the disk.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Durable<T> {
    value: T,
    #[serde(skip)]
    changed: bool,
}

impl<T> Durable<T> {
    /// New state, which counts as changed.
    pub fn new(value: T) -> Self {
        Self { value, changed: true }
    }

    /// The state, for a change that need not wait for the disk; see [`Process::ticket_counter`].
    pub fn untracked(&mut self) -> &mut T {
        &mut self.value
    }

    /// Whether it may have changed since the last call.
    pub fn take_changed(&mut self) -> bool {
        std::mem::take(&mut self.changed)
    }
}

impl<T: PartialEq> PartialEq for Durable<T> {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl<T> Deref for Durable<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> DerefMut for Durable<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.changed = true;
        &mut self.value
    }
}
