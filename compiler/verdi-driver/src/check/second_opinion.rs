//! Second opinions on a search that has ended: whether it can be believed, or has to begin again.
//!
//! The fast search validates symmetry by itself. All reductions together are tested by a few random runs of the original program: these must
//! find nothing that a complete search has missed.

use super::attempt::Restart;
use super::reductions::Reductions;
use super::request::Request;
use std::sync::Arc;
use verdi_core::{Program, Span};
use verdi_explore::{
    Answer, Asymmetry, Coverage, Feature, Go, Options, Outcome, SamplingOptions, StopReason, Strategy,
};
use verdi_search::Searcher;

/// There is one random run for every so many worlds that a search has visited, within limits.
const WORLDS_PER_RUN: u64 = 1 << 14;
const RUNS_MIN: u64 = 8;
const RUNS_MAX: u64 = 1 << 10;

/// The most steps of a random run.
const STEPS_MAX: u64 = 256;

/// Why the search of the check at `span` has to begin again with other reductions, if it has to.
pub(super) fn restart(
    program: &Arc<Program>,
    reductions: &Reductions,
    request: &Request,
    span: Span,
    outcome: &Outcome,
) -> Option<Restart> {
    if reductions.has_strict_properties() && outcome.has_fault(program) {
        return Some(Restart::StrictPropertyFaulted);
    }
    match outcome.coverage {
        Coverage::Stopped(StopReason::Memory) if reductions.plan.uses(Feature::SecondTry) => {
            reductions.with_reduce(program, request, span).map(|_| Restart::OutOfMemory)
        }
        Coverage::Stopped(StopReason::Endless) => Some(Restart::Endless),
        Coverage::Stopped(StopReason::Uncovered) => Some(Restart::MissedByRandomRun),
        Coverage::Stopped(StopReason::Asymmetry(asymmetry)) => Some(Restart::Asymmetry(asymmetry)),
        Coverage::Complete(_)
            if reductions.were_used(&outcome.stats) && has_missed(program, outcome, request) =>
        {
            Some(if reductions.has_provisos() {
                Restart::Asymmetry(Asymmetry::Faults)
            } else {
                Restart::MissedByRandomRun
            })
        }
        _ => None,
    }
}

/// Whether random runs of a program answer a property that a complete search has not.
fn has_missed(program: &Arc<Program>, outcome: &Outcome, request: &Request) -> bool {
    let is_excluded = |answer: &Answer| [Answer::NotFound, Answer::FAULTS].contains(answer);
    if !outcome.answers.iter().any(is_excluded) {
        return false;
    }
    let visited = if outcome.stats.sets > 0 { outcome.stats.sets } else { outcome.stats.visited() };
    let sampling = SamplingOptions {
        strategy: Strategy::Uniform,
        runs: (visited / WORLDS_PER_RUN).clamp(RUNS_MIN, RUNS_MAX),
        // Random runs take detours.
        steps: (2 * outcome.stats.levels).min(STEPS_MAX),
    };
    let options = Options { workers: 1, count_all: true, ..request.base.clone() };
    let sampled = Searcher::new(program).sample(request.engine, &sampling, &options, &mut |_| Go::On);
    let mut answers = outcome.answers.iter().zip(&sampled.answers);
    answers.any(|(own, sampled)| is_excluded(own) && sampled.is_found())
}
