//! The typed representation of programs. [`check()`] resolves names, infers types and checks effects and ghost state.
//! [`lower`] makes Core programs of checks and tests, and [`editor`] has what editors ask.

mod build;
mod check;
pub mod editor;
mod elaborate;
mod functions;
pub mod hir;
pub mod known;
pub mod lower;
mod networks;
mod order;
mod reads;
mod replicated;
pub mod visit;
mod waits;

pub use check::diverges;
pub use check::{Checked, Role, Source, check, check_expression, check_proofs, check_steps, complete};
pub use elaborate::{is_timed, reads_caller};
pub use networks::{UnorderedClaim, unordered_claims, unrestricted_resume};

pub use reads::{is_read, may_answer, only_reads, reads_clock};
pub use replicated::{Replicated, innermost};
pub use waits::{Tickets, Unmade, waits};
