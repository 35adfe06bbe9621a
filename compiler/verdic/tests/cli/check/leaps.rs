//! Runs in which many ticks are one step are saved and replayed.

use crate::{Folder, verdic};
use serde_json::{Value, json};

/// The stamp is refused after 3.6 million ticks, and only with the greatest skew and delay.
const STAMP: &str = r#"system S {
  node A {
    state since: Time = now
    state is_done: bool = false
    on start {
      sleep 1h
      is_done := true
      send Stamp(now) to B
    }
  }
  message Stamp(at: Time)
  node B {
    state is_refused: bool = false
    on message Stamp(at) { is_refused := now - at >= 30100ms }
  }
  node C {}
  invariant accepted: !B.is_refused
}
check "c" S {
  under async
  clocks(tick: 1ms, skew: 30s, delay: 100ms, late: 100ms)
  holds accepted
}
"#;

/// Saves the run in a file, and returns its text.
fn saved(folder: &Folder, name: &str) -> String {
    let program = folder.file("stamp.verdi", STAMP);
    let ended = verdic(&["check", &program, "--zones", "only", "--out", &folder.path(name)]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    assert!(!ended.out.contains("choosing"), "{}", ended.out);
    folder.read(name)
}

fn saved_json(folder: &Folder) -> Value {
    serde_json::from_str(&saved(folder, "run.json")).expect("it is JSON")
}

fn assert_replay(folder: &Folder, program: &str, trace: &Value, code: i32, phrase: &str) {
    let program = folder.file("stamp.verdi", program);
    let ended = verdic(&["check", &program, "--replay", &folder.file("edited.json", trace.to_string())]);
    let text = format!("{}{}", ended.out, ended.err);
    assert!(ended.code == code && text.contains(phrase), "no `{phrase}` or exit code {code}: {text}");
}

#[test]
fn a_leap_is_one_step_and_replays() {
    let folder = Folder::new();
    let trace = saved_json(&folder);

    let steps = trace["steps"].as_array().expect("it has steps");
    let ticks: Vec<u64> = steps.iter().filter_map(|step| step["ticks"].as_u64()).collect();
    assert_eq!(ticks, [3_600_000, 100]);
    assert_eq!(steps[1]["args"], json!([{ "type": "int", "chosen": 3_600_000 }]));
    assert_eq!(steps[1]["text"], "1h passes");
    assert_eq!(steps[4]["time_us"], 3_600_100_000_u64);

    assert_replay(&folder, STAMP, &trace, 1, "accepted fails");
    assert_replay(&folder, &STAMP.replace("30100ms", "31s"), &trace, 0, "no property fails");
}

#[test]
fn a_replay_sees_what_happens_inside_a_leap() {
    let folder = Folder::new();
    let mut trace = saved_json(&folder);

    trace["steps"][1]["args"][0]["chosen"] = json!(3_600_040);
    trace["steps"].as_array_mut().expect("it has steps").truncate(3);
    assert_replay(&folder, STAMP, &trace, 0, "40ms late");

    trace["steps"][1]["args"][0]["chosen"] = json!(20);
    trace["steps"].as_array_mut().expect("it has steps").truncate(2);
    assert_replay(&folder, &STAMP.replace("!B.is_refused", "A.now - A.since != 7ms"), &trace, 1, "7ms pass");
}

#[test]
fn impossible_leaps_and_offsets_are_refused() {
    let folder = Folder::new();
    let trace = saved_json(&folder);

    for (step, value, phrase) in [
        (1, json!(0), "positive integer"),
        (1, json!(-5), "positive integer"),
        (1, json!("many"), "step 1 of the trace is not possible"),
        (1, json!(3_600_101), "this much time cannot pass"),
        (1, json!(i64::MAX), "this much time cannot pass"),
        (0, json!(30_001_000), "step 0 of the trace is not possible"),
    ] {
        let mut edited = trace.clone();
        edited["steps"][step]["args"][0]["chosen"] = value;
        assert_replay(&folder, STAMP, &edited, 2, phrase);
    }
}

#[test]
fn a_run_with_leaps_is_written_as_a_page_and_as_itf() {
    let folder = Folder::new();
    assert!(saved(&folder, "run.html").contains("1h passes"));

    let itf: Value = serde_json::from_str(&saved(&folder, "run.itf.json")).expect("it is JSON");
    assert_eq!(itf["states"].as_array().map(Vec::len), Some(5));
}

#[test]
fn a_page_tells_sleeps_of_different_durations_apart() {
    let folder = Folder::new();
    let program = folder.file("stamp.verdi", STAMP.replace("sleep 1h", "sleep 1h; sleep 2h"));
    let ended = verdic(&["check", &program, "--zones", "only", "--out", &folder.path("run.html")]);
    assert_eq!(ended.code, 1, "{}", ended.err);
    assert!(folder.read("run.html").contains("2h pass"));
}
