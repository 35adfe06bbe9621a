//! An outline of the code: its raises and events, and the paths that lead through them.

use super::Place;
use crate::{Label, Span};
use cranelift_entity::entity_impl;

/// The outline of an instance of a function. Callees come before their callers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::reduce) struct BodyId(u32);
entity_impl!(BodyId, "body");

/// A statement `result = operand + amount`, with a positive amount.
#[derive(Clone, Copy)]
pub(in crate::reduce) struct Raise {
    pub(in crate::reduce) span: Span,
    pub(in crate::reduce) operand: Place,
    pub(in crate::reduce) result: Place,
    pub(in crate::reduce) amount: i64,
}

/// How a path leaves a block.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::reduce) enum Exit {
    End,
    Leave(Label),
    Return,
}

/// A statement of an outline.
#[derive(Clone)]
pub(in crate::reduce) enum Effect {
    Raise(Raise),
    /// An input or output, which monitors see.
    Event,
    Call(BodyId),
    /// The machine runs one of these bodies. Later code may raise any number that the body has made.
    Run(Vec<BodyId>),
    /// So many nodes run one of these bodies each. No node sees the numbers of another.
    RunAtNodes(Vec<BodyId>, i64),
    /// A monitor's handler runs for each earlier event of the block.
    ForEachEvent(BodyId),
    Branch(Vec<Vec<Effect>>),
    Loop(Vec<Effect>),
    Scope(Label, Vec<Effect>),
    Exit(Exit),
}
