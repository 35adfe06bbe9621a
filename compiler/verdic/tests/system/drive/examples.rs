//! The examples of `examples/drive`, as their comments and the book say.

use super::stage::Stage;
use crate::Ended;
use crate::common::book::{shows, texts};
use crate::servers::{PATIENCE, installed};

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
#[ignore = "needs python, psycopg, postgresql"]
fn the_wallet_in_python_loses_a_deposit_until_it_is_mended() {
    let stage = stage_of_wallet();
    assert_bug_and_fix(&stage, "wallet", "both", "160 of 160 transitions");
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
fn the_chapter_leads_from_the_recipe_to_the_test_of_its_fix() {
    let stage = stage_of_wallet();
    stage.copy(&format!("{EXAMPLES}/wallet"));
    let model = stage.folder.path("chapter.verdi");
    assert_eq!(crate::verdic(&["new", &model, "--template", "database"]).code, 0);
    let model = stage.folder.read("chapter.verdi");
    let model = model.replace("state paid", "output Paid; state paid").replace(":= 10", ":= 10; output Paid");
    let mut shown = texts(CHAPTER, "text,driven").into_iter();
    let mut drive = |text: &str, option: &str, code: i32| {
        stage.folder.file("wallet.verdi", text);
        let mut command = stage.program(env!("CARGO_BIN_EXE_verdic"));
        command.args(["drive", "wallet.verdi", option, "--patience", &PATIENCE.as_secs().to_string()]);
        let ended = Ended::from(command.output().unwrap());
        assert_eq!(ended.code, code, "{}{}", ended.out, ended.err);
        assert_shows(&ended.out, &shown.next().unwrap());
    };

    let program = &texts(CHAPTER, "text,program")[0];
    let outline = &texts(CHAPTER, "verdi")[0];
    drive(&format!("{outline}\n{program}"), "--record", 0);

    let rules =
        texts(CHAPTER, "text,printed").into_iter().find(|block| block.contains("call Begin")).unwrap();
    let program = program.replace("    start =", "    output Paid = \"204\"\n    start =");
    let program = format!("{model}\n{}", program.replace("{}", &format!("{{\n{rules}}}")));
    drive(&program, "--check=insert_first: false", 1);
    drive(&program, "--check=insert_first: true", 1);
    drive(&program.replace("{port}", "{port} --fix true"), "--check=insert_first: true", 0);
}

#[test]
#[ignore = "needs python, node"]
fn the_buyer_of_the_readme_has_the_bug_of_its_model() {
    installed("node", []);
    let stage = Stage::new();
    stage.copy(EXAMPLES);
    let parts = ["verdi,name=shop", "text,program"].map(|opening| texts("README.md", opening).concat());
    stage.folder.file("shop.verdi", parts.concat());
    assert_shows(&stage.assert("shop.verdi", 1, &[]).out, &texts("README.md", "text,driven")[0]);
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
