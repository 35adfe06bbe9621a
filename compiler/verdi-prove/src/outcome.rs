//! The results of a proof.

use crate::Refusal;
use crate::violation::Violation;
use smol_str::SmolStr;
use verdi_core::Span;

/// What was found about the invariants of a system.
#[derive(Clone, Debug)]
pub struct Proof {
    /// One for each invariant, in source order.
    pub properties: Vec<PropertyProof>,
    /// The invariants that the proofs need besides those of the system, in Verdi.
    pub found: Vec<String>,
    /// How the search for them ended.
    pub search: SearchEnd,
    /// What the search has found for the [claimed arguments](crate::SearchOptions::claimed), if it has run.
    pub found_for_claimed: Option<Vec<String>>,
}

/// How the search for more invariants ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SearchEnd {
    /// Everything was tried that the search can say.
    Complete,
    /// It reached its limit.
    Limit,
    /// There was none: the system has no text to which invariants can be added.
    NotTried,
    /// There was none: the formulas of the system are too large.
    TooLarge,
}

/// What was found about an invariant.
#[derive(Clone, Debug)]
pub struct PropertyProof {
    /// Its name.
    pub name: SmolStr,
    /// Where it is declared.
    pub span: Span,
    /// The result.
    pub outcome: Outcome,
}

/// See [`PropertyProof`].
#[derive(Clone, Debug)]
pub enum Outcome {
    /// It holds in every world of a run without faults, for any number of nodes.
    Proved,
    /// No proof was found; the reason, if one is known.
    Open(Option<Box<Obstacle>>),
    /// It uses something that cannot be translated.
    Refused(Refusal),
}

/// Why an invariant has no proof.
#[derive(Clone, Debug)]
pub enum Obstacle {
    /// A step would violate it, from a world that may not be reachable.
    Step(Box<Violation>),
    /// No step is known to violate it while these invariants hold, and they have such a step.
    RestsOn(Vec<SmolStr>),
    /// A condition has neither a proof nor a small counterexample.
    Undecided {
        /// This invariant, or one that it rests on. Empty for the refinement of a transformer.
        invariant: SmolStr,
        /// Where that has to hold, such as "at the start".
        step: String,
    },
    /// The states of a transformer refine those of its subject, but it may lose, add or change an input or an
    /// output.
    Forwarding {
        /// Where, such as "at the start".
        step: String,
    },
}
