//! Translates a system to first-order logic, and decides whether some invariants are inductive.
//!
//! | module | job |
//! | --- | --- |
//! | `logic` | terms, totals such as the sizes of sets, and SMT-LIB |
//! | `value` | Verdi's values as terms |
//! | `time` | what is assumed about clocks |
//! | `translate` | expressions, statements, worlds and steps |
//! | `size` | whether a system is too large for the search for invariants |
//! | [`solver`] | the built-in procedure, and external solvers |
//! | `induction` | the conditions of a proof |
//! | `by_hand` | those of a proof with lemmas and ghost code |
//! | [`transformer`] | those of a transformer around any subject |
//! | [`scope`] | counterexamples to induction, for an engine to confirm |
//! | [`validation`] | compares the formulas of each proof with an engine |
//! | [`agreement`] | the same through the solver and its lemmas, for the tests of these |
//! | [`finite`] | formulas as gates, for a few nodes and packets: for `scope` and the search for invariants |

pub mod agreement;
mod by_hand;
pub mod finite;
mod induction;
mod logic;
mod node_invariants;
pub mod scope;
mod size;
pub mod solver;
mod time;
pub mod transformer;
mod translate;
pub mod validation;
mod value;

pub use by_hand::{
    Checking, Finding, Findings, Gap, Hints, Sampled, check_alone, fulfils, prove_by_hand, sample_by_hand,
};
pub use induction::{Condition, Problem, Proof, Request, Uses, Verdict, prove};
pub use size::is_too_large;
pub use time::{Clocks, Time, time_from_ints, time_to_ints};
pub use translate::{around_any_machine, uses_packet_order};
