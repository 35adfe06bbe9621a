//! Diagnostic codes that depend on options and other files, not only on the program.

use crate::{Folder, counter, verdic};

/// Checks the reported code and the exit code of a command.
fn assert_reports(args: &[&str], code: &str, exit: i32) {
    let ended = verdic(args);
    assert_eq!(ended.code, exit, "{args:?}: {}{}", ended.out, ended.err);
    assert!((ended.out + &ended.err).contains(code), "{args:?} does not report {code}: {}", ended.err);
}

#[test]
fn a_run_without_checks_fails() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", "system S {\n  node A { }\n}\n");
    assert_reports(&["check", &file], "V0703", 2);
    assert_reports(&["check", &file, "--only-types"], "no errors", 0);

    folder.file("b.verdi", "system T {\n  node A { }\n}\ncheck \"b\" T { under async }\n");
    assert_reports(&["check", &folder.0.path().to_string_lossy()], "1 check as expected", 0);
}

#[test]
fn a_trace_that_is_not_possible_is_rejected() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", counter("  bound input <= 4\n  holds low"));
    let trace = folder.path("trace.json");
    assert_eq!(verdic(&["check", &file, "--out", &trace, "--format", "json"]).code, 1);
    assert_reports(&["check", &file, "--replay", &trace, "--bound", "input=2"], "V0704", 2);
}

/// A check under a network without inputs and with a variable.
const QUIET: &str = "network quiet {
  packets: bag
  var down: Set<Node> = set[]
  rule crash(n in nodes) when n not in down { down.insert(n); crash n }
}

system S {
  node A {
    input Put(n: int)
    state x: int = 0
    on input Put(n) { x := n }
  }
  invariant zero: A.x == 0
  invariant up: down.is_empty()
}
";

#[test]
fn another_network_needs_what_its_rules_and_the_properties_use() {
    let folder = Folder::new();
    for (property, code) in [("zero", "V0723"), ("up", "V0725")] {
        let check = format!("{QUIET}check \"c\" S {{\n  under quiet\n  holds {property}\n}}\n");
        let file = folder.file("a.verdi", check);
        assert_reports(&["check", &file, "--under", "async"], code, 2);
    }
}

#[test]
fn an_entry_that_does_not_fit_a_history_is_rejected() {
    let folder = Folder::new();
    let history = folder.file("a.log", "{:process 0, :type :ok, :f :get, :key \"a\"}\n");
    assert_reports(&["check", "--history", &history, "--as", "KV"], "V0742", 2);
}

#[test]
fn a_pattern_inside_a_carried_input_is_not_emitted() {
    let folder = Folder::new();
    let program = "system S {
  node A {
    input Go | Again(i: Input)
    on input Go { }
    on input Again(Go) { }
  }
}
";
    let file = folder.file("a.verdi", program);
    assert_reports(&["emit", &file, "--system", "S", "--out", &folder.path("out")], "V0760", 2);
}
