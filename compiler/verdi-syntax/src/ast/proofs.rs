//! Proofs by hand. Nothing here is a part of the system that is checked, run or emitted.

use super::{Block, Doc, Expr, FnDecl, Name, NodeItem, Param, StateDecl, Stmt, TypeDecl};
use smol_str::SmolStr;
use verdi_diagnostics::Span;

/// `proof Name uses a, b { … }`.
#[derive(Clone, Debug)]
pub struct ProofDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// The system or transformer that it is about.
    pub subject: Name,
    /// The claims that all its conditions use.
    pub uses: Vec<Name>,
    /// What it declares.
    pub items: Vec<ProofItem>,
}

/// A member of a proof.
#[derive(Clone, Debug)]
pub enum ProofItem {
    /// A type.
    Type(TypeDecl),
    /// A pure function.
    Fn(FnDecl),
    /// `ghost state`, which all nodes share.
    State(StateDecl),
    /// `node Kind { ghost state … }`: more fields for a kind of the system.
    Node(Name, Vec<NodeItem>),
    /// `requires e`: the arguments that the proof is for.
    Requires(Expr),
    /// `without a, B`: invariants and inputs that it leaves out.
    Without(Vec<Name>),
    /// `invariant` or `lemma`.
    Claim(ClaimDecl),
    /// `before "…" { … }`, `after "…" { … }`, `for "…" { … }` or `proc "…" { … }`.
    Annotation(Annotation),
    /// Could not be parsed.
    Error(Span),
}

/// `invariant name uses a, b: e` or `lemma name(i: int) uses a, b: e`.
#[derive(Clone, Debug)]
pub struct ClaimDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Whether it follows from other claims in the same world.
    pub is_lemma: bool,
    /// Its name.
    pub name: Name,
    /// The int of an induction.
    pub params: Vec<Param>,
    /// The claims that its conditions use.
    pub uses: Vec<Name>,
    /// `None` for an invariant that the system declares.
    pub body: Option<Expr>,
}

/// Ghost code for a statement of a handler or proc.
#[derive(Clone, Debug)]
pub struct Annotation {
    /// Where the code belongs.
    pub position: Position,
    /// How the text of the statement begins.
    pub statement: (SmolStr, Span),
    /// `in "…"`: how the text of the handler or proc begins.
    pub within: Option<(SmolStr, Span)>,
    /// The code.
    pub body: Block,
}

/// See [`Annotation`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Position {
    /// `before`.
    Before,
    /// `after`.
    After,
    /// `for`: what a loop keeps.
    Loop,
    /// `proc`: the contract of a proc.
    Proc,
}

/// A statement for a proof.
#[derive(Clone, Debug)]
pub enum ProofStmt {
    /// `ghost statement`.
    Ghost(Box<Stmt>),
    /// In ghost code: `assert e uses a, b`.
    Assert(Expr, Vec<Name>),
    /// In a loop or a proc: a clause such as `keeps e uses a, b`.
    Clause(ProofClause, Expr, Vec<Name>),
}

/// What a clause says of a loop or a proc.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProofClause {
    /// `keeps`.
    Keeps,
    /// `requires`.
    Requires,
    /// `ensures`.
    Ensures,
}
