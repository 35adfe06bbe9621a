//! One test for each program of `examples`, `tests/suite` and `tests/transcripts`, named by its path.
//!
//! A new file is found by itself, and must have the verdicts that it states. [`test_program`] lists the
//! folders with other rules.

#![expect(clippy::expect_used, reason = "a failed expectation fails the test")]

#[path = "../common/mod.rs"]
mod common;

mod errors;
mod expectations;
mod transcripts;
mod verdicts;

use std::process::ExitCode;

use libtest_mimic::{Arguments, Trial};
use serde_json::Value;
use walkdir::WalkDir;

use common::{Ended, SLOW_PROGRAMS, root, verdic};

/// The most worlds that a check may have. A larger one belongs in `tests/suite/large`.
const WORLDS_MAX: u64 = 2_000_000;

/// The code of the error for a file without a check.
const NO_CHECK: &str = "V0703";

/// Ends a search that has no end.
const MEMORY_MAX: &str = "1G";

fn main() -> ExitCode {
    let mut trials = vec![
        trial("the_folders_have_their_programs", the_folders_have_their_programs),
        trial("the_buggy_raft_differs_only_by_its_bug", the_buggy_raft_differs_only_by_its_bug),
        trial("every_difference_is_described", expectations::every_difference_is_described),
    ];
    for path in ["examples", "tests/suite", "tests/transcripts"].into_iter().flat_map(programs) {
        let name = path.clone();
        trials.push(trial(&name, move || test_program(&path)));
    }

    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

/// A test that fails by panicking.
fn trial(name: &str, test: impl FnOnce() + Send + 'static) -> Trial {
    Trial::test(name, move || {
        test();
        Ok(())
    })
}

fn test_program(path: &str) {
    let parts: Vec<&str> = path.split('/').collect();
    match parts[..] {
        ["tests", "transcripts", ..] => transcripts::assert_transcript(path),
        ["tests", "suite", "errors", subject, _] => errors::assert_stated(path, subject),
        ["tests", "suite", "large", ..] => verdicts::assert_well_typed(path),
        _ if SLOW_PROGRAMS.contains(&path) => verdicts::assert_well_typed(path),
        // It takes seconds, so a long test of `all::zones` requires its verdicts.
        ["tests", "suite", "zones", "durations", "election.verdi"] => verdicts::assert_well_typed(path),
        ["tests", "suite", "peers", ..] => verdicts::assert_first_check(path),
        ["tests", "suite", "transformers", name, "bugs", _] => verdicts::assert_bug_is_found(path, name),
        _ => verdicts::assert_stated(path, &[]),
    }
}

/// The `.verdi` files below a folder, by their paths from the root of the repository.
fn programs(folder: &str) -> Vec<String> {
    let root = root();
    let mut paths = Vec::new();
    for entry in WalkDir::new(root.join(folder)).sort_by_file_name() {
        let entry = entry.expect("the folder can be read");
        let path = entry.path().strip_prefix(&root).expect("it is in the repository");
        if path.extension().is_some_and(|extension| extension == "verdi") {
            paths.push(path.to_string_lossy().replace('\\', "/"));
        }
    }
    paths
}

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).expect("a program is readable text")
}

/// The elements of a JSON array.
fn elements(array: &Value) -> &[Value] {
    array.as_array().expect("the report has this list")
}

/// Checks a program on one thread, and requires that its searches are small.
///
/// The worlds are counted afterwards. `--max-worlds` would switch off automatic symmetry and the symbolic
/// search, which users get by default.
fn check(path: &str, flags: &[&str]) -> Ended {
    let args = ["check", path, "--json", "--no-progress", "--workers", "1", "--memory", MEMORY_MAX];
    let ended = verdic(&[&args[..], flags].concat());
    assert!(ended.code < 4, "{}{}", ended.out, ended.err);

    let report = ended.json();
    for row in elements(&report["checks"]) {
        let worlds = &row["distinct"];
        let is_small = worlds.is_null() || worlds.as_u64().is_some_and(|count| count <= WORLDS_MAX);
        assert!(is_small, "{} has {worlds} worlds: move it to tests/suite/large", row["name"]);
    }
    ended
}

fn the_folders_have_their_programs() {
    for (folder, part, count_min) in [
        ("examples", ".verdi", 20),
        ("examples", "_bug", 10),
        ("tests/suite/applications", ".verdi", 15),
        ("tests/suite/contract", ".verdi", 10),
        ("tests/suite/lang", ".verdi", 130),
        ("tests/suite/net", ".verdi", 30),
        ("tests/suite/reductions", ".verdi", 12),
        ("tests/suite/transformers/bugs", ".verdi", 25),
        ("tests/suite/transformers/raft/bugs", ".verdi", 3),
        ("tests/suite/transformers/sessions/bugs", ".verdi", 3),
    ] {
        let count = programs(folder).iter().filter(|path| path.contains(part)).count();
        assert!(count >= count_min, "{folder} has only {count} files with `{part}` in their names");
    }
}

fn the_buggy_raft_differs_only_by_its_bug() {
    let library = read("stdlib/transformers/raft.verdi");
    let (_, raft) = library.split_once("\ntransformer raft(").expect("the library has it");
    let right = "durable state voted:";
    assert_eq!(raft.matches(right).count(), 1);

    let buggy = raft.replace(right, "// The bug: this is lost in a crash.\n    state voted:");
    assert!(
        read("examples/kv_raft_bug.verdi").contains(&format!("\ntransformer forgetful_raft({buggy}")),
        "make the change of `raft` in examples/kv_raft_bug.verdi too"
    );
}
