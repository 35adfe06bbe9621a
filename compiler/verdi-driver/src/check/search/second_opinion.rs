//! Second opinions on a search that has ended: whether it can be believed, or has to begin again.
//!
//! The fast search validates symmetry by itself. All reductions together are tested by a few random runs of
//! the original program: these must find nothing that a complete search has missed.

use super::setup::{Retry, Setup};
use crate::check::attempt::Restart;
use crate::check::entries::Report;
use crate::check::request::Request;
use verdi_explore::{
    Answer, Asymmetry, Coverage, Go, Options, Outcome, SamplingOptions, StopReason, Strategy,
};
use verdi_search::Searcher;

/// There is one random run for every so many worlds that a search has visited, within limits.
const WORLDS_PER_RUN: u64 = 1 << 14;
const RUNS_MIN: u64 = 8;
const RUNS_MAX: u64 = 1 << 10;

/// The most steps of a random run.
const STEPS_MAX: u64 = 256;

/// The attempt that has to follow one whose searches have ended with some coverage, if any has to.
pub(in crate::check) fn retry(setup: Option<&Setup>, coverage: Option<&Coverage>) -> Option<Retry> {
    let (setup, &Coverage::Stopped(reason)) = setup.zip(coverage)? else { return None };
    let restart = match reason {
        StopReason::Memory if setup.has_second_try() => Restart::OutOfMemory,
        StopReason::Endless if setup.may_add_reduce() => Restart::Endless,
        StopReason::Uncovered => Restart::MissedByRandomRun,
        StopReason::Asymmetry(asymmetry) => Restart::Asymmetry(asymmetry),
        _ => return setup.retry_if_too_large(Some(reason)),
    };
    Some(Retry::Restart(restart))
}

/// Tests the passes of a complete search with reductions.
pub(in crate::check) fn test(setup: &Setup, outcome: &Outcome) -> Report {
    let restart = match setup.reductions.has_provisos() {
        true => Restart::Asymmetry(Asymmetry::Faults),
        false => Restart::MissedByRandomRun,
    };
    match has_missed(&setup.plain_searcher(), outcome, setup.request()) {
        true => Report::Retry(Retry::Restart(restart), None),
        false => Report::Nothing,
    }
}

/// Whether random runs of a program answer a property that a complete search has not.
fn has_missed(searcher: &Searcher<'_>, outcome: &Outcome, request: &Request) -> bool {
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
    let sampled = searcher.sample(request.engine, &sampling, &options, &mut |_| Go::On);
    let mut answers = outcome.answers.iter().zip(&sampled.answers);
    answers.any(|(own, sampled)| is_excluded(own) && sampled.is_found())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::agenda::decide_properties;
    use crate::check::prepare::prepare;
    use crate::check::reductions::Reductions;
    use crate::check::result::SearchResult;
    use crate::check::search::target::Search;
    use crate::fs::Memory;
    use crate::notes::{Note, RestartNote};
    use crate::options::CheckOptions;
    use crate::reporter::SilentReporter;
    use crate::session::Session;
    use std::sync::Arc;
    use verdi_hir::lower;

    /// Searches the first check of a text with the reductions that `--reduce` chooses for the second one.
    fn with_wrong_reductions(text: &str) -> SearchResult {
        let session = Session::load(&Memory::new().with("a.verdi", text), &["a.verdi".into()]);
        let [.., check, other] = &session.program.checks[..] else { panic!("{:?}", session.diagnostics) };
        let [program, harmless] = [check, other].map(|check| {
            Arc::new(prepare(&session, check, &lower::Options::default()).unwrap().lowered.program)
        });
        let options = CheckOptions { reduce: true, ..CheckOptions::default() };
        let request = &Request::new(&options, &SilentReporter);
        let reductions = Reductions::of(&harmless, request, request.reductions, check.span).unwrap();
        let search =
            Search { request, check, files: &session.files, title: "it", network: "any", with_clocks: None };
        decide_properties(search, &program, &reductions, &mut SilentReporter).unwrap()
    }

    fn steps_to_violation(result: &SearchResult) -> usize {
        let Answer::Found(run) = &result.outcome.answers[0] else { panic!("{:?}", result.outcome) };
        run.choices.len()
    }

    #[test]
    fn a_search_whose_nodes_are_not_interchangeable_begins_again() {
        let result = with_wrong_reductions(
            "system Lamps(odd: bool) {
               node Lamp[3] {
                 input Press
                 state level: int = 0
                 on input Press when level < 2 { level := level + (if odd && self == Lamp[2] { 3 } else { 1 }) }
               }
               invariant dim: forall l in Lamp: l.level < 3
             }
             check \"odd\" Lamps(odd: true) { under async; holds dim }
             check \"alike\" Lamps(odd: false) { under async; holds dim }",
        );
        assert_eq!(steps_to_violation(&result), 1);
        assert_eq!(
            result.notes[0],
            Note::Restart(RestartNote::RestartedWithoutSymmetry(Asymmetry::Distinguished))
        );
    }

    #[test]
    fn a_search_that_misses_what_a_random_run_finds_begins_again() {
        // Leaving out drops replaces the program, here by one with another property.
        let result = with_wrong_reductions(
            "system Pings {
               message Ping
               node Sender {
                 input Go
                 state sent: int = 0
                 on input Go when sent < 2 { sent := sent + 1; send Ping to Sink }
               }
               node Sink { on message Ping { } }
               invariant quiet: packets.is_empty()
               invariant few: Sender.sent < 3
             }
             check \"reads packets\" Pings { under flaky; holds quiet }
             check \"does not\" Pings { under flaky; holds few }",
        );
        assert_eq!(steps_to_violation(&result), 1);
        assert_eq!(result.notes[0], Note::Restart(RestartNote::RestartedWithoutReductions));
    }
}
