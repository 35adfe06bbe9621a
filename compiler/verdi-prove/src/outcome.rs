//! The results of a proof.

use crate::evaluator::Refusal;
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
    /// Whether there are certificates for all that is proved, if they were asked for.
    pub certified: bool,
}

impl Proof {
    /// The names of those that are proved.
    pub(crate) fn proved(&self) -> impl Iterator<Item = &SmolStr> {
        self.properties.iter().filter(|it| matches!(it.outcome, Outcome::Proved)).map(|it| &it.name)
    }
}

/// How the search for more invariants ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SearchEnd {
    /// Everything was tried that the search can say.
    Complete,
    /// It reached its limit.
    Limit,
    /// What it would say of this system cannot be read.
    Failed,
    /// There was none: the system has no text to which invariants can be added.
    NotTried,
    /// It does not support what is at this place.
    Unsupported(Span),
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

impl Outcome {
    /// No proof, with a step that would violate the invariant if one is known.
    pub(crate) fn open(violation: Option<Box<Violation>>) -> Self {
        Self::Open(violation.map(|it| Box::new(Obstacle::Step(it))))
    }
}

/// Why an invariant has no proof.
#[derive(Clone, Debug)]
pub enum Obstacle {
    /// A step would violate it, from a world that may not be reachable.
    Step(Box<Violation>),
    /// A condition has neither a proof nor a small counterexample.
    Undecided {
        /// This invariant, or one that it rests on.
        invariant: SmolStr,
        /// Where that has to hold, such as "at the start".
        step: String,
    },
}
