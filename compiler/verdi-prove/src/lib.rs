//! Proofs of invariants for any number of nodes, packets and steps.

mod arguments;
mod counterexample;
mod exact;
mod inferred;
mod instance;
mod options;
mod outcome;
mod proof;
mod self_test;
mod signs;
mod sketch;
mod structure;
mod subject;
mod timing;
mod transformer;
mod unprovable;
mod validation;
mod violation;

pub use arguments::{Arguments, sizes, without_aliases};
pub use instance::{small_check, with_other_switches};
pub use options::{Extend, OnBlame, SearchOptions};
pub use outcome::{Obstacle, Outcome, Proof, PropertyProof, SearchEnd};
pub use proof::{Certify, prove};
pub use self_test::{Claimed, Limits, Refutation, Tested, self_test};
pub use sketch::Sketch;
pub use structure::claims_of;
pub use subject::Subject;
pub use timing::{Assumed, Timing};
pub use transformer::{TransformerProof, TransformerTask, prove_transformer};
pub use unprovable::{Ignored, find_unprovable};
pub use validation::{Branches, Invalid, Translation, validate};
pub use verdi_logic::solver::external::{ExternalSolvers, SmtSolver};
pub use verdi_logic::solver::work::Work;
pub use verdi_logic::transformer::{Refusal, is_within, speaks_of_nodes};
pub use verdi_logic::{Time, uses_packet_order};
pub use violation::{Failure, ShownEvent, ShownPacket, ShownWorld, SubjectStep, Violation};
