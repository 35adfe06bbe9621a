//! `sessions` is proved to apply a request at most once, and no copy with a bug is.

use super::{builtin, with_verdict};
use verdi_driver::prove::{ProofReport, prove_generic};
use verdi_driver::{SilentReporter, generic};
use verdi_tests::{programs, shard_by};

const TRANSFORMER: &str = include_str!("../../../stdlib/transformers/sessions.verdi");
const PROOF: &str = include_str!("../../../stdlib/proofs/sessions.verdi");

/// Checks the library's proof against a copy of the transformer in which one text is replaced.
fn prove_changed(right: &str, wrong: &str) -> ProofReport {
    assert_eq!(TRANSFORMER.matches(right).count(), 1, "{right}");
    let transformer =
        TRANSFORMER.replace(right, wrong).replace("transformer sessions(", "transformer changed(");
    let proof = PROOF.replace("proof sessions", "proof changed");

    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("changed.verdi");
    std::fs::write(&path, transformer + &proof).unwrap();
    let session = generic::load(&[path], "changed").unwrap();
    assert!(!session.has_errors() && session.with_proofs().is_some(), "{wrong}: {:?}", session.diagnostics);

    prove_generic(&session, "changed", &builtin(), &mut SilentReporter).unwrap()
}

/// Asserts that the proof of a lemma fails at some claim, rather than not being checked at all.
fn assert_fails(lemma: &str, right: &str, wrong: &str) {
    let report = prove_changed(right, wrong);
    assert!(with_verdict(&report, "inconclusive").contains(&lemma), "{wrong}: {report:?}");
    assert!(!report.claims.is_empty(), "{wrong}: {report:?}");
}

#[test]
fn a_request_is_proved_to_be_applied_at_most_once() {
    let session = generic::load(&[], "sessions").unwrap();
    let report = prove_generic(&session, "sessions", &builtin(), &mut SilentReporter).unwrap();

    let proved =
        ["applied_at_most_once", "answers_are_repeated", "expired_is_final", "refines S under async"];
    assert_eq!(with_verdict(&report, "proved"), proved, "{report:?}");
    let no_errors = "no runtime error other than an overflow or an exceeded limit.";
    assert!(report.notes.iter().any(|it| it.ends_with(no_errors)), "{report:?}");
}

#[test]
fn no_seeded_bug_that_applies_a_request_twice_is_proved() {
    let bugs = programs("tests/suite/transformers/sessions/bugs");
    let texts = Vec::from_iter(bugs.iter().map(|path| std::fs::read_to_string(path).unwrap()));
    assert!(!texts.is_empty());

    for text in shard_by(texts, String::clone) {
        let stated = |mark: &str| text.lines().find_map(|line| line.strip_prefix(mark)).unwrap().trim();
        assert_fails("applied_at_most_once", stated("//-"), stated("//+"));
    }
}

#[test]
#[ignore = "long"]
fn each_lemma_fails_with_a_bug_of_its_own() {
    let twice = "let (once, _) = S.apply(machine, input, c)\nlet (after, outputs) = S.apply(once, input, c)";
    assert_fails("applied_at_most_once", "let (after, outputs) = S.apply(machine, input, c)", twice);
    assert_fails("answers_are_repeated", "answers[number] := outputs", "answers[number] := outputs.take(1)");
    assert_fails("expired_is_final", "number < sessions[client].done", "number != sessions[client].done");
}
