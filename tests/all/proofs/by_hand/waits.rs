//! A proof by hand means the same if its system waits.

use super::{as_written, assert_wrong_is_not_proved, proved, quick, rows};
use crate::proofs::load_text;
use verdi_driver::SilentReporter;
use verdi_driver::prove::{ProveOptions, prove_all};
use verdi_tests::{on_all_cores, programs, shard};

/// A program with a `yield` in the first handler of an input: at its start, and at its end.
fn with_yields(text: &str) -> [String; 2] {
    let handler = text.find("  on input ").or_else(|| text.find("  on start ")).unwrap();
    let start = handler + text[handler..].find('{').unwrap() + 1;

    let mut depth = 1;
    let length = text[start..].find(|letter: char| {
        depth += i32::from(letter == '{') - i32::from(letter == '}');
        depth == 0
    });
    [start, start + length.unwrap()].map(|at| format!("{}\nyield\n{}", &text[..at], &text[at..]))
}

/// The variants of the programs in a folder that belong to this shard.
fn variants(folder: &str) -> Vec<String> {
    let mut all = Vec::new();
    for path in programs(folder) {
        let [first, last] = with_yields(&std::fs::read_to_string(&path).unwrap());
        match path.file_stem().unwrap().to_str().unwrap() {
            // A state machine cannot wait.
            "any_machine" => {}
            // Its guard reads a field, so a wait right after it makes the invariant false.
            "requires_a_limit" => all.push(last),
            _ => all.extend([first, last]),
        }
    }
    shard(all)
}

#[test]
fn right_proofs_stay_proved_with_a_yield() {
    on_all_cores(&variants("tests/proofs/by_hand/true"), |text| {
        let reports = prove_all(&load_text(text), &quick(), &mut SilentReporter).unwrap();
        assert!(!proved(&reports).is_empty(), "{text}\n{reports:?}");
        assert!(reports.iter().all(|it| it.claims.is_empty()), "{text}\n{reports:?}");
    });
}

#[test]
#[ignore = "long"]
fn proofs_that_cheat_are_not_accepted_with_a_yield() {
    on_all_cores(&variants("tests/proofs/by_hand/false"), |text| {
        assert_wrong_is_not_proved(&load_text(text), text, &as_written(quick()));
    });
}

/// The wait adds two fields, and `first` is two places before `third`.
const TIMERS: &str = r#"
fn at_zero(f: fn(int): bool): bool { f(0) }
system S {
  node N {
    input Go
    timer first after 1s
    timer second after 1s
    timer third after 1s
    on input Go { yield; start third }
    on timeout first { start first }
    on timeout second { start second }
    on timeout third {}
  }
  invariant any: true
}
proof S {
  invariant idle: !N.first
  invariant wrong: !N.third
  lemma idle_in_literal: at_zero(fn(_) { !N.first })
}
check "c" S { under timed; bound input <= 1 }"#;

#[test]
fn a_claim_reads_the_timer_that_it_names() {
    let session = load_text(TIMERS);
    for (claim, follows) in [("idle", true), ("wrong", false), ("idle_in_literal", true)] {
        let options = ProveOptions { claim: Some(claim.into()), ..quick() };
        let rows = rows(&prove_all(&session, &options, &mut SilentReporter).unwrap());
        assert_eq!(rows == [format!("{claim} follows")], follows, "{rows:?}");
    }
}
