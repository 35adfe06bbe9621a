//! Decides the invariants, monitors and `reaches` of a program with clocks, at a cost that does not depend on
//! the length of its tick.
//!
//! A *shape* is a world with a variable for each instant, countdown and age of a packet. A *zone* bounds the
//! differences of these variables in whole ticks. Together they stand for a set of the machine's worlds, so
//! the meaning of time is that of the machine.
//!
//! | module | job |
//! | --- | --- |
//! | `obstacle`, `network` | what zones leave to ticks |
//! | `zone` | zones and their operations |
//! | `code` | runs the program on variables, once for each answer to its comparisons |
//! | `shape` | takes the instants out of worlds, and swaps interchangeable nodes |
//! | `graph` | the edges of each shape, which serve all of its zones |
//! | `search` | one search of zones, exact or joined |
//! | `strategy` | which searches decide a graph |
//! | `skew` | which graphs cover all offsets of the clocks |
//! | `replay` | turns a path into a run of the machine, and checks it there |
//! | `guard` | tests a pass against random runs of the machine |
//!
//! Handlers and claims run in the interpreter, once for each shape, on terms in place of times. A comparison
//! of terms is a choice, and the answers along a path are the guard of an edge. Code never sees a zone, so
//! the edges of a shape serve all of its zones. What a term cannot express is an `Obstacle`, which leaves the
//! check to the search with ticks.
//!
//! Joined zones and ranges of clock offsets over-approximate, so their findings count only after an exact
//! search has confirmed them. Each run is replayed on the machine. It has *leaps*: steps that stand for many
//! ticks (`verdi-machine/src/machine/leap.rs`). Reports fold its repeated rounds
//! (`verdi-driver/src/trace/rounds.rs`).
//!
//! Zones take turns with ticks (`verdi-driver/src/check/agenda.rs`). Covering one zone by another keeps
//! neither loops nor disabled steps, so liveness, deadlocks and `settled` stay with ticks.

mod code;
mod finding;
mod graph;
mod guard;
mod network;
mod obstacle;
mod replay;
mod report;
mod search;
mod shape;
mod skew;
mod strategy;
mod work;
mod zone;

pub use obstacle::{Obstacle, Reason, obstacle_in};
pub use report::Report;
pub use work::{Poll, Progress};

use std::sync::Arc;
use verdi_core::{PropertyId, PropertyKind};
use verdi_explore::{InTurns, Turn};
use verdi_machine::Milestones;

/// What to search.
#[derive(Clone, Debug)]
pub struct Request {
    /// The program, which has clocks and forgets no instants. The milestones of real runs are recorded here.
    pub milestones: Arc<Milestones>,
    /// Milestones with the same flags, which also get those that only an over-approximation has passed.
    pub possible: Option<Arc<Milestones>>,
    /// The properties for which the search does not go on once all others are answered.
    pub background: Vec<PropertyId>,
    /// Groups of interchangeable nodes.
    pub groups: Vec<Vec<u32>>,
    /// When over-approximations are tried.
    pub strategy: Strategy,
    /// Whether the search goes on after all properties are answered, and fills [`Report::worlds`].
    pub visits_all: bool,
    /// Whether a pass is tested against real runs. That work is small, and is not counted.
    pub tests_passes: bool,
}

/// When zones are joined and clocks are loose. No verdict depends on this.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Strategy {
    /// Where that is likely to be faster.
    #[default]
    Auto,
    /// Never.
    Exact,
    /// From the beginning.
    Approximate,
}

impl Request {
    /// The search of a program for all of its properties, without symmetry.
    pub fn new(milestones: Arc<Milestones>) -> Self {
        Self {
            milestones,
            possible: None,
            background: Vec::new(),
            groups: Vec::new(),
            strategy: Strategy::Auto,
            visits_all: false,
            tests_passes: true,
        }
    }
}

/// Whether zones decide properties of a kind. Covering keeps neither loops nor disabled steps.
pub fn decides(kind: PropertyKind) -> bool {
    matches!(kind, PropertyKind::Invariant | PropertyKind::Reach | PropertyKind::NoFault)
}

/// Searches a program. `poll` is called at the same points on every machine, and the work of a turn is that
/// of [`Progress`].
#[inline(never)]
pub fn search<'a>(request: &'a Request, turn: &'a Turn, poll: Poll<'a>) -> InTurns<'a, Report> {
    Box::pin(async move {
        let work = work::Work::new(poll, turn);
        let mut results = report::Results::new(request);
        let end = match obstacle_in(request.milestones.program()) {
            Some(obstacle) => Err(obstacle.into()),
            None => skew::search_all_offsets(request, &mut results, &work).await,
        };
        results.into_report(end, work.progress())
    })
}
