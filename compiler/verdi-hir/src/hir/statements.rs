//! Statements, and the places that they change.

use super::{CtorRef, Expr, FieldId, Fire, Label, LocalId, Pattern, ProcId, Span, Ty};
use smol_str::SmolStr;
use verdi_core::Op;

/// A statement.
#[derive(Clone, Debug)]
pub struct Stmt {
    /// Its source.
    pub span: Span,
    /// What it does.
    pub kind: StmtKind,
}

/// See [`Stmt`].
#[derive(Clone, Debug)]
pub enum StmtKind {
    /// `let p = e` and `var x = e`. The pattern cannot fail.
    Let(Pattern, Expr),
    /// `place := e`.
    Assign(Place, Expr),
    /// `place.push(e)`: the place is the operation's first argument, and is assigned its result.
    Update(Place, Op, Vec<Expr>),
    /// An expression, for its effect.
    Expr(Expr),
    /// `send message to node`.
    Send(Expr, Expr),
    /// `broadcast message to nodes`: to all nodes of a list or set but `self`.
    Broadcast(Expr, Expr),
    /// `output body`, `output body to caller`.
    Output(Expr, Option<Expr>),
    /// `start t`, by position in [`Members::timers`](super::Members::timers).
    Start(u32),
    /// `stop t`, by position in [`Members::timers`](super::Members::timers).
    Stop(u32),
    /// Says when a timer is due. It arms nothing, and has no effect where time does not count.
    Countdown(u32, Countdown),
    /// `for p in e { … }` over a list, a set, or a map as pairs.
    For(Pattern, Expr, Expr),
    /// `loop { … }` and `while c { … }`. Each path to the next round waits, so none is left once waits are rewritten.
    Loop(Expr),
    /// `break` or `continue`: goes on after the scope with this label.
    Leave(Label),
    /// `spawn f(a)`. The rewriting of waits replaces it.
    Spawn {
        /// What the thread runs.
        proc: ProcId,
        /// The call of that proc. Only its arguments are evaluated now.
        call: Expr,
        /// The line in which the proc is declared.
        line: u32,
    },
    /// `assert e, "why"`; the text is the reason, by default the source of `e`.
    Assert(Expr, SmolStr),
    /// `return e`.
    Return(Option<Expr>),
    /// In a rule: `packets.add(p)`.
    AddPacket(Expr),
    /// In a rule: `packets.remove(p)`.
    RemovePacket(Expr),
    /// In a rule: `input i at n`, `deliver p`, `timeout t at n`, `crash n` or `reboot n`.
    Fire(Fire<Expr>),
}

/// A change of the time at which a timer is due. `start t` begins its countdown too, and `stop t` or a timeout clears it.
#[derive(Clone, Debug)]
pub enum Countdown {
    /// It is due after this duration. `start t after e` is this, and then `start t`.
    Set(Expr),
    /// It is due after its own duration, unless it has a countdown.
    Begin,
    /// It has no countdown.
    Clear,
    /// Of a timer that ends waits: the wait with this ticket is due after this duration.
    BeginWait(Expr, Box<Expr>),
    /// The wait with this ticket has ended.
    EndWait(Expr),
    /// The step is enabled only if the wait with this ticket is due.
    Require(Expr),
}

impl Countdown {
    /// Its expressions, in the order of their evaluation.
    pub fn operands(&self) -> Vec<&Expr> {
        match self {
            Self::Begin | Self::Clear => Vec::new(),
            Self::Set(only) | Self::EndWait(only) | Self::Require(only) => vec![only],
            Self::BeginWait(ticket, duration) => vec![ticket, duration],
        }
    }

    /// The same, to change them.
    pub fn operands_mut(&mut self) -> Vec<&mut Expr> {
        match self {
            Self::Begin | Self::Clear => Vec::new(),
            Self::Set(only) | Self::EndWait(only) | Self::Require(only) => vec![only],
            Self::BeginWait(ticket, duration) => vec![ticket, duration],
        }
    }
}

/// What a statement itself does beyond its body: not what its expressions and nested statements do.
#[derive(Clone, Copy, Debug)]
pub enum Effect<'s> {
    /// Nothing: it changes only variables, or which statement comes next.
    None,
    /// It changes a field of the node, or a variable of the network.
    State,
    /// It sends this message to this node, or to these.
    Send(&'s Expr, &'s Expr),
    /// It starts or stops a timer.
    Timer,
    /// It answers a caller.
    Output,
    /// It changes the packets in flight. Only rules can.
    Packets,
    /// It makes a node handle an event. Only rules can.
    Fire(FiredEvent),
}

/// An event that a rule makes a node handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FiredEvent {
    /// An input.
    Input,
    /// The arrival of a packet.
    Deliver,
    /// The end of a timer.
    Timeout,
    /// A crash.
    Crash,
    /// A restart.
    Reboot,
}

impl StmtKind {
    /// See [`Effect`].
    pub fn effect(&self) -> Effect<'_> {
        match self {
            Self::Let(..) | Self::Expr(_) | Self::Assert(..) => Effect::None,
            Self::For(..) | Self::Loop(_) | Self::Leave(_) | Self::Return(_) => Effect::None,
            Self::Spawn { .. } => Effect::State,
            Self::Assign(place, _) | Self::Update(place, ..) => match place.root {
                PlaceRoot::Local(_) => Effect::None,
                PlaceRoot::Field(_) | PlaceRoot::NetVar(_) => Effect::State,
            },
            Self::Send(message, to) | Self::Broadcast(message, to) => Effect::Send(message, to),
            Self::Start(_) | Self::Stop(_) | Self::Countdown(..) => Effect::Timer,
            Self::Output(..) => Effect::Output,
            Self::AddPacket(_) | Self::RemovePacket(_) => Effect::Packets,
            Self::Fire(Fire::Input { .. }) => Effect::Fire(FiredEvent::Input),
            Self::Fire(Fire::Deliver(_)) => Effect::Fire(FiredEvent::Deliver),
            Self::Fire(Fire::Timeout { .. }) => Effect::Fire(FiredEvent::Timeout),
            Self::Fire(Fire::Crash(_)) => Effect::Fire(FiredEvent::Crash),
            Self::Fire(Fire::Reboot(_)) => Effect::Fire(FiredEvent::Reboot),
        }
    }
}

/// Something that can be assigned: a variable or field, or a part of its value.
#[derive(Clone, Debug)]
pub struct Place {
    /// The variable or field.
    pub root: PlaceRoot,
    /// The type of the root.
    pub ty: Ty,
    /// The steps from the root to the part.
    pub path: Vec<PlaceStep>,
}

/// See [`Place`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlaceRoot {
    /// A `var`.
    Local(LocalId),
    /// A field of the node's own state, or in a monitor of the monitor's.
    Field(FieldId),
    /// In a rule: a variable of the network.
    NetVar(SmolStr),
}

/// A step into the value of a [`Place`].
#[derive(Clone, Debug)]
pub struct PlaceStep {
    /// The source up to this step.
    pub span: Span,
    /// The type of the part that it selects.
    pub ty: Ty,
    /// Which part it selects.
    pub kind: PlaceStepKind,
}

/// See [`PlaceStep`].
#[derive(Clone, Debug)]
pub enum PlaceStepKind {
    /// `.field` of a record.
    Field(CtorRef, u32),
    /// `[i]` of a list.
    ListIndex(Expr),
    /// `[k]` of a map.
    MapKey(Expr),
}
