//! `program`: how real processes and servers correspond to the nodes of a system.

use super::{Doc, Name, Pattern};
use smol_str::SmolStr;
use verdi_diagnostics::Span;

/// `program "…" for System { … }`.
#[derive(Clone, Debug)]
pub struct ProgramDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its title.
    pub title: (SmolStr, Span),
    /// The system that is its model.
    pub subject: Name,
    /// Its lines; `None` for one that could not be parsed.
    pub nodes: Vec<Option<MappedNode>>,
}

/// `node Kind runs "…" { … }` or `node Kind is protocol "…" { … }`.
#[derive(Clone, Debug)]
pub struct MappedNode {
    /// The kind of node.
    pub kind: Name,
    /// What stands for each of its nodes.
    pub role: NodeRole,
    /// Its rules, in order.
    pub rules: Vec<MappingRule>,
}

/// See [`MappedNode`].
#[derive(Clone, Debug)]
pub enum NodeRole {
    /// `runs "command"`.
    Runs(Text),
    /// `is protocol`, with the address of the server if there is one, or `is log` with the names of the
    /// nodes.
    Is(Name, Option<Text>),
}

/// A line of a [`MappedNode`].
#[derive(Clone, Debug)]
pub struct MappingRule {
    /// The whole rule.
    pub span: Span,
    /// What it says.
    pub kind: MappingRuleKind,
}

/// See [`MappingRule`].
#[derive(Clone, Debug)]
pub enum MappingRuleKind {
    /// `env NAME = "…"`.
    Env(Name, Text),
    /// `start = "…"`.
    Start(Text),
    /// `reset = "…"`.
    Reset(Text),
    /// `input P = "…"`.
    Input(Correspondence),
    /// `output P = "…"`.
    Output(Correspondence),
    /// `call P = "…" { … }`, with its answers.
    Call(Correspondence, Vec<Correspondence>),
    /// `state field = "…"`.
    State(Name, Text),
    /// `timeout timer = "…"`.
    Timeout(Name, Text),
    /// `timeout timer = Call`.
    Poll(Name, Name),
    /// `message P = "…"`.
    Message(Correspondence),
    /// `crash = "…"`.
    Crash(Text),
    /// `lines = "…"`.
    Lines(Text),
    /// `receives = "…"`.
    Receives(Text),
    /// `sends = "…"`.
    Sends(Text),
    /// `key = "…"`.
    Key(Text),
    /// `ignore = "…"`.
    Ignore(Text),
    /// Could not be parsed.
    Error,
}

/// `P = "…"`: a pattern of the model, and one of a line of text.
#[derive(Clone, Debug)]
pub struct Correspondence {
    /// The side of the model.
    pub pattern: Pattern,
    /// The side of the program.
    pub text: Text,
}

/// Strings joined with `++`.
#[derive(Clone, Debug)]
pub struct Text {
    /// All of them.
    pub span: Span,
    /// The value of each, and its literal.
    pub strings: Vec<(SmolStr, Span)>,
}
