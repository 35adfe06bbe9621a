//! The searches of the jobs. Each runs until it pauses or has a report, and starts no other.
//!
//! | module | job |
//! | --- | --- |
//! | `target`, `setup`, `task` | what a scope searches, one attempt at it, and what a job gets |
//! | `worlds` | the search that was requested, and the symbolic one |
//! | `checkpoint`, `disk`, `hosts`, `swarm` | where and how the requested search keeps its worlds |
//! | `endless` | the scout and the abstract search |
//! | `zones` | the search with zones |
//! | `bursts` | random runs beside a long search |
//! | `graph`, `doubts` | the graphs for claims about whole runs |
//! | `second_opinion` | whether an attempt can be believed |
//! | `recording` | which code the searches have run |
//! | `order`, `shrinking` | make runs easy to read |

pub(super) mod bursts;
mod checkpoint;
mod disk;
pub(super) mod doubts;
pub(super) mod endless;
pub(super) mod graph;
#[cfg_attr(target_family = "wasm", path = "search/no_hosts.rs")]
mod hosts;
mod order;
pub(crate) mod recording;
pub(super) mod second_opinion;
pub(super) mod setup;
mod shrinking;
mod swarm;
pub(crate) mod target;
pub(super) mod task;
pub(super) mod worlds;
pub(super) mod zones;

use super::plan;
use super::request::Request;

/// Checks that a request can be carried out for a number of checks.
///
/// # Errors
/// Its parts do not go together, or a file that it names cannot be used.
pub(crate) fn validate(request: &Request, checks: usize) -> anyhow::Result<()> {
    plan::validate(request)?;
    checkpoint::validate(&request.storage, checks)?;
    disk::validate(request)?;
    hosts::validate(&request.storage)
}
