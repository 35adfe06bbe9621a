//! Blocks and statements.

use super::{Condition, Expr, Name, Pattern, ProofStmt, Type};
use smol_str::SmolStr;
use verdi_diagnostics::Span;

/// `{ statement … result }`.
#[derive(Clone, Debug)]
pub struct Block {
    /// With the braces.
    pub span: Span,
    /// In order.
    pub stmts: Vec<Stmt>,
    /// The expression that it ends in, if any. A last `if`, `match` or call is here whether or not its value is used.
    pub result: Option<Box<Expr>>,
}

/// A statement.
#[derive(Clone, Debug)]
pub struct Stmt {
    /// The whole statement.
    pub span: Span,
    /// What it does.
    pub kind: StmtKind,
}

/// See [`Stmt`].
#[derive(Clone, Debug)]
pub enum StmtKind {
    /// `let p = e`, `let p: T = e`.
    Let(Pattern, Option<Type>, Expr),
    /// `let p = e else { … }`. The block runs if the pattern does not match.
    LetElse(Pattern, Option<Type>, Expr, Block),
    /// `var x = e`, `var x: T = e`.
    Var(Name, Option<Type>, Expr),
    /// `place := e`.
    Assign(Expr, Expr),
    /// `place += e` or `place -= e`, with the span of the sign. Any other sign is an error, which the checker reports, since it needs types
    /// to suggest a correction.
    Compound(Expr, Span, Expr),
    /// An expression for its effect: a proc's call, a collection's method on a place, `if`, `match`.
    Expr(Expr),
    /// `send e to n`.
    Send(Expr, Expr),
    /// `broadcast e to nodes`.
    Broadcast(Expr, Expr),
    /// `output e`, `output e to c`.
    Output(Expr, Option<Expr>),
    /// `start t`.
    Start(Name),
    /// `start t after e`.
    StartAfter(Name, Expr),
    /// `stop t`.
    Stop(Name),
    /// `await until e`.
    AwaitUntil(Expr),
    /// `sleep 1s`.
    Sleep(Expr),
    /// `spawn f(a)`.
    Spawn(Expr),
    /// `choose p in e if c`.
    Choose(Pattern, Expr, Option<Expr>),
    /// `for p in e { }`.
    For(Pattern, Expr, Block),
    /// `loop { }`, or with a condition `while c { }`. `break` and `continue` are names, which the checker knows.
    Loop(Option<Condition>, Block),
    /// `assert e, "why"`.
    Assert(Expr, Option<SmolStr>),
    /// `return`, `return e`.
    Return(Option<Expr>),
    /// In a rule: `input i at n`.
    FireInput(Expr, Expr),
    /// In a rule: `deliver p`.
    FireDeliver(Expr),
    /// In a rule: `timeout t at n`.
    FireTimeout(Expr, Expr),
    /// In a rule: `crash n`.
    FireCrash(Expr),
    /// In a rule: `reboot n`.
    FireReboot(Expr),
    /// `ghost …`, `keeps e` or `assert e uses a`.
    Proof(ProofStmt),
    /// Could not be parsed.
    Error,
}
