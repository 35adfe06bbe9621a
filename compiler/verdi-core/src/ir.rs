use crate::{FieldId, FunctionRole, KindId, Op, Span, TyId, Value, VarId};
use cranelift_entity::{PrimaryMap, entity_impl};
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

/// A function of a [`crate::Program`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct FuncId(u32);
entity_impl!(FuncId, "fn");

/// A local variable of a function.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct LocalId(u32);
entity_impl!(LocalId, "%");

/// A constant of a [`crate::Program`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct ConstId(u32);
entity_impl!(ConstId, "const");

/// Names a [`StmtKind::Scope`] or [`StmtKind::For`] that a [`StmtKind::Leave`] can leave. Unique within its function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct Label(pub u32);

/// What a function may read and do besides computing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, Serialize)]
pub enum Context {
    /// Nothing.
    Pure,
    /// It runs at a node of a kind: it reads and writes the node's fields, sends, gives outputs, and starts and stops
    /// timers.
    Node(KindId),
    /// It is the body of a network's rule: it reads and writes the network's variables and packets, and fires an event.
    Rule,
    /// It is a property, guard or domain: it reads the whole world and changes nothing.
    World,
}

/// A function. Its call graph is acyclic, and every call's context is [`Context::Pure`] or the caller's own.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Function {
    /// For traces and printing; unique within its program.
    pub name: SmolStr,
    /// What it is for.
    pub role: FunctionRole,
    /// Where it was written.
    pub span: Span,
    /// What it may read and do.
    pub context: Context,
    /// The number of parameters, which are the first `locals`.
    pub params: usize,
    /// The parameters, then variables and temporaries.
    pub locals: PrimaryMap<LocalId, Local>,
    /// The type of its result, if it has one.
    pub result: Option<TyId>,
    /// What it does. Every path of a function with a result ends in a `Return`.
    pub body: Block,
}

/// A local variable. It may be assigned many times, and is assigned before it is read.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Local {
    /// Its name in the source; empty for a temporary.
    pub name: SmolStr,
    /// Its type.
    pub ty: TyId,
}

/// Statements in order.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct Block {
    /// The statements, in order.
    pub stmts: Vec<Stmt>,
}

/// A statement.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub struct Stmt {
    /// The source that it comes from, where its faults are reported.
    pub span: Span,
    /// What it does.
    pub kind: StmtKind,
}

/// A local or a constant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, Serialize)]
pub enum Operand {
    /// A local.
    Local(LocalId),
    /// A constant.
    Const(ConstId),
}

/// The kinds of statements.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub enum StmtKind {
    /// `local = value`.
    Assign(LocalId, Rvalue),
    /// Calls a function without a result.
    Call(FuncId, Vec<Operand>),
    /// A two-way branch.
    If(Operand, Block, Block),
    /// Runs the body once for each element of a list, in order. `Leave(label)` ends the loop.
    For {
        /// The label to leave the loop by.
        label: Label,
        /// The local that is assigned each element.
        element: LocalId,
        /// The list.
        list: Operand,
        /// The statements of a round.
        body: Block,
    },
    /// A block that `Leave(label)` leaves.
    Scope(Label, Block),
    /// Continues after the enclosing scope or loop of this label.
    Leave(Label),
    /// Ends the function.
    Return(Option<Operand>),
    /// Faults with [`crate::FaultKind::Assert`] if the operand is false. The text is the reason that the program gives,
    /// or else the source of the asserted expression.
    Assert(Operand, SmolStr),
    /// An action of the node that runs the function.
    Node(NodeAction),
    /// An action of the rule that runs the function.
    Rule(RuleAction),
}

/// What a node does. An action reads only its operands, assigns no local, and does not fault by itself. Passes rely
/// on this when they treat all actions alike.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub enum NodeAction {
    /// Writes a field of its own state.
    StoreField(FieldId, Operand),
    /// Sends a message.
    Send {
        /// The receiving node.
        to: Operand,
        /// The message, of the program's message type.
        body: Operand,
    },
    /// Gives an output to a caller.
    Output {
        /// The caller. Default: the caller whose input the handler runs for, or else the first caller.
        to: Option<Operand>,
        /// The output, of the program's output type.
        body: Operand,
    },
    /// Arms a timer, which is a value of the program's timer type.
    StartTimer(Operand),
    /// Disarms a timer.
    StopTimer(Operand),
}

/// What the body of a rule does. It has the same guarantees as a [`NodeAction`].
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub enum RuleAction {
    /// Writes a variable of the network.
    StoreVar(VarId, Operand),
    /// Puts a packet in flight.
    AddPacket(Operand),
    /// Takes one copy of a packet out of flight, if there is one.
    RemovePacket(Operand),
    /// Causes an event at a node. A run of a rule causes one at most.
    Fire(Fire),
}

/// An event that a rule causes. Before lowering, its operands are expressions.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub enum Fire<T = Operand> {
    /// A node receives an input.
    Input {
        /// The input and its caller, a value of the program's invocation type.
        invocation: T,
        /// The node.
        at: T,
    },
    /// A packet reaches its destination.
    Deliver(T),
    /// A timer fires. An `after` timer is disarmed first.
    Timeout {
        /// The timer, a value of the program's timer type.
        timer: T,
        /// The node.
        at: T,
    },
    /// A node loses its volatile state and its timers.
    Crash(T),
    /// A node comes back: its `every` timers are armed, and its reboot handler runs.
    Reboot(T),
}

/// A value that can be assigned.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub enum Rvalue {
    /// A copy.
    Use(Operand),
    /// A primitive operation.
    Op(Op, Vec<Operand>),
    /// A list of these elements, of the type of the assigned local.
    List(Vec<Operand>),
    /// A value of the assigned local's data type: the constructor's position and the fields.
    Make(u32, Vec<Operand>),
    /// Whether a value has this constructor.
    Is(Operand, u32),
    /// A field of a value that is known to have this constructor: the constructor's position, then the field's.
    Get(Operand, u32, u32),
    /// The result of a function.
    Call(FuncId, Vec<Operand>),
    /// Whether a node is of this kind.
    NodeIs(Operand, KindId),
    /// A part of the function's surroundings.
    Read(Ambient),
    /// Any element of a list, in a function of a node. If the list is empty, the step is not enabled.
    Choose(Operand),
}

/// What a function reads of its surroundings. [`StmtKind::is_allowed_in`] says which functions can.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub enum Ambient {
    /// The node that runs the function.
    SelfNode,
    /// A field of its own state.
    Field(FieldId),
    /// A field of a node of this kind.
    NodeField(Operand, KindId, FieldId),
    /// The armed timers of a node, as a list in declaration order.
    Timers(Operand),
    /// The inputs that a node may be given, as a list of invocations.
    Inputs(Operand),
    /// A variable of the network.
    Var(VarId),
    /// The packets in flight with all copies, as a list in canonical order. Queued packets are sorted by source and
    /// destination, and keep their order in the queue.
    Packets,
    /// Each distinct packet in flight once, as a list in canonical order.
    DistinctPackets,
    /// The first packet of each queue.
    Heads,
    /// The history of clients' inputs and outputs, as a list of the program's event type.
    Trace,
    /// The state of a monitor, as a list of one element. It is empty once the monitor has failed.
    Monitor(crate::ObserverId),
}

impl StmtKind {
    /// Whether the statement itself can occur in a function of this context. For calls, see [`Function`].
    pub fn is_allowed_in(&self, context: Context) -> bool {
        let at_node = matches!(context, Context::Node(_));
        let sees_network = matches!(context, Context::World | Context::Rule);
        match self {
            Self::Node(_) | Self::Assign(_, Rvalue::Choose(_)) => at_node,
            Self::Rule(_) => context == Context::Rule,
            Self::Assign(_, Rvalue::Read(ambient)) => match ambient {
                Ambient::SelfNode | Ambient::Field(_) => at_node,
                Ambient::NodeField(..) | Ambient::Trace | Ambient::Monitor(_) => context == Context::World,
                Ambient::Timers(_) | Ambient::Inputs(_) | Ambient::Var(_) => sees_network,
                Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads => sees_network,
            },
            Self::Assign(..) | Self::Call(..) | Self::Assert(..) => true,
            Self::If(..) | Self::For { .. } | Self::Scope(..) | Self::Leave(_) | Self::Return(_) => true,
        }
    }
}

impl NodeAction {
    /// The operands that it reads, in order.
    pub fn operands(&self) -> Vec<Operand> {
        match self {
            Self::StoreField(_, operand) | Self::StartTimer(operand) | Self::StopTimer(operand) => {
                vec![*operand]
            }
            Self::Send { to, body } => vec![*to, *body],
            Self::Output { to, body } => to.iter().chain([body]).copied().collect(),
        }
    }
}

impl RuleAction {
    /// The packet that it adds, removes or delivers.
    pub fn packet(&self) -> Option<Operand> {
        match self {
            Self::AddPacket(packet) | Self::RemovePacket(packet) | Self::Fire(Fire::Deliver(packet)) => {
                Some(*packet)
            }
            Self::StoreVar(..) | Self::Fire(_) => None,
        }
    }

    /// The operands that it reads, in order.
    pub fn operands(&self) -> Vec<Operand> {
        match self {
            Self::StoreVar(_, value) | Self::AddPacket(value) | Self::RemovePacket(value) => vec![*value],
            Self::Fire(Fire::Input { invocation: what, at } | Fire::Timeout { timer: what, at }) => {
                vec![*what, *at]
            }
            Self::Fire(Fire::Deliver(operand) | Fire::Crash(operand) | Fire::Reboot(operand)) => {
                vec![*operand]
            }
        }
    }
}

impl Ambient {
    /// The operands that it reads, in order.
    pub fn operands(&self) -> Vec<Operand> {
        match self {
            Self::NodeField(node, ..) | Self::Timers(node) | Self::Inputs(node) => vec![*node],
            Self::SelfNode | Self::Field(_) | Self::Var(_) | Self::Monitor(_) => Vec::new(),
            Self::Packets | Self::DistinctPackets | Self::Heads | Self::Trace => Vec::new(),
        }
    }
}

/// A constant and its type.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub struct Const {
    /// Its type.
    pub ty: TyId,
    /// Its value.
    pub value: Value,
}
