//! The syntax tree that the parser builds. Nothing in it is resolved, and sugar is kept.
//!
//! Every node has the span of its text. An `Error` node replaces what could not be parsed; its error has been
//! reported, so later phases skip it. Comments and blank lines are not in the tree: the formatter works on tokens.
//!
//! No tree is deeper than [`crate::MAX_DEPTH`], so recursion over it cannot overflow the stack.

mod checks;
mod expressions;
mod functions;
mod networks;
mod nodes;
mod operators;
mod patterns;
mod programs;
mod proofs;
mod properties;
mod statements;
mod systems;
mod types;

pub use checks::{
    CheckDecl, CheckOrigin, Clause, ClauseKind, RefinementLine, TestDecl, TestStep, TestStepKind,
};
pub use expressions::{
    Arg, Arm, ArmBody, Clauses, CollectionKind, Condition, ElseBranch, Expr, ExprKind, FoldKind,
    QuantifierKind,
};
pub use functions::{ConstantDecl, FnDecl, FunctionLiteral, Param, ProcDecl};
pub use networks::{Fairness, NetworkDecl, NetworkItem, NetworkUse, RestrictDecl, RuleDecl};
pub use nodes::{
    Binder, Durability, Event, Handler, Instance, NodeDecl, NodeHead, NodeItem, Schedule, StateDecl,
    TimerDecl,
};
pub use operators::{BinaryOp, UnaryOp};
pub use patterns::{Pattern, PatternArg, PatternKind};
pub use programs::{Correspondence, MappedNode, MappingRule, MappingRuleKind, NodeRole, ProgramDecl, Text};
pub use proofs::{Annotation, ClaimDecl, Position, ProofClause, ProofDecl, ProofItem, ProofStmt};
pub use properties::{Eventuality, MonitorDecl, MonitorEvent, MonitorHandler, PropertyDecl, PropertyKind};
pub use statements::{Block, Stmt, StmtKind};
pub use systems::{LiftDecl, SystemBody, SystemDecl, SystemItem, TransformerDecl};
pub use types::{FieldDecl, Type, TypeBody, TypeDecl, TypeKind, VariantDecl};

use smol_str::SmolStr;
use verdi_diagnostics::Span;

/// An identifier.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Name {
    /// The text.
    pub text: SmolStr,
    /// Its source.
    pub span: Span,
}

/// A whole file.
#[derive(Clone, Debug, Default)]
pub struct Module {
    /// In source order.
    pub items: Vec<Item>,
}

/// The lines of the `///` comment before a declaration, joined by newlines; empty if there is none.
pub type Doc = String;

/// A top-level declaration.
#[derive(Clone, Debug)]
pub enum Item {
    /// `use std.transformers.{a, b}` or `use "path".{A}`.
    Use(Use),
    /// `type …`, also inside systems and transformers.
    Type(TypeDecl),
    /// `fn …`, also inside systems and transformers.
    Fn(FnDecl),
    /// `let name = e`.
    Constant(ConstantDecl),
    /// `system Name<T>(…) { … }` or `system Name(…) = expression`.
    System(SystemDecl),
    /// `network name(…) extends other { … }`.
    Network(NetworkDecl),
    /// `transformer name(S: system, …) from a to b { … }`.
    Transformer(TransformerDecl),
    /// `proof Name { … }`.
    Proof(ProofDecl),
    /// `check "…" system { … }`.
    Check(CheckDecl),
    /// `test "…" for system under network { … }`.
    Test(TestDecl),
    /// `program "…" for System { … }`.
    Program(ProgramDecl),
    /// Text that could not be parsed.
    Error(Span),
}

/// `use std.a.{x, y}` or `use "path.verdi".{X}`.
#[derive(Clone, Debug)]
pub struct Use {
    /// The whole item.
    pub span: Span,
    /// The module or file.
    pub source: UseSource,
    /// The names that are brought into scope.
    pub names: Vec<Name>,
}

/// What a `use` takes its names from.
#[derive(Clone, Debug)]
pub enum UseSource {
    /// `std.network`: the segments.
    Path(Vec<Name>),
    /// `"path/to/other.verdi"`, relative to this file.
    File(SmolStr, Span),
}
