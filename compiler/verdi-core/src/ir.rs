use crate::{FieldId, KindId, Op, Span, TyId, Value, VarId};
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
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct Block {
    /// The statements, in order.
    pub stmts: Vec<Stmt>,
}

/// A statement.
#[derive(Clone, Debug, Deserialize, Serialize)]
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

/// The kinds of statements. Those marked `Node` or `Rule` occur only in functions of that [`Context`].
#[derive(Clone, Debug, Deserialize, Serialize)]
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
    /// Node: writes a field of its own state.
    StoreField(FieldId, Operand),
    /// Node: sends a message.
    Send {
        /// The receiving node.
        to: Operand,
        /// The message, of the program's message type.
        body: Operand,
    },
    /// Node: gives an output to a caller.
    Output {
        /// The caller. Default: the caller whose input the handler runs for, or else the first caller.
        to: Option<Operand>,
        /// The output, of the program's output type.
        body: Operand,
    },
    /// Node: arms a timer, which is a value of the program's timer type.
    StartTimer(Operand),
    /// Node: disarms a timer.
    StopTimer(Operand),
    /// Rule: writes a variable of the network.
    StoreVar(VarId, Operand),
    /// Rule: puts a packet in flight.
    AddPacket(Operand),
    /// Rule: takes one copy of a packet out of flight, if there is one.
    RemovePacket(Operand),
    /// Rule: causes an event at a node. A run of a rule causes one at most.
    Fire(Fire),
}

/// An event that a rule causes.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub enum Fire {
    /// A node receives an input.
    Input {
        /// The input and its caller, a value of the program's invocation type.
        invocation: Operand,
        /// The node.
        at: Operand,
    },
    /// A packet reaches its destination.
    Deliver(Operand),
    /// A timer fires. An `after` timer is disarmed first.
    Timeout {
        /// The timer, a value of the program's timer type.
        timer: Operand,
        /// The node.
        at: Operand,
    },
    /// A node loses its volatile state and its timers.
    Crash(Operand),
    /// A node comes back: its `every` timers are armed, and its reboot handler runs.
    Reboot(Operand),
}

/// A value that can be assigned. Those marked `Node`, `Rule` or `World` occur only in functions of these [`Context`]s.
#[derive(Clone, Debug, Deserialize, Serialize)]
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
    /// Node: the node that runs the function.
    SelfNode,
    /// Node: a field of its own state.
    Field(FieldId),
    /// World: a field of a node of this kind.
    NodeField(Operand, KindId, FieldId),
    /// Whether a node is of this kind.
    NodeIs(Operand, KindId),
    /// World, Rule: the armed timers of a node, as a list in declaration order.
    Timers(Operand),
    /// World, Rule: the inputs that a node may be given, as a list of invocations.
    Inputs(Operand),
    /// World, Rule: a variable of the network.
    Var(VarId),
    /// World, Rule: the packets in flight with all copies, as a list in canonical order. Queued packets are sorted by
    /// source and destination, and keep their order in the queue.
    Packets,
    /// World, Rule: each distinct packet in flight once, as a list in canonical order.
    DistinctPackets,
    /// World, Rule: the first packet of each queue.
    Heads,
    /// World: the history of clients' inputs and outputs, as a list of the program's event type.
    Trace,
}

/// A constant and its type.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub struct Const {
    /// Its type.
    pub ty: TyId,
    /// Its value.
    pub value: Value,
}
