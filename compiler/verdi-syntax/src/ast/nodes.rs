//! Nodes: state, timers and handlers.

use super::{Block, Doc, Expr, FnDecl, Name, Pattern, ProcDecl, Type, VariantDecl};
use verdi_diagnostics::Span;

/// `node Server`, `node Client[clients]`, `node for S.Node`.
#[derive(Clone, Debug)]
pub struct NodeDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its name and count, or what it wraps.
    pub head: NodeHead,
    /// Its members.
    pub items: Vec<NodeItem>,
    /// What follows `=`, in place of members.
    pub instance: Option<Instance>,
}

/// `ObjectStore<Writer>()`: a node that is declared at the top of a file, with its arguments.
#[derive(Clone, Debug)]
pub struct Instance {
    /// All of it.
    pub span: Span,
    /// The name of the node.
    pub name: Name,
    /// Its type arguments.
    pub type_args: Vec<Type>,
    /// Its other arguments.
    pub args: Vec<super::Arg>,
}

/// See [`NodeDecl`].
#[derive(Clone, Debug)]
pub enum NodeHead {
    /// `node Kind`, a single node, or `node Kind[count]`. The name of the kind is that node, or the list of its nodes.
    Kind(Name, Option<Expr>),
    /// `node for S.Node`: the type.
    For(Type),
}

/// A member of a node.
#[derive(Clone, Debug)]
#[allow(clippy::large_enum_variant, reason = "most members are handlers, which are the largest")]
pub enum NodeItem {
    /// `input A | B(x: int)`.
    Input(Vec<VariantDecl>),
    /// `output A | B(x: int)`.
    Output(Vec<VariantDecl>),
    /// A field of the node's state.
    State(StateDecl),
    /// `durable inner`: a crash keeps the wrapped node.
    DurableInner(Span),
    /// A timer.
    Timer(TimerDecl),
    /// `on …`.
    Handler(Handler),
    /// `proc name(…) { … }`.
    Proc(ProcDecl),
    /// A pure function that only this node uses.
    Fn(FnDecl),
    /// Could not be parsed.
    Error(Span),
}

/// What a crash does to a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// `state`: lost in a crash.
    Volatile,
    /// `durable state`: survives.
    Durable,
    /// `ghost state`: survives. Only properties may depend on it.
    Ghost,
}

/// `durable state x: T = e`.
#[derive(Clone, Debug)]
pub struct StateDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// What a crash does to it.
    pub durability: Durability,
    /// Its name.
    pub name: Name,
    /// Its type.
    pub ty: Option<Type>,
    /// Its initial value; `None` only after a reported error.
    pub init: Option<Expr>,
    /// Whether `in` stands for `=`: then `init` has all values that it may begin with.
    pub is_chosen: bool,
}

/// `timer t every 50ms` / `timer t after 150ms..300ms`.
#[derive(Clone, Debug)]
pub struct TimerDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its name.
    pub name: Name,
    /// When it fires.
    pub schedule: Schedule,
}

/// When a timer fires.
#[derive(Clone, Debug)]
pub enum Schedule {
    /// Armed at start and always.
    Every(Expr),
    /// Armed by `start t`. A deployed node draws the delay from a half-open range.
    After {
        /// The least delay.
        from: Expr,
        /// The end of the range, if one is written.
        to: Option<Expr>,
    },
    /// Armed only by `start t after e`.
    None,
}

/// A handler.
#[derive(Clone, Debug)]
pub struct Handler {
    /// From its first word to the closing brace.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// `unfair`, `fair` or `strong fair`.
    pub fairness: Option<super::Fairness>,
    /// What it runs on.
    pub event: Event,
    /// `when e`.
    pub guard: Option<Expr>,
    /// What it does.
    pub body: Block,
}

/// What a handler runs on.
#[derive(Clone, Debug)]
pub enum Event {
    /// `on start`.
    Start(Span),
    /// `on input P from c` or `on input P from c: Caller`.
    Input {
        /// The inputs that it handles.
        pattern: Pattern,
        /// The caller.
        from: Option<Binder>,
    },
    /// `on message P from n: Kind`.
    Message {
        /// The messages that it handles.
        pattern: Pattern,
        /// The source, and the kind that it must have.
        from: Option<Binder>,
    },
    /// `on call Name(fields): T from n: Kind`.
    Call {
        /// The request that it declares.
        call: VariantDecl,
        /// The type of the answer.
        result: Option<Type>,
        /// The node that asks, and the kind that it must have.
        from: Option<Binder>,
    },
    /// `on timeout t`, and in a transformer `on timeout inner t`.
    Timeout {
        /// Whether `inner` precedes the name, which then binds the timer.
        inner: bool,
        /// The timer.
        timer: Name,
    },
    /// `on reboot`.
    Reboot(Span),
    /// `on down c: Kind for Name, Other`.
    Down {
        /// The node that has crashed, and the kind that it must have.
        caller: Binder,
        /// The calls whose callers are watched. Without any, all callers are.
        calls: Vec<Name>,
    },
}

/// `c` or `c: Client`.
#[derive(Clone, Debug)]
pub struct Binder {
    /// The name; `_` binds nothing.
    pub name: Name,
    /// Its type, which restricts what it binds.
    pub ty: Option<Type>,
}
