//! What jobs report. Their runs are runs of the program of their scope, without any reduction.

use super::refinement::{Carried, RefinementResult};
use super::search::recording::Recording;
pub(super) use super::search::setup::Retry;
use super::search::setup::Setup;
use super::time::standstill::Standstill;
use crate::notes::Note;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use verdi_core::{Program, PropertyId};
use verdi_explore::{Answer, Growth, Lasso, Outcome, Run, StopReason};
use verdi_machine::Milestones;
use verdi_zones::Obstacle;

/// What a job has to say.
pub(super) enum Report {
    Nothing,
    /// The job has to be repeated in this variant.
    Again(usize),
    /// The attempt cannot be believed. The runs that come with it can.
    Retry(Retry, Option<Outcome>),
    /// A search with ticks has ended, and may be the one whose coverage counts.
    Explored(Box<Exploration>),
    /// Only the runs of this outcome count, and perhaps its statistics.
    Runs(Outcome),
    Zones(Box<ZoneOutcome>),
    Graph(Box<GraphOutcome>),
    Bursts(BurstsOutcome),
    /// The variant of the job that follows, if one does.
    RealLoops(RealLoops, Option<usize>),
    Standstill(Standstill),
    /// Worlds grow. The scout also says how.
    Grows(Option<Box<Growth>>),
    Refinement(Box<RefinementResult>),
    Carried(Carried),
}

/// The end of a search with ticks.
pub(super) struct Exploration {
    pub(super) setup: Rc<Setup>,
    pub(super) outcome: Outcome,
    /// On its method, and on where it has left its worlds.
    pub(super) notes: Vec<Note>,
    pub(super) storage_notes: Vec<Note>,
    /// Whether it is an abstract search that has renumbered no serial.
    pub(super) has_only_piles: bool,
}

impl Exploration {
    pub(super) fn new(setup: Rc<Setup>, outcome: Outcome) -> Self {
        Self { setup, outcome, notes: Vec::new(), storage_notes: Vec::new(), has_only_piles: false }
    }
}

/// What zones have found.
pub(super) struct ZoneOutcome {
    pub(super) outcome: Outcome,
    pub(super) obstacle: Option<Obstacle>,
    pub(super) recording: Option<Arc<Recording>>,
}

/// What runs in bursts have found since their last report.
pub(super) struct BurstsOutcome {
    pub(super) found: Vec<(PropertyId, Run)>,
    /// The number of all their runs so far.
    pub(super) runs: u64,
}

/// What a graph has shown, as far as it has grown.
pub(super) struct GraphOutcome {
    /// For the claims that it was asked, and for `no_fault` if it has a run for that.
    pub(super) answers: BTreeMap<PropertyId, Answer>,
    /// The program in which the cycles of its lassos close.
    pub(super) looping: Arc<Program>,
    pub(super) worlds: u64,
    /// The limit that has kept some worlds out of it. A graph with piles has all, in its way.
    pub(super) cut_by: Option<StopReason>,
    /// Whether it has, or stands for, all of finitely many worlds.
    pub(super) is_whole: bool,
    /// Why its claims may have a runtime error that it has not met.
    pub(super) unchecked: Option<StopReason>,
    /// The positions of the bounds that its passes rest on, beyond those of the search of worlds.
    pub(super) held_back: Vec<usize>,
    /// For the reader of each pass.
    pub(super) notes: Vec<(PropertyId, Note)>,
    /// The properties that hold only if timers fire that the program may restart, each with these timers.
    pub(super) needs_timers: Vec<(PropertyId, BTreeSet<u32>)>,
    /// The liveness properties for whose goals some run has to wait.
    pub(super) awaited: Vec<PropertyId>,
    pub(super) settling: Option<Settling>,
}

/// How the runs of a graph settle.
pub(super) struct Settling {
    pub(super) has_world: bool,
    /// The bounds that keep some runs from settling, as they are written.
    pub(super) bounds: Vec<String>,
    pub(super) meets_horizon: bool,
    /// What the properties of settled worlds have run.
    pub(super) milestones: Arc<Milestones>,
}

/// Some lassos in which a bound holds back an own step.
pub(super) struct Suspects {
    pub(super) lassos: Vec<(PropertyId, Lasso)>,
    /// The program of their graph, and the number of its worlds.
    pub(super) looping: Arc<Program>,
    pub(super) worlds: u64,
}

/// What has become of some [`Suspects`].
pub(super) struct RealLoops {
    /// The lassos that replace them.
    pub(super) found: Vec<(PropertyId, Answer)>,
    /// The properties that are violated only by loops in which a bound holds back an own step.
    pub(super) lacking: Vec<PropertyId>,
    pub(super) looping: Arc<Program>,
}
