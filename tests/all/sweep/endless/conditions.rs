//! Each condition of soundness has a check whose verdict would be wrong without it.

use super::{excludes_run, has_run, lowered, search};
use verdi_core::Expect;
use verdi_explore::Coverage;
use verdi_tests::{models, root};

const WORK_MAX: u64 = 200_000;

/// Requires that the abstract search ends on each check of a file, and contradicts no claim. Returns the
/// claims that it leaves undecided.
fn undecided_claims(file: &str) -> Vec<String> {
    let mut undecided = Vec::new();
    for (title, program) in models::as_written(&root().join("tests/suite/endless/conditions").join(file)) {
        let (outcome, _) = search(&title, &program, WORK_MAX).expect("there is an initial world");
        assert!(!outcome.is_stopped(), "{title}: the search does not end");

        for (id, property) in program.properties.iter() {
            let claim = format!("{title}: {}", property.name);
            let claims_run = property.kind.is_reach() || property.expect == Expect::Violates;
            if has_run(&outcome, id) || excludes_run(&outcome, id) {
                assert_eq!(has_run(&outcome, id), claims_run, "{claim}");
            } else {
                undecided.push(claim);
            }
        }
    }
    undecided
}

#[test]
fn piles_hide_no_run() {
    assert_eq!(undecided_claims("piles.verdi"), Vec::<String>::new());
}

#[test]
fn gaps_hide_no_run() {
    assert_eq!(undecided_claims("gaps.verdi"), Vec::<String>::new());
}

#[test]
fn claims_that_need_exact_worlds_do_not_pass() {
    assert!(!undecided_claims("undecided.verdi").is_empty());
}

#[test]
fn only_independent_rounds_ignore_copies() {
    let undecided = undecided_claims("quantifiers.verdi");
    let is_undecided = |name: &str| undecided.iter().any(|claim| claim.ends_with(name));

    assert!(!is_undecided("even"), "{undecided:?}");
    assert!(["by_length", "by_callee", "by_counter"].into_iter().all(is_undecided), "{undecided:?}");
}

/// Whether time may stop in a system whose only thread runs some statements.
fn time_may_stop(statements: &str) -> bool {
    let text = format!(
        "system S {{
           message Ball
           node Main {{
             state low: int = 0
             state high: int = 0
             on start {{ {statements} }}
             on message Ball {{}}
           }}
         }}
         check \"time\" S {{ under timed; clocks(tick: 1s, delay: 1s, late: 0s) }}"
    );
    let (outcome, _) = search(&text, &lowered(&text), WORK_MAX).expect("there is an initial world");
    let Coverage::Complete(limits) = outcome.coverage else { panic!("{text}\nthe search does not end") };
    limits.time_may_stop
}

#[test]
fn a_pile_neither_stops_time_nor_hides_a_stop() {
    assert!(!time_may_stop("for _ in 0..6 { send Ball to self }"));
    assert!(time_may_stop("loop { send Ball to self; yield }"));
}

/// The loop would end for any gap but the real one. Without the sleep, the first world would show the stop,
/// and it has no wide gap.
#[test]
fn a_wide_gap_hides_no_stop_of_time() {
    assert!(time_may_stop(
        "for _ in 0..5 { high += 1; yield }
         sleep 1s
         loop {
           var n = low
           for _ in 0..5 { n += 1; yield }
           if n != high { break }
           yield
         }"
    ));
}
