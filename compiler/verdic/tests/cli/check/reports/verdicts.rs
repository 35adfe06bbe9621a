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
#[ignore = "long"]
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
