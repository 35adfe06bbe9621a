//! The reference search and the fast search have the same counts and results, with interpreted and compiled steps, and with
//! one and two workers.

use super::{Subject, Tally};
use std::path::Path;
use verdi_diagnostics::FileId;
use verdi_driver::notes::{Note, ProofNote};
use verdi_driver::options::{CheckOptions, CollapseUse, EngineKind, SearchOrder, SymmetryUse};
use verdi_interp::Interp;
use verdi_syntax::ast::{Clause, ClauseKind, Item};
use verdi_tests::run::check_with;
use verdi_tests::{agree, assert_reached, models, oracle, programs, shard_by, shown};

pub(super) const ORACLE: &str = "counted by the oracle";
pub(super) const SYMBOLIC: &str = "explored in sets";

/// The reference search itself is compared with a naive one.
pub(super) fn compare_oracle(subject: &Subject, tally: &mut Tally) {
    let Subject { place, reference, .. } = subject;
    let counted = oracle::count(&Interp::new(subject.program().clone()), reference.stats.visited());
    tally.count(ORACLE, matches!(counted, Ok(Some(_))));
    match counted {
        Ok(Some(counted)) => agree::assert_counts(place, subject.program(), reference, &counted),
        // The oracle distinguishes worlds by their whole histories, and by instants that nothing can tell apart.
        Ok(None) => assert!(
            subject.program().limits_operations() || subject.program().clocks.is_some(),
            "{place}: the oracle finds more worlds"
        ),
        Err(_) => {}
    }
}

pub(super) fn compare_fast(subject: &Subject, _: &mut Tally) {
    agree::assert_fast_search(&subject.place, subject.program(), &subject.reference);
    agree::assert_liveness_search(&subject.place, subject.program(), &subject.reference);
}

pub(super) fn compare_symbolic(subject: &Subject, tally: &mut Tally) {
    let is_supported = !subject.has_liveness()
        && agree::assert_symbolic_search(&subject.place, subject.program(), &subject.reference);
    tally.count(SYMBOLIC, is_supported);
}

/// Compares the engines on all worlds of the last check of a text. Returns their number.
fn compare_text(text: &str) -> u128 {
    let (_, program) = models::of_text(text).pop().expect("there is a check");
    let subject = Subject::new(text.to_owned(), program, 50_000);
    assert_eq!(subject.program().depth_max, subject.whole.depth_max, "too many worlds: {text}");
    subject.compare(&[compare_fast]);
    subject.reference.stats.distinct
}

/// A packet drives steps at both of its ends, a node has many inputs, and there are more counters than a list of steps can depend on.
#[test]
fn engines_agree_on_unusual_steps() {
    let text = "
        network echoes {
          packets: bag
          rule input(n in nodes, i in inputs(n)) { input i at n }
          rule deliver(p in packets) { packets.remove(p); deliver p }
          rule bounce(p in packets) { packets.remove(p); crash p.src }
          rule drop(p in packets) { packets.remove(p) }
          rule hit(p in packets) { crash p.dst }
        }
        system Notes(idle: int) {
          message Note(n: int)
          node Idle[idle] {}
          node Writer {
            input Write(n: int)
            state last: int = 0
            on input Write(n) { last := n; send Note(n) to Reader }
          }
          node Reader {
            state sum: int = 0
            on message Note(n) { sum := sum + n }
          }
          invariant small: Reader.sum < 9
        }";
    for idle in [1, 40] {
        let check = format!(
            "check \"notes\" Notes(idle: {idle}) {{ under echoes; domain Write.n = [1, 2, 3, 4, 5, 6]
               bound input <= 2 per node; bound hit <= 1; violates small }}"
        );
        compare_text(&format!("{text}\n{check}"));
    }
}

#[test]
fn no_search_goes_on_from_a_world_in_which_the_constraint_faults() {
    let text = "
        system Countdown {
          node Clock {
            input Tick
            state left: int = 2
            on input Tick when left > -3 { left := left - 1 }
          }
          invariant small: Clock.left <= 2
        }
        check \"countdown\" Countdown { under async; constraint 6 / Clock.left != 0; holds small }";
    assert_eq!(compare_text(text), 3);
}

/// The fast search lists the firings of such a rule without its condition, and asks that in each world.
#[test]
fn engines_agree_on_conditions_that_read_the_world() {
    let system = "
        system Relay {
          message Pass(n: int)
          node Peer[2] {
            input Go(n: int)
            output Got(n: int)
            timer again every 1s
            state last: int = 0
            on input Go(n) { broadcast Pass(n) to Peer }
            on message Pass(n) { last := last + n; output Got(n); assert last < 5 }
            on timeout again when last > 0 { last := last - 1 }
          }
          invariant small: forall p in Peer: p.last < 3
          invariant few: packets.len() < 3
        }";
    let rules = [("input(n, i)", "n"), ("deliver(p)", "p.dst"), ("timeout(n, t)", "n"), ("drop(p)", "p.src")];
    let conditions = [
        "packets.len() < 2",
        "packets.is_empty()",
        "forall q in packets: q.dst != NODE",
        "count(q in packets if q.src == NODE) <= 1",
        "6 / (2 - packets.len()) > 0",
        "forall q in packets, r in packets: q.dst == r.dst",
    ];
    for (base, rules) in [("flaky", &rules[..]), ("sync", &rules[..2])] {
        for ((rule, node), condition) in rules.iter().flat_map(|rule| conditions.map(|it| (rule, it))) {
            let network = format!(
                "network own extends {base} {{ restrict {rule} when {} }}",
                condition.replace("NODE", node)
            );
            let check =
                "check \"relay\" Relay { under own; domain Go.n = [1, 2]; bound input <= 3; bound depth <= 7
                           violates small, few; deadlock free }";
            compare_text(&format!("{network}{system}\n{check}"));
        }
    }
}

/// The titles of the checks in a file that claim refinements.
fn checks_of_refinements(path: &Path) -> Vec<String> {
    let text = std::fs::read_to_string(path).expect("a program is readable text");
    let items = verdi_syntax::parse(FileId(0), &text).module.items;
    let checks = items.into_iter().filter_map(|item| match item {
        Item::Check(check) => Some(check),
        _ => None,
    });
    let refines = |clause: &Clause| matches!(clause.kind, ClauseKind::Refines { .. });
    checks.filter(|check| check.clauses.iter().any(refines)).map(|check| check.title.0.to_string()).collect()
}

/// The results of the refinements of a check: verdicts, lengths of counterexamples, and notes on the number of steps.
fn refinements(path: &Path, title: &str, engine: EngineKind, workers: usize) -> Vec<String> {
    let check = Some(title.to_owned());
    let options = CheckOptions { check, engine, workers: Some(workers), ..CheckOptions::default() };
    let mut results = Vec::new();
    for check in check_with(path, &options).report.checks {
        for row in check.rows.iter().filter(|row| row.property.starts_with("refines ")) {
            let steps = row.trace.as_ref().map(|trace| trace.steps.len());
            let notes: Vec<_> = check
                .notes
                .iter()
                .filter(|note| matches!(note, Note::Proof(ProofNote::Refines { .. })))
                .collect();
            results.push(format!("{} {} {steps:?} {notes:?}", row.property, row.verdict.name()));
        }
    }
    results
}

#[test]
fn engines_agree_on_refinements() {
    let mut compared = 0;
    // This file takes the reference search minutes.
    let is_large = |path: &Path| path.ends_with("refines_large.verdi");
    let paths = programs("tests/suite/transformers").into_iter().filter(|path| !is_large(path));
    let checks = paths
        .flat_map(|path| checks_of_refinements(&path).into_iter().map(move |title| (path.clone(), title)));
    for (path, title) in shard_by(checks, |(_, title)| title.clone()) {
        let fast = refinements(&path, &title, EngineKind::Jit, 1);
        let place = format!("{}: {title}", shown(&path));
        assert_eq!(fast, refinements(&path, &title, EngineKind::Jit, 2), "{place}");
        assert_eq!(fast, refinements(&path, &title, EngineKind::Interp, 1), "{place}");
        compared += fast.len();
    }
    assert_reached("refinements that are claimed", compared, 1);
}

/// Checks that every kind of search has these verdicts.
fn assert_verdicts(file: &str, verdicts: &[&str]) {
    let path = &verdi_tests::root().join("tests/suite/net").join(file);
    let default = CheckOptions::default;
    let searches = [
        default(),
        CheckOptions { engine: EngineKind::Interp, ..default() },
        CheckOptions { search: SearchOrder::Dfs, ..default() },
        CheckOptions { symmetry: SymmetryUse::Auto, ..default() },
        CheckOptions { collapse: CollapseUse::Auto, ..default() },
    ];
    for options in searches {
        let checks = check_with(path, &options).report.checks;
        let rows = checks.iter().flat_map(|check| &check.rows);
        let found: Vec<_> = rows.map(|row| format!("{} {}", row.verdict.name(), row.property)).collect();
        assert_eq!(found, verdicts, "{file}: {options:?}");
    }
    for search in [SearchOrder::RANDOM, SearchOrder::Swarm(4)] {
        let options = CheckOptions { search, runs: 200, ..default() };
        let checks = check_with(path, &options).report.checks;
        let rows = checks.iter().flat_map(|check| &check.rows).zip(verdicts);
        for (row, verdict) in rows.filter(|(_, verdict)| verdict.starts_with("violated")) {
            assert_eq!(format!("{} {}", row.verdict.name(), row.property), **verdict, "{file}: {options:?}");
        }
    }
}

#[test]
fn every_search_reports_a_bound_of_0() {
    let verdicts = ["bounded untouched", "bounded deadlock_free"].repeat(4);
    assert_verdicts("held_back.verdi", &verdicts);
}

#[test]
fn every_search_finds_faults_of_decided_properties() {
    let verdicts = [
        "violated small",
        "violated no_fault",
        "reached one",
        "violated no_fault",
        "violated two_parts",
        "exhaustive no_fault",
    ];
    assert_verdicts("faults_of_properties.verdi", &verdicts);
}

#[test]
fn every_search_finds_deadlocks() {
    let verdicts = [
        "violated deadlock_free",
        "exhaustive deadlock_free",
        "violated deadlock_free",
        "bounded deadlock_free",
        "bounded deadlock_free",
        "violated deadlock_free",
        "reached stuck",
        "violated deadlock_free",
        "bounded deadlock_free",
        "reached stuck",
        "bounded deadlock_free",
        "violated deadlock_free",
        "exhaustive deadlock_free",
        "violated deadlock_free",
        "violated deadlock_free",
    ];
    assert_verdicts("deadlock.verdi", &verdicts);
}
