//! Verdicts claim no more than the search has shown.

use crate::{Folder, verdic};
use serde_json::Value as Json;

/// The exit code of a check, and the verdict of each property.
fn verdicts(program: &str, flags: &[&str]) -> (i32, Vec<String>) {
    let folder = Folder::new();
    let file = folder.file("system.verdi", program);
    let ended = verdic(&[&["check", &file, "--json"], flags].concat());
    let text = |row: &Json, key: &str| row[key].as_str().expect("it is text").to_owned();
    let json = ended.json();
    let rows = json["checks"].as_array().expect("a row for each property").iter();
    let found =
        rows.map(|row| format!("{}: {} {}", text(row, "name"), text(row, "verdict"), text(row, "property")));
    (ended.code, found.collect())
}

const PAIR: &str = "system Pair {
  message Ping | Pong
  node A {
    input Go
    state n: int = 0
    on input Go when n == 0 { n := 1; send Pong to B }
    on input Go when n == 1 { n := 2; send Ping to B }
  }
  node B {
    on message Ping {}
    on message Pong {}
  }
  invariant one_in_flight: packets.len() <= 1
  invariant pings_first: packets.len() < 2 || packets[0].body == Ping
  invariant few: A.n <= 2
}
network soup {
  packets: set
  fair rule input(n in nodes, i in inputs(n)) { input i at n }
  fair rule deliver(p in packets) { packets.remove(p); deliver p }
  rule again(p in packets) { deliver p }
}
";

#[test]
fn a_refinement_changes_no_verdict() {
    for network in ["soup", "async"] {
        let check = |name: &str, refines: &str| {
            format!(
                "check \"{name}\" seq_num(Pair) {{\n  under duplicating\n  bound input <= 2\n  bound duplicate <= 1\n{refines}}}\n"
            )
        };
        let without = format!("{PAIR}{}", check("c", ""));
        let with = format!("{PAIR}{}", check("c", &format!("  refines Pair under {network}\n")));
        let (_, without) = verdicts(&without, &[]);
        let (_, mut with) = verdicts(&with, &[]);
        assert_eq!(with.pop(), Some(format!("c: bounded refines Pair under {network}")));
        assert_eq!(with, without);
        assert!(with.contains(&"c: violated pings_first".to_owned()), "{with:?}");
    }
}

#[test]
fn a_claim_is_about_the_property_of_every_layer() {
    let pair = "system Pair {
  message Ping
  node A {
    input Go
    state gone: int = 0
    on input Go when gone < 1 { gone := 1; send Ping to B }
  }
  node B { on message Ping {} }
  invariant sent_is_given: A.gone == 0
}
";
    for (claims, code) in [("", 1), ("\n  holds sent_is_given", 1), ("\n  violates sent_is_given", 0)] {
        let program = format!("{pair}check \"c\" seq_num(Pair) {{\n  under async{claims}\n}}\n");
        let (ended, found) = verdicts(&program, &[]);
        assert_eq!(ended, code, "{found:?}");
        for row in ["c: exhaustive sent_is_given", "c: violated inner.sent_is_given"] {
            assert!(found.iter().any(|found| found == row), "{claims}: {found:?}");
        }
    }
}

#[test]
fn without_an_initial_world_nothing_is_decided() {
    let program = |claim: &str| {
        format!(
            "system S {{
  node A {{
    input Go
    output Gone
    state xs: List<int> = []
    on start {{ xs[0] := 1 }}
    on input Go {{ output Gone }}
  }}
  invariant never: false
  liveness ever: eventually false
  monitor None {{ on step {{ assert false }} }}
}}
system M {{
  node A {{
    input Go
    output Gone
    on input Go {{ output Gone }}
  }}
}}
check \"c\" S {{
  under async
  {claim}
  violates no_fault
}}
"
        )
    };
    for claim in [
        "holds never",
        "violates never",
        "holds ever",
        "holds None",
        "deadlock free",
        "reaches a: true",
        "linearizable as M",
    ] {
        for flags in [&[][..], &["--search", "dfs"], &["--engine", "interp"], &["--simulate"], &["--swarm"]] {
            if claim == "holds ever" && flags.iter().any(|flag| ["--simulate", "--swarm"].contains(flag)) {
                continue;
            }
            let (code, found) = verdicts(&program(claim), flags);
            assert_eq!(code, 3, "{claim} {flags:?}: {found:?}");
            let (fault, others): (Vec<_>, Vec<_>) = found.iter().partition(|row| row.ends_with("no_fault"));
            assert_eq!(fault, ["c: violated no_fault"], "{claim} {flags:?}");
            assert_eq!(others.len(), 1, "{claim} {flags:?}: {found:?}");
            assert!(others[0].starts_with("c: inconclusive"), "{claim} {flags:?}: {found:?}");
        }
    }
}

const WAITS: &str = "system S {
  node A {
    state x: int = 0
    timer t every 5ms
    on timeout t when x < 2 { x := x + 1 }
  }
  liveness grows: eventually A.x == 2
  invariant small: A.x < 3
}
check \"c\" S {
  under flaky
  holds grows, small
}
";

#[test]
fn bounds_of_the_ladder_do_not_violate_liveness() {
    let folder = Folder::new();
    let ended = verdic(&["check", &folder.file("waits.verdi", WAITS), "--ladder", "--json"]);
    let json = ended.json();
    let rows = json["ladder"][0]["properties"].as_array().expect("a row for each property");
    for row in rows {
        let cells = row["cells"].as_array().expect("a cell for each network").iter();
        let verdicts: Vec<&str> = cells.filter_map(|cell| cell["verdict"].as_str()).collect();
        // Timers do not fire under `sync` and `async`.
        let first = if row["property"] == "grows" { "violated" } else { "exhaustive" };
        assert_eq!(verdicts[..2], [first; 2], "{row}");
        assert!(verdicts[2..].iter().all(|verdict| ["exhaustive", "bounded"].contains(verdict)), "{row}");
    }
}

#[test]
fn stopped_searches_name_the_rule_to_bound() {
    let folder = Folder::new();
    let grows = |handler: &str, check: &str| {
        format!(
            "system S {{
  message Ball
  node A {{
    input Go
    state x: int = 0
    on input Go {{ {handler} }}
    on message Ball {{ x := x * 1 + 1; send Ball to A }}
  }}
  invariant positive: A.x >= 0
  liveness ever: eventually A.x == 1
}}
check \"c\" S {{
  under async
  {check}
}}
"
        )
    };
    for (handler, check, rule) in [
        ("x := x * 1 + 1", "holds positive", "input"),
        ("x := x * 1 + 1", "holds ever", "input"),
        ("send Ball to A", "bound input <= 1\n  holds positive", "deliver"),
    ] {
        let file = folder.file("grows.verdi", grows(handler, check));
        for limit in ["--max-worlds=2000", "--memory=64KiB"] {
            let ended = verdic(&["check", &file, limit]);
            assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
            assert!(
                ended.out.contains(&format!("there is no bound on `{rule}`")),
                "{check} {limit}: {}",
                ended.out
            );
        }
    }
}

#[test]
fn the_report_states_that_a_verdict_depends_on_fair_inputs() {
    let folder = Folder::new();
    let program = |left: &str| {
        format!(
            "system S {{
  message Echo
  node Honest {{
    state done: bool = false
    on message Echo {{ done := true }}
  }}
  node Traitor {{
    input Lie
    state lied: bool = false
    on input Lie {{ lied := true; send Echo to Honest }}
  }}
  liveness ends: {left}Honest.done
}}
check \"c\" S {{
  under async
  bound input <= 1
  holds ends
}}
"
        )
    };
    for (left, rests) in [("eventually ", true), ("Traitor.lied ~> ", false)] {
        let ended = verdic(&["check", &folder.file("s.verdi", program(left))]);
        assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
        assert_eq!(ended.out.contains("sending input(Traitor, Lie)"), rests, "{left}: {}", ended.out);
    }
}

#[test]
fn the_report_distinguishes_fair_firings_from_handlers_that_run() {
    let folder = Folder::new();
    let lock = "network strong {
  packets: bag
  strong fair rule input(n in nodes, i in inputs(n)) { input i at n }
}
system Lock {
  node Memory {
    input Take(who: int) | Give
    state holder: int = -1
    state had: Set<int> = set[]
    on input Take(p) when holder == -1 { holder := p; had.insert(p) }
    on input Give { holder := -1 }
  }
  liveness served(p in [0, 1]): eventually p in Memory.had
}
check \"c\" Lock {
  under strong
  domain Take.who = [0, 1]
  violates served
}
";
    let ended = verdic(&["check", &folder.file("lock.verdi", lock)]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    let out = ended.out.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(out.contains("fairness guarantees that a rule fires, not that a handler runs"), "{}", ended.out);
}

#[test]
fn a_quoted_formula_loses_its_comments_and_keeps_its_strings() {
    let folder = Folder::new();
    let program = "system S {
      node A { state name: string = \"\"; state done: bool = false }
      liveness named: eventually (A.done // or else
        || A.name == \"a  // b\")
    }
    check \"c\" S { under async; holds named }";
    let ended = verdic(&["check", &folder.file("names.verdi", program), "--json"]);
    assert!(ended.out.contains(r#"A.done || A.name == \"a  // b\""#), "{}{}", ended.out, ended.err);
}

#[test]
fn packets_in_flight_are_listed_in_the_order_of_their_queue() {
    let folder = Folder::new();
    let program = "system S {
      message M | N
      node A { on start { for m in [M, M, N, M] { send m to self } }; on message _ { } }
      invariant quiet: packets.len() == 0
    }
    check \"c\" S { under sync }";
    let ended = verdic(&["check", &folder.file("queue.verdi", program)]);
    assert!(ended.out.contains("2 × M  A → A; N  A → A; M  A → A"), "{}{}", ended.out, ended.err);
}

#[test]
fn an_endless_search_says_how_to_find_a_violation_of_liveness() {
    let folder = Folder::new();
    let program = "system S {
      node A { input Go; state count: int = 0; unfair on input Go { count += 1 } }
      liveness counts: eventually A.count % 2 == 1
    }
    check \"c\" S { under async; holds counts }";
    let file = folder.file("counts.verdi", program);
    let ended = verdic(&["check", &file, "--time=0.2", "--no-reduce"]);
    assert!(ended.code == 3 && ended.out.contains("`--max-worlds 100000`"), "{}{}", ended.out, ended.err);
    assert_eq!(verdic(&["check", &file, "--max-worlds=100000"]).code, 1);
}
