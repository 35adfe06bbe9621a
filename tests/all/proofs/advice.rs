//! Every claim has a row, and no report advises an invariant where none can help.

use super::{builtin, load_text, with_verdict};
use verdi_diagnostics::render::Style;
use verdi_driver::SilentReporter;
use verdi_driver::prove::{ProveOptions, proofs_exit, prove_all, skipped_claims};
use verdi_driver::render::{proofs_json, proofs_text, skipped_json, skipped_text};
use verdi_driver::report::Exit;
use verdi_prove::{ExternalSolvers, Time, Work};

/// Requires that the first invariant is inconclusive, because of an assumption that proofs ignore.
fn assert_depends_on(assumption: &str, text: &str) {
    let session = load_text(text);
    let reports = prove_all(&session, &builtin(), &mut SilentReporter).unwrap();
    let shown = proofs_text(&session.files, &reports, &Style::PLAIN);
    assert_eq!(proofs_exit(&reports), Exit::Inconclusive, "{shown}");
    assert!(shown.contains("in a run that a proof must cover") && !shown.contains("unreachable"), "{shown}");

    let json = proofs_json(&session.files, &reports, Exit::Inconclusive);
    assert_eq!(json["proofs"][0]["properties"][0]["unprovable"]["depends_on"], assumption, "{shown}");
}

const SLEEPER: &str = "system S {
  node A {
    state born: Time = now
    state is_awake: bool = false
    on start { sleep 3s; is_awake := true }
  }
  invariant rested: A.is_awake ==> A.now >= A.born + 3s
}
check \"c\" S { under async; clocks }";

#[test]
fn a_proof_ignores_durations() {
    assert_depends_on("timing", SLEEPER);
    assert_depends_on("timing", &SLEEPER.replace("invariant", "inductive invariant"));
    assert_depends_on("timing", &format!("{SLEEPER}\nproof S {{ invariant older: A.now >= A.born }}"));
}

#[test]
fn a_proof_ignores_the_number_of_slips() {
    let example = include_str!("../../../examples/leader_lease.verdi");
    let system = &example[..example.find("check \"").unwrap()];
    let check = &example[example.rfind("check \"").unwrap()..];
    assert_depends_on("timing", &format!("{system}{check}"));
}

#[test]
fn a_proof_ignores_the_order_of_packets() {
    assert_depends_on("order", include_str!("../../../examples/alternating_bit.verdi"));
}

const CELLS: &str = "system S(n: int = 2) {
  node A[n] {
    input Put(value: int) | Break
    state x: int = 0
    on input Put(value) { x := value }
    on input Break { x := -1000 }
  }
  invariant natural: forall a in A: a.x >= 0
  invariant whole: forall a in A: a.x != -1000
  invariant few: A.len() < 3
}";

#[test]
fn a_proof_covers_other_inputs_and_instances() {
    for (invariant, assumption) in [("natural", "inputs"), ("whole", "inputs"), ("few", "arguments")] {
        let clauses = format!("under async; only Put; domain Put.value = [1]; holds {invariant}");
        assert_depends_on(assumption, &format!("{CELLS}\ncheck \"c\" S {{ {clauses} }}"));
    }
}

const COUNTER: &str = "system Counter(replicas: int) {
  node Replica[replicas] {
    input Next
    output Number(n: int)
    state next: int = 0
    on input Next { output Number(next); next += 1 }
  }
  invariant counted: forall r in Replica: r.next >= 0
  invariant small: forall r in Replica: r.next < 12
}";

#[test]
fn a_violation_far_beyond_the_bounds_is_found() {
    let session =
        load_text(&format!("{COUNTER}\ncheck \"c\" Counter(1) {{ under async; bound input <= 2 }}"));
    let reports = prove_all(&session, &builtin(), &mut SilentReporter).unwrap();
    assert_eq!(with_verdict(&reports[0], "violated"), ["small"]);
    assert_eq!(with_verdict(&reports[0], "proved"), ["counted"]);
}

/// Few random runs alternate for long enough.
const ALTERNATION: &str = "system S {
  node A {
    input Up | Reset
    state x: int = 0
    state was_up: bool = false
    on input Up { x := if was_up { 0 } else { x + 1 }; was_up := true }
    on input Reset { x := if was_up { x + 1 } else { 0 }; was_up := false }
  }
  invariant small: A.x < 9
}
check \"c\" S { under async; clocks; bound input <= 12 }";

/// Random runs miss the combination, and the small instance has too few nodes.
const COMBINATION: &str = "system S(n: int = 3) {
  node A[n] {
    input Set(digit: int)
    state digit: int = 0
    on input Set(new) { if digit == 0 { digit := new } }
  }
  invariant shut: A.len() < 3 || exists a in A: a.digit != 7
}
check \"c\" S { under async; clocks(delay: 1s); domain Set.digit = 1..16; bound input <= 3 }";

#[test]
fn timing_is_not_blamed_for_a_violation_that_the_check_has() {
    for (text, invariant) in [(ALTERNATION, "small"), (COMBINATION, "shut")] {
        let reports = prove_all(&load_text(text), &builtin(), &mut SilentReporter).unwrap();
        assert_eq!(with_verdict(&reports[0], "violated"), [invariant]);
    }
}

const OPTIONAL_NODES: &str = "system S(n: int = 1) {
  node C[n] {}
  node N {
    input Go | Other
    state x: int = 0
    on input Go { x += 1 }
    on input Other { x := -1 }
  }
  invariant watched: N.x == 0 || C.len() > 0
  invariant natural: N.x >= 0
}";

#[test]
fn no_proof_hides_a_violation_in_a_check_with_zero_nodes() {
    let report = |rest: &str| {
        let session = load_text(&format!("{OPTIONAL_NODES}\n{rest}"));
        prove_all(&session, &builtin(), &mut SilentReporter).unwrap().remove(0)
    };

    let by_hand = report("proof S { without Other }\ncheck \"c\" S(0) { under async; only Go }");
    assert_eq!(with_verdict(&by_hand, "violated"), ["watched"]);
    assert_eq!(with_verdict(&by_hand, "inconclusive"), ["natural"]);
    assert!(by_hand.notes.iter().any(|it| it.contains("at least one node of each kind")), "{by_hand:?}");

    let transformed = report("check \"c\" seq_num(S(0)) { under duplicating; holds watched }");
    assert_eq!(with_verdict(&transformed, "violated"), ["watched"]);
}

const CHECKS: &str = "
check \"a\" Counter(n) for n in [1, 2] {
  under async
  holds counted
  holds no_fault
  linearizable as Counter(1)
  deadlock free
  reaches used: Replica[0].next > 0
}
check \"b\" Counter(1) { under async; violates small; holds counted }
check \"c\" seq_num(Counter(1)) { under duplicating; refines Counter(1) under async }";

#[test]
fn claims_without_a_proof_are_listed() {
    let session = load_text(&format!("{COUNTER}{CHECKS}"));
    let skipped = skipped_claims(&session, &builtin(), &[]);
    let expected = [
        "holds no_fault",
        "linearizable as Counter",
        "deadlock free",
        "reaches used",
        "violates small",
        "refines Counter under async",
    ];
    assert_eq!(Vec::from_iter(skipped.iter().map(|it| it.name.as_str())), expected);
    assert_eq!(skipped_text(&skipped, &Style::PLAIN).matches("skipped").count(), expected.len());
    assert_eq!(skipped_json(&session.files, &skipped)[4]["check"], "b");

    let only = ProveOptions { only: Some("counted".into()), ..builtin() };
    assert!(skipped_claims(&session, &only, &[]).is_empty());
}

const BUG_AND_FIX: &str = "system S(step: int) {
  node A { input Up
    state x: int = 0
    on input Up { x += step } }
  invariant natural: A.x >= 0
  invariant other: A.x != -3
}
check \"fix\" S(1) { under async; bound input <= 3; holds natural }
check \"bug\" S(-1) { under async; bound input <= 3; violates natural; holds other }";

#[test]
fn claims_about_other_arguments_are_listed_under_another_network() {
    let options = ProveOptions { under: Some("flaky".into()), ..builtin() };
    let skipped = skipped_claims(&load_text(BUG_AND_FIX), &options, &[]);
    assert_eq!(
        Vec::from_iter(skipped.iter().map(|it| it.name.as_str())),
        ["violates natural", "holds other"]
    );
}

#[test]
fn a_database_is_too_large_for_the_search_and_a_watched_store_is_not() {
    let is_too_large = |text: &str| {
        let session = load_text(text);
        let program = &session.program;
        let check = session.checks().next().unwrap();
        let system = &program.systems[program.system_of(&check.subject).unwrap()];
        verdi_logic::is_too_large(verdi_logic::Problem {
            program,
            system,
            network: &program.networks[check.network.unwrap()],
            arguments: &vec![None; system.params.len()],
            time: Time::default(),
            work: &Work::default(),
            external: &ExternalSolvers::default(),
        })
    };
    assert!(is_too_large(include_str!("../../../examples/outbox.verdi")));
    assert!(!is_too_large(include_str!("../../../examples/operator.verdi")));
}
