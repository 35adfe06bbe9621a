use super::*;
use std::cmp::Reverse;
use verdi_core::{Expect, Property, RuleId, Span};
use verdi_explore::Limits;
use verdi_machine::Choice;

fn program() -> Program {
    let mut program = Program::empty("test");
    let kind = PropertyKind::Invariant;
    let span = Span::default();
    program.properties.push(Property {
        name: "p".into(),
        span,
        kind,
        expect: Expect::Holds,
        parts: Vec::new(),
    });
    program
}

fn run(steps: usize) -> Answer {
    let choice = Choice { rule: RuleId::from_u32(0), args: Default::default() };
    Answer::Found(Run { choices: vec![choice; steps], fault: None })
}

fn outcome(answer: &Answer, coverage: Coverage) -> Outcome {
    Outcome { answers: vec![answer.clone()], fault: None, coverage, stats: Stats::default() }
}

#[test]
fn no_finding_is_lost_in_either_order() {
    let least_first = [Answer::NotFound, Answer::FAULTS, Answer::Untraced, run(1)];
    for (at, less) in least_first.iter().enumerate() {
        for more in &least_first[at..] {
            for order in [[less, more], [more, less]] {
                let mut ledger = Ledger::new(&program());
                ledger.record_runs(Method::Worlds, &outcome(order[0], Coverage::Stopped(StopReason::Time)));
                let outcome = outcome(order[1], Coverage::Complete(Limits::default()));
                ledger.record_zones(ZoneOutcome { outcome, obstacle: None, recording: None });
                assert_eq!(ledger.outcome(&program(), None).answers[0], *more, "{order:?}");
            }
        }
    }
}

#[test]
fn a_search_that_only_gives_runs_gives_no_pass() {
    let mut ledger = Ledger::new(&program());
    ledger.record_runs(Method::Abstract, &outcome(&Answer::NotFound, Coverage::Complete(Limits::default())));
    assert!(ledger.outcome(&program(), None).is_stopped());
}

#[test]
fn a_real_run_beats_one_that_needs_a_bound_and_a_shortest_one_beats_both() {
    let witness =
        |steps, source, needs_bound| Witness { answer: run(steps), source, looping: None, needs_bound };
    let worst_first = [
        witness(4, Source::Graph, true),
        witness(3, Source::Round(Reverse(2)), false),
        witness(2, Source::Round(Reverse(1)), false),
        witness(1, Source::Worlds, false),
    ];
    for pair in worst_first.windows(2) {
        for order in [[0, 1], [1, 0]] {
            let mut ledger = Ledger::new(&program());
            order.into_iter().for_each(|at| ledger.record_witness(PropertyId::from_u32(0), pair[at].clone()));
            assert_eq!(ledger.witness(PropertyId::from_u32(0)).unwrap().answer, pair[1].answer);
        }
    }
}
