//! Checks without an end: rounds under rising bounds find their bugs, and say how far they have got.

use crate::{Ended, Folder, verdic};
use serde_json::Value as Json;

/// A limit after which rounds run alone.
const LIMIT: &str = "--max-worlds=20000";

fn check(text: &str, flags: &[&str]) -> Ended {
    let folder = Folder::new();
    verdic(&[&["check", &folder.file("a.verdi", text), "--json"], flags].concat())
}

fn first_row(text: &str, flags: &[&str]) -> Json {
    check(text, flags).json()["checks"][0].take()
}

/// A log that grows in three ways. A job of 40 steps begins with the entry number `needed`.
fn archive(check: &str) -> String {
    format!(
        "system Archive(needed: int) {{
           message Step(left: int)
           node Log {{
             input Put(x: int)
             state entries: List<int> = []
             state done: bool = false
             on input Put(x) {{
               entries.push(x)
               if entries.len() == needed {{ send Step(40) to self }}
             }}
             on message Step(left) {{ if left > 0 {{ send Step(left - 1) to self }} else {{ done := true }} }}
           }}
           invariant idle: !Log.done
           invariant sane: Log.entries.len() >= 0
         }}
         check \"archive\" {check}"
    )
}

#[test]
fn a_deep_bug_is_found_without_any_limit_and_with_any_number_of_threads() {
    let text = archive("Archive(3) { under async; domain Put.x = 0..3; holds idle }");
    let [one, three] = ["--workers=1", "--workers=3"].map(|workers| first_row(&text, &[workers]));

    assert_eq!((&one["verdict"], &one["length"]), (&"violated".into(), &44.into()), "{one}");
    assert!(one["notes"].to_string().contains("A shorter run may exist"), "{one}");
    for field in ["trace", "notes", "distinct", "transitions"] {
        assert_eq!(one[field], three[field], "{field}");
    }
}

#[test]
fn the_run_of_a_round_replays() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", archive("Archive(2) { under async; domain Put.x = 0..3; holds idle }"));
    let trace = folder.path("run.json");
    assert_eq!(verdic(&["check", &file, LIMIT, "--out", &trace]).code, 1);

    let replayed = verdic(&["check", &file, "--replay", &trace]);
    assert!(replayed.code == 1 && replayed.out.contains("idle fails"), "{}{}", replayed.out, replayed.err);
}

#[test]
fn an_undecided_check_names_bounds_under_which_it_passes() {
    let text = archive("Archive(0) { under async; domain Put.x = 0..3; holds idle; CLAUSE }");
    let ended = check(&text.replace("CLAUSE", ""), &[LIMIT]);
    let row = &ended.json()["checks"][0];
    assert_eq!((ended.code, &row["verdict"]), (3, &"inconclusive".into()));
    assert_eq!(row["searched_within"], serde_json::json!(["input <= 8"]));
    assert_eq!(
        row["reason"],
        "the search reached the limit on worlds; no violation with up to 8 inputs, but larger runs are unchecked"
    );
    assert!(row["notes"].to_string().contains("to make this a bounded pass, add `bound input <= 8`"));

    let bounded = first_row(&text.replace("CLAUSE", "bound input <= 8"), &["--engine=interp"]);
    assert_eq!(bounded["verdict"], "bounded");
}

#[test]
fn no_bounds_are_advised_under_which_a_faulty_variant_passes() {
    for (needed, is_advised) in [(2, true), (30, false)] {
        let text = archive(&format!(
            "Archive(needed) for needed in [0, {needed}] {{
               under async; domain Put.x = 0..3; holds idle if needed == 0; violates idle if needed > 0
             }}"
        ));
        let notes = first_row(&text, &[LIMIT])["notes"].to_string();
        assert_eq!(notes.contains("bounded pass"), is_advised, "{notes}");
        assert_eq!(notes.contains("too small to show a bug"), !is_advised, "{notes}");
    }
}

#[test]
fn advice_on_bounds_respects_the_other_checks_of_the_system() {
    for (needed, is_advised) in [(2, true), (30, false)] {
        let text = archive("Archive(0) { under async; domain Put.x = 0..3; holds idle }")
            + &format!(
                "\nsystem Faulty = Archive({needed})\ncheck \"bug\" Faulty {{ under async; domain Put.x = 0..3; violates idle }}"
            );
        let notes = first_row(&text, &[LIMIT])["notes"].to_string();
        assert_eq!(notes.contains("bounded pass"), is_advised, "{notes}");
        assert_eq!(notes.contains("was found within them"), !is_advised, "{notes}");

        let alone = first_row(&text, &[LIMIT, "--check=archive"])["notes"].to_string();
        assert!(alone.contains("was not searched") && !alone.contains("bounded pass"), "{alone}");
    }
}

#[test]
fn advice_on_bounds_waits_for_a_violation_that_no_check_claims() {
    let text = archive("Archive(0) { under async; domain Put.x = 0..3; holds idle }")
        + "\ncheck \"bug\" Archive(30) { under async; domain Put.x = [0]; bound input <= 30; holds idle }";
    let notes = first_row(&text, &[LIMIT])["notes"].to_string();
    assert!(notes.contains("was found within them") && !notes.contains("bounded pass"), "{notes}");
}

#[test]
fn advice_on_bounds_respects_a_violated_refinement() {
    let text = "
        system Quiet {
          node Book { input Put(x: int); output Full; on input Put(_) {} }
        }
        system Diary(length: int) {
          node Book {
            input Put(x: int)
            output Full
            state log: List<int> = []
            on input Put(x) { log.push(x); if log.len() == length { output Full } }
          }
          invariant sane: Book.log.len() >= 0
        }
        check \"fix\" Diary(0) { under async; domain Put.x = 0..3; holds sane }
        check \"bug\" Diary(20) {
          under async; domain Put.x = [0]; bound input <= 25
          violates refines Quiet under async by { }
        }";
    let notes = first_row(text, &[LIMIT])["notes"].to_string();
    assert!(notes.contains("was found within them") && !notes.contains("bounded pass"), "{notes}");
}

#[test]
fn one_property_is_violated_while_another_stays_undecided() {
    let text = archive("Archive(2) { under async; domain Put.x = 0..3; holds idle, sane }");
    let ended = check(&text, &[LIMIT]);
    let rows = &ended.json()["checks"];
    assert_eq!((&rows[0]["verdict"], &rows[1]["verdict"]), (&"violated".into(), &"inconclusive".into()));
    assert!(rows[0]["searched_within"].is_null() && rows[1]["searched_within"].is_array(), "{rows}");
    assert!(!ended.out.contains("bounded pass"), "{}", ended.out);
}

#[test]
fn a_loop_is_found_before_the_search_ends() {
    let text = "
        system Feed {
          node Reader {
            input Fail(code: int)
            state codes: List<int> = []
            state online: bool = true
            unfair on input Fail(code) { codes.push(code); online := false }
          }
          liveness returns: always eventually Reader.online
        }
        check \"feed\" Feed { under async; domain Fail.code = 0..3; violates returns }";
    let row = first_row(text, &[]);
    assert_eq!((&row["verdict"], &row["length"]), (&"violated".into(), &1.into()), "{row}");
}

/// A client retries until its request is served. The server forgets to save after `limit` other jobs.
fn saver(limit: u32, clauses: &str) -> String {
    format!(
        "system Saver {{
           node Server {{
             input Job(size: int)
             state jobs: List<int> = []
             state saved: bool = false
             unfair on input Job(size) {{ jobs.push(size) }}
             on call Save {{ if {limit} == 0 || jobs.len() < {limit} {{ saved := true }} }}
           }}
           node Client {{
             state errors: List<int> = []
             on start {{ while await Server.Save within 1s == None {{ errors.push(504) }} }}
           }}
           liveness is_saved: eventually Server.saved
           invariant rests_saved: settled ==> Server.saved
         }}
         check \"saver\" Saver {{ under flaky; domain Job.size = 0..2; bound drop <= 2; {clauses} }}"
    )
}

#[test]
#[ignore = "long"]
fn a_run_that_an_added_bound_stops_is_no_violation() {
    for claim in ["is_saved", "rests_saved"] {
        let row = first_row(&saver(0, &format!("holds {claim}")), &["--max-worlds=10000"]);
        assert_eq!(row["verdict"], "inconclusive", "{row}");
        assert!(row["searched_within"].to_string().contains("timeout <= "), "{row}");
        assert!(row["reason"].to_string().contains("in runs that go quiet after"), "{row}");
        assert!(!row["notes"].to_string().contains("bounded pass"), "{row}");
    }
}

#[test]
fn a_real_run_is_preferred_to_one_that_a_bound_stops() {
    for (limit, is_real) in [(3, true), (0, false)] {
        let row = first_row(&saver(limit, "bound input <= 3; bound timeout <= 1; violates is_saved"), &[]);
        assert_eq!(row["verdict"], "violated");
        assert_eq!(row["ending"].to_string().contains("`bound timeout <= 1` prevents"), !is_real, "{row}");
    }
}

#[test]
fn the_crashes_of_kinds_without_a_bound_are_bounded_and_named() {
    let text = "
        system Boots {
          node Db { state up: bool = true }
          node App {
            durable state modes: List<int> = []
            on reboot { choose mode in 0..3; modes.push(mode) }
          }
          invariant sane: App.modes.len() >= 0
        }
        check \"boots\" Boots { under restarts; bound crash Db <= 1 }";
    let row = first_row(text, &[LIMIT]);
    assert!(row["notes"].to_string().contains("there is no bound on `crash App`"), "{row}");
    assert!(row["reason"].to_string().contains(" crashes, but larger runs are unchecked"), "{row}");
}

#[test]
fn a_round_that_reaches_no_added_bound_decides_the_check() {
    // Under a limit on worlds, only a round swaps the listeners and leaves out the drops.
    let text = "
        system Rally {
          message Ball(hits: int) | Hello
          node Player {
            on start { send Ball(0) to self; for l in Listener { send Hello to l } }
            on message Ball(hits) when hits < 900 { send Ball(hits + 1) to self }
          }
          node Listener[5] { state heard: int = 0; on message Hello { heard += 1 } }
          invariant once: forall l in Listener: l.heard <= 1
        }
        check \"rally\" Rally { under flaky }";
    assert_eq!(first_row(text, &[LIMIT, "--no-reduce"])["verdict"], "inconclusive");
    assert_eq!(first_row(text, &[LIMIT])["verdict"], "exhaustive");
}

/// The counter of an added bound would unroll a loop until it meets the horizon.
#[test]
fn a_round_rules_out_no_settled_world_under_a_bound_on_ticks() {
    for (horizon, is_reported) in [("", true), ("bound tick <= 1;", false)] {
        let check = format!(
            "Archive(0) {{ under async; clocks(tick: 1s); {horizon} domain Put.x = 0..9; holds idle }}"
        );
        let text = archive(&check).replace("idle: !Log.done", "idle: settled ==> !Log.done");
        let row = first_row(&text, &["--max-worlds=10000"]);
        assert_eq!(
            (&row["verdict"], row["searched_within"].is_array()),
            (&"inconclusive".into(), is_reported)
        );
    }
}

#[test]
fn a_heartbeat_does_not_hide_a_settled_world() {
    let text = archive("Archive(1) { under timed; domain Put.x = 0..3; holds idle }")
        .replace("idle: !Log.done", "idle: settled ==> !Log.done")
        .replace("on message Step", "timer beat every 1s; on timeout beat {}\non message Step");
    assert_eq!(first_row(&text, &[LIMIT])["verdict"], "violated");
}

#[test]
fn a_deadlock_after_the_last_input_of_a_round_is_not_ruled_out() {
    let text = archive("Archive(8) { under async; domain Put.x = 0..3; deadlock free }")
        .replace("on input Put(x)", "on input Put(x) when entries != [0 for _ in 0..8]")
        .replace("entries.len() == needed", "entries == [0 for _ in 0..needed]");
    assert_eq!(first_row(&text, &[LIMIT])["searched_within"], serde_json::json!(["input <= 7"]));
}

/// The test for a deadlock tries one more input, whose `sleep` would meet an added bound.
#[test]
fn a_round_does_not_rule_out_a_deadlock_behind_an_added_bound() {
    let text = "
        system Rally {
          message Ball(hits: int) | Hello
          node Player {
            input Lock
            state free: bool = false
            on start { send Ball(0) to self; for l in Listener { send Hello to l } }
            on message Ball(hits) { if hits < 900 { send Ball(hits + 1) to self } }
            on input Lock { sleep 1s; await until free }
          }
          node Listener[4] { state heard: bool = false; on message Hello { heard := true } }
        }
        check \"rally\" Rally { under timed; bound input <= 1; deadlock free }";
    let row = first_row(text, &[LIMIT]);
    assert!(row["expected"] == false && row["searched_within"].is_null(), "{row}");
}

/// No bound can stop the ball, so only the graph grows beside the main search.
#[test]
fn a_loop_ends_a_check_that_grows_without_inputs() {
    let text = "
        system Rally {
          message Ball
          node Player {
            state hits: List<int> = []
            on start { send Ball to self }
            on message Ball { choose side in 0..4; if side > 0 { hits.push(side); send Ball to self } }
          }
          liveness goes_on: always eventually !packets.is_empty()
        }
        check \"rally\" Rally { under async; violates goes_on }";
    let row = first_row(text, &[]);
    assert_eq!(row["verdict"], "violated");
    assert!(row["distinct"].as_u64().is_some_and(|worlds| worlds < 1_000_000), "{row}");
}
