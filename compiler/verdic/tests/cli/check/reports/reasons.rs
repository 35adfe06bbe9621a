//! A counterexample says what it needs in order to fail, and is short.

use crate::{Folder, verdic};
use serde_json::Value as Json;

/// The templates whose bugs are races, with words of the first race.
const RACES: [(&str, &str); 5] = [
    ("cache", "a race at Redis: Set(\"price\", 20)"),
    ("database", "a race at Db: ReadForUpdate(t2"),
    ("lease", "comes before Delete(\"lock\") from Worker[0] (sent in step 5, arrives 30s later"),
    ("log", "(sent in step 11, arrives in step 33)"),
    ("queue", "a race at Index: Store(2)"),
];

fn template(folder: &Folder, name: &str) -> String {
    let file = folder.path(&format!("{name}.verdi"));
    assert_eq!(verdic(&["new", &file, "--template", name]).code, 0);
    file
}

/// The first row of a file that has a violation.
fn violation(file: &str) -> Json {
    let report = verdic(&["check", file, "--json"]).json();
    let mut rows = report["checks"].as_array().into_iter().flatten();
    rows.find(|row| row["verdict"] == "violated").unwrap_or_else(|| panic!("{report:#}")).clone()
}

fn reasons<'r>(row: &'r Json, kind: &str) -> Vec<&'r Json> {
    row["why"].as_array().into_iter().flatten().filter(|reason| reason["kind"] == kind).collect()
}

/// The reasons of a kind for a system `S`, each with its lines.
fn told(system: &str, clauses: &str, kind: &str) -> Vec<String> {
    let folder = Folder::new();
    let row = violation(
        &folder.file("a.verdi", format!("system S {{\n{system}\n}}\ncheck \"c\" S {{ {clauses} }}")),
    );

    let mut texts = Vec::new();
    for reason in reasons(&row, kind) {
        let mut text = reason["text"].as_str().unwrap_or_default().to_owned();
        for line in reason["lines"].as_array().into_iter().flatten() {
            text += &format!(" | {}", line["source"].as_str().unwrap_or_default());
        }
        texts.push(text);
    }
    texts
}

#[test]
#[ignore = "long"]
fn each_race_passes_when_it_is_replayed_in_the_other_order() {
    for (name, words) in RACES {
        let folder = Folder::new();
        let file = template(&folder, name);
        let row = violation(&file);
        let races = reasons(&row, "race");
        assert!(races[0]["text"].as_str().is_some_and(|text| text.contains(words)), "{name}: {}", races[0]);

        let saved = folder.path("run.json");
        assert_eq!(verdic(&["check", &file, "--out", &saved]).code, 1);
        let mut trace: Json = serde_json::from_slice(&std::fs::read(&saved).unwrap()).unwrap();
        for race in races {
            trace["steps"] = race["other_order"].clone();
            let replayed =
                verdic(&["check", &file, "--replay", &folder.file("other.json", trace.to_string())]);
            assert_eq!(replayed.code, 0, "{name}: {}{}", replayed.out, replayed.err);

            // The second step of the race now comes first.
            let [first, second] =
                [0, 1].map(|at| &row["trace"][race["steps"][at].as_u64().unwrap() as usize - 1]);
            let position = |step: &Json| {
                let steps = race["other_order"].as_array().unwrap();
                let skipped = first["step"].as_u64().unwrap() as usize - 1;
                let is_same = |other: &Json| {
                    other["packet"]["body"] == step["packet"]["body"]
                        && other["packet"]["src"] == step["packet"]["src"]
                };
                steps.iter().skip(skipped).position(is_same)
            };
            assert!(position(second).is_some(), "{name}: {race}");
            assert!(position(first).is_none_or(|at| Some(at) > position(second)), "{name}: {race}");
        }
    }
}

#[test]
fn a_fault_is_named_with_what_it_did() {
    for (name, words) in [
        (
            "retries",
            "the timeout of Payments.Charge(0) in Client (step 1), although Payments still gets the request",
        ),
        ("saga", "the crash of Agent (step 2), which ends `start` at line"),
        ("log", "the timeout `expel` at Topic"),
    ] {
        let folder = Folder::new();
        let row = violation(&template(&folder, name));
        let faults = reasons(&row, "fault");
        assert!(faults.len() == 1 && faults[0]["text"].as_str().unwrap().contains(words), "{}", row["why"]);
    }
}

#[test]
fn a_duplicate_is_shown_with_both_deliveries() {
    let system = "message Add | Added
      node Client {
        state sent: int = 1
        on start { send Add to Sum }
        on message Added when sent == 1 { sent := 2; send Add to Sum }
      }
      node Sum { state total: int = 0; on message Add { total += 1; if total == 1 { send Added to Client } } }
      invariant exact: Client.sent == 1 || Sum.total < 3";
    let faults = told(system, "under busy; bound duplicate <= 1", "fault");
    assert!(faults.len() == 1 && faults[0].contains("and again in step"), "{faults:?}");
}

#[test]
fn a_later_write_to_another_key_does_not_decide() {
    let system = "node A {
        input Go | Other
        state m: Map<int, int> = map[1: 0, 2: 0]
        state done: bool = false
        on input Go { m[2] := 5 }
        on input Other when m[2] == 5 { m[1] := 1; done := true }
      }
      invariant small: !A.done || A.m[2] < 5";
    let writes = told(system, "under async", "write");
    assert!(writes[0].ends_with("in step 1 | on input Go { m[2] := 5 }"), "{writes:?}");
}

#[test]
fn an_operand_that_was_read_before_a_wait_is_pointed_out() {
    let system = "message Event(number: int)
      node Server { on start { send Event(2) to Client }; on call Latest: int { 1 } }
      node Client {
        state seen: int = 0
        ghost state highest: int = 0
        on start { UPDATE }
        on message Event(number) { seen := number; highest := number }
      }
      invariant never_falls: Client.seen >= Client.highest";
    let stale = |update: &str| told(&system.replace("UPDATE", update), "under async", "stale_read");

    let expected = "`seen` was read before the wait, when it was 0; step 1 has changed it to 2";
    assert!(stale("seen := max(seen, await Server.Latest)")[0].starts_with(expected));
    assert_eq!(stale("if seen == 0 { seen := await Server.Latest }"), [""; 0]);
}

#[test]
fn an_order_is_no_race_if_the_other_one_fails_later() {
    let system = "message Left | Right
      node Source { on start { send Left to Sink; send Right to Sink } }
      node Sink {
        state has_left: bool = false
        state ok: bool = true
        on message Left { has_left := true }
        on message Right { if !has_left { sleep 1s; sleep 1s }; ok := false }
      }
      invariant fine: Sink.ok";
    assert_eq!(told(system, "under timed", "race"), [""; 0]);
}

#[test]
fn runtime_errors_deadlocks_and_liveness_have_races() {
    let system = "message Open | Use
      node Source { on start { send Open to Sink; send Use to Sink } }
      node Sink {
        state is_open: bool = false
        state is_used: bool = false
        state is_early: bool = false
        state blinks: bool = false
        timer blink after 1s
        on message Open { is_open := true; assert !is_early }
        on message Use { USE }
        on timeout blink { blinks := !blinks; start blink }
      }
      liveness used: eventually Sink.is_used";
    for (handler, claim) in [
        ("is_used := true; is_early := !is_open; start blink", "holds no_fault"),
        ("if is_open { start blink }", "deadlock free"),
        ("is_used := is_open; if is_open { start blink }", "holds used"),
    ] {
        let races = told(&system.replace("USE", handler), &format!("under timed; {claim}"), "race");
        assert!(
            races.len() == 1 && races[0].starts_with("a race at Sink: Use from Source"),
            "{claim}: {races:?}"
        );
    }
}

#[test]
fn timers_are_blamed_only_if_they_matter() {
    let folder = Folder::new();
    let text = "system S {
      node Host {
        state lost: bool = false
        state ticks: bool = false
        timer flush every 60s
        timer metrics every 5s
        on timeout flush { lost := true }
        on timeout metrics { ticks := !ticks }
      }
      invariant kept: !Host.lost
      liveness flushed: eventually Host.lost
    }
    check \"c\" S { CLAUSES }";
    let details = |clauses: &str| {
        violation(&folder.file("a.verdi", text.replace("CLAUSES", clauses)))["ending"].to_string()
    };

    assert!(!details("under timed; holds kept").contains("durations"));
    assert!(
        details("under async; holds flushed")
            .contains("`flush` of Host is armed, but `async` fires no timers")
    );
}

#[test]
fn a_long_run_gets_a_fixed_amount_of_work() {
    let system = "node A { timer t after 1s; state n: int = 0; on start { start t }; on timeout t { n += 1; start t } }
      invariant few: A.n < 1500";
    let faults = told(system, "under timed", "fault");
    assert!(faults.len() == 7 && faults[0].starts_with("one or more earlier faults"), "{faults:?}");
}

#[test]
fn the_report_is_short_and_all_steps_has_the_rest() {
    let folder = Folder::new();
    let file = template(&folder, "log");
    let [short, again, full] =
        [&[][..], &[], &["--all-steps"]].map(|flags| verdic(&[&["check", &file], flags].concat()).out);

    assert_eq!(short, again);
    assert!(2 * short.lines().count() < full.lines().count(), "{short}");
    for text in ["! 33  deliver Set(", "37 │ ", "m1 is Member(", "worlds (reduced)"] {
        assert!(short.contains(text), "{text}: {short}");
    }
    for text in ["waits at line", "still in flight", "counted as one"] {
        assert!(!short.contains(text), "{text}: {short}");
    }
    assert!(
        full.contains("waits at line 20")
            && full.contains("still in flight")
            && full.contains("a race at Redis")
    );
    assert!(verdic(&["check", &file, "--verbose"]).out.contains("counted as one"));
}

#[test]
fn an_expected_violation_has_its_steps_on_request() {
    let file = "examples/lock_server_bug.verdi";
    let out = verdic(&["check", file]).out;
    assert!(out.contains("a race at") && !out.contains("Lock @1"), "{out}");
    assert!(
        out.contains("to see the steps: verdic check examples/lock_server_bug.verdi --check \"releasing"),
        "{out}"
    );

    assert!(verdic(&["check", file, "--check", "releasing"]).out.contains("Lock @1"));
    assert!(verdic(&["check", file, "--show", "list"]).out.contains("deliver Lock"));
}

#[test]
fn sarif_and_junit_have_the_reasons() {
    let folder = Folder::new();
    let file = template(&folder, "queue");
    let [sarif, junit] = ["log.sarif", "results.xml"].map(|name| folder.path(name));
    assert_eq!(verdic(&["check", &file, "--sarif", &sarif, "--junit", &junit]).code, 1);

    let log: Json = serde_json::from_slice(&std::fs::read(&sarif).unwrap()).unwrap();
    assert!(
        log["runs"][0]["results"][0]["relatedLocations"].to_string().contains("a race at Index"),
        "{log}"
    );
    assert!(std::fs::read_to_string(&junit).unwrap().contains("a race at Index"));
}

#[test]
fn no_break_spaces_are_spaces_except_in_strings() {
    let folder = Folder::new();
    let text = "system S {\n  node A {\n    state name: string = \"a_b\"\n  }\n}\n";
    let pasted = text.replace([' ', '_'], "\u{a0}");
    let file = folder.file("a.verdi", &pasted);

    assert_eq!(verdic(&["fmt", &file]).code, 0);
    assert_eq!(std::fs::read_to_string(&file).unwrap(), text.replace('_', "\u{a0}"));
}
