//! Analyses of a closed program before it is searched, and rewrites that leave less to search.
//!
//! All of them look at a [`crate::Program`] alone and run nothing. Each answer is conservative: a condition that cannot
//! be shown counts as false, and the [`Reason`] says why in the user's terms, with the text that is in the way.

mod change_logs;
pub mod collapse;
mod facts;
mod flow;
mod fold;
mod folding;
mod keyed;
mod machine;
mod monotone;
mod outcomes;
mod piles;
mod pruning;
mod serials;
mod slice;
pub mod symmetry;

pub use change_logs::with_compacted_logs;
pub use collapse::{Collapse, Collapsed, Replay, collapse};
pub use facts::{may_fault, reads_packets, statement_may_fault};
pub use folding::{Effects, effects_of_call};
pub use keyed::{Keyed, keyed};
pub use machine::{distinguishes_callers, not_a_machine};
pub use outcomes::{Outcome, StateChange, outcomes};
pub use piles::{PacketUse, PacketUses, packet_uses};
pub use pruning::pruned;
pub use serials::{Serial, SerialPlace, Serials, serials};
pub use slice::{COUNTED_STEPS, Slice, slice};
pub use symmetry::{
    Group, Refused, Symmetry, case_arguments, symmetry, symmetry_of_refinement, with_strict_properties,
};

use crate::Span;

/// A reason why a reduction does not apply to a program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reason {
    /// The text that is in the way.
    pub span: Span,
    /// What that text does, without a full stop.
    pub text: String,
}

impl Reason {
    fn new(span: Span, text: impl Into<String>) -> Self {
        Self { span, text: text.into() }
    }
}
