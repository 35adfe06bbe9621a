//! A transformer is proved linearizable only if it is, and if its proof records what it really does.

use super::builtin;
use verdi_driver::prove::{ProofReport, ProveOptions, prove_generic};
use verdi_driver::{SilentReporter, generic};
use verdi_tests::on_all_cores;

const SERVED: &str = include_str!("../../proofs/by_hand/served.verdi");

/// What is wrong, and the pieces of `served` that are replaced for it.
type Change = (&'static str, &'static [(&'static str, &'static str)]);

const ANSWER: &str = "for o in outputs { output o to c }";
const READ: &str = "for s in seen { output s to c }";

const WRONG: [Change; 15] = [
    (
        "an input that is served in each round of a loop",
        &[
            (
                "    on input i from c {\n",
                "    on input i from c {\n      for _b in set[false, true] { serve(i, c) }\n    }\n\n    proc serve(i: S.Input, c: Caller) {\n",
            ),
            ("  invariant numbered", "  for \"_b in\" { keeps invariants }\n  invariant numbered"),
        ],
    ),
    ("a stale read", &[("S.apply(machine, i, c)", "S.apply(earlier, i, c)")]),
    (
        "a stale read that the proof admits",
        &[
            ("S.apply(machine, i, c)", "S.apply(earlier, i, c)"),
            ("len(), machine, false", "len(), earlier, false"),
        ],
    ),
    (
        "a stale read of a request that is dated back",
        &[
            ("S.apply(machine, i, c)", "S.apply(S.init, i, c)"),
            ("history.len(), machine, false", "0, S.init, false"),
            ("Request(c, i, history.len())", "Request(c, i, 0)"),
        ],
    ),
    (
        "a read before its request",
        &[
            ("S.apply(machine, i, c)", "S.apply(S.init, i, c)"),
            ("history.len(), machine, false", "0, S.init, false"),
        ],
    ),
    ("a write that is taken for a read", &[("if S.reads(i) {", "if S.reads(i) || previous != c {")]),
    ("an answer to another caller", &[(ANSWER, "for o in outputs { output o to previous }")]),
    (
        "a request of another caller",
        &[
            ("      last := Some(c)\n", "      last := Some(c)\n      let c = previous\n"),
            ("before \"last := \"", "after \"let c = \""),
        ],
    ),
    ("each output twice", &[(ANSWER, "for o in outputs { output o to c; output o to c }")]),
    ("only the first output", &[(ANSWER, "for o in outputs { output o to c; return }")]),
    (
        "an answer that is not recorded",
        &[(READ, "for s in seen { output s to c }; for t in seen { output t to c }")],
    ),
    (
        "a second answer",
        &[
            (READ, "for s in seen { output s to c }; for t in seen { output t to c }"),
            (
                "  invariant numbered",
                "  before \"for t in\" { answers.insert(Answer(number, history.len(), machine, false)) }\n  invariant numbered",
            ),
        ],
    ),
    (
        "an input that is recorded twice",
        &[(
            "number += 1; requests[number] := Request(c, i, history.len())",
            "number += 2; requests[number - 1] := Request(c, i, history.len()); requests[number] := Request(c, i, history.len())",
        )],
    ),
    ("a deferred output of another state", &[("S.deferred(state, i, c)", "S.deferred(earlier, i, c)")]),
    (
        "an input that is applied twice",
        &[
            (
                "      machine := next\n",
                "      let (again, _) = S.apply(next, i, c)\n      machine := again\n",
            ),
            (
                "answers.insert(Answer(number, history.len(), state, false))",
                "answers.insert(Answer(number, history.len(), state, false)); history.push((Some(number), again))",
            ),
        ],
    ),
];

fn prove_with(changes: &[(&str, &str)]) -> ProofReport {
    let text = changes.iter().fold(SERVED.to_owned(), |text, (right, wrong)| {
        assert_eq!(text.matches(right).count(), 1, "{right}");
        text.replace(right, wrong)
    });
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("served.verdi");
    std::fs::write(&path, text).unwrap();
    let session = generic::load(&[path], "served").unwrap();
    assert!(
        !session.has_errors() && session.with_proofs().is_some(),
        "{changes:?}: {:?}",
        session.diagnostics
    );
    let options = ProveOptions { work_max: Some(3_000_000), ..builtin() };
    prove_generic(&session, "served", &options, &mut SilentReporter).unwrap()
}

fn is_linearizable(report: &ProofReport) -> bool {
    report.properties.iter().find(|it| it.name == "linearizable as S").unwrap().verdict.name() == "proved"
}

#[test]
fn only_right_answers_are_proved_linearizable() {
    let report = prove_with(&[]);
    assert!(is_linearizable(&report), "{report:?}");
    on_all_cores(&WRONG, |(name, changes)| assert!(!is_linearizable(&prove_with(changes)), "{name}"));
}

#[test]
fn ghost_state_may_begin_with_the_value_of_a_function() {
    let first = "fn first(): int { let none = 0; none }\n  ghost state number: int = first()";
    assert!(is_linearizable(&prove_with(&[("ghost state number: int = 0", first)])));
}

#[test]
fn a_line_that_may_have_a_runtime_error_is_named() {
    let has_note = |report: &ProofReport, words: &str| report.notes.iter().any(|it| it.contains(words));
    assert!(has_note(&prove_with(&[]), "no runtime error other than an overflow or an exceeded limit."));
    let report =
        prove_with(&[("      let state = machine\n", "      let state = machine; assert previous == c\n")]);
    assert!(has_note(&report, "served.verdi:16."), "{:?}", report.notes);
}
