//! Programs that a shortcut of the search could get wrong.

use crate::{Folder, verdic};
use serde_json::Value;

/// The first row of the report on a program of `tests/suite/shortcuts`.
fn first_row(name: &str, more: &[&str]) -> Value {
    let file = format!("tests/suite/shortcuts/{name}.verdi");
    let report = verdic(&[&["check", &file, "--json"], more].concat());
    assert!(!report.out.contains("began again"), "{}", report.out);
    report.json()["checks"][0].take()
}

#[test]
fn violations_are_found_that_depend_on_the_order_of_nodes_or_on_large_numbers() {
    let cases = [
        ("sum_hides_order", 26),
        ("own_key_hides_order", 26),
        ("deadlock_sees_outputs", 40),
        ("hash_collision", 37),
    ];
    for (name, steps) in cases {
        for more in [&[][..], &["--reduce"]] {
            let row = first_row(name, more);
            assert_eq!(row["verdict"], "violated", "{name} {more:?}");
            assert_eq!(row["length"], steps, "{name} {more:?}");
        }
    }
}

#[test]
fn a_history_that_nothing_reads_is_counted_once() {
    assert_eq!(first_row("history_switched_off", &[])["distinct"], 87_381);
}

#[test]
fn a_fault_that_needs_another_order_of_the_nodes_is_found() {
    // `exists` faults only if it meets an empty cell before a full one. The search fills the first cell first.
    let folder = Folder::new();
    let file = folder.file(
        "cells.verdi",
        "system Cells {
           node Cell[3] {
             input Fill
             state content: int = 0
             on input Fill { content := 1 }
           }
           invariant divides: (forall c in Cell: c.content == 0) || exists c in Cell: 1 / c.content == 1
         }
         check \"cells\" Cells { under async; symmetric Cell; holds divides }",
    );
    let report = verdic(&["check", &file, "--verbose"]);
    let words = report.out.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(report.code == 1 && words.contains("violated no_fault"), "{}", report.out);
    assert!(
        words.contains("began again with `--symmetry off`") && !words.contains("report it"),
        "{}",
        report.out
    );
}

#[test]
fn only_infinitely_many_worlds_are_called_infinite() {
    let warns = |send: &str, network: &str, clause: &str| {
        let folder = Folder::new();
        let text = format!(
            "network careful extends busy {{ restrict duplicate(p) when packets.len() < 3 }}
             network once extends async {{
               var used: bool = false
               rule copy(p in packets) when !used {{ used := true; packets.add(p) }}
             }}
             system Disk(loud: bool) {{
               message Ping
               node A {{
                 input Put
                 durable state x: bool = false
                 on input Put when !x {{ x := true; if {send} {{ send Ping to A }} }}
                 on message Ping {{ }}
               }}
             }}
             check \"c\" Disk(loud: false) {{ under {network}\n{clause} }}"
        );
        let report = verdic(&["check", &folder.file("disk.verdi", text), "--max-worlds", "100"]);
        assert!(matches!(report.code, 0 | 3), "{}", report.err);
        let warns = report.err.contains("infinitely many");
        assert_eq!(warns, report.code == 3, "{}{}", report.out, report.err);
        warns
    };
    assert!(warns("true", "crash", ""));
    assert!(!warns("loud", "crash", ""));
    assert!(!warns("true", "careful", "") && !warns("true", "once", ""));
    assert!(!warns("true", "busy", "constraint packets.len() < 3"));
}

#[test]
fn liveness_may_hold_only_under_the_later_networks_of_the_ladder() {
    let folder = Folder::new();
    let file = folder.file(
        "timer.verdi",
        "system T {
           node A {
             state done: bool = false
             timer t after 1s
             on start { start t }
             on timeout t { done := true }
           }
           liveness ends: eventually A.done
         }
         check \"t\" T { under flaky }",
    );
    let out = verdic(&["check", &file, "--ladder"]).out;
    assert!(
        out.contains("holds on every fair run under flaky, busy; broken under sync, async, crash"),
        "{out}"
    );
}

#[test]
fn a_rare_fault_that_needs_another_order_is_found_and_its_search_can_be_resumed() {
    let folder = Folder::new();
    let file = folder.file(
        "rare.verdi",
        "system S(top: int) {
           node A[4] {
             input Go | Reset
             state c: int = 0
             on input Go when c < top { c := c + 1 }
             on input Reset { c := 0 }
           }
           invariant divides: count(a in A if a.c == top - 1) == 1 && count(a in A if a.c == top) == 3 ==>
             exists a in A: 1 / (a.c - top + 1) == 1
         }
         check \"c\" S(top: 13) { under async; symmetric A; holds divides }",
    );
    let (whole, saved) = (verdic(&["check", &file]), folder.path("saved"));
    assert!(whole.code == 1 && whole.out.contains("no_fault"), "{}", whole.out);
    let stopped = verdic(&["check", &file, "--checkpoint", &saved, "--max-worlds", "5000"]);
    assert!(stopped.out.contains("to resume it, use `--symmetry off`"), "{}", stopped.out);
    assert_eq!(verdic(&["check", &file, "--resume", &saved, "--symmetry", "off"]).code, 1);
}
