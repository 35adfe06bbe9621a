//! The result of all searches of a check together.

use super::search::recording::Recording;
use super::time::standstill::Standstill;
use super::verdict::{PropertyVerdict, verdict_of};
use crate::notes::{AddedBound, Note};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use verdi_core::{Program, PropertyId, PropertyKind};
use verdi_explore::{Coverage, Outcome};
use verdi_machine::{Machine, Milestones};

/// The answers for the properties of a program, and what else their searches have shown.
pub(crate) struct SearchResult {
    /// The reference engine for the program without reductions.
    pub(crate) machine: Machine,
    /// The engine for the program that was searched instead, if that forgets instants.
    pub(crate) forgetful: Option<Machine>,
    /// The answers. Their finite runs are runs of `machine`.
    pub(crate) outcome: Outcome,
    /// For each lasso, the program in which its cycle closes.
    pub(crate) looping: BTreeMap<PropertyId, Arc<Program>>,
    /// For undecided properties: the largest bounds within which no run answers them.
    pub(crate) searched_within: BTreeMap<PropertyId, Vec<AddedBound>>,
    pub(crate) graph: GraphFindings,
    /// Whether a runtime error has replaced an initial world.
    pub(crate) lacks_initial_world: bool,
    /// Why no property can be said to hold, although the search found nothing. Its run is one of `machine`.
    pub(crate) standstill: Option<Standstill>,
    pub(crate) notes: Vec<Note>,
    /// What the search has come to, if it can tell.
    pub(crate) recording: Option<Arc<Recording>>,
    /// The most worlds of a further search of the same check, if that might not end by itself.
    pub(crate) worlds_of_next_search: Option<u64>,
}

impl SearchResult {
    /// The verdict on a property, with the limits of the searches that it rests on.
    pub(crate) fn verdict(&self, id: PropertyId) -> PropertyVerdict {
        let program = self.machine.program();
        match &self.graph.further_bounds {
            Some((claims, coverage))
                if !claims.contains(&id) && program.properties[id].kind != PropertyKind::NoFault =>
            {
                verdict_of(program, &Outcome { coverage: coverage.clone(), ..self.outcome.clone() }, id)
            }
            _ => verdict_of(program, &self.outcome, id),
        }
    }
}

/// What the graphs of a check have shown besides answers.
#[derive(Default)]
pub(crate) struct GraphFindings {
    /// The liveness properties for whose goals some run has to wait.
    pub(crate) awaited: Vec<PropertyId>,
    pub(crate) has_settled_world: bool,
    /// Given if the passes of some claims rest on bounds that the search of worlds has not reached. The
    /// coverage of the outcome includes these, and this is the one of the other claims.
    pub(crate) further_bounds: Option<(Vec<PropertyId>, Coverage)>,
    /// The limits that keep some runs from settling.
    pub(crate) unsettled_by: Vec<String>,
    /// What the properties of settled worlds have run, if there are any.
    pub(crate) milestones: Vec<Arc<Milestones>>,
    /// The properties that hold only if timers fire that the program may restart, each with these timers.
    pub(crate) needs_timers: Vec<(PropertyId, BTreeSet<u32>)>,
    /// The properties that are violated only by loops in which a bound holds back an own step.
    pub(crate) violated_only_by_bounds: Vec<PropertyId>,
}
