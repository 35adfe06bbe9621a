//! Properties and monitors.

use super::{Binder, Block, Clauses, Doc, Expr, Name, Pattern, StateDecl};
use verdi_diagnostics::Span;

/// A property.
#[derive(Clone, Debug)]
pub struct PropertyDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its name.
    pub name: Name,
    /// Of `liveness`: `n in Kind if e`. The property is claimed for each combination of values that passes.
    pub cases: Option<Clauses>,
    /// What it claims.
    pub kind: PropertyKind,
}

/// See [`PropertyDecl`].
#[derive(Clone, Debug)]
pub enum PropertyKind {
    /// `invariant name: e` or `inductive invariant name: e`.
    Invariant {
        /// Whether it is claimed to be preserved by every step.
        inductive: bool,
        /// What holds in every world.
        body: Expr,
    },
    /// `liveness name: p ~> q`, or `liveness name(n in Kind): p ~> q`.
    LeadsTo(Expr, Expr),
    /// `liveness name: eventually p`, also with `always`.
    Eventually(Eventuality, Expr),
}

/// How often a condition has to be true on a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Eventuality {
    /// `eventually`.
    Once,
    /// `always eventually`.
    Repeatedly,
    /// `eventually always`.
    Forever,
}

/// `monitor Name { … }`.
#[derive(Clone, Debug)]
pub struct MonitorDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its name.
    pub name: Name,
    /// Its own state.
    pub state: Vec<StateDecl>,
    /// Its handlers.
    pub handlers: Vec<MonitorHandler>,
}

/// `on input P at n { … }`, `on output P at n { … }`, `on step { … }`.
#[derive(Clone, Debug)]
pub struct MonitorHandler {
    /// The whole handler.
    pub span: Span,
    /// What it runs on.
    pub event: MonitorEvent,
    /// `when e`.
    pub guard: Option<Expr>,
    /// What it does.
    pub body: Block,
}

/// See [`MonitorHandler`].
#[derive(Clone, Debug)]
pub enum MonitorEvent {
    /// An input, and the node that takes it.
    Input(Pattern, Option<Binder>),
    /// An output, and the node that gives it.
    Output(Pattern, Option<Binder>),
    /// Any step.
    Step(Span),
}
