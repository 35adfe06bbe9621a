//! Counterexamples: formats, charts, `--replay`, and the command that repeats a check.

use crate::{Folder, verdic};

const BUG: &str = "tests/suite/contract/1_lock_server.verdi";
const CHECK: &str = "a duplicated Locked breaks it";

#[test]
fn a_written_trace_can_be_replayed() {
    let folder = Folder::new();
    let trace = folder.path("trace.json");
    let args = ["check", BUG, "--check", CHECK, "--out", &trace, "--format", "json"];
    let ended = verdic(&args);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    let replayed = verdic(&["check", BUG, "--replay", &trace]);
    assert_eq!(replayed.code, 0, "{}{}", replayed.out, replayed.err);
    assert!(replayed.out.contains("mutual_exclusion"), "{}", replayed.out);
    let text = folder.read("trace.json");
    let broken = folder.file("broken.json", text.replace("Client[0]", "Client[7]"));
    assert_eq!(verdic(&["check", BUG, "--replay", &broken]).code, 2);
    let cut = folder.file("cut.json", &text[..text.len() / 2]);
    assert_eq!(verdic(&["check", BUG, "--replay", &cut]).code, 2);
}

#[test]
fn a_trace_with_waits_has_no_names_of_the_compiler_and_can_be_replayed() {
    let folder = Folder::new();
    let file = folder.file(
        "waits.verdi",
        r#"system S {
          message Read
          node Db { on call Read: int { yield; 1 } }
          node A {
            input Go
            state ticket: int in [0, 1]
            state done: bool = false
            fair on input Go { let number = ticket + await Db.Read; sleep 1s; done := number == 2 }
          }
          liveness stays: always eventually !A.done
        }
        check "c" S { under flaky; bound input <= 1; violates stays }"#,
    );
    let trace = folder.path("trace.json");
    let found = verdic(&["check", &file, "--json", "--out", &trace, "--format", "json"]);
    assert_eq!(found.code, 0, "{}{}", found.out, found.err);
    let text = folder.read("trace.json");
    assert!(text.contains("(ticket)") && !text.contains('#') && !found.out.contains('#'), "{text}");
    let earlier =
        folder.file("earlier.json", text.replace("(ticket)", "#ticket").replace("(Ticket)", "#Ticket"));
    for trace in [trace, earlier] {
        let replayed = verdic(&["check", &file, "--replay", &trace]);
        assert_eq!(replayed.code, 0, "{}{}", replayed.out, replayed.err);
        assert!(replayed.out.contains("A.done: false → true"), "{}", replayed.out);
    }
}

#[test]
fn a_transformed_system_that_waits_shows_no_names_of_the_compiler() {
    let ended = verdic(&["check", "tests/suite/lang/transformed_calls.verdi", "--json"]);
    assert!(ended.out.contains("on timeout resume") && !ended.out.contains('#'), "{}", ended.out);
}

#[test]
fn a_property_that_faults_is_not_reported_as_violated() {
    let folder = Folder::new();
    let system = "system Empty {\n  node A {\n    input Go\n    state xs: List<int> = [1]\n    on input Go { xs.pop() }\n  }\n  \
                  invariant first: A.xs[0] == 1\n}\n\ncheck \"c\" Empty { under async }\n";
    let file = folder.file("empty.verdi", system);
    let trace = folder.path("trace.json");
    let found = verdic(&["check", &file, "--out", &trace, "--format", "json"]);
    let replayed = verdic(&["check", &file, "--replay", &trace]);
    let run = verdic(&["run", &file, "--steps", "3"]);
    for ended in [&found, &replayed, &run] {
        assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
        assert!(ended.out.contains("index 0 of a list of 0"), "{}", ended.out);
        assert!(!ended.out.contains("violated     first"), "{}", ended.out);
    }
    assert!(replayed.out.contains("violated     no_fault"), "{}", replayed.out);
}

#[test]
fn every_format_has_the_steps() {
    let folder = Folder::new();
    for (format, mark) in
        [("text", "Locked"), ("json", "\"steps\""), ("itf", "\"#meta\""), ("mermaid", "sequenceDiagram")]
    {
        let out = folder.path(format);
        let ended = verdic(&["check", BUG, "--check", CHECK, "--out", &out, "--format", format]);
        assert_eq!(ended.code, 0, "{format}: {}", ended.err);
        assert!(folder.read(format).contains(mark), "{format}: {}", folder.read(format));
    }
    let chart = folder.path("chart.svg");
    assert_eq!(verdic(&["check", BUG, "--check", CHECK, "--chart", &chart]).code, 0);
    let svg = folder.read("chart.svg");
    assert!(svg.contains("<svg") && svg.contains("Client[1]") && svg.trim_end().ends_with("</svg>"), "{svg}");
}

/// Splits a command into words, as a shell does.
fn words(command: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut quote = None;
    for c in command.chars() {
        match (quote, c) {
            (Some(q), c) if q == c => quote = None,
            (None, '"' | '\'') => quote = Some(c),
            (None, ' ') => words.push(String::new()),
            _ => words.last_mut().expect("there is one").push(c),
        }
    }
    words
}

#[test]
fn the_printed_command_finds_the_same() {
    for search in ["bfs", "random"] {
        let first = verdic(&["check", BUG, "--check", CHECK, "--search", search, "--seed", "5"]);
        assert_eq!(first.code, 0, "{}{}", first.out, first.err);
        let command =
            first.out.lines().find_map(|line| line.split_once("verdic check")).expect("a command is printed");
        let args = words(command.1.trim());
        let args: Vec<&str> = ["check"].into_iter().chain(args.iter().map(String::as_str)).collect();
        let again = verdic(&args);
        assert_eq!(again.code, 0, "{args:?}: {}", again.err);
        let steps =
            |out: &str| out.lines().filter(|line| line.contains("deliver") || line.contains("input")).count();
        assert_eq!(steps(&again.out), steps(&first.out), "{}", again.out);
    }
}

/// Systems and networks that lead to every kind of counterexample.
const FINDINGS: &str = "system S {
  message Ping
  node A {
    input Go
    output Done
    state n: int = 0
    on input Go when n < 3 { n := n + 1; send Ping to B; output Done }
  }
  node B {
    state got: int = 0
    on message Ping { got := got + 1 }
  }
  invariant small: A.n < 2
  invariant never: false
  invariant faults: 1 / (A.n - 1) < 5
  liveness nine: eventually B.got == 9
  liveness leads: A.n == 1 ~> 1 / (A.n - 2) == 9
  monitor Few {
    state n: int = 0
    on output Done { n := n + 1; assert n < 2 }
  }
  monitor Steps { on step { assert A.n < 2 } }
}
system Started {
  node A {
    state xs: List<int> = []
    on start { xs[0] := xs.len() }
  }
}
system Mute {
  node A {
    input Go
    output Done
    on input Go { output Done }
  }
}
network guarded {
  packets: bag
  var k: int = 0
  fair rule input(n in nodes, i in inputs(n)) { k := k + 1; input i at n }
  fair rule deliver(p in packets) when 1 / (k - 2) < 9 { packets.remove(p); deliver p }
}
network idle {
  packets: bag
  rule input(n in nodes, i in inputs(n)) { input i at n }
}
network once {
  packets: bag
  var k: int = 0
  rule input(n in nodes, i in inputs(n)) when k < 1 { k := k + 1; input i at n }
}
";

#[test]
fn every_kind_of_counterexample_can_be_replayed() {
    let folder = Folder::new();
    for (system, clauses, property) in [
        ("S", "under async\n  holds small", "small"),
        ("S", "under async\n  holds never", "never"),
        ("S", "under async\n  holds faults", "no_fault"),
        ("S", "under async\n  holds Few", "Few"),
        ("S", "under async\n  holds Steps", "Steps"),
        ("S", "under async\n  holds leads", "no_fault"),
        ("S", "under async\n  bound input <= 2\n  holds nine", "nine"),
        ("S", "under idle\n  holds nine", "nine"),
        ("S", "under guarded\n  holds no_fault", "no_fault"),
        ("S", "under async\n  constraint 1 / (A.n - 1) < 5\n  holds no_fault", "no_fault"),
        ("S", "under once\n  deadlock free\n  holds no_fault", "deadlock_free"),
        ("Started", "under async", "no_fault"),
        ("seq_num(S)", "under idle\n  holds small", "small"),
        (
            "seq_num(S)",
            "under busy\n  bound duplicate <= 1\n  refines S under idle\n  holds no_fault",
            "refines S under idle",
        ),
    ] {
        let file =
            folder.file("findings.verdi", format!("{FINDINGS}check \"c\" {system} {{\n  {clauses}\n}}\n"));
        let trace = folder.path("trace.json");
        let found = verdic(&["check", &file, "--out", &trace]);
        assert_eq!(found.code, 1, "{clauses}: {}{}", found.out, found.err);
        let replayed = verdic(&["check", &file, "--replay", &trace, "--json"]);
        assert_eq!(replayed.code, 1, "{clauses}: {}{}", replayed.out, replayed.err);
        let rows = replayed.json()["checks"].as_array().expect("a row for each property").clone();
        let row = rows.iter().find(|row| row["property"] == property);
        assert_eq!(row.expect("it is found again")["verdict"], "violated", "{clauses}: {rows:?}");
        // The JSON report can be replayed too.
        let printed = folder.file("printed.json", verdic(&["check", &file, "--json"]).out);
        assert_eq!(verdic(&["check", &file, "--replay", &printed]).code, 1, "{clauses}");
    }
}

const LAMP: &str = r#"system Lamp {
  node Switch {
    input Press | Break
    state is_lit: bool = false
    state is_broken: bool = false
    on input Press { is_lit := true }
    on input Break { is_broken := true }
  }
  invariant whole: !Switch.is_broken
}
check "a known violation" Lamp { under async; violates whole }
"#;

#[test]
fn the_run_of_a_failed_test_is_written_before_an_expected_one() {
    let folder = Folder::new();
    let test = "test \"dark\" for Lamp under async { input Press at Switch; expect !Switch.is_lit }";
    let file = folder.file("a.verdi", format!("{LAMP}{test}"));
    for name in ["run.txt", "run.json", "run.itf.json", "run.mmd", "run.html"] {
        let ended =
            verdic(&["check", &file, "--out", &folder.path(name), "--chart", &folder.path("run.svg")]);
        assert_eq!(ended.code, 1, "{}", ended.err);
        let written = folder.read(name);
        let has_break = written.contains("input Break at") || written.contains("n0: Break");
        assert!(written.contains("Press") && !has_break, "{name}: {written}");
    }
    assert!(folder.read("run.svg").contains("dark: test failed"));
    assert_eq!(verdic(&["check", &file, "--replay", &folder.path("run.json")]).code, 0);
}

#[test]
fn a_run_that_does_not_show_the_failure_has_a_note() {
    let folder = Folder::new();
    let check = "check \"never\" Lamp { under async; only Press; violates whole }";
    let file = folder.file("a.verdi", format!("{LAMP}{check}"));
    let ended = verdic(&["check", &file, "--out", &folder.path("run.txt")]);
    assert_eq!(ended.code, 1, "{}", ended.err);
    assert!(ended.err.contains("so another run is written instead: a known"), "{}", ended.err);
}

#[test]
fn one_of_something_is_singular() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", LAMP);
    let trace = folder.file("trace.json", r#"[{"rule": "deliver", "args": []}]"#);
    let refused = verdic(&["check", &file, "--replay", &trace]);
    assert!(refused.err.contains("takes 1 value, but"), "{}", refused.err);
}
