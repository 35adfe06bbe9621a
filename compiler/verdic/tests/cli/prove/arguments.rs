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
    let title = "S(fixed: true, step: 2) under async, for any number of nodes\n";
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
        ended.code == 0 && ended.out.contains("any number of nodes") && ended.out.contains("overflow"),
        "{}",
        ended.out
    );
}

#[test]
fn an_argument_that_an_alias_computes_from_a_number_of_nodes_stays_open() {
    let program = "system T(n: int, last: int) {
          node W[n] { state leads: bool = self.index < last }
          invariant one: forall a in W, b in W: a.leads && b.leads ==> a == b
        }
        system AllButOne(n: int) = T(n: n, last: n - 1)
        check \"two\" AllButOne(n: 2) { under async; holds one }";
    let ended = run("prove", program, &["--json"]);
    assert!(ended.code != 0 && verdicts(&ended.json()) != ["one proved"], "{}", ended.out);
}

#[test]
fn an_alias_with_type_parameters_is_not_proved_for_the_defaults_of_its_subject() {
    let program = "system T(fixed: bool = true) {
          node A { input Go; state x: int = 0; on input Go when !fixed { x := x + 1 } }
          invariant low: A.x < 60
        }
        system Broken<K>(k: K) = seq_num(T(fixed: false))
        check \"broken\" Broken(1) { under busy; bound input <= 61; holds low }
        check \"fixed\" seq_num(T(fixed: true)) { under busy; bound input <= 1; holds low }";
    let ended = run("prove", program, &["--json"]);
    let is_proved_for_all = |proof: &serde_json::Value| {
        proof["arguments"] == json!({}) && proof["properties"][0]["verdict"] == "proved"
    };
    assert!(
        ended.code != 0
            && !ended.json()["proofs"].as_array().expect("it is a list").iter().any(is_proved_for_all),
        "{}",
        ended.out
    );
}

#[test]
fn invariants_for_some_arguments_are_not_written_for_all() {
    let text = "system T(mode: int) {
          node A {
            input Go
            state x: bool = false
            state y: bool = false
            state bad: bool = false
            on input Go { x := x || mode == 1; y := y || mode == 2; bad := bad || mode == 3 || x && y }
          }
          invariant good: !A.bad
        }
        check \"one\" T(mode: 1) { under async }
        check \"two\" T(mode: 2) { under async }";
    let folder = Folder::new();
    let ended = verdic(&["prove", &folder.file("t.verdi", text), "--write"]);
    assert_eq!((ended.code, folder.read("t.verdi").as_str()), (2, text), "{}{}", ended.out, ended.err);
}
