//! Second opinions on reductions. If one of them disagrees, the search begins again without the reductions in doubt. If it runs out of memory, it
//! begins again with more of them.
//!
//! The fast search validates symmetry by itself. All reductions together are tested by a few random runs of the original program: these must
//! find nothing that a complete search has missed.

use super::plan;
use super::reductions::Reductions;
use super::search::{self, SearchResult, SearchTarget};
use super::verdict::stop_reason;
use crate::options::{CheckOptions, CollapseUse, PorUse, SymbolicChoice, SymmetryUse};
use crate::reporter::Reporter;
use std::sync::Arc;
use verdi_core::{Program, PropertyKind};
use verdi_explore::{
    Answer, Asymmetry, Coverage, FaultSite, Feature, Go, Options, Outcome, Run, SamplingOptions, StopReason,
    Strategy,
};

/// There is one random run for every so many worlds that a search has visited, within limits.
const WORLDS_PER_RUN: u64 = 1 << 14;
const RUNS_MIN: u64 = 8;
const RUNS_MAX: u64 = 1 << 10;

/// The most steps of a random run.
const STEPS_MAX: u64 = 256;

const PLEASE_REPORT: &str =
    "This is a bug in verdic, not in your program: please report it, with the file that was checked";

/// Why a search cannot be believed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Doubt {
    Symmetry(Asymmetry),
    /// A random run has found something that the search has not.
    Missed,
}

impl Doubt {
    /// The options of the next search.
    fn fallback(self, options: &CheckOptions) -> CheckOptions {
        let collapse = if options.reduce { CollapseUse::Auto } else { options.collapse };
        let without_symmetry = CheckOptions {
            symmetry: SymmetryUse::Off,
            reduce: false,
            collapse,
            resume: None,
            ..options.clone()
        };
        match self {
            Self::Symmetry(_) => without_symmetry,
            Self::Missed => CheckOptions {
                collapse: CollapseUse::Off,
                por: PorUse::Off,
                symbolic: SymbolicChoice::Off,
                ..without_symmetry
            },
        }
    }

    /// Which flags a command needs to resume the next search.
    fn resume_note(self, options: &CheckOptions) -> String {
        let others = match self {
            Self::Symmetry(_) if options.reduce => ", and `--collapse auto` in place of `--reduce`",
            Self::Symmetry(_) => "",
            Self::Missed => ", and no other reduction",
        };
        format!("to resume it, use `--symmetry off`{others}")
    }

    fn note(self) -> String {
        let again = "so the search began again with `--symmetry off`";
        match self {
            Self::Symmetry(Asymmetry::Faults) => {
                format!("whether there is a runtime error depends on the order of the nodes, {again}")
            }
            Self::Symmetry(Asymmetry::Distinguished) => {
                format!("nodes that seemed interchangeable are not, {again}. {PLEASE_REPORT}")
            }
            Self::Missed => format!(
                "a random run found what the reduced search had missed, so the search began again without reductions. {PLEASE_REPORT}"
            ),
        }
    }
}

/// Searches a program with the given reductions, and again with fewer if there is doubt about them.
///
/// # Errors
/// See [`search::run`].
pub(crate) fn search(
    program: Arc<Program>,
    reductions: &Reductions,
    target: &SearchTarget<'_>,
    options: &CheckOptions,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<SearchResult> {
    let options = &options.begin();
    let result = search::run(Arc::clone(&program), reductions, target, options, reporter)?;
    // A strict property may fault where the one of the program does not.
    if has_fault(&program, &result.outcome)
        && let Some(plain) = reductions.without_strict_properties()
    {
        let mut again = search(program, &plain, target, options, reporter)?;
        let is_own = |run: &Run| !matches!(run.fault, Some((_, FaultSite::Property(_))));
        keep_findings(&mut again.outcome, &result.outcome, is_own);
        return Ok(again);
    }
    if result.outcome.coverage == Coverage::Stopped(StopReason::Memory) {
        return with_reduce(result, reductions, target, options, reporter, program);
    }
    let is_reduced = reductions.were_used(&result.outcome.stats);
    let doubt = match result.outcome.coverage {
        Coverage::Stopped(StopReason::Asymmetry(asymmetry)) => Doubt::Symmetry(asymmetry),
        Coverage::Complete(_) if is_reduced && has_missed(&program, &result.outcome, options) => {
            if reductions.has_provisos() { Doubt::Symmetry(Asymmetry::Faults) } else { Doubt::Missed }
        }
        _ => return Ok(result),
    };
    let resume_note = options.checkpoint.is_some().then(|| doubt.resume_note(options));
    let options = &doubt.fallback(options);
    let fewer = Reductions::of(&program, options, target.check.span)
        .unwrap_or_else(|_| unreachable!("the first search had all of these reductions"));
    let mut result = search(program, &fewer, target, options, reporter)?;
    result.notes.insert(0, doubt.note());
    result.notes.extend(resume_note.filter(|_| matches!(result.outcome.coverage, Coverage::Stopped(_))));
    Ok(result)
}

/// Adds the runs of another search to one that was stopped before it answered their properties.
fn keep_findings(outcome: &mut Outcome, other: &Outcome, is_kept: impl Fn(&Run) -> bool) {
    if !matches!(outcome.coverage, Coverage::Stopped(_)) {
        return;
    }
    for ((answer, other), property) in outcome.answers.iter_mut().zip(&other.answers).zip(0..) {
        if *answer == Answer::NotFound && matches!(other, Answer::Found(run) if is_kept(run)) {
            answer.clone_from(other);
            outcome.untraced.retain(|it| it.as_u32() != property);
            outcome.undecided.retain(|it| it.as_u32() != property);
        }
    }
}

/// Whether anything has faulted in a search.
pub(super) fn has_fault(program: &Program, outcome: &Outcome) -> bool {
    let mut no_fault =
        program.properties.iter().filter(|(_, property)| property.kind == PropertyKind::NoFault);
    outcome.fault.is_some()
        || !outcome.undecided.is_empty()
        || no_fault.any(|(id, _)| {
            outcome.answers[id.as_u32() as usize] != Answer::NotFound || outcome.untraced.contains(&id)
        })
}

/// The result of a search with `--reduce`, if that may be tried and ends. Otherwise that of the one that has run out of memory, with all findings.
fn with_reduce(
    mut first: SearchResult,
    reductions: &Reductions,
    target: &SearchTarget<'_>,
    options: &CheckOptions,
    reporter: &mut dyn Reporter,
    program: Arc<Program>,
) -> anyhow::Result<SearchResult> {
    let may_begin_again = plan::plan(&program, options).uses(Feature::SecondTry);
    let more = may_begin_again.then(|| reductions.with_reduce(&program, options, target.check.span));
    let Some(more) = more.flatten() else { return Ok(first) };
    reporter.advise("the memory is full, so the search begins again with `--reduce`");
    let mut second =
        search(program, &more, target, &CheckOptions { reduce: true, ..options.clone() }, reporter)?;
    let Coverage::Stopped(reason) = second.outcome.coverage else {
        let note = "the memory was full, so the search began again with `--reduce`: the clause `reduce` would spare the first try";
        second.notes.insert(0, note.to_owned());
        return Ok(second);
    };
    keep_findings(&mut first.outcome, &second.outcome, |_| true);
    // It need not be advised any more.
    first.notes.retain(|note| !note.contains("reduce`"));
    first.notes.push(format!("a second try with `--reduce` did not end either: {}", stop_reason(reason)));
    Ok(first)
}

/// Whether random runs of a program answer a property that a complete search has not.
fn has_missed(program: &Arc<Program>, outcome: &Outcome, options: &CheckOptions) -> bool {
    if !outcome.answers.contains(&Answer::NotFound) {
        return false;
    }
    let visited = if outcome.stats.sets > 0 { outcome.stats.sets } else { outcome.stats.visited() };
    let sampling = SamplingOptions {
        strategy: Strategy::Uniform,
        runs: (visited / WORLDS_PER_RUN).clamp(RUNS_MIN, RUNS_MAX),
        // Random runs take detours.
        steps: (2 * outcome.stats.levels).min(STEPS_MAX),
    };
    let explore_with = Options { workers: 1, count_all: true, ..search::explore_options(options) };
    let sampled = verdi_search::sample(program, options.engine, &sampling, &explore_with, &mut |_| Go::On);
    let mut answers = outcome.answers.iter().zip(&sampled.answers);
    answers.any(|answers| matches!(answers, (Answer::NotFound, Answer::Found(_))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::prepare::prepare;
    use crate::fs::Memory;
    use crate::reporter::SilentReporter;
    use crate::session::Session;
    use verdi_hir::lower;

    /// Searches the first check of a text with the reductions that `--reduce` chooses for the second one.
    fn with_wrong_reductions(text: &str) -> SearchResult {
        let session = Session::load(&Memory::new().with("a.verdi", text), &["a.verdi".into()]);
        let [.., check, other] = &session.program.checks[..] else { panic!("{:?}", session.diagnostics) };
        let [program, harmless] = [check, other].map(|check| {
            Arc::new(prepare(&session, check, &lower::Options::default()).unwrap().lowered.program)
        });
        let options = CheckOptions { reduce: true, ..CheckOptions::default() };
        let reductions = Reductions::of(&harmless, &options, check.span).unwrap();
        let target = SearchTarget { check, title: "it", network: "any", worlds_max: None };
        search(program, &reductions, &target, &options, &mut SilentReporter).unwrap()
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
        assert_eq!(result.notes[0], Doubt::Symmetry(Asymmetry::Distinguished).note());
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
        assert_eq!(result.notes[0], Doubt::Missed.note());
    }
}
