//! Proofs about transformers, once for all systems that they can be applied to.
//!
//! 1. A transformer becomes an ordinary system that says nothing of its subject (`any_subject`). What is proved of this system
//!    holds around every subject.
//! 2. A step is cut into *pieces* at the loops over effects, and at those that deliver messages (`loops`).
//!    Each piece calls the subject at most once, or forwards one of its messages (`refinement`). The `lift`
//!    says which packets of the subject are in flight before and after (`packets`).
//! 3. The subject's network has to allow this step (`networks`).
//! 4. Inputs and outputs have to pass through unchanged (`forwarding`). What holds of states needs only the
//!    first three parts.
//!
//! A machine has no packets, so less is to be shown of a transformer that takes one (`machine`).
//!
//! `translate/subject.rs`, `rounds.rs` and `lift.rs` translate a transformer around any subject.
//! `translate/machine.rs` translates one around any machine, for a proof by hand.
//! `verdi-prove/src/transformer/` searches for invariants and counterexamples, on the sample subject of
//! `transformer/runnable.rs`.

mod any_subject;
mod forwarding;
mod loops;
mod machine;
mod networks;
mod packet_rules;
mod packets;
mod refinement;
mod runnable;
mod shape;
mod unsupported;

pub use any_subject::AnySubject;
pub(crate) use any_subject::{EFFECT, Input, NODE, VALUE};
pub(crate) use loops::{Loop, outer_variables, preorder_with_procs, promised_call};
pub use machine::{
    carriers_of_inputs, claim_of_linearizability, claim_of_refinement, has_only_reached_states,
    refines_machine, speaks_of_nodes,
};
pub(crate) use networks::reads_timers;
pub use networks::{is_within, without_timeouts};
pub use packet_rules::repeats_packets;
pub use runnable::{Happening, Misfit, PacketChange, Runnable};
pub use shape::shape;

use verdi_core::Span;

/// Something that cannot be translated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// Where it is.
    pub span: Span,
    /// What it is, as the subject of "cannot be proved yet". A second line may say what to write instead.
    pub what: String,
}

/// The result of something that may be refused.
pub type Result<T> = std::result::Result<T, Refusal>;
