//! `program` items: how real processes and servers correspond to the nodes of a system. Nothing lowers them.
//!
//! They refer to calls, inputs, outputs, fields and timers by name, because lowering adds and removes some.

use super::{Code, KindId, LocalId, Pattern, Span, SystemId};
use smol_str::SmolStr;

/// A `program`.
#[derive(Clone, Debug)]
pub struct Mapping {
    /// Its title.
    pub title: SmolStr,
    /// The whole declaration.
    pub span: Span,
    /// Its model, with aliases followed.
    pub system: SystemId,
    /// One for each kind of the system, in the order of the kinds. Empty if the program has `logs`.
    pub kinds: Vec<MappedKind>,
    /// The kinds whose nodes write logs. Such a program is for `verdic trace check`, and is not driven.
    pub logs: Vec<LoggedKind>,
    /// Reads each parameter that a [`Hole::Parameter`] stands for.
    pub parameters: Vec<Code>,
}

/// What stands for the nodes of a kind, and the rules for them.
#[derive(Clone, Debug)]
pub struct MappedKind {
    /// The kind.
    pub kind: KindId,
    /// What its nodes are.
    pub role: Role,
    /// `env`.
    pub environment: Vec<(SmolStr, Template)>,
    /// `start`.
    pub start: Option<Template>,
    /// `reset`, in order.
    pub resets: Vec<Template>,
    /// `input`, in order.
    pub inputs: Vec<LineRule>,
    /// `output`, in order.
    pub outputs: Vec<LineRule>,
    /// `call`, in order.
    pub calls: Vec<LineRule>,
    /// `state`: fields, and the queries that read them.
    pub states: Vec<(SmolStr, Template)>,
    /// `timeout t = "…"`: timers, and the commands that fire them.
    pub timeouts: Vec<(SmolStr, Template)>,
    /// `timeout t = Call`: timers, and the calls with which the process polls.
    pub polls: Vec<(SmolStr, SmolStr)>,
}

/// `node Kind is log "names" { … }`.
#[derive(Clone, Debug)]
pub struct LoggedKind {
    /// The kind.
    pub kind: KindId,
    /// What the logs call its nodes, if that is written, and where.
    pub names: Option<(Template, Span)>,
    /// Its rules, in order.
    pub rules: Vec<(LogRole, LineRule)>,
}

/// What a line says that matches a rule of a log. A rule without a model's pattern has no `fields`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogRole {
    /// The node takes the input.
    Input,
    /// The node's last step had the output.
    Output,
    /// The node serves the call, or its last step gave one of the answers.
    Call,
    /// The node receives the message, or its last step sent it.
    Message,
    /// The timer with the rule's name fires.
    Timeout,
    /// The node has restarted.
    Crash,
    /// The field with the rule's name has the value of the rule's only variable.
    State,
    /// A node of the kind has written the line.
    Lines,
    /// The message of the line is received.
    Receives,
    /// The message of the line is sent.
    Sends,
    /// The line belongs to the part of the log that has its [`Hole::Key`].
    Key,
    /// Nothing: no other rule sees the line.
    Ignore,
}

/// What a node of the model is in reality.
#[derive(Clone, Debug)]
pub enum Role {
    /// A process that a command starts. It speaks HTTP.
    Process(Template),
    /// A server that runs already, with its address as it is written.
    Server(Protocol, String),
    /// An HTTP service that the model plays.
    Played,
}

impl Role {
    /// What the node speaks.
    pub fn protocol(&self) -> Protocol {
        match self {
            Self::Server(protocol, _) => *protocol,
            Self::Process(_) | Self::Played => Protocol::Http,
        }
    }
}

/// A protocol of servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// That of PostgreSQL, in version 3.
    Postgres,
    /// RESP2 and RESP3.
    Redis,
    /// HTTP/1.1.
    Http,
}

impl Protocol {
    /// Each with its name after `is`.
    pub const NAMES: [(&'static str, Self); 3] =
        [("postgres", Self::Postgres), ("redis", Self::Redis), ("http", Self::Http)];
}

/// `Name(fields) = "line"`, for a call, an input or an output.
#[derive(Clone, Debug)]
pub struct LineRule {
    /// The whole rule.
    pub span: Span,
    /// The name of the call, input or output.
    pub name: SmolStr,
    /// A pattern for each of its fields.
    pub fields: Vec<Pattern>,
    /// The line.
    pub line: Template,
    /// For a call: patterns for the value of its answer, each with its line.
    pub answers: Vec<(Pattern, Template)>,
}

/// Text with holes.
pub type Template = Vec<Piece>;

/// A part of a [`Template`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Piece {
    /// Text, in which `...` is still text.
    Text(String),
    /// A name in braces.
    Hole(Hole),
}

/// What a name in braces stands for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hole {
    /// `{x}`: a variable of the rule's patterns.
    Variable(LocalId),
    /// `{#x}`: a name that the program generates for the value of a variable.
    Generated(LocalId, SmolStr),
    /// A parameter of the system, by its position in [`Mapping::parameters`].
    Parameter(usize),
    /// `{index}`: the position of the node in its kind.
    Index,
    /// `{chosen}`: what the handler of a timer chooses first.
    Chosen,
    /// `{self}`: the name of the node that has written a line of a log.
    Writer,
    /// `{from}`: the name of the sender of a logged message.
    Sender,
    /// `{to}`: the name of the receiver of a logged message.
    Receiver,
    /// `{caller}`: the name of the caller of a logged input or output.
    Caller,
    /// `{key}`: what the lines of one independent part of a log have in common.
    Key,
    /// `{port}`: the port on which the process is to listen.
    Port,
    /// `{Db}`, `{Replica[1]}` or `{Db.port}`: where the process finds a node.
    Address {
        /// The kind of the node.
        kind: KindId,
        /// Its position in the kind.
        index: u32,
        /// Whether the host is left out.
        is_port: bool,
    },
}

impl Hole {
    /// The variable whose value or generated name it stands for.
    pub fn variable(&self) -> Option<LocalId> {
        if let Self::Variable(local) | Self::Generated(local, _) = self { Some(*local) } else { None }
    }
}
