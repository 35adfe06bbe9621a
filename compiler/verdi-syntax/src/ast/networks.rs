//! Networks and their rules.

use super::{Arg, Block, Doc, Expr, FnDecl, Name, Param, Pattern, StateDecl};
use verdi_diagnostics::Span;

/// A network.
#[derive(Clone, Debug)]
pub struct NetworkDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its name.
    pub name: Name,
    /// Its parameters.
    pub params: Vec<Param>,
    /// The network that it extends.
    pub extends: Option<NetworkUse>,
    /// What it declares.
    pub items: Vec<NetworkItem>,
}

/// `async`, `lossy(2)`.
#[derive(Clone, Debug)]
pub struct NetworkUse {
    /// With the arguments.
    pub span: Span,
    /// The network.
    pub name: Name,
    /// Its arguments.
    pub args: Vec<Arg>,
}

/// A member of a network.
#[derive(Clone, Debug)]
pub enum NetworkItem {
    /// `packets: bag`.
    Packets(Name),
    /// `var down: Set<Node> = set[]`.
    Var(StateDecl),
    /// A pure function.
    Fn(FnDecl),
    /// `fair rule deliver(p in packets) when e { … }`.
    Rule(RuleDecl),
    /// `restrict deliver(p) when e`.
    Restrict(RestrictDecl),
    /// Could not be parsed.
    Error(Span),
}

/// The fairness assumption of a rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fairness {
    /// None: it may never fire.
    None,
    /// `fair`: it fires if it stays enabled.
    Weak,
    /// `strong fair`: it fires if it is enabled infinitely often.
    Strong,
}

/// A rule: a possible step of the world.
#[derive(Clone, Debug)]
pub struct RuleDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// `fair`, `strong fair` or nothing.
    pub fairness: Fairness,
    /// Its name.
    pub name: Name,
    /// `n in nodes, i in inputs(n)`. A domain may use the names before it.
    pub binders: Vec<(Pattern, Expr)>,
    /// `when e`.
    pub guard: Option<Expr>,
    /// What it does.
    pub body: Block,
}

/// `restrict deliver(p) when p.dst not in down`.
#[derive(Clone, Debug)]
pub struct RestrictDecl {
    /// The whole declaration.
    pub span: Span,
    /// The rule.
    pub rule: Name,
    /// Names for its binders, in order.
    pub binders: Vec<Name>,
    /// The further condition.
    pub guard: Expr,
}
