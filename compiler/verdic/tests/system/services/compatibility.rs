//! What was written for earlier versions of the services still works. These tests need no server.

use crate::services::check;
use crate::verdic;

fn assert_replays(name: &str) {
    let [program, trace] =
        ["verdi", "json"].map(|it| format!("compiler/verdic/tests/system/services/{name}.{it}"));
    let replayed = verdic(&["check", &program, "--replay", &trace]);
    assert_eq!(replayed.code, 0, "{}{}", replayed.out, replayed.err);
    assert!(replayed.out.contains("unfinished fails"), "{}", replayed.out);
}

/// The trace names the wait for a lock by its line in the library, and has no choice for the reboot.
#[test]
fn a_saved_trace_with_a_database_can_be_replayed() {
    assert_replays("saved");
}

/// The trace tells messages and waits of one name apart by their positions.
#[test]
fn a_saved_trace_can_be_replayed_although_the_services_have_more_calls() {
    assert_replays("numbered");
}

#[test]
fn a_saved_trace_keeps_the_versions_of_a_watched_store() {
    assert_replays("versions");
}

#[test]
fn the_fairness_in_a_watched_store_does_not_rule_out_transformers() {
    let program = r#"use std.services.{Condition, Watched}
        system S {
          node Api = Watched<int, int>()
          node App {
            state done: bool = false
            on start { await Api.Put(1, 1, Always); done := true }
          }
          liveness ends: eventually App.done
        }
        check "c" seq_num(S) { under async; holds ends }"#;
    check(program).unwrap_or_else(|report| panic!("{report}"));
}
