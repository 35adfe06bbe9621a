//! `verdic prove`.

mod arguments;
mod blame;

use crate::{Ended, Folder, verdic};
use serde_json::{Value, json};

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
fn a_violation_is_reported_even_if_the_search_does_not_support_the_system() {
    let ended = prove("state names: List<string> = []", "invariant low: Server.n < 2");
    assert_eq!((verdicts(&ended.json()), ended.code), (vec!["low violated".to_owned()], 1));
}

#[test]
fn a_failed_search_still_shows_a_counterexample_to_induction() {
    let invariants = "invariant positive: Server.n >= 0\n  invariant small: Server.n < 1000";
    let ended = prove("state names: List<string> = []", invariants);
    let (report, proof) = (ended.json(), &ended.json()["proofs"][0]);
    assert_eq!(verdicts(&report), ["positive proved", "small inconclusive"]);
    assert_eq!((&proof["refused"], &proof["search"], ended.code), (&Value::Null, &json!("limit"), 3));
    assert_eq!(proof["properties"][1]["violation"]["before"], json!(["Server: n = 999, names = []"]));
}

/// Proofs do not support the number of nodes of `B`.
const UNSUPPORTED: &str = "system S(n: int = 2) {
  node A[n] { state names: List<string> = [] }
  node B[A.len()] {}
  invariant empty: forall a in A: a.names.is_empty()
}
check \"c\" S { under async; proves empty }";

#[test]
fn each_invariant_of_a_system_that_is_refused_has_a_verdict() {
    let folder = Folder::new();
    let file = folder.file("s.verdi", UNSUPPORTED);
    let ended = verdic(&["prove", &file, "--json"]);
    assert_eq!((verdicts(&ended.json()), ended.code), (vec!["empty refused".to_owned()], 3));
    let reason = verdic(&["check", &file, "--json"]).json()["checks"][0]["reason"].to_string();
    assert!(
        reason
            .contains("but proofs do not support a number of nodes that depends on other nodes (line 1 of "),
        "{reason}"
    );
}

/// The properties of a system whose small instances violate none of them within the bounds of a proof's search.
fn properties(system: &str, clauses: &str) -> Value {
    let folder = Folder::new();
    let file = folder.file("s.verdi", format!("{system}\ncheck \"c\" S {{ {clauses} }}"));
    let ended = verdic(&["prove", &file, "--solver", "builtin", "--json"]);
    assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
    ended.json()["proofs"][0]["properties"].clone()
}

#[test]
fn a_counterexample_has_the_conjunct_that_fails_and_only_what_matters() {
    let system = "system S(n: int = 2) {
  message Put(key: string, values: List<int>) | Noise
  node Idle { state x: int = 0 }
  node Client[n] {
    input Go
    on input Go { send Put(\"good\", []) to Store; send Noise to Idle }
  }
  node Store {
    state table: Map<string, List<int>> = map[]
    on message Put(key, values) { table[key] := values }
  }
  inductive invariant tidy: forall (key, values) in Store.table:
    values.len() >= 0 && (key == \"bad\" ==> values.is_empty())
}";
    let violation = &properties(system, "under async")[0]["violation"];
    let put = r#"Put(key: "bad", values: [0]) from Client[0] to Store"#;
    assert_eq!(violation["before"], json!(["Store: table = map[]", format!("in flight: {put}")]));
    assert_eq!(violation["step"], format!("deliver {put}"));
    assert_eq!(violation["after"], json!([r#"Store: table = map["bad": [0]]"#]));
    assert_eq!(violation["arguments"], json!({ "n": "1" }));
    assert_eq!(violation["bindings"]["key"], r#""bad""#);
    assert_eq!(violation["fails"]["line"], 13);
    let part = violation["fails"]["what"].as_str().expect("a text");
    assert!(part.contains("values.is_empty()") && !part.contains("len()"), "{part}");
}

#[test]
fn a_counterexample_may_need_an_input_or_a_history_that_no_check_has() {
    let system = "system S {
  node A {
    input Pick(to_value: int)
    output Done
    state x: int = 0
    on input Pick(v) { x := v }
    on input Pick(_) { output Done }
  }
  inductive invariant lucky: A.x != 13
  inductive invariant quiet: A.x == 7 ==> forall e in trace: e is Event.Input(_, _, _)
}";
    let properties = properties(system, "under async; domain Pick.to_value = [1]");
    assert_eq!(properties[0]["violation"]["step"], "input Pick(to_value: 13) at A");
    let before = properties[1]["violation"]["before"].to_string();
    assert!(before.contains("trace = [") && before.contains("Done"), "{before}");
}

#[test]
fn an_invariant_names_the_one_without_a_proof_that_it_rests_on() {
    let server = "state bad: bool = false\n    on input Up when n == 1000 { bad := true }";
    let report =
        prove(server, "inductive invariant small: Server.n < 900\n  inductive invariant good: !Server.bad")
            .json();
    let rows = &report["proofs"][0]["properties"];
    assert_eq!(rows[0]["violation"]["excluded_by"], json!([]));
    assert_eq!(rows[1]["rests_on"], json!(["small"]));
}

#[test]
fn an_invariant_may_be_false_at_the_start_of_another_instance() {
    let system = "system S(n: int = 2) {
  node P[n] { state id: int = self.index }
  inductive invariant low: forall p in P: p.id < 2
}";
    let violation = &properties(system, "under async")[0]["violation"];
    assert_eq!((&violation["step"], &violation["arguments"]), (&json!("start"), &json!({ "n": "3" })));
    assert_eq!(violation["before"], json!(["P[2]: id = 2"]));
}

#[test]
fn a_counterexample_has_the_keys_without_which_its_step_would_fault() {
    let system = "system S {
  node A {
    input Save
    state open: Map<bool, int> = map[]
    state unsaved: Set<int> = set[]
    state saved: Set<int> = set[]
    on input Save { saved := set[x for x in unsaved if x == open[true]] }
  }
  inductive invariant positive: forall x in A.saved: x > 0
}";
    let violation = &properties(system, "under async")[0]["violation"];
    assert_eq!(violation["before"], json!(["A: open = map[true: 0], unsaved = set[0], saved = set[]"]));
}

#[test]
fn a_counterexample_may_have_large_ints_new_keys_and_many_nodes() {
    let system = "system S {
  node A[10] {
    input Add | Scale | Mark
    state x: int = 0
    state keys: Set<int> = set[]
    state is_large: bool = false
    state is_marked: bool = false
    on input Add when x > 1 { keys.insert(7 * x * x) }
    on input Scale when x * 2305843009213693952 > 0 { is_large := true }
    on input Mark when self.index == 9 && x == 1 { is_marked := true }
  }
  inductive invariant few: forall a in A, key in a.keys: key < 10
  inductive invariant small: forall a in A: !a.is_large
  inductive invariant plain: forall a in A: !a.is_marked
}";
    let properties = properties(system, "under async");
    let step = |at: usize| properties[at]["violation"]["step"].as_str().expect("a step");
    assert!(step(0).starts_with("input Add") && step(1).starts_with("input Scale"), "{properties}");
    assert_eq!(step(2), "input Mark at A[9]");
}

/// The translation does not know what the loop assigns, so it proposes steps that do not exist.
#[test]
fn what_the_interpreter_does_not_confirm_is_undecided() {
    let system = "system S {
  node A {
    input Scan
    state seen: List<int> = []
    state is_fine: bool = true
    on input Scan { for x in seen { is_fine := is_fine || x > 0 } }
  }
  inductive invariant fine: A.is_fine
}";
    let property = &properties(system, "under async")[0];
    assert_eq!(property["violation"], Value::Null);
    assert_eq!(
        property["undecided"],
        json!({ "invariant": "fine", "step": "after `input` at `A`, `on input Scan`" })
    );
}

#[test]
fn the_invariants_that_were_found_are_reported() {
    let ended = verdic(&["prove", "tests/proofs/inferred/tickets.verdi", "--solver", "builtin", "--json"]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    assert!(ended.json()["proofs"][0]["found"][0].is_string(), "{}", ended.out);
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
fn a_monitor_is_proved_and_liveness_is_refused_and_not_left_out() {
    let properties = "invariant positive: Server.n >= 0
  liveness grows: Server.n == 0 ~> Server.n > 0
  monitor Seen { on input Up at _ {} }";
    let ended = prove("", properties);
    assert_eq!(verdicts(&ended.json()), ["positive proved", "grows refused", "Seen proved"]);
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
    assert_eq!(check("state names: List<string> = []", "Server.n >= 0").0, "proved");
}

#[test]
fn a_violation_has_the_same_mark_in_checks_and_proofs() {
    let folder = Folder::new();
    let file = folder.file("counter.verdi", counter("", "invariant small: Server.n < 2", ""));
    for command in ["check", "prove"] {
        let out = verdic(&[command, &file, "--ascii"]).out;
        assert!(out.lines().any(|line| line.starts_with("  X ")), "{command}: {out}");
    }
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
    verdic(&["prove", "tests/proofs/inferred/tickets.verdi", "--json", "--check-with", &solver])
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

/// Proves an invariant of two messages that are sent at the start.
fn prove_of_two_messages(invariant: &str, checks: &str) -> Ended {
    let program = format!(
        "system S {{
  message X | Y
  node A {{ on start {{ send X to B; send Y to B }} }}
  node B {{
    state x: bool = false
    state y: bool = false
    on message X {{ x := true }}
    on message Y {{ y := true }}
  }}
  invariant it: {invariant}
}}
test \"t\" for S under async {{ expect !B.x }}
{checks}"
    );
    verdic(&["prove", &Folder::new().file("two.verdi", program)])
}

#[test]
fn a_world_whose_packets_were_taken_out_refutes_nothing() {
    let checks =
        "check \"a\" S { under async }\ncheck \"b\" S { under async; from \"t\" quiet; violates it }";
    let ended = prove_of_two_messages("B.x || exists p in packets: p.body is X", checks);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
}

#[test]
fn a_violation_says_that_no_order_was_assumed() {
    let ended = prove_of_two_messages("B.y ==> B.x", "check \"a\" S { under async; ordered X, Y }");
    assert!(ended.code == 1 && ended.out.contains("`ordered`"), "{}{}", ended.out, ended.err);
}

#[test]
fn a_check_names_the_branches_that_the_validation_of_its_proof_has_missed() {
    let program = "system Squares {
      node Cell {
        input Grow
        state side: int = 0
        state is_odd: bool = false
        on input Grow {
          side += 1
          if side * side == 2 * 3 { is_odd := true }
        }
      }
      invariant natural: Cell.side >= 0
    }
    check \"c\" Squares { under async; bound input <= 2; proves natural }";
    let folder = Folder::new();
    let ended = verdic(&["check", &folder.file("squares.verdi", program), "--width", "300"]);
    let note = ended.out.lines().find(|line| line.contains("is not validated"));
    assert!(
        ended.code == 0 && note.is_some_and(|it| it.ends_with("squares.verdi:8")),
        "{}{}",
        ended.out,
        ended.err
    );
}

/// The prover has to find that `step` is not negative.
const SUMS: &str = "system Sums {
  node N {
    input Go
    state sum: int = 0
    state step: int = 0
    on input Go {
      sum := sum + step
      step := step + 1
    }
  }
  invariant found_1: N.sum >= 0
  invariant notLow: N.sum >= -1
  invariant notlow: N.sum >= -2
}
check \"sums\" Sums { under async; bound input <= 3 }
";

#[test]
fn no_certificate_replaces_another() {
    let folder = Folder::new();
    let ended = verdic(&["prove", &folder.file("sums.verdi", SUMS), "--certificates", &folder.path("out")]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);

    let read = |stem: &str| folder.read(&format!("out/Sums.async/{stem}.00.smt2"));
    assert_ne!(read("found_1"), read("found_1_"));
    assert_ne!(read("notLow"), read("notlow_"));
}

#[test]
fn written_invariants_have_the_line_ends_of_their_file() {
    let folder = Folder::new();
    let file = folder.file("sums.verdi", SUMS.replace('\n', "\r\n"));
    assert_eq!(verdic(&["prove", &file, "--write"]).code, 0);

    let written = folder.read("sums.verdi");
    assert!(written.contains("invariant found1_1"), "{written}");
    assert!(!written.replace("\r\n", "").contains('\n'), "{written:?}");
}

/// A transformer whose proof needs invariants that it does not declare.
fn dedup() -> String {
    let text = include_str!("../../../../tests/suite/transformers/own/dedup.verdi");
    let [start, end] = ["transformer dedup", "check "].map(|word| text.find(word).expect("the file has it"));
    text[start..end].to_owned()
}

#[test]
#[ignore = "long"]
fn the_invariants_of_a_transformer_are_found_and_written() {
    let folder = Folder::new();
    let file = folder.file("dedup.verdi", dedup());
    let first = verdic(&["prove", &file, "--generic", "dedup", "--write"]);
    assert!(first.code == 0 && first.out.contains("that were found"), "{}{}", first.out, first.err);

    let second = verdic(&["prove", &file, "--generic", "dedup"]);
    assert!(second.code == 0 && second.out.contains("✓ found_1"), "{}{}", second.out, second.err);
    assert!(!second.out.contains("that were found"), "{}", second.out);
}

#[test]
#[ignore = "long"]
fn a_wrong_transformer_gets_the_step_that_its_subject_cannot_follow() {
    let folder = Folder::new();
    let file = folder.file("dedup.verdi", dedup().replace("count += 1", "count += 0"));
    let ended = verdic(&["prove", &file, "--generic", "dedup", "--solver", "builtin"]);
    assert!(ended.code != 0 && ended.out.contains("`async` cannot lose"), "{}{}", ended.out, ended.err);
}
