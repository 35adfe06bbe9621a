//! Coverage: which handlers, branches and rules the checks of a program exercise, and which properties are vacuous.
//!
//! Each check is searched again with a [`verdi_search::recording::RecordingEngine`], which records the statements of Core that each call runs.
//! Two calls that read the same values run the same statements and count once. A count is therefore the number of
//! *distinct* runs: it depends neither on the order of the search nor on what the search caches.
//!
//! `points` finds the places to count in the typed program. `index` maps the counts of Core's statements to them, by
//! source spans.

mod collector;
mod index;
mod points;
mod report;
mod rules;
mod search;
mod source;
mod tally;
mod vacuity;

pub use collector::CoverageCollector;
pub use report::{
    Branch, CoverageReport, FileCoverage, Function, FunctionKind, Mark, RuleCount, RuleState, Side, Traffic,
    TrafficKind,
};
pub(crate) use search::record_checks;
pub use search::{StatementBudget, record};
pub use tally::Exploration;
pub use vacuity::{check_warnings, warnings};
