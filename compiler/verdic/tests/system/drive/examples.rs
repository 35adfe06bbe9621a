//! The examples of `examples/drive`, as their comments and the book say.

use super::stage::Stage;
use crate::common::book::{shows, texts};
use crate::servers::installed;

const CHAPTER: &str = "spec/src/driving.md";
const EXAMPLES: &str = "../../../../../examples/drive";

/// Drives both checks of an example, and then the mended check against the code without its fix. Returns the first output.
fn assert_bug_and_fix(stage: &Stage, name: &str, mended: &str, counts: &str) -> String {
    stage.copy(&format!("{EXAMPLES}/{name}"));
    let both = stage.assert(&format!("{name}.verdi"), 0, &["✓ confirmed", &format!("✓ agrees {counts}")]);
    stage.assert(&format!("FIX=false {name}.verdi --check {mended}"), 1, &["✗ differs in run 1"]);
    both.out
}

#[track_caller]
fn assert_shows(output: &str, block: &str) {
    assert!(shows(output, block), "it prints\n\n{output}\nnot\n\n{block}");
}

/// A stage on which `wallet.py` can run.
fn stage_of_wallet() -> Stage {
    let stage = Stage::new().with_postgres(None);
    let import = stage.program("python3").args(["-c", "import psycopg"]).output();
    assert!(import.expect("Python is installed").status.success(), "psycopg is not installed");
    stage
}

#[test]
#[ignore = "long: needs python, psycopg, postgresql"]
fn the_wallet_in_python_loses_a_deposit_until_it_is_mended() {
    let stage = stage_of_wallet();
    let output = assert_bug_and_fix(&stage, "wallet", "both", "160 of 160 transitions");
    assert_shows(&output, &texts("README.md", "text,driven")[0]);
}

#[test]
#[ignore = "needs python, node"]
fn the_checkout_in_javascript_charges_twice_until_it_is_mended() {
    installed("node", []);
    let stage = Stage::new();
    let output = assert_bug_and_fix(&stage, "checkout", "harmless", "42 of 42 transitions");
    assert_shows(&output, texts(CHAPTER, "text,driven").last().unwrap());
}

#[test]
#[ignore = "needs python, psycopg, postgresql"]
fn the_chapter_leads_from_a_recording_to_the_test_of_a_fix() {
    let stage = stage_of_wallet();
    stage.copy(&format!("{EXAMPLES}/wallet"));
    let mut shown = texts(CHAPTER, "text,driven").into_iter();
    let mut drive = |text: &str, line: &str, code: i32| {
        stage.folder.file("model.verdi", text);
        assert_shows(&stage.assert(line, code, &[]).out, &shown.next().unwrap());
    };
    let [outline, program, rule]: [String; 3] = texts(CHAPTER, "text,program").try_into().unwrap();

    drive(&outline, "model.verdi --record", 0);

    let buggy = format!("{}\n{program}", texts(CHAPTER, "verdi,violates,name=model")[0]);
    drive(&buggy, "model.verdi", 1);

    let fixed = buggy
        .replace("await Db.Begin", "await Db.Begin; await Db.Insert(t, \"ada\", 0)")
        .replace("call Commit", &format!("{rule}call Commit"));
    drive(&fixed, "model.verdi", 1);
    drive(&fixed.replace("{port}", "{port} --fix true"), "model.verdi", 0);
}

#[test]
#[ignore = "needs python, node"]
fn the_buyer_of_the_readme_has_the_bug_of_its_model() {
    installed("node", []);
    let stage = Stage::new();
    stage.copy(EXAMPLES);
    let shop = texts("README.md", "verdi,name=shop").concat();
    let (system, _) = shop.split_once("check ").unwrap();
    assert!(stage.folder.read("buyer.verdi").contains(system));
    stage.assert("buyer.verdi", 0, &["✓ confirmed never_oversold"]);
}

#[test]
#[ignore = "needs python"]
fn the_log_of_the_lease_server_is_explained_unless_it_has_its_bug() {
    const PAGE: &str = "spec/src/logs.md";
    let stage = Stage::new();
    stage.copy(&format!("{EXAMPLES}/../leases"));
    assert!(stage.folder.read("leases.verdi").contains(&texts(PAGE, "text,program")[0]));

    let model = stage.folder.path("leases.verdi");
    for ((flag, code), shown) in [("", 0), ("--bug", 1)].into_iter().zip(texts(PAGE, "text,logged")) {
        let log = stage.program("python3").args(["leases.py", flag]).output().unwrap().stdout;
        let ended = crate::common::verdic_with(&["trace", "check", &model, "-"], &log);
        assert_eq!(ended.code, code, "{}{}", ended.out, ended.err);
        assert_shows(&ended.out, &shown);
    }
}
