//! Where the count of a place comes from.

use smol_str::SmolStr;
use verdi_core::Span;

/// How to derive the count of a place in the source from Core.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum CountSource {
    /// How often the code in the span began: the count of its first statement, because lowering keeps the
    /// order of evaluation.
    Within(Span),
    /// Like `Within`, but also counts the steps that then turned out not to be enabled.
    Tried(Span),
    /// Like `Within`, but takes the maximum over several functions for the same source.
    Most(Span),
    /// The count of the nth assignment with exactly this span.
    Assign(Span, usize),
    /// The count of the return with exactly this span.
    Return(Span),
    /// The number of elements that the loop over this expression took.
    Elements(Span),
    /// 1, if the check claims the property with this span.
    Claimed(Span),
    /// The number of nodes of the kind with this name.
    Nodes(SmolStr),
    /// The difference of two counts.
    Less(Box<CountSource>, Box<CountSource>),
    /// The first of these that exists.
    First(Vec<CountSource>),
}
