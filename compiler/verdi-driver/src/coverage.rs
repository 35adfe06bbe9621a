//! Coverage: which handlers, branches and rules the checks of a program exercise, and which properties are vacuous.
//!
//! With `--coverage`, each check is searched again with a [`verdi_search::recording::RecordingEngine`], which
//! records the statements of Core that each call runs.
//! Two calls that read the same values run the same statements and count once. A count is therefore the number of
//! *distinct* runs: it depends neither on the order of the search nor on what the search caches.
//!
//! `points` finds the places to count in the typed program. `index` maps the counts of Core's statements to them, by
//! source spans.
//!
//! Warnings need no second search. The main search watches a few statements (`witnesses`), and `vacuity`
//! warns of those that never ran.

mod collector;
mod index;
mod points;
mod report;
mod rules;
mod search;
mod source;
mod vacuity;
mod witnesses;

pub use collector::{CoverageCollector, Exploration};
pub(crate) use points::Points;
pub use report::{
    Branch, CoverageReport, FileCoverage, Function, FunctionKind, Mark, RuleCount, RuleState, Side, Traffic,
    TrafficKind,
};
pub use search::record;
pub(crate) use search::record_checks;
pub(crate) use vacuity::{check_warnings, warnings};
pub(crate) use witnesses::{Witnesses, milestones};
