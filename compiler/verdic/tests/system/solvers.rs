//! `verdic prove` with SMT solvers on `PATH`.

use crate::servers::installed;
use crate::{Ended, Folder, verdic, verdic_in};
use serde_json::json;
use std::os::unix::fs::PermissionsExt;

/// The built-in solver does not decide this program.
const NARROW: &str = "tests/proofs/protocols/narrow_strip.verdi";

/// Proves it where there are only these solvers: for each its name, and what it does when it is asked. Also returns which were started.
fn prove_with(solvers: &[(&str, &str)], args: &[&str]) -> (Ended, String) {
    let folder = Folder::new();
    let started = folder.file("started", "");
    for (name, answer) in solvers {
        let script = format!(
            r#"#!/bin/sh
echo {name} >> '{started}'
while read -r line; do
  case $line in
    '(check-sat)') {answer} ;;
    '(echo '*) text=${{line#* }}; echo "${{text%?}}" ;;
  esac
done
"#
        );
        let permissions = std::fs::Permissions::from_mode(0o755);
        std::fs::set_permissions(folder.file(name, script), permissions).expect("a file of this test");
    }
    let ended = verdic_in(&[("PATH", &folder.path(""))], &[&["prove", NARROW], args].concat(), b"");
    (ended, folder.read("started"))
}

const REFUTES: &str = "echo unsat";

#[test]
fn without_a_solver_the_report_says_that_one_may_help() {
    for (ended, started) in [prove_with(&[], &[]), prove_with(&[("z3", REFUTES)], &["--solver", "builtin"])] {
        assert!(ended.out.contains("The built-in solver left a condition undecided"), "{}", ended.out);
        assert_eq!((ended.code, started.as_str()), (3, ""));
    }
}

#[test]
fn each_solver_is_one_process_and_the_report_names_those_that_are_trusted() {
    let (ended, started) = prove_with(&[("z3", "echo unknown"), ("cvc5", REFUTES)], &["--json"]);
    assert_eq!(ended.json()["proofs"][0]["solvers"], json!(["cvc5"]));
    assert_eq!(ended.json()["proofs"][0]["assumptions"], json!(["top <= 45"]));
    assert_eq!((ended.code, started.as_str()), (0, "z3\ncvc5\n"));
}

#[test]
fn a_solver_that_fails_or_finds_a_solution_proves_nothing() {
    for answer in
        ["exit 1", "echo sat", "echo unsat; echo '(error \"no memory\")'", "echo '(error \"memory\")'"]
    {
        assert_eq!(prove_with(&[("z3", answer)], &[]).0.code, 3, "{answer}");
    }
}

#[test]
fn a_solver_that_is_asked_for_has_to_be_installed() {
    let (ended, _) = prove_with(&[], &["--solver", "cvc5"]);
    assert!(ended.err.contains("`cvc5` is not on `PATH`"), "{}", ended.err);
    assert_eq!(ended.code, 2);
}

#[test]
#[ignore = "needs z3"]
fn a_proof_that_needs_no_other_solver_trusts_none() {
    let report = verdic_with_z3(&["prove", "tests/proofs/protocols/credits.verdi", "--json"]).json();
    assert_eq!(report["proofs"][0]["solvers"], json!([]));
}

/// Runs `verdic` with the installed solvers, which must include z3.
fn verdic_with_z3(args: &[&str]) -> Ended {
    installed("z3", []);
    let path = std::env::var("PATH").expect("z3 was found on it");
    verdic_in(&[("PATH", &path)], args, b"")
}

fn assert_confirmed_by_z3(subject: &[&str]) {
    let ended = verdic_with_z3(&[&["prove", "--check-with", "z3", "--json"], subject].concat());
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    assert!(ended.json()["proofs"][0]["certificates"]["files"].as_u64() > Some(0), "{}", ended.out);
}

#[test]
#[ignore = "needs z3"]
fn z3_decides_what_is_left_and_confirms_certificates() {
    assert_eq!(verdic_with_z3(&["prove", NARROW, "--json"]).json()["proofs"][0]["solvers"], json!(["z3"]));
    assert_confirmed_by_z3(&["tests/proofs/protocols/credits.verdi"]);
}

/// The certificate of a system with one condition.
fn certificate(text: &str, name: &str) -> String {
    let folder = Folder::new();
    let (file, out) = (folder.file("a.verdi", text), folder.path("certificates"));
    let ended = verdic(&["prove", &file, "--solver", "builtin", "--certificates", &out]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    std::fs::read_to_string(format!("{out}/{name}.00.smt2")).expect("it was written")
}

#[test]
fn a_certificate_does_not_take_a_parameter_for_a_witness() {
    let text = r#"
system W(witness: int = 2) {
  requires witness > 0
  node S {
    input Go
    state x: int = 1
    on input Go { x += witness }
  }
  inductive invariant positive: S.x > 0
}
check "c" W { under async; bound input <= 2 }
"#;
    let certificate = certificate(text, "W.async/positive");
    assert!(certificate.contains("_witness ()") && !certificate.contains("forall"), "{certificate}");
}

/// The number of members of the term for which the invariant fails is a constant. What holds of it does not hold for all terms.
#[test]
fn a_certificate_does_not_generalize_a_lemma_whose_witness_is_in_a_total() {
    let text = r#"
system Maj(nodes: int = 2) {
  node N[nodes] {
    state member: Set<int> = set[]
    state a: Set<int> = set[]
    state b: Set<int> = set[]
  }
  node S {
    input Open(t: int)
    state terms: Set<int> = set[]
    on input Open(t) { terms.insert(t) }
  }
  inductive invariant meet: forall t in S.terms:
    2 * count(n in N if t in n.member && t in n.a) > count(n in N if t in n.member) &&
    2 * count(n in N if t in n.member && t in n.b) > count(n in N if t in n.member) ==>
      exists n in N: t in n.a && t in n.b
}
check "c" Maj {
  under async
  bound input <= 2
  domain Open.t = [1]
}
"#;
    let certificate = certificate(text, "Maj.async/meet");
    let mut general = certificate.lines().filter(|line| line.starts_with("(assert (forall"));
    // Only the axioms of totals have patterns.
    assert!(certificate.contains("_total ()") && general.all(|it| it.contains(":pattern")), "{certificate}");
}

/// With all invariants and all that is known of counting, z3 does not end on these.
#[test]
#[ignore = "long: needs z3"]
fn certificates_have_only_what_their_condition_needs() {
    assert_confirmed_by_z3(&["tests/proofs/protocols/consistent_broadcast.verdi"]);
    assert_confirmed_by_z3(&["tests/proofs/protocols/consensus_wo_decide.verdi"]);
}

#[test]
#[ignore = "long: needs z3"]
fn z3_confirms_the_certificates_of_a_transformer_and_of_majorities() {
    assert_confirmed_by_z3(&["--generic", "seq_num"]);
    assert_confirmed_by_z3(&["tests/proofs/protocols/stored_by_majority.verdi"]);
}
