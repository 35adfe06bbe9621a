//! Expressions.

use super::{CtorRef, EventClass, FieldId, FnId, KindId, LocalId, Pattern, ProcId, Span, Stmt, Ty};
use smol_str::SmolStr;
use verdi_core::Op;

/// An expression.
#[derive(Clone, Debug)]
pub struct Expr {
    /// Its source.
    pub span: Span,
    /// Its type; the empty tuple if it has no value.
    pub ty: Ty,
    /// What it is.
    pub kind: ExprKind,
}

/// See [`Expr`].
#[derive(Clone, Debug)]
pub enum ExprKind {
    /// An `int`.
    Int(i64),
    /// A `bool`.
    Bool(bool),
    /// A `string`.
    Str(SmolStr),
    /// A `Duration`, in microseconds. With the type `Time`, it is the provisional instant in `S.init` of a timed machine.
    Duration(i64),
    /// `now`, or in a property `n.now`.
    Now(Option<Box<Expr>>),
    /// A variable of the current [`Code`](super::Code).
    Local(LocalId),
    /// A value parameter of the current system or transformer, by position.
    Param(u32),
    /// `self`.
    SelfNode,
    /// In a node or monitor: a field of its own state.
    Field(FieldId),
    /// In a property: a field of a node, which is of this kind.
    NodeField(Box<Expr>, KindId, FieldId),
    /// The first caller, used if none is given.
    FirstCaller,
    /// Whether a node is of a kind.
    NodeIs(Box<Expr>, KindId),
    /// The list of the nodes of a kind, or for `None` of all nodes (`Node`, and `nodes` in a network).
    Nodes(Option<KindId>),
    /// The one node of a kind that is declared without a count.
    SingleNode(KindId),
    /// In properties and rules: a variable of the network, by name.
    NetVar(SmolStr),
    /// In invariants: a field of the monitor at this position, which faults once that has failed. Without a field: that it has not failed.
    Monitor(u32, Option<FieldId>),
    /// In properties and rules: all packets, with duplicates.
    Packets,
    /// In the domains of rules: the packets without duplicates.
    DistinctPackets,
    /// In rules: `packets.heads()`.
    Heads,
    /// In properties: `packets.queued()`. It pairs each packet of a list with the earlier ones that have the
    /// same source and destination.
    Queued(Box<Expr>),
    /// In properties and rules: `timers(n)`, a list.
    Timers(Box<Expr>),
    /// In rules: `inputs(n)`, a list.
    Inputs(Box<Expr>),
    /// In properties: the history.
    Trace,
    /// `(a, b)`.
    Tuple(Vec<Expr>),
    /// `[a, b]`.
    List(Vec<Expr>),
    /// `set[a, b]`.
    Set(Vec<Expr>),
    /// `map[k: v]`.
    Map(Vec<(Expr, Expr)>),
    /// `[e for …]` or `set[e for …]`, by the type of the expression.
    Comprehension(Box<Expr>, Clauses),
    /// `map[k: v for …]`.
    MapComprehension(Box<Expr>, Box<Expr>, Clauses),
    /// `count(…)`.
    Count(Clauses),
    /// `sum(e for …)`, `max(e for …)`, `min(e for …)`.
    Fold(FoldKind, Box<Expr>, Clauses),
    /// `forall` (true) or `exists` (false).
    Quantifier(bool, Clauses, Box<Expr>),
    /// A constructor with all its fields in order.
    Make(CtorRef, Vec<Expr>),
    /// `C(..base, f: e)`: the base, and the fields that change, by position.
    Copy(CtorRef, Box<Expr>, Vec<(u32, Expr)>),
    /// A field of a packet, event payload or record (a type with one constructor).
    Get(Box<Expr>, CtorRef, u32),
    /// In a transformer: a field of `S.Effects`, where 0 is `sends` and 1 is `outputs`.
    EffectsField(Box<Expr>, u32),
    /// In a transformer: `inner`, the state of the wrapped node, or `n.inner` of another node.
    InnerState(Option<Box<Expr>>),
    /// In a transformer: `inner.message(…)` and the like, which runs a handler of the wrapped node.
    InnerHandler(EventClass, Vec<Expr>),
    /// In a transformer of a machine: `S.init`, `S.apply(…)` and the like.
    Machine(MachineOp, Vec<Expr>),
    /// A primitive operation. Those on ints also take the instants and durations that the language allows.
    Op(Op, Vec<Expr>),
    /// `a && b`; `b` sees what `a` binds with `is`.
    And(Box<Expr>, Box<Expr>),
    /// `a || b`.
    Or(Box<Expr>, Box<Expr>),
    /// `a ==> b`; `b` sees what `a` binds with `is`.
    Implies(Box<Expr>, Box<Expr>),
    /// `e is P`.
    Is(Box<Expr>, Pattern),
    /// `if`; the first branch sees what the condition binds. Without `else` it has no value.
    If(Condition, Box<Expr>, Option<Box<Expr>>),
    /// `match`. It is exhaustive, or follows an `await until` and has one arm that is known to match.
    Match(Box<Expr>, Vec<Arm>),
    /// `{ … }`, with the last expression if its value is used.
    Block(Vec<Stmt>, Option<Box<Expr>>),
    /// Code without a value, which a [`Leave`](super::StmtKind::Leave) with this label can end early. One is around a
    /// loop that has a `break`, and one around a body that has a `continue`.
    Scope(Label, Box<Expr>),
    /// A call of a pure function, with its type arguments. With the type [`Ty::Fn`], it is a closure: the
    /// function gets its other arguments later.
    Call(FnId, Vec<Ty>, Vec<Expr>),
    /// The call of a function parameter. Code that is lowered, emitted or proved has none.
    Apply(Box<Expr>, Vec<Expr>),
    /// In a node: a call of a proc of the same kind.
    CallProc(ProcId, Vec<Expr>),
    /// In a node: any element of a list. If there is none, the step is not enabled.
    Choose(Box<Expr>),
    /// In a node, until the system is rewritten: a wait with its operands.
    Wait(Wait, Vec<Expr>),
    /// In properties: `waiting(n)`.
    Waiting(Box<Expr>),
    /// Its error was reported.
    Error,
}

/// Names a [scope](ExprKind::Scope). Of several with the same label, the innermost is meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Label(pub u32);

impl Expr {
    /// The scopes around it that it may leave.
    pub fn leaves(&self) -> std::collections::BTreeSet<Label> {
        crate::visit::left_scopes(self)
    }
}

/// `await …`, `sleep d` or `yield`.
#[derive(Clone, Copy, Debug)]
pub struct Wait {
    /// What ends it.
    pub until: WaitFor,
    /// Given for `within` and `sleep`, whose last operand is their duration. It is that duration if it is a literal, and otherwise 0.
    pub timeout_us: Option<u64>,
    /// The line of the source, by which reports name it.
    pub line: u32,
    /// Its position among the waits of its code, while that is rewritten.
    pub number: u32,
}

/// See [`Wait`]. Calls are positions in [`Members::calls`](super::Members::calls).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaitFor {
    /// The answer to a call. The operands are the node and the arguments.
    Answer(u32),
    /// Several answers. The operands are their number if it is given, the nodes, and the arguments.
    Answers(u32, Quorum),
    /// The end of a proc. The operands are its arguments.
    Proc(ProcId),
    /// A later step in which the operand is true.
    Condition,
    /// Any later step.
    Step,
}

/// How many of the nodes that are asked have to answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quorum {
    /// More than half.
    Majority,
    /// All.
    All,
    /// As many as an operand says.
    Count,
}

/// An operation of the machine that a transformer takes as its subject `S`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MachineOp {
    /// `S.init`: the initial state.
    Init,
    /// `S.apply(state, input)` or `S.apply(state, input, caller)`: the next state and the outputs for the caller.
    Apply,
    /// `S.deferred(state, input, caller)`: the outputs for other callers, each with its caller.
    Deferred,
    /// `S.defers`: whether there can be such outputs.
    Defers,
    /// `S.reads(input)`: whether the input changes no state and defers no output.
    Reads,
    /// `S.timed`: whether the machine reads `now` or has timers.
    Timed,
    /// `S.now`: the clock of the node, as the time for a timed machine.
    Now,
    /// `S.advance(state, time)`: the state at that time, and the outputs of the timers that have fired, each with its caller.
    Advance,
    /// `S.due(state)`: when its next timer is due.
    Due,
    /// `S.explains(operations, answers, history)`, in a claim of a proof: whether a run of the machine is a linearization.
    Explains,
}

/// `sum`, `max` or `min`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each is the fold of its name")]
pub enum FoldKind {
    Sum,
    Max,
    Min,
}

/// The condition of an `if`.
#[derive(Clone, Debug)]
pub enum Condition {
    /// A `bool`.
    Expr(Box<Expr>),
    /// `let p = e`.
    Let(Pattern, Box<Expr>),
}

/// `x in xs, y in ys if p`.
#[derive(Clone, Debug)]
pub struct Clauses {
    /// Patterns and the collections whose elements they are matched against: lists, sets, or maps as pairs. Elements
    /// that do not match are skipped.
    pub binders: Vec<(Pattern, Expr)>,
    /// The filter. The body sees what it binds with `is`.
    pub filter: Option<Box<Expr>>,
}

/// `p => e`.
#[derive(Clone, Debug)]
pub struct Arm {
    /// The values that it takes.
    pub pattern: Pattern,
    /// The result.
    pub body: Expr,
}
