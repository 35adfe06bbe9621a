//! A run that is stuck only because a bound forbids its retry distracts from a real one.

use crate::check::lasso::needs_bound;
use crate::check::request::Request;
use std::sync::Arc;
use verdi_core::{Program, PropertyId};
use verdi_explore::{Answer, Go, LivenessOutcome, LivenessQuestion, Options, Stats, Unknown};
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_search::Searcher;

/// Replaces the lassos that need a bound by ones that need none. Returns the properties that have no such lasso.
///
/// In a round, only the added bounds count.
pub(super) fn prefer(
    program: &Arc<Program>,
    request: &Request,
    ticks_max: Option<u64>,
    options: &Options,
    result: &mut LivenessOutcome,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Vec<PropertyId> {
    let first_bound = match request.added_bounds {
        0 => 0,
        added => program.bounds.len().saturating_sub(added),
    };
    let mut suspects = Vec::new();
    for (id, answer) in &result.answers {
        if let Answer::Lasso(lasso) = answer
            && needs_bound(&Machine::new(Interp::new(Arc::clone(program))), lasso, first_bound)
        {
            suspects.push(*id);
        }
    }
    if suspects.is_empty() {
        return suspects;
    }

    // The second graph has the worlds of the first, which may be a part of an infinite one.
    let expected = result.stats.visited();
    let question = LivenessQuestion {
        ticks_max,
        expected,
        horizons_from: Some(first_bound),
        ..LivenessQuestion::default()
    };
    let options = Options { visits_all: true, worlds_max: Some(expected), ..options.clone() };
    let search = || Searcher::new(program).liveness(request.engine, question, &options, progress);
    let Ok(second) = options.budget.spend(search) else { return Vec::new() };

    let mut without_real_loop = Vec::new();
    for ((id, known), (_, found)) in result.answers.iter_mut().zip(second.answers) {
        match found {
            _ if !suspects.contains(id) => {}
            Answer::Lasso(_) => *known = found,
            Answer::NotFound | Answer::Unknown(Unknown::Leaves) => without_real_loop.push(*id),
            Answer::Found(_) | Answer::Untraced | Answer::Unknown(_) => {}
        }
    }
    without_real_loop
}
