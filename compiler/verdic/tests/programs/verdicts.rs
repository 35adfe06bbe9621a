//! Programs without errors have the verdicts that they state, and their tests pass.

use crate::common::{Folder, verdic};
use crate::{NO_CHECK, check, elements, read};

/// Programs of `tests/suite` that make a wrong claim on purpose: the exit code, and the claims that fail.
const WRONG_CLAIMS: &[(&str, i32, &[&str])] = &[
    ("ast_interpreter/carried_order.verdi", 1, &["pings_first is violated"; 2]),
    ("ast_interpreter/carried_set.verdi", 1, &["one_in_flight is violated"; 2]),
    ("ast_interpreter/fault_after_decided.verdi", 1, &["no_fault is violated"; 2]),
    ("ast_interpreter/no_first_world.verdi", 3, &["never is inconclusive"]),
    ("ast_interpreter/same_name.verdi", 1, &["inner.sent_is_given is violated"]),
    ("shortcuts/deadlock_sees_outputs.verdi", 1, &["deadlock_free is violated"]),
    ("shortcuts/hash_collision.verdi", 1, &["small is violated"]),
    ("shortcuts/own_key_hides_order.verdi", 1, &["largest_first is violated"]),
    ("shortcuts/sum_hides_order.verdi", 1, &["newer is violated"]),
];

/// A part of the note of a search that began again, because a reduction turned out to be wrong.
const BUG_NOTE: &str = "This is a bug in verdic";

pub(crate) fn assert_stated(path: &str, flags: &[&str]) {
    let ended = check(path, flags);
    let report = ended.json();

    // Some files are only imported by others.
    if elements(&report["diagnostics"]).iter().any(|one| one["code"] == NO_CHECK) {
        return assert_well_typed(path);
    }

    let mut failed = Vec::new();
    for row in elements(&report["checks"]) {
        assert!(!row["notes"].to_string().contains(BUG_NOTE), "{}: {}", row["name"], row["notes"]);
        if row["expected"].as_bool() != Some(true) {
            let property = row["property"].as_str().expect("a row has a property");
            let verdict = row["verdict"].as_str().expect("a row has a verdict");
            failed.push(format!("{property} is {verdict}"));
        }
    }
    for test in elements(&report["tests"]) {
        assert_eq!(test["outcome"], "passed", "{test}");
    }

    let listed = WRONG_CLAIMS.iter().find(|(name, ..)| path.strip_prefix("tests/suite/") == Some(*name));
    let (_, code, wrong_claims) = listed.copied().unwrap_or_default();
    assert_eq!(failed, wrong_claims, "see `verdic check {path}`");
    assert_eq!(ended.code, code, "{}\n{}", report["diagnostics"], ended.err);
}

pub(crate) fn assert_well_typed(path: &str) {
    let ended = verdic(&["check", "--only-types", path]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
}

/// Tests a benchmark, whose checks are ever larger instances of one model.
pub(crate) fn assert_first_check(path: &str) {
    assert_well_typed(path);

    let text = read(path);
    let name = text.lines().find_map(|line| line.strip_prefix("check \"")?.split('"').next());
    assert_stated(path, &["--check", name.expect("a benchmark has a check")]);
}

/// Checks a program with a copy of a library transformer that has the bug which the program states: `//-`
/// marks the line that is replaced, and `//+` its replacement.
pub(crate) fn assert_bug_is_found(path: &str, transformer: &str) {
    let program = read(path);
    let stated = |mark: &str| program.lines().find_map(|line| line.strip_prefix(mark)).map(str::trim);
    let right = stated("//-").expect("the program states the right line");
    let wrong = stated("//+").expect("the program states the wrong line");

    let library = read(&format!("stdlib/transformers/{transformer}.verdi"));
    assert_eq!(library.matches(right).count(), 1, "there is one place for {right}");

    let folder = Folder::new();
    let file = folder.file("program.verdi", format!("{}\n{program}", library.replace(right, wrong)));
    assert_stated(&file, &[]);
}
