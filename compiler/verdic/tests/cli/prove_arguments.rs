//! For which arguments and numbers of nodes `verdic prove` proves something, and how it says so.

use crate::prove::verdicts;
use crate::{Ended, Folder, verdic};
use serde_json::json;

/// A bug and its fix, switched by a parameter.
const SWITCHED: &str = "system S(fixed: bool, n: int = 2, step: int = n - n + 1) {
  node A[n] {
    input Go
    state x: int = 0
    state done: bool = false
    on input Go { if fixed { done := true } else { x := step } }
  }
  invariant zero: forall a in A: a.x == 0
  invariant few: A.len() < 3
  liveness ends: eventually A[0].done
}
system Right(size: int = 2) = S(!false, size)
";

fn run(command: &str, checks: &str, flags: &[&str]) -> Ended {
    let folder = Folder::new();
    verdic(&[&[command, &folder.file("s.verdi", format!("{SWITCHED}{checks}"))], flags].concat())
}

#[test]
fn a_proof_is_for_the_arguments_of_the_checks_that_hold() {
    let bug = "check \"bug\" S(fixed: false) { under async; violates zero }\n";
    for (subject, fixed) in [("S(fixed: true)", "true"), ("Right(3)", "!false")] {
        let fix = format!("check \"fix\" {subject} {{ under async; holds zero }}\n");
        for (checks, flags) in [
            (format!("{bug}{fix}"), &["--json"][..]),
            (format!("{bug}{fix}"), &["--json", "--under", "async", "--only", "zero"]),
            (fix, &["--json"]),
        ] {
            let ended = run("prove", &checks, flags);
            let report = ended.json();
            assert_eq!((verdicts(&report), ended.code), (vec!["zero proved".to_owned()], 0), "{checks}");
            assert_eq!(report["proofs"][0]["arguments"], json!({ "fixed": fixed, "step": "n - n + 1" }));
        }
    }
    let ended = run("prove", "check \"fix\" S(true, step: 2) { under async; holds zero }", &[]);
    let title = "S(fixed: true, step: 2) under async, for any number of nodes from 1 on\n";
    assert!(ended.out.starts_with(title), "{}", ended.out);
}

#[test]
fn each_choice_of_arguments_has_its_own_verdicts() {
    let checks =
        "check \"a\" S(true) { under async; holds zero }\ncheck \"b\" S(false) { under async; holds zero }";
    let ended = run("prove", checks, &["--json"]);
    let proofs = &ended.json()["proofs"];
    let verdict = |at: usize| [&proofs[at]["arguments"]["fixed"], &proofs[at]["properties"][0]["verdict"]];
    assert_eq!([verdict(0), verdict(1)], [["true", "proved"], ["false", "violated"]]);
    assert_eq!((&proofs[1]["counterexample"]["arguments"]["n"], ended.code), (&json!("2"), 1));
}

#[test]
fn numbers_of_nodes_stay_open() {
    let ended = run("prove", "check \"c\" S(true, 2) { under async; holds few }", &["--json"]);
    assert_eq!(verdicts(&ended.json()), ["few inconclusive"]);
}

#[test]
fn a_check_proves_for_its_own_arguments() {
    let ended = run("check", "check \"fix\" S(true, step: 2) { under async; proves zero }", &["--json"]);
    assert_eq!((&ended.json()["checks"][0]["verdict"], ended.code), (&json!("proved"), 0));
    assert!(ended.out.contains("with `fixed: true, step: 2`"), "{}", ended.out);
}

#[test]
fn a_property_has_one_verdict() {
    let checks = "check \"bug\" S(false) { under async; violates ends }\ncheck \"fix\" S(true) { under async; holds ends }";
    let ended = run("prove", checks, &["--json"]);
    assert_eq!((verdicts(&ended.json()), ended.code), (vec!["ends refused".to_owned()], 3));
}

#[test]
fn a_proof_does_not_speak_for_a_check_without_nodes() {
    let prove = |count: u32| {
        let text = format!(
            "system S(n: int) {{\n node W[n] {{}}\n node B {{}}\n invariant some: W.len() > 0\n}}\ncheck \"c\" S({count}) {{ under async }}"
        );
        verdic(&["prove", &Folder::new().file("s.verdi", text)])
    };
    let ended = prove(0);
    assert!(ended.code == 1 && ended.out.contains("`some` in a small instance with n: 0"), "{}", ended.out);
    let ended = prove(1);
    assert!(
        ended.code == 0 && ended.out.contains("from 1 on") && ended.out.contains("overflow"),
        "{}",
        ended.out
    );
}
