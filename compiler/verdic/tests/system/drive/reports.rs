//! Warnings, drafts, and the formats of reports.

use serde_json::json;

use super::stage::Stage;
use crate::verdic;

#[test]
#[ignore = "needs python"]
fn what_passed_unchecked_and_doubtful_rules_are_named() {
    let stage = Stage::new();
    stage.assert(
        "VARIANT=chatty checkout.verdi --check orders",
        0,
        &[
            "passed unchecked: POST /audit",
            "warning: no rule maps these writes, so the model does not see them: POST /audit",
            "has matched requests of several shapes: `POST /charges` and `POST /charges/again`",
        ],
    );
    let plain = stage.assert("checkout.verdi --check orders", 0, &[]);
    assert!(!plain.out.contains("warning") && !plain.out.contains("unchecked"), "{}", plain.out);
}

#[test]
#[ignore = "needs python"]
fn a_recording_drafts_the_rules_that_are_missing() {
    let stage = Stage::new();
    stage.assert(
        "broken.verdi --program without_call --record",
        0,
        &[
            "// node Service, after POST /go // The model calls: Ask call Ask = \"POST /ask\" { _ = \"200 {}\" }",
            "// node Web, after POST /go output _ = \"200\"",
        ],
    );
    stage.assert(
        "checkout.verdi --check mended --record",
        0,
        &["// Charge matches \"POST /charges amount=700 key: {#key};\"", "// Paid matches \"200\""],
    );
}

#[test]
#[ignore = "needs python"]
fn json_and_junit_have_the_counts_of_an_agreement() {
    let stage = Stage::new();
    let report =
        stage.assert("VARIANT=chatty checkout.verdi --check orders --json --junit a.xml", 0, &[]).json();
    let expected = json!({
        "name": "orders",
        "program": "a shop",
        "property": "conformance",
        "verdict": "agrees",
        "expected": true,
        "transitions": 22,
        "forced": 22,
        "runs": 7,
        "starts": 1,
        "timeouts": null,
        "unchecked": ["POST /audit"],
    });
    for (field, value) in expected.as_object().expect("it is one") {
        assert_eq!(report["checks"][0].get(field), Some(value), "{field}");
    }
    assert_eq!(report["exit_code"], 0);
    assert!(stage.folder.read("a.xml").contains("tests=\"1\" failures=\"0\" errors=\"0\""));
}

#[test]
#[ignore = "needs python"]
fn each_format_has_both_sides_of_a_difference() {
    let stage = Stage::new();
    let line = "VARIANT=keyless checkout.verdi --check single --json --junit a.xml --out a.html";
    let report = stage.assert(line, 1, &[]).json();
    let row = &report["checks"][0];
    assert_eq!(row["verdict"], "differs");
    assert_eq!(row["length"], 2);
    assert_eq!(row["wire"]["difference"]["model"], "Shop outputs Failed");
    assert_eq!(row["wire"]["steps"][2]["seen"], json!(["the connection is reset"]));
    assert!(stage.folder.read("a.xml").contains("message=\"conformance: differs\""));
    for name in ["a.xml", "a.html"] {
        let text = stage.folder.read(name);
        assert!(text.contains("Shop outputs Failed") && text.contains("POST /charges amount=…"), "{name}");
    }
}

#[test]
#[ignore = "needs python"]
fn json_has_other_verdicts_and_errors_too() {
    let stage = Stage::new();
    let undecided = stage.assert("checkout.verdi --check copies --json", 3, &[]).json();
    assert_eq!(undecided["checks"][0]["verdict"], "undecided");
    let failed = stage.assert("VARIANT=dies_at_once broken.verdi --program http --json", 2, &[]).json();
    assert!(failed["error"].as_str().is_some_and(|error| error.contains("no configuration")), "{failed}");
}

#[test]
#[ignore = "needs python"]
fn a_check_replays_the_run_of_a_drive() {
    let stage = Stage::new();
    for (check, code, expected) in [("claimed", 0, "once  in 4 steps"), ("single", 1, "replayed 2 steps")] {
        stage.assert(&format!("VARIANT=keyless checkout.verdi --check {check} --out run.json"), code, &[]);
        let model = stage.folder.path("checkout.verdi");
        let replayed = verdic(&["check", &model, "--replay", &stage.folder.path("run.json")]);
        assert_eq!(replayed.code, 0, "{}", replayed.err);
        assert!(replayed.out.contains(expected), "{}", replayed.out);
    }
}

#[test]
#[ignore = "needs python"]
fn a_report_fits_a_narrow_terminal() {
    let stage = Stage::new();
    for (variant, check, code) in
        [("keyless", "single", 1), ("keyless", "claimed", 0), ("chatty", "orders", 0)]
    {
        let line = format!("VARIANT={variant} checkout.verdi --check {check} --width 40 --ascii");
        let out = stage.assert(&line, code, &["to repeat: verdic drive checkout.verdi --check"]).out;
        // A command is never broken, so that it can be copied.
        assert!(
            out.is_ascii() && out.lines().all(|line| line.len() <= 40 || line.contains("to repeat:")),
            "{out}"
        );
    }
}
