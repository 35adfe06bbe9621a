//! A run that is stuck only because a bound forbids its retry distracts from a real one.

use crate::check::lasso::needs_bound;
use crate::check::request::Request;
use std::sync::Arc;
use verdi_core::{Program, PropertyId};
use verdi_explore::{Answer, Go, LivenessOutcome, LivenessQuestion, Options, Stats, Unknown};
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_search::Searcher;

/// Replaces the lassos that need a bound by ones that need none or, in a round, no added one. Returns the
/// properties that have no such lasso.
pub(super) fn prefer(
    program: &Arc<Program>,
    request: &Request,
    ticks_max: Option<u64>,
    options: &Options,
    result: &mut LivenessOutcome,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Vec<PropertyId> {
    let mut avoid = |first_bound: usize| {
        let question =
            LivenessQuestion { ticks_max, horizons_from: Some(first_bound), ..LivenessQuestion::default() };
        avoid_bounds(program, request, question, options, result, progress)
    };
    let without_real_loop = avoid(0);

    let first_added = program.bounds.len().saturating_sub(request.added_bounds);
    if request.added_bounds > 0 && first_added > 0 { avoid(first_added) } else { without_real_loop }
}

/// Replaces the lassos that need one of the bounds which a question makes horizons. Returns the properties
/// whose lassos all need one.
fn avoid_bounds(
    program: &Arc<Program>,
    request: &Request,
    question: LivenessQuestion<'_>,
    options: &Options,
    result: &mut LivenessOutcome,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Vec<PropertyId> {
    let first_bound = question.horizons_from.unwrap_or(0);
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
    let question = LivenessQuestion { expected, ..question };
    let options = Options { visits_all: true, worlds_max: Some(expected), ..options.clone() };
    let search = || Searcher::new(program).liveness(request.engine, question, &options, progress);
    let Ok(second) = options.budget.spend(search) else { return Vec::new() };

    let mut without_real_loop = Vec::new();
    for (id, found) in second.answers {
        match found {
            _ if !suspects.contains(&id) => {}
            Answer::Lasso(_) => _ = result.answers.insert(id, found),
            Answer::NotFound | Answer::Unknown(Unknown::Leaves) => without_real_loop.push(id),
            Answer::Found(_) | Answer::Untraced | Answer::Unknown(_) => {}
        }
    }
    without_real_loop
}
