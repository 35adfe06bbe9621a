//! Systems as data. This is all that the printed program and the judge have in common.
//!
//! A system has a server and one or two clients. Each node has a field `x` that is 0 or 1, a counter `busy`,
//! and, if the system has instants, an instant `kept`. All fields are volatile.

/// A duration in ticks, or an instant as the ticks since the start.
pub(super) type Ticks = i64;

/// No condition tells instants apart that are this old or older.
pub(super) const MEMORY: Ticks = 2;

/// The limit of [`Condition::IsFree`].
pub(super) const THREADS_MAX: u8 = 2;

/// A system with its network, its properties and its checks.
pub(super) struct System {
    pub(super) server: Kind,
    pub(super) client: Kind,
    pub(super) clients: usize,
    /// Whether messages and requests carry an instant `at`, and nodes have `kept`.
    pub(super) has_instants: bool,
    pub(super) network: Network,
    pub(super) clocks: Option<Clocks>,
    /// The invariant: for each client, one of these is true.
    pub(super) invariant: Vec<Atom>,
    pub(super) claims: Vec<Claim>,
    /// Whether the checks of liveness say `reduce`, which must change no verdict.
    pub(super) reduces: bool,
    pub(super) checks: Vec<Check>,
}

impl System {
    /// The kind of a node. Node 0 is the server.
    pub(super) fn kind(&self, node: usize) -> &Kind {
        if node == 0 { &self.server } else { &self.client }
    }

    pub(super) fn delay(&self) -> Option<Ticks> {
        self.clocks?.delay
    }

    pub(super) fn late(&self) -> Option<Ticks> {
        self.clocks?.late
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Server,
    Client,
}

/// The declarations of a kind of node.
#[derive(Default)]
pub(super) struct Kind {
    /// The period of each timer. A timer without one fires once for each `start`.
    pub(super) timers: Vec<Option<Ticks>>,
    /// An input or a call has one handler. A message may have several.
    pub(super) handlers: Vec<Handler>,
}

impl Kind {
    pub(super) fn inputs(&self) -> impl Iterator<Item = usize> {
        self.handlers.iter().filter_map(|handler| match handler.event {
            Event::Input(input) => Some(input),
            _ => None,
        })
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Event {
    /// The start of a node, and each reboot.
    Start,
    Input(usize),
    Timeout(usize),
    Message(u8),
    Call(u8),
}

impl Event {
    pub(super) fn is_packet(self) -> bool {
        matches!(self, Self::Message(_) | Self::Call(_))
    }
}

/// A handler. It talks to one *peer*: a client to the server, and the server to the sender of the packet that
/// it handles, or else to the first client.
pub(super) struct Handler {
    pub(super) event: Event,
    /// All of these must be true.
    pub(super) guard: Vec<Condition>,
    pub(super) fairness: Option<Fairness>,
    pub(super) body: Vec<Statement>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fairness {
    Unfair,
    Weak,
    Strong,
}

/// An action, inside an `if` if there is a condition.
#[derive(Clone, Copy)]
pub(super) struct Statement {
    pub(super) condition: Option<Condition>,
    pub(super) action: Action,
}

#[derive(Clone, Copy)]
pub(super) enum Condition {
    /// `x` has this value.
    Is(u8),
    /// The instant in the packet is younger than this.
    PacketIsFresh(Ticks),
    /// `kept` is younger than this.
    KeptIsFresh(Ticks),
    /// `busy` is below [`THREADS_MAX`].
    IsFree,
    /// The last call of this handler was answered.
    Answered,
    /// The last call of this handler timed out.
    TimedOut,
    /// The last call of this handler got this answer.
    Got(u8),
}

#[derive(Clone, Copy)]
pub(super) enum Action {
    /// Assigns to `x`.
    Set(u8),
    /// Gives `x` its other value.
    Flip,
    /// Increments `busy`.
    Enter,
    /// Decrements `busy`.
    Leave,
    /// Assigns `now` to `kept`.
    KeepNow,
    /// Assigns the instant in the packet to `kept`, if that is later.
    KeepPacket,
    /// Arms a timer anew, for this duration.
    Start(usize, Ticks),
    /// Sends a message, whose instant is `now`.
    SendNow(u8),
    /// Sends a message, whose instant is `kept`.
    SendKept(u8),
    /// Makes a call, with or without `within`. Its instant is `now`.
    Call(u8, Option<Ticks>),
    Sleep(Ticks),
    /// Waits until `x` has this value.
    Until(u8),
    Yield,
    /// Answers a call with `x`. It is the last statement.
    AnswerState,
    /// Answers a call with 0. It is the last statement.
    AnswerZero,
}

impl Action {
    pub(super) fn waits(self) -> bool {
        matches!(self, Self::Call(..) | Self::Sleep(_) | Self::Until(_) | Self::Yield)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rule {
    Input,
    Deliver,
    Timeout,
    Resume,
    Drop,
    Duplicate,
    Crash,
    Reboot,
    /// The link goes down, which is not fair, or comes back, which is.
    Link,
    Tick,
}

/// A network, with the bounds that all checks have.
pub(super) struct Network {
    /// Whether packets are in queues. Only the head of a queue is delivered, dropped or duplicated.
    pub(super) is_fifo: bool,
    pub(super) deliver: Fairness,
    /// Whether a packet stays in flight when it is delivered.
    pub(super) keeps: bool,
    /// The fairness of the rule `timeout`, if there is one.
    pub(super) timeout: Option<Fairness>,
    /// Those of `Drop`, `Duplicate`, `Crash` and `Link` that it has.
    pub(super) faults: Vec<Rule>,
    pub(super) bounds: Vec<(Rule, u8)>,
    pub(super) room: Room,
}

impl Network {
    pub(super) fn has(&self, fault: Rule) -> bool {
        self.faults.contains(&fault)
    }
}

/// What limits the number of packets in flight.
#[derive(Clone, Copy)]
pub(super) enum Room {
    Unlimited,
    /// Inputs, timeouts and duplicates are enabled only with fewer packets than this.
    Guard(usize),
    /// `bound packets`.
    Horizon(usize),
}

/// The arguments of `clocks`.
#[derive(Clone, Copy)]
pub(super) struct Clocks {
    pub(super) delay: Option<Ticks>,
    pub(super) late: Option<Ticks>,
}

/// A statement about a world and one client in it.
#[derive(Clone, Copy)]
pub(super) enum Atom {
    /// `x` has this value.
    Is(Role, u8),
    /// `kept` is younger than this.
    KeptIsFresh(Role, Ticks),
    WaitsAtMost(Role, usize),
    PacketsAtMost(usize),
}

/// A liveness property, which is claimed for each client.
pub(super) struct Claim {
    pub(super) form: Form,
    /// `q`: one of these is true.
    pub(super) goal: Vec<Atom>,
}

#[derive(Clone, Copy)]
pub(super) enum Form {
    /// `p ~> q`, with this `p`.
    LeadsFrom(Atom),
    Eventually,
    AlwaysEventually,
    EventuallyAlways,
}

/// A check. It always claims the invariant.
#[derive(Clone, Copy)]
pub(super) struct Check {
    pub(super) claims_liveness: bool,
    pub(super) claims_no_deadlock: bool,
    /// `bound tick`.
    pub(super) ticks_max: Option<usize>,
}
