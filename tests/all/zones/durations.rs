//! Models with real durations get their verdicts at a cost that does not depend on the tick.

use std::fs::read_to_string;

use verdi_tests::models;
use verdi_zones::Strategy;

use super::{in_suite, request_for, search, surprises};

const WORK_MAX: u64 = 20_000_000_000;

/// The work after the last poll is not seen.
const UNSEEN_WORK: u64 = 2_000_000;

/// The work in which zones give the checks of a program their stated verdicts.
fn work_to_decide(text: &str) -> u64 {
    let mut total = 0;
    for (title, program) in models::of_text(text) {
        let (report, work) = search(&request_for(&program, Strategy::Auto), WORK_MAX);
        let found = surprises(&program, &report);
        assert!(found.is_empty(), "{title}: {found:?}\n{text}");
        total += work;
    }
    total
}

fn assert_same_work(file: &str, tick: &str, shorter_tick: &str) {
    let text = read_to_string(in_suite("durations").join(file)).unwrap();
    assert!(text.contains(tick));

    let coarse = work_to_decide(&text);
    let fine = work_to_decide(&text.replace(tick, shorter_tick));
    assert!(fine <= 2 * (coarse + UNSEEN_WORK), "the work grows from {coarse} to {fine}");
}

#[test]
fn the_work_for_a_lock_does_not_depend_on_the_tick() {
    assert_same_work("fischer.verdi", "tick: 1ms", "tick: 10us");
}

#[test]
fn the_work_for_a_token_does_not_depend_on_the_tick() {
    assert_same_work("token.verdi", "tick: 100ms", "tick: 1ms");
}

#[test]
#[ignore = "long"]
fn the_work_for_an_election_does_not_depend_on_the_tick() {
    assert_same_work("election.verdi", "tick: 100ms", "tick: 1ms");
}
