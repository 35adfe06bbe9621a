//! Expressions.

use super::{BinaryOp, Block, FunctionLiteral, Name, Pattern, UnaryOp};
use smol_str::SmolStr;
use verdi_diagnostics::Span;

/// An expression.
#[derive(Clone, Debug)]
pub struct Expr {
    /// The whole expression, without parentheses around it.
    pub span: Span,
    /// The depth of the tree of expressions from here. The parser keeps it within [`crate::MAX_DEPTH`].
    pub depth: u16,
    /// What it is.
    pub kind: ExprKind,
}

/// See [`Expr`].
#[derive(Clone, Debug)]
pub enum ExprKind {
    /// `12`. The lexer has reported literals beyond 64 bits.
    Int(i64),
    /// `150ms`, in microseconds.
    Duration(u64),
    /// `true`.
    Bool(bool),
    /// `"text"`, with escapes replaced.
    Str(SmolStr),
    /// A name: a variable, field, parameter, node kind, constructor without fields, `self`, `packets`.
    Name(Name),
    /// `(a, b)`; `()` is the empty tuple.
    Tuple(Vec<Expr>),
    /// `[a, b]`.
    List(Vec<Expr>),
    /// `set[a, b]`.
    Set(Vec<Expr>),
    /// `map[k: v]`.
    Map(Vec<(Expr, Expr)>),
    /// `[e for x in xs if p]`, `set[e for …]`.
    Comprehension(CollectionKind, Box<Expr>, Clauses),
    /// `map[k: v for x in xs]`.
    MapComprehension(Box<Expr>, Box<Expr>, Clauses),
    /// `count(x in xs if p)`.
    Count(Clauses),
    /// `sum(e for x in xs if p)`.
    Fold(FoldKind, Box<Expr>, Clauses),
    /// `forall x in xs, y in ys if p: q`.
    Quantifier(QuantifierKind, Clauses, Box<Expr>),
    /// `!e`, `-e`.
    Unary(UnaryOp, Box<Expr>),
    /// `a + b`, with the span of the operator.
    Binary(BinaryOp, Span, Box<Expr>, Box<Expr>),
    /// `e is P`.
    Is(Box<Expr>, Box<Pattern>),
    /// `e.field`, `S.Message`, `Role.Leader`.
    Field(Box<Expr>, Name),
    /// `e[i]`.
    Index(Box<Expr>, Box<Expr>),
    /// `f(x)`, `Entry(term: 1)`, `Entry(..e, term: 2)`, `xs.get(1)`, `inner.start()`, `max(a, b)`.
    Call(Box<Expr>, Vec<Arg>),
    /// `await n.Name(…)`, `await majority of nodes.Name(…) within 1s`, `await name(…)`.
    Await {
        /// What precedes `of`.
        quorum: Option<Box<Expr>>,
        /// The call.
        call: Box<Expr>,
        /// The timeout.
        within: Option<Box<Expr>>,
    },
    /// `if c { } else { }`; the condition may be `let p = e`, see [`Condition`].
    If(Box<Condition>, Block, Option<Box<ElseBranch>>),
    /// `match e { p => e, … }`.
    Match(Box<Expr>, Vec<Arm>),
    /// `{ … }`.
    Block(Block),
    /// `fn(x) { … }`.
    Function(Box<FunctionLiteral>),
    /// `x => e` or `|x| e` as an argument, which is always an error, with the span of the parameters.
    Lambda(Span, Vec<Name>, Box<Expr>),
    /// Could not be parsed.
    Error,
}

/// The condition of an `if`.
#[derive(Clone, Debug)]
pub enum Condition {
    /// `if e`.
    Expr(Expr),
    /// `if let p = e`.
    Let(Pattern, Expr),
}

/// What follows `else`.
#[derive(Clone, Debug)]
pub enum ElseBranch {
    /// `else { … }`.
    Block(Block),
    /// `else if …`: an [`ExprKind::If`].
    If(Expr),
}

/// `x in xs, y in ys if p`.
#[derive(Clone, Debug)]
pub struct Clauses {
    /// Patterns and the collections that they draw from, outermost first. There is at least one.
    pub binders: Vec<(Pattern, Expr)>,
    /// The filter.
    pub filter: Option<Box<Expr>>,
}

/// Which collection a comprehension builds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CollectionKind {
    /// `[…]`.
    List,
    /// `set[…]`.
    Set,
}

/// `sum`, `max` or `min` over a comprehension.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FoldKind {
    /// The sum; 0 for no elements.
    Sum,
    /// The greatest element; a fault for none.
    Max,
    /// The least element; a fault for none.
    Min,
}

/// `forall` or `exists`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuantifierKind {
    /// All.
    Forall,
    /// At least one.
    Exists,
}

/// An argument: `e`, `label: e` or `..e`.
#[derive(Clone, Debug)]
pub struct Arg {
    /// The whole argument.
    pub span: Span,
    /// The label of a labelled one.
    pub label: Option<Name>,
    /// Whether it is `..e`, the record to copy. Only the first argument of a constructor may be one.
    pub spread: bool,
    /// The value.
    pub value: Expr,
}

/// `pattern => e`.
#[derive(Clone, Debug)]
pub struct Arm {
    /// The whole arm.
    pub span: Span,
    /// The values that it takes.
    pub pattern: Pattern,
    /// The result.
    pub body: ArmBody,
}

/// The body of an arm. A statement (`None => send x to y`) is a block of one statement.
#[derive(Clone, Debug)]
pub enum ArmBody {
    /// `=> e`.
    Expr(Expr),
    /// `=> { … }`, or `=> statement`.
    Block(Block),
}
