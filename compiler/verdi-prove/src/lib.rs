//! Proofs of invariants for any number of nodes, packets and steps.

pub mod agreement;
mod arguments;
mod bounds;
mod counterexample;
mod evaluator;
mod exact;
mod houdini;
mod induction;
mod inferred;
mod instance;
mod laws;
mod numbers;
mod options;
mod outcome;
mod packet_rules;
mod proof;
mod search;
mod self_test;
mod structure;
mod subject;
mod support;
mod transformer;
mod value;
mod violation;
mod vocabulary;

use verdi_logic::solver::{arithmetic, bit, certificate, circuit, external, work};

pub use arguments::{Arguments, sizes, without_aliases};
pub use certificate::Certificate;
pub use evaluator::{Refusal, TOO_MUCH_WORK};
pub use external::{ExternalSolvers, SmtSolver};
pub use instance::small_check;
pub use options::{Extend, SearchOptions};
pub use outcome::{Obstacle, Outcome, Proof, PropertyProof, SearchEnd};
pub use proof::{Certify, prove};
pub use self_test::{Claimed, Limits, Refutation, Tested, self_test};
pub use structure::preorder_with_calls;
pub use subject::Subject;
pub use transformer::{TransformerProof, is_within, prove_transformer, speaks_of_nodes};
pub use violation::{Failure, ShownEvent, ShownPacket, ShownWorld, Violation};
pub use work::Work;
