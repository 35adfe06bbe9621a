//! From the outcome of a search to the verdict on a property.

use super::deadlocks::what_hides_deadlocks;
use super::rules::limit_that_waits_for;
use crate::notes::stop_reason;
use crate::results::{Limit, Verdict};
use verdi_core::{Bound, Expect, Program, PropertyId, PropertyKind};
use verdi_explore::{Answer, Coverage, ErrorHorizon, Outcome, Unknown};

/// The verdict on a property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PropertyVerdict {
    pub(crate) verdict: Verdict,
    /// Whether the verdict agrees with what the check claims.
    pub(crate) expected: bool,
    /// Why the property is undecided, or why there is no run that shows the verdict.
    pub(crate) reason: Option<String>,
}

/// The verdict on one property of a program that was searched.
pub(crate) fn verdict_of(program: &Program, outcome: &Outcome, id: PropertyId) -> PropertyVerdict {
    let property = &program.properties[id];
    let is_reach = property.kind.is_reach();
    let answer = outcome.answers.get(id.as_u32() as usize);
    let found_without_run = answer == Some(&Answer::Untraced);
    let found = answer.is_some_and(Answer::is_found);
    let undecided = |reason: String| PropertyVerdict {
        verdict: Verdict::Inconclusive,
        expected: false,
        reason: Some(reason),
    };
    if let Some(limit) = error_horizon(outcome).and_then(checker_limit).filter(|_| !found) {
        return undecided(format!("a step exceeds the checker's limit on {limit}: see `no_fault`"));
    }
    if let Some(Answer::Unknown(why)) = answer {
        return undecided(unknown_reason(why, program, outcome));
    }
    let verdict = if found {
        if is_reach { Verdict::Reached } else { Verdict::Violated }
    } else {
        match &outcome.coverage {
            Coverage::Stopped(reason) => return undecided(stop_reason(*reason)),
            Coverage::Decided => {
                return undecided("the search stopped when all other properties were decided".into());
            }
            Coverage::Sampled if is_reach || property.expect == Expect::Violates => {
                return undecided(
                    "none of the visited worlds shows it, but not all worlds were visited".into(),
                );
            }
            Coverage::Sampled if property.kind == PropertyKind::NoDeadlock && program.clocks.is_some() => {
                return undecided("with `clocks`, this needs a search of all worlds".into());
            }
            Coverage::Sampled => Verdict::Sampled,
            Coverage::Complete(_) if is_reach => Verdict::Unreached,
            Coverage::Complete(_)
                if property.kind == PropertyKind::NoDeadlock
                    && let Some(why) = what_hides_deadlocks(program) =>
            {
                return undecided(why);
            }
            Coverage::Complete(limits)
                if limits.none()
                    && !program.domain_limited
                    && program.only_inputs.is_empty()
                    && program.lenient_services.is_empty() =>
            {
                Verdict::Exhaustive
            }
            Coverage::Complete(_) => Verdict::Bounded,
        }
    };
    let fails = matches!(verdict, Verdict::Violated | Verdict::Unreached);
    let reason = match &outcome.coverage {
        Coverage::Stopped(reason) if found_without_run => {
            Some(format!("{} before it found a run that shows this", stop_reason(*reason)))
        }
        _ => None,
    };
    PropertyVerdict { verdict, expected: fails == (property.expect == Expect::Violates), reason }
}

pub(super) fn is_undecided(program: &Program, outcome: &Outcome, id: PropertyId) -> bool {
    verdict_of(program, outcome, id).verdict == Verdict::Inconclusive
}

/// The most serious runtime error at which a run of the search ended.
fn error_horizon(outcome: &Outcome) -> Option<ErrorHorizon> {
    let found = outcome.answers.iter().filter_map(Answer::run);
    let faults = found.chain(&outcome.fault).filter_map(|run| run.fault.as_ref());
    let shown = faults.filter_map(|(fault, site)| ErrorHorizon::of(fault, *site)).max();
    match &outcome.coverage {
        Coverage::Complete(limits) => limits.error.max(shown),
        Coverage::Decided | Coverage::Sampled | Coverage::Stopped(_) => shown,
    }
}

/// What the checker limits, if an error is not the program's own.
fn checker_limit(error: ErrorHorizon) -> Option<&'static str> {
    match error {
        ErrorHorizon::Program => None,
        ErrorHorizon::SizeLimit => Some("the size of a value or the number of choices"),
        ErrorHorizon::WorkLimit => Some("the work of one handler"),
    }
}

/// Why a property is undecided whatever the search has covered.
fn unknown_reason(why: &Unknown, program: &Program, outcome: &Outcome) -> String {
    match why {
        Unknown::Stopped(reason) => stop_reason(*reason),
        Unknown::Faults => "it has a runtime error in some world: see `no_fault`".to_owned(),
        Unknown::Leaves => match &horizons(program, outcome)[..] {
            [] | [Limit::RuntimeError] => {
                "some runs on which it is not yet true end in a runtime error: see `no_fault`".to_owned()
            }
            limits => {
                format!("some runs on which it is not yet true continue beyond {}", Limit::list(limits))
            }
        },
    }
}

/// The limits beyond which runs would go on. The other bounds only disable steps.
pub(crate) fn horizons(program: &Program, outcome: &Outcome) -> Vec<Limit> {
    let is_horizon = |bound: &&Bound| {
        program.clocks.as_ref().is_some_and(|clocks| clocks.tick == bound.rule)
            || limit_that_waits_for(program, bound).is_some()
    };
    let bounds = program.bounds.iter().filter(is_horizon);
    let bounds = bounds.map(|bound| Limit::Bound { text: bound_text(program, bound), is_on_slips: false });
    let error = error_horizon(outcome).map(|_| Limit::RuntimeError);
    bounds.chain(other_limits(program).into_iter().flatten()).chain(error).collect()
}

/// The limits of a check that prevented steps, written like its clauses.
pub(crate) fn limits(program: &Program, coverage: &Coverage) -> Vec<Limit> {
    let Coverage::Complete(limits) = coverage else { return Vec::new() };
    let bounds = limits.held_back.iter().filter_map(|&at| program.bounds.get(at)).map(|bound| Limit::Bound {
        text: bound_text(program, bound),
        is_on_slips: program.clocks.as_ref().is_some_and(|clocks| clocks.slip == Some(bound.rule))
            && bound.only.is_none(),
    });
    let [packets, depth, constraint] = other_limits(program);
    let others = [
        packets.filter(|_| limits.packets),
        depth.filter(|_| limits.depth),
        constraint.filter(|_| limits.constraint),
        program.domain_limited.then(|| Limit::Domain(program.short_domains.clone())),
        (!program.only_inputs.is_empty()).then(|| Limit::Only(program.only_inputs.clone())),
        (!program.lenient_services.is_empty()).then(|| Limit::Lenient(program.lenient_services.clone())),
        limits.error.map(|_| Limit::RuntimeError),
    ];
    bounds.chain(others.into_iter().flatten()).collect()
}

/// The limits of a program on packets and on depth, and its constraint.
fn other_limits(program: &Program) -> [Option<Limit>; 3] {
    [
        program.packets_max.map(Limit::Packets),
        program.depth_max.map(|most| Limit::Depth(most.saturating_sub(program.uncounted_steps() as u64))),
        program.constraint.is_some().then_some(Limit::Constraint),
    ]
}

/// A bound as it is written in a check, without the word `bound`.
pub(crate) fn bound_text(program: &Program, bound: &Bound) -> String {
    let per_node = if bound.per_node { " per node" } else { "" };
    let only = bound.only.as_ref().map(|only| format!(" {}", only.name)).unwrap_or_default();
    format!("{}{only} <= {}{per_node}", program.network.rules[bound.rule].name, bound.limit)
}

#[cfg(test)]
mod tests {
    use super::*;
    use verdi_core::{Property, Span};
    use verdi_explore::{Limits, Run, Stats, StopReason};

    fn outcome(found: bool, coverage: Coverage) -> Outcome {
        let run = Run { choices: Vec::new(), fault: None };
        Outcome {
            answers: vec![if found { Answer::Found(run) } else { Answer::NotFound }],
            fault: None,
            coverage,
            stats: Stats::default(),
        }
    }

    fn verdict_for(kind: PropertyKind, expect: Expect, found: bool, coverage: Coverage) -> (Verdict, bool) {
        let mut program = Program::empty("test");
        program.properties.push(Property {
            name: "p".into(),
            span: Span::default(),
            kind,
            expect,
            parts: Vec::new(),
        });
        let found = verdict_of(&program, &outcome(found, coverage), PropertyId::from_u32(0));
        (found.verdict, found.expected)
    }

    #[test]
    fn a_violation_counts_without_a_run_that_shows_it() {
        let id = PropertyId::from_u32(0);
        let mut program = Program::empty("test");
        program.properties.push(Property {
            name: "p".into(),
            span: Span::default(),
            kind: PropertyKind::Invariant,
            expect: Expect::Holds,
            parts: Vec::new(),
        });
        let outcome = Outcome {
            answers: vec![Answer::Untraced],
            ..outcome(false, Coverage::Stopped(StopReason::Time))
        };
        let found = verdict_of(&program, &outcome, id);
        assert_eq!((found.verdict, found.expected), (Verdict::Violated, false));
        assert_eq!(
            found.reason.as_deref(),
            Some("the search reached the time limit before it found a run that shows this")
        );
    }

    #[test]
    fn every_answer_has_its_verdict() {
        use Expect::{Holds, Violates};
        use PropertyKind::{Invariant, Reach};
        let complete = || Coverage::Complete(Limits::default());
        let bounded = || Coverage::Complete(Limits { held_back: vec![0], ..Limits::default() });
        let stopped = || Coverage::Stopped(StopReason::Memory);
        for (kind, expect, found, coverage, verdict) in [
            (Invariant, Holds, false, complete(), (Verdict::Exhaustive, true)),
            (Invariant, Holds, false, bounded(), (Verdict::Bounded, true)),
            (Invariant, Holds, false, Coverage::Sampled, (Verdict::Sampled, true)),
            (Invariant, Holds, false, stopped(), (Verdict::Inconclusive, false)),
            (Invariant, Holds, true, stopped(), (Verdict::Violated, false)),
            (Invariant, Violates, true, complete(), (Verdict::Violated, true)),
            (Invariant, Violates, false, complete(), (Verdict::Exhaustive, false)),
            (Invariant, Violates, false, Coverage::Sampled, (Verdict::Inconclusive, false)),
            (Invariant, Violates, false, stopped(), (Verdict::Inconclusive, false)),
            (Reach, Holds, true, Coverage::Decided, (Verdict::Reached, true)),
            (Reach, Holds, false, bounded(), (Verdict::Unreached, false)),
            (Reach, Holds, false, Coverage::Sampled, (Verdict::Inconclusive, false)),
            (Reach, Holds, false, stopped(), (Verdict::Inconclusive, false)),
        ] {
            assert_eq!(
                verdict_for(kind, expect, found, coverage.clone()),
                verdict,
                "{kind:?} {expect:?} {found} {coverage:?}"
            );
        }
    }
}
