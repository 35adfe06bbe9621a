//! The loop of attempts: the search of a check begins again until its result can be believed.

use super::attempt::{Attempt, GivenUp, Restart};
use super::reductions::Reductions;
use super::request::{Groups, Method, Request};
use super::search::{Search, SearchResult};
use super::second_opinion;
use super::time::standstill::Standstill;
use super::time::{self, Schedule};
use super::{plan, rounds, turns};
use crate::Error;
use crate::notes::{Note, RestartNote};
use crate::reporter::Reporter;
use std::sync::Arc;
use verdi_core::{Program, Span};
use verdi_diagnostics::Diagnostic;
use verdi_explore::{Coverage, FaultSite, Feature, Outcome, Rival, StopReason};
use verdi_interp::Interp;
use verdi_machine::Machine;

/// An attempt that had to begin again.
struct Abandoned {
    attempt: Attempt,
    restart: Restart,
    result: SearchResult,
}

/// Decides the properties of a program. `requested` are the reductions that the request means for it.
///
/// # Errors
/// No memory of instants is long enough, or a file or a worker cannot be used.
pub(crate) fn decide_properties(
    search: Search<'_>,
    program: &Arc<Program>,
    requested: &Reductions,
    reporter: &mut dyn Reporter,
) -> Result<SearchResult, Error> {
    if plan::of(program, search.request).uses(Feature::Rounds) {
        return rounds::decide(search, program, requested, reporter);
    }
    decide_with_rivals(search, program, requested, &mut [], reporter)
}

/// Decides the properties of a program with ticks and, if it has any, with zones.
///
/// # Errors
/// See [`decide_properties`].
pub(super) fn decide_with_rivals(
    search: Search<'_>,
    program: &Arc<Program>,
    requested: &Reductions,
    rivals: &mut [&mut dyn Rival],
    reporter: &mut dyn Reporter,
) -> Result<SearchResult, Error> {
    if turns::has_zones(program, search.check, search.request) {
        return turns::decide(search, program, requested, rivals, reporter);
    }
    decide_with_ticks(search, program, requested, rivals, reporter)
}

/// Decides the properties of a program by a search of its worlds, in which time passes tick by tick. The
/// result means nothing if one of the `rivals` has won.
///
/// # Errors
/// See [`decide_properties`].
pub(super) fn decide_with_ticks(
    search: Search<'_>,
    program: &Arc<Program>,
    requested: &Reductions,
    rivals: &mut [&mut dyn Rival],
    reporter: &mut dyn Reporter,
) -> Result<SearchResult, Error> {
    let span = search.check.span;
    let mut request = search.request.clone();
    let mut schedule = schedule_of(program, &request, span)?;
    let mut attempt = Attempt::default();
    let mut abandoned: Vec<Abandoned> = Vec::new();
    loop {
        let searched =
            schedule.as_ref().map_or_else(|| Arc::clone(program), |it| Arc::new(it.applied_to(program)));
        request.storage.resume_from.take_if(|_| !attempt.may_resume());
        let requested = schedule.is_none().then_some(requested);
        let reductions = reductions_of(attempt, &searched, &request, requested, span)?;
        let result =
            Search { request: &request, ..search }.run_attempt(&searched, &reductions, rivals, reporter)?;
        if result.outcome.coverage == Coverage::Stopped(StopReason::Overtaken) {
            return Ok(result);
        }

        if let Some(restart) =
            second_opinion::restart(&searched, &reductions, &request, span, &result.outcome)
        {
            if restart == Restart::OutOfMemory {
                reporter.advise("the memory is full, so the search begins again with `--reduce`");
            }
            abandoned.push(Abandoned { attempt, restart, result });
            attempt = attempt
                .after(restart)
                .unwrap_or_else(|| unreachable!("{attempt:?} has no reduction that causes {restart:?}"));
            continue;
        }
        let result =
            abandoned.drain(..).rev().fold(result, |later, earlier| earlier.followed_by(later, &request));
        let Some(tried) = schedule else { return Ok(result) };
        let budget = &request.base.budget;
        schedule = match time::undecided(&result.machine, &result.outcome) {
            Some(undecided) => {
                let longer = tried.after(&result.machine, &result.outcome, &undecided, budget);
                Some(longer.ok_or_else(|| time::needs_bound(program, span, Some(undecided.place)))?)
            }
            None => tried.after_too_large(&result.outcome),
        };
        if schedule.is_none() {
            return Ok(with_all_instants(result, program));
        }
        // With another memory, it is another program.
        attempt = Attempt::default();
    }
}

/// With endless time, a search forgets instants. Random runs need not.
fn schedule_of(program: &Program, request: &Request, span: Span) -> Result<Option<Schedule>, Error> {
    if !time::is_endless(program) || matches!(request.method, Method::Random(_)) {
        return Ok(None);
    }
    Ok(Some(Schedule::new(program).ok_or_else(|| time::needs_bound(program, span, None))?))
}

/// `requested` are given if they were found for the same program.
fn reductions_of(
    attempt: Attempt,
    program: &Arc<Program>,
    request: &Request,
    requested: Option<&Reductions>,
    span: Span,
) -> Result<Reductions, Vec<Diagnostic>> {
    let wanted = attempt.wanted(request.reductions);
    let reductions = match requested.filter(|_| wanted == request.reductions) {
        Some(requested) => requested.clone(),
        None => Reductions::of(program, request, wanted, span)?,
    };
    Ok(reductions
        .without_strict_properties()
        .filter(|_| attempt.given_up != GivenUp::Nothing)
        .unwrap_or(reductions))
}

impl Abandoned {
    /// The result of this attempt and the later ones together. No finding is lost if those were stopped.
    fn followed_by(self, mut later: SearchResult, request: &Request) -> SearchResult {
        let Self { attempt, restart, result: mut earlier } = self;
        let (why, how_to_resume) = match (restart, &later.outcome.coverage) {
            (Restart::StrictPropertyFaulted, _) => {
                if later.outcome.is_stopped() {
                    later.outcome.absorb(&without_faults_of_properties(&earlier.outcome));
                }
                return later;
            }
            (Restart::OutOfMemory, Coverage::Stopped(reason)) => {
                earlier.outcome.absorb(&later.outcome);
                earlier.notes.retain(|note| !note.advises_reduce());
                earlier.notes.push(Note::Restart(RestartNote::ReduceDidNotEnd(*reason)));
                return earlier;
            }
            (Restart::OutOfMemory, _) => (Note::Restart(RestartNote::RestartedWithReduce), None),
            (Restart::Endless, _) => {
                later.outcome.absorb(&earlier.outcome);
                (Note::Restart(RestartNote::ReducedBecauseEndless), None)
            }
            (Restart::Asymmetry(asymmetry), _) => {
                let had_reduce = attempt.wanted(request.reductions).symmetry == Groups::Worthwhile;
                (
                    Note::Restart(RestartNote::RestartedWithoutSymmetry(asymmetry)),
                    Some(Note::Restart(RestartNote::ResumeWithoutSymmetry { had_reduce })),
                )
            }
            (Restart::MissedByRandomRun, _) => {
                // Its runs are real, but its passes must not count.
                earlier.outcome.coverage = Coverage::Stopped(StopReason::Uncovered);
                later.outcome.absorb(&earlier.outcome);
                (
                    Note::Restart(RestartNote::RestartedWithoutReductions),
                    Some(Note::Restart(RestartNote::ResumeWithoutReductions)),
                )
            }
        };
        later.notes.insert(0, why);
        later.notes.extend(
            how_to_resume.filter(|_| request.storage.save_to.is_some() && later.outcome.is_stopped()),
        );
        later
    }
}

/// The runs of a search with strict properties that are also findings about the program itself.
fn without_faults_of_properties(strict: &Outcome) -> Outcome {
    let mut kept = Outcome::stopped(strict.answers.len(), StopReason::Interrupted, strict.stats);
    for (kept, answer) in kept.answers.iter_mut().zip(&strict.answers) {
        if answer.run().is_some_and(|run| !matches!(run.fault, Some((_, FaultSite::Property(_))))) {
            kept.clone_from(answer);
        }
    }
    kept
}

/// Turns the result for a program that forgets instants into one for the same program that does not.
fn with_all_instants(result: SearchResult, program: &Arc<Program>) -> SearchResult {
    let SearchResult { machine: forgetful, mut outcome, mut standstill, .. } = result;
    let machine = Machine::new(Interp::new(Arc::clone(program)));
    time::restore_instants(&forgetful, &machine, &mut outcome);
    if let Some(Standstill::After(run)) = &mut standstill {
        *run = time::translate((&forgetful, run), &machine, &|_| true)
            .unwrap_or_else(|| unreachable!("this is no run if no instant is forgotten: {run:?}"));
    }
    SearchResult { machine, forgetful: Some(forgetful), standstill, outcome, ..result }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::prepare::prepare;
    use crate::fs::Memory;
    use crate::options::CheckOptions;
    use crate::reporter::SilentReporter;
    use crate::session::Session;
    use verdi_explore::{Answer, Asymmetry};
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
        let search = Search { request, check, files: &session.files, title: "it", network: "any" };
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
