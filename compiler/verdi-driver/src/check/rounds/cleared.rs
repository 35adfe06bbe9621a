//! The bounds within which a round has ruled out a run for a property.

use super::bounds::is_harmless;
use crate::check::result::SearchResult;
use crate::check::rules::gives_inputs;
use crate::check::time;
use crate::check::verdict::is_undecided;
use crate::notes::AddedBound;
use verdi_core::{Bound, Program, PropertyId, PropertyKind};
use verdi_explore::{Answer, Unknown};

pub(super) fn added_bound(program: &Program, bound: &Bound) -> AddedBound {
    AddedBound {
        rule: program.network.rules[bound.rule].name.clone(),
        limit: bound.limit,
        stops_system: !is_harmless(program, bound.rule),
    }
}

/// Whether a round may miss a run for a property although the run is within its added bounds.
pub(super) fn may_miss_runs(program: &Program, added: &[Bound], id: PropertyId) -> bool {
    match program.properties[id].kind {
        // The test for a deadlock looks at the steps after a world, where it lifts only the bounds on inputs.
        PropertyKind::NoDeadlock => {
            let looks_ahead = program.waits() || program.chooses_or_releases() || program.clocks.is_some();
            looks_ahead && added.iter().any(|bound| !gives_inputs(program, bound.rule))
        }
        // The counter of a bound unrolls each loop that it counts, which may then meet a horizon.
        kind => kind.needs_graph() && (time::ticks_max(program).is_some() || program.depth_max.is_some()),
    }
}

/// The bounds within which no run answers a property, after a round that has visited all its worlds and has
/// reached some added bounds.
pub(super) fn cleared_bounds(
    result: &SearchResult,
    id: PropertyId,
    reached: &[AddedBound],
) -> Option<Vec<AddedBound>> {
    let program = result.machine.program();
    let kind = program.properties[id].kind;
    let has_no_run = match &result.outcome.answers[id.as_u32() as usize] {
        Answer::NotFound => !is_undecided(program, &result.outcome, id),
        Answer::Unknown(Unknown::Leaves) => true,
        Answer::Lasso(_) => result.graph.violated_only_by_bounds.contains(&id),
        Answer::Found(_) | Answer::Untraced | Answer::Unknown(_) => false,
    };
    let is_vacuous = kind.is_settled() && !result.graph.has_settled_world;
    if !has_no_run || is_vacuous {
        return None;
    }

    // A world in which a bound holds back a step does not count as a deadlock, even if the step is ignored.
    let mut bounds = reached.to_vec();
    if kind == PropertyKind::NoDeadlock {
        for bound in &mut bounds {
            bound.limit -= 1;
        }
    }
    bounds.iter().all(|bound| bound.limit > 0).then_some(bounds)
}
