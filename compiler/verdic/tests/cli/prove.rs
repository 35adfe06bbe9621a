//! `verdic prove`.

use crate::{Ended, Folder, verdic};
use serde_json::Value;

/// A check of a server that counts inputs, with more members and clauses.
fn counter(server: &str, properties: &str, clauses: &str) -> String {
    format!(
        "system Counter {{
  node Server {{
    input Up
    state n: int = 0
    {server}
    on input Up {{ n := n + 1 }}
  }}
  {properties}
}}
check \"counts\" Counter {{
  under async
  bound input <= 3
  {clauses}
}}
"
    )
}

/// Proves properties of the server.
fn prove(server: &str, properties: &str) -> Ended {
    let folder = Folder::new();
    verdic(&["prove", &folder.file("counter.verdi", counter(server, properties, "")), "--json"])
}

/// The names and verdicts of the properties.
pub(crate) fn verdicts(report: &Value) -> Vec<String> {
    let properties = report["proofs"][0]["properties"].as_array().expect("a list of properties");
    let text = |value: &Value| value.as_str().expect("a text").to_owned();
    properties.iter().map(|row| format!("{} {}", text(&row["name"]), text(&row["verdict"]))).collect()
}

#[test]
fn a_violation_comes_with_its_run() {
    let ended = prove("", "invariant low: Server.n < 2\n  invariant positive: Server.n >= 0");
    let report = ended.json();
    assert_eq!(verdicts(&report), ["low violated", "positive proved"]);
    let run = &report["proofs"][0]["counterexample"];
    assert_eq!((&run["property"], &run["length"]), (&"low".into(), &2.into()));
    assert_eq!(ended.code, 1);
}

#[test]
fn a_violation_is_reported_even_if_nothing_can_be_proved() {
    let ended = prove("state names: List<string> = []", "invariant low: Server.n < 2");
    let report = ended.json();
    assert!(report["proofs"][0]["refused"].is_object(), "{report}");
    assert_eq!(verdicts(&report), ["low violated"]);
    assert_eq!(ended.code, 1);
}

#[test]
fn each_invariant_of_a_system_that_is_refused_has_a_verdict() {
    let ended = prove("state names: List<string> = []", "invariant positive: Server.n >= 0");
    assert_eq!((verdicts(&ended.json()), ended.code), (vec!["positive refused".to_owned()], 3));
}

#[test]
fn no_line_of_a_cache_is_believed() {
    let folder = Folder::new();
    let file = folder.file("counter.verdi", counter("", "invariant small: Server.n < 1000", ""));
    let lines = "Server.n < 1000\nfalse\nServer.n == 0\ntrue; requires false\ntrue; invariant more: true\n";
    folder.file("Counter.async.txt", lines);
    let ended = verdic(&["prove", &file, "--cache", &folder.path(""), "--json"]);
    assert_eq!(verdicts(&ended.json()), ["small inconclusive"], "{}", ended.err);
}

#[test]
fn a_proof_begins_with_what_the_last_one_found() {
    let folder = Folder::new();
    let cache = folder.path("cache");
    let prove = || {
        let ended =
            verdic(&["prove", "examples/lock_server.verdi", "--under", "async", "--cache", &cache, "--json"]);
        assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
        let found = ended.json()["proofs"][0]["found"].as_array().expect("a list").clone();
        found.iter().map(|text| text.as_str().expect("an invariant").to_owned()).collect::<Vec<_>>()
    };
    let first = prove();
    let kept = folder.read("cache/LockServ.async.txt");
    assert!(!first.is_empty() && kept.lines().eq(&first), "{first:?}");
    // What the program cannot say any more is ignored.
    let stale = format!("forall a in Nobody: a.x\n{kept}");
    std::fs::write(folder.path("cache/LockServ.async.txt"), stale).expect("the folder is there");
    assert!(prove().iter().all(|found| first.contains(found)));
}

#[test]
fn what_is_no_invariant_is_refused_and_not_left_out() {
    let properties = "invariant positive: Server.n >= 0
  liveness grows: Server.n == 0 ~> Server.n > 0
  monitor Seen { on input Up at _ {} }";
    let ended = prove("", properties);
    assert_eq!(verdicts(&ended.json()), ["positive proved", "grows refused", "Seen refused"]);
    assert_eq!(ended.code, 3);
}

#[test]
fn a_check_that_names_properties_claims_no_others() {
    let text = "system Counter {
  node Server {
    input Up
    state n: int = 0
    on input Up { n := n + 1 }
  }
  invariant positive: Server.n >= 0
  invariant small: Server.n < 9
}
check \"counts\" Counter {
  under async
  bound input <= 3
  holds positive
}
";
    let folder = Folder::new();
    let ended = verdic(&["prove", &folder.file("counter.verdi", text), "--json"]);
    assert_eq!(verdicts(&ended.json()), ["positive proved"]);
    assert_eq!(ended.code, 0);
}

#[test]
fn a_check_can_ask_for_proofs() {
    let check = |server: &str, invariant: &str| {
        let text = counter(server, &format!("invariant claim: {invariant}"), "proves claim");
        let folder = Folder::new();
        let ended = verdic(&["check", &folder.file("counter.verdi", text), "--json"]);
        let row = &ended.json()["checks"][0];
        let text = |field: &str| row[field].as_str().unwrap_or_default().to_owned();
        (text("verdict"), text("reason"), ended.code)
    };
    assert_eq!(check("", "Server.n >= 0"), ("proved".to_owned(), String::new(), 0));
    assert_eq!(check("", "Server.n < 2").0, "violated");
    // It is false, but only beyond the bound of the check.
    let (verdict, reason, code) = check("", "Server.n < 9");
    assert_eq!((verdict.as_str(), code), ("inconclusive", 3));
    assert!(
        reason.starts_with("it holds in this instance within the bounds, but no proof was found"),
        "{reason}"
    );
    let (verdict, reason, code) = check("state names: List<string> = []", "Server.n >= 0");
    assert_eq!((verdict.as_str(), code), ("inconclusive", 3));
    assert!(reason.contains("but proofs do not support") && reason.contains("(line 5 of "), "{reason}");
}

#[test]
fn the_ladder_shows_what_is_proved() {
    let folder = Folder::new();
    let invariants = "invariant positive: Server.n >= 0\n  invariant small: Server.n < 9";
    let text = counter("", invariants, "proves positive\n  proves small");
    let ended = verdic(&["check", &folder.file("counter.verdi", text), "--ladder"]);
    let row = |name: &str| {
        let line = ended.out.lines().find(|line| line.trim_start().starts_with(name));
        line.unwrap_or_default().split_whitespace().skip(1).collect::<Vec<_>>()
    };
    assert_eq!(row("positive"), ["proved"; 5], "{}", ended.out);
    // Without a proof, the result of the search stays.
    assert_eq!(row("small"), ["holds"; 5], "{}", ended.out);
}

#[test]
fn systems_with_the_same_name_are_different() {
    let folder = Folder::new();
    let file = |name: &str, change: &str| {
        let text = format!(
            "system Count(n: int) {{
  node S {{
    input Go
    state x: int = 0
    state y: int = 0
    on input Go {{ x := {change}; if x > 2 {{ y := 1 }} }}
  }}
  node C[n] {{}}
  invariant small: S.y == 0
}}
check \"{name}\" Count(2) {{
  under async
  bound input <= 2
}}
"
        );
        folder.file(&format!("{name}.verdi"), text)
    };
    let ended = verdic(&["prove", &file("good", "0"), &file("bad", "x + 1"), "--json"]);
    let report = ended.json();
    let verdict = |system: usize| &report["proofs"][system]["properties"][0]["verdict"];
    assert_eq!((verdict(0), verdict(1)), (&"proved".into(), &"violated".into()), "{report}");
}

/// Proves an invariant with an SMT solver that always gives the same answer.
#[cfg(unix)]
fn prove_with_solver(answer: &str) -> Ended {
    use std::os::unix::fs::PermissionsExt;
    let folder = Folder::new();
    let solver =
        folder.file("solver", format!("#!/bin/sh\ngrep -q '^(check-sat)$' \"$1\" && echo {answer}\n"));
    std::fs::set_permissions(&solver, std::fs::Permissions::from_mode(0o755)).expect("a file of this test");
    verdic(&["prove", "examples/lock_server.verdi", "--under", "async", "--json", "--check-with", &solver])
}

#[test]
#[cfg(unix)]
fn a_solver_checks_every_condition() {
    let ended = prove_with_solver("unsat");
    let report = ended.json();
    assert!(report["proofs"][0]["certificates"]["files"].as_u64() > Some(10), "{report}");
    assert_eq!(ended.code, 0);
}

#[test]
#[cfg(unix)]
fn a_solver_that_disagrees_is_an_error() {
    let ended = prove_with_solver("sat");
    assert!(ended.err.contains("it answers `sat`, not `unsat`"), "{}", ended.err);
    assert_eq!((ended.code, ended.out.as_str()), (2, ""));
}

#[test]
fn an_inductive_invariant_gets_no_help() {
    let server = "state bad: bool = false\n    on input Up when n < 0 { bad := true }";
    let positive = "invariant positive: Server.n >= 0";
    let report = prove(server, &format!("invariant good: !Server.bad\n  {positive}")).json();
    assert_eq!(verdicts(&report), ["good proved", "positive proved"]);
    let report = prove(server, &format!("inductive invariant good: !Server.bad\n  {positive}")).json();
    assert_eq!(verdicts(&report), ["good inconclusive", "positive proved"]);
    let report =
        prove(server, &format!("inductive invariant good: !Server.bad\n  inductive {positive}")).json();
    assert_eq!(verdicts(&report), ["good proved", "positive proved"]);
}

#[test]
fn a_file_whose_checks_all_expect_a_violation_shows_it() {
    let ended = verdic(&["prove", "examples/lock_server_bug.verdi", "--json"]);
    assert!(verdicts(&ended.json()).contains(&"mutual_exclusion violated".to_owned()), "{}", ended.out);
    assert_eq!(ended.code, 1);
}
