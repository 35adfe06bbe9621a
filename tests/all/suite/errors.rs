//! Wrong programs, each in the folder of the code that it is about: `errors/V0301/…`.
//!
//! The snapshot beside a program is the report as people see it, followed by the changes of its fixes.
//! `errors/newcomers` has programs by people who know another language. `compiler/verdic/tests/programs`
//! tests the `//~` expectations.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use verdi_diagnostics::{Code, codes};
use verdi_driver::fs::{Disk, FileSystem};
use verdi_driver::options::CheckOptions;
use verdi_tests::expect::without_expectations;
use verdi_tests::fixes::apply_fixes;
use verdi_tests::run::{Checked, check_in};
use verdi_tests::{programs, root, shown};

const FOLDER: &str = "tests/suite/errors";

/// The folder of programs that are about no single code.
const NEWCOMERS: &str = "newcomers";

/// The codes that no program leads to by itself, each with a test that names it.
const TESTED_ELSEWHERE: &[(Code, &str)] = &[
    // Flags that do not go with a check.
    (codes::V0706, "compiler/verdic/tests/cli/check/liveness.rs"),
    // Files that are too large, in another encoding, or full of errors.
    (codes::V0112, "tests/all/syntax/errors.rs"),
    (codes::V0113, "tests/all/syntax/errors.rs"),
    (codes::V0114, "tests/all/syntax/errors.rs"),
    // Options, and files that a program is checked with.
    (codes::V0703, "compiler/verdic/tests/cli/input/codes.rs"),
    (codes::V0704, "compiler/verdic/tests/cli/input/codes.rs"),
    (codes::V0705, "tests/all/explore/collapse.rs"),
    (codes::V0723, "compiler/verdic/tests/cli/input/codes.rs"),
    (codes::V0725, "compiler/verdic/tests/cli/input/codes.rs"),
    (codes::V0741, "compiler/verdic/tests/cli/history.rs"),
    (codes::V0742, "compiler/verdic/tests/cli/input/codes.rs"),
    (codes::V0743, "compiler/verdic/tests/cli/trace_check.rs"),
    (codes::V0744, "compiler/verdic/tests/cli/history/doubts.rs"),
    // Variants of a network.
    (codes::V0532, "compiler/verdic/tests/cli/input/halting.rs"),
    // Passes that say little, each beside its correction.
    (codes::V0424, "tests/transcripts/settled/misplaced.verdi"),
    (codes::V0738, "compiler/verdic/tests/cli/check/reports/passes/witnesses.rs"),
    (codes::V0739, "compiler/verdic/tests/cli/check/reports/passes/witnesses.rs"),
    (codes::V0702, "tests/transcripts/deadlocks/hiding_steps.verdi"),
    (codes::V0750, "tests/transcripts/threads/crashed_loop.verdi"),
    (codes::V0751, "tests/transcripts/threads/hotel.verdi"),
    (codes::V0755, "tests/transcripts/services/lock_order.verdi"),
    // Emission.
    (codes::V0767, "compiler/verdic/tests/cli/check/reports/passes/services.rs"),
    (codes::V0760, "compiler/verdic/tests/cli/input/codes.rs"),
    (codes::V0761, "compiler/verdic/tests/cli/emit/extern_machines.rs"),
    (codes::V0762, "compiler/verdic/tests/system/emit/upgrades.rs"),
    (codes::V0764, "compiler/verdic/tests/cli/check/overrides.rs"),
    (codes::V0765, "compiler/verdic/tests/system/emit/raft_copies.rs"),
    (codes::V0766, "compiler/verdic/tests/system/emit/extern_kinds.rs"),
    (codes::V0763, "compiler/verdic/tests/cli/emit.rs"),
    (codes::V0768, "compiler/verdic/tests/cli/emit/refusals.rs"),
    (codes::V0769, "compiler/verdic/tests/cli/emit/refusals.rs"),
    (codes::V0770, "compiler/verdic/tests/cli/emit/refusals.rs"),
];

/// The codes of lowering for programs that the checker already rejects with another code: no input leads to them.
const REJECTED_EARLIER: &[Code] = &[codes::V0724, codes::V0726];

/// The code that a program is about: the name of its folder.
fn subject(path: &Path) -> String {
    let folder = path.parent().and_then(Path::file_name).expect("each program is in a folder");
    folder.to_string_lossy().into_owned()
}

/// The files of the disk without the expectations in them.
struct WithoutExpectations;

impl FileSystem for WithoutExpectations {
    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        Disk.read(path).map(|bytes| without_expectations(&String::from_utf8_lossy(&bytes)).into_bytes())
    }

    fn canonical(&self, path: &Path) -> PathBuf {
        Disk.canonical(path)
    }
}

/// Checks a program under a relative path, so that its report is the same on every machine.
fn check(path: &Path) -> Checked {
    let path =
        path.strip_prefix(env!("CARGO_MANIFEST_DIR")).expect("tests run in the folder of their package");
    check_in(&WithoutExpectations, path, &CheckOptions::default())
}

#[test]
fn wrong_programs_get_the_reports_of_their_snapshots() {
    for path in programs(FOLDER) {
        let checked = check(&path);
        let name = path.file_stem().expect("a program has a name").to_string_lossy();
        insta::with_settings!({
            snapshot_path => path.parent().expect("a program is in a folder"),
            prepend_module_to_snapshot => false,
            omit_expression => true,
        }, {
            insta::assert_snapshot!(&*name, checked.rendered);
        });
    }
}

/// What is wrong with the tests of a code; `has_program` says whether it has a folder.
fn missing_test(code: Code, has_program: bool) -> Option<String> {
    let elsewhere = TESTED_ELSEWHERE.iter().find(|(tested, _)| *tested == code);
    if has_program {
        let is_listed = elsewhere.is_some() || REJECTED_EARLIER.contains(&code);
        return is_listed
            .then(|| format!("{code} has a program: remove it from the lists of codes without one"));
    }
    let Some((_, file)) = elsewhere else {
        let is_missing = !REJECTED_EARLIER.contains(&code);
        return is_missing.then(|| format!("{code} has no program: add one to {FOLDER}/{code}"));
    };
    let test = fs::read_to_string(root().join(file)).unwrap_or_default();
    (!test.contains(code.name())).then(|| format!("{code} has no program, and {file} does not name it"))
}

#[test]
fn every_code_is_tested() {
    let mut folders: BTreeSet<String> = programs(FOLDER).iter().map(|path| subject(path)).collect();
    folders.remove(NEWCOMERS);
    let mut wrong: Vec<String> =
        Code::all().filter_map(|code| missing_test(code, folders.remove(code.name()))).collect();
    wrong.extend(folders.iter().map(|folder| format!("{FOLDER}/{folder} is not the folder of a code")));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn fixes_lead_to_no_other_error() {
    let mut wrong = Vec::new();
    for path in programs(FOLDER) {
        let fixed = apply_fixes(&fs::read_to_string(&path).expect("a program is readable text"));
        wrong.extend(
            fixed.new_errors.iter().map(|error| format!("{}: {error}\n{}", shown(&path), fixed.text)),
        );
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
