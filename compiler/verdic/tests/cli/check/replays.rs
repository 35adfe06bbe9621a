//! `--replay` judges every world of a run.

use crate::{Ended, Folder, verdic};

/// Replays three inputs of a counter, which has some more members and clauses.
fn count_to_three(members: &str, clauses: &str) -> Ended {
    let folder = Folder::new();
    let program = |members: &str, clauses: &str| {
        format!(
            "system S {{
               node A {{ input Go; state n: int = 0; on input Go {{ n += 1 }} }}
               {members}
             }}
             check \"c\" S {{ under async; bound input <= 3; {clauses} }}"
        )
    };

    let trace = folder.path("run.json");
    let before = folder.file("before.verdi", program("invariant ok: A.n < 3", ""));
    assert_eq!(verdic(&["check", &before, "--out", &trace]).code, 1);
    verdic(&["check", &folder.file("after.verdi", program(members, clauses)), "--replay", &trace])
}

#[track_caller]
fn assert_prints(ended: &Ended, code: i32, text: &str) {
    assert!(ended.code == code && ended.out.contains(text), "{}{}", ended.out, ended.err);
}

#[test]
fn an_invariant_fails_in_the_first_world_that_violates_it() {
    assert_prints(&count_to_three("invariant ok: A.n != 0", ""), 1, "it read A.n = 0");
    assert_prints(&count_to_three("invariant ok: A.n != 2", ""), 1, "ok  in 2 steps");
    assert_prints(&count_to_three("invariant ok: A.n < 1", ""), 1, "ok  in 1 step");
    assert_prints(&count_to_three("invariant ok: A.n < 4", ""), 0, "no property fails");
}

#[test]
fn a_runtime_error_of_a_property_is_found_halfway() {
    assert_prints(&count_to_three("invariant ok: 1 / (A.n - 2) < 5", ""), 1, "no_fault  in 2 steps");
}

#[test]
fn a_goal_that_is_reached_halfway_does_not_hide_the_rest_of_the_run() {
    let ended = count_to_three("", "reaches one: A.n == 1");
    assert_prints(&ended, 0, "reached");
    assert_prints(&ended, 0, "no property fails");
}

#[test]
fn a_run_in_which_time_stops_is_inconclusive() {
    let folder = Folder::new();
    let program = "system S { node A { on start { sleep 1s; loop { yield } } } }
        check \"c\" S { under timed; clocks(late: 0s) }";
    let trace = folder.path("run.json");
    let spinning = folder.file("spinning.verdi", program);
    assert_prints(&verdic(&["check", &spinning, "--out", &trace]), 3, "time stops here");
    assert_prints(&verdic(&["check", &spinning, "--replay", &trace]), 3, "time stops here");

    let repaired = folder.file("repaired.verdi", program.replace("yield", "sleep 1s"));
    assert_prints(&verdic(&["check", &repaired, "--replay", &trace]), 0, "no property fails");
}

#[test]
fn a_last_resume_without_a_thread_takes_the_one_that_faults() {
    let folder = Folder::new();
    let program = "system S { node A {
          state items: List<int> = []
          on start { spawn idle(); spawn watch() }
          proc watch() { await until items[0] > 0 }
          proc idle() { yield; yield }
        } }
        check \"c\" S { under async }";
    let file = folder.file("a.verdi", program);
    assert_prints(&verdic(&["check", &file, "--out", &folder.path("run.json")]), 1, "no_fault  in 2 steps");

    let mut trace: serde_json::Value = serde_json::from_str(&folder.read("run.json")).expect("it is JSON");
    trace["steps"][1]["args"] = serde_json::json!(["A"]);
    let old = folder.file("old.json", trace.to_string());
    assert_prints(&verdic(&["check", &file, "--replay", &old]), 1, "no_fault  in 2 steps");
}
