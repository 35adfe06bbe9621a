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
        for race in [races, reasons(&row, "delay")].concat() {
            trace["steps"] = race["other_order"].clone();
            let replayed =
                verdic(&["check", &file, "--replay", &folder.file("other.json", trace.to_string())]);
            assert_eq!(replayed.code, 0, "{name}: {}{}", replayed.out, replayed.err);
            if race["kind"] == "delay" {
                continue;
            }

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
#[ignore = "long"]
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
