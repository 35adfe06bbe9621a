//! The emitted crates of the examples have no warnings, and pass their tests.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use verdi_sample::{is_soak, shard};

use super::{cargo, emit_crate};
use crate::Folder;
use crate::common::root;

fn examples_without_bugs() -> BTreeSet<PathBuf> {
    let entries = fs::read_dir(root().join("examples")).expect("the folder can be read");
    let paths = entries.map(|entry| entry.expect("the folder can be read").path());
    let is_wanted = |name: &str| name.ends_with(".verdi") && !name.ends_with("_bug.verdi");
    paths.filter(|path| is_wanted(&path.to_string_lossy())).collect()
}

/// The systems that the tests of a program are for.
fn tested_systems(text: &str) -> BTreeSet<&str> {
    let tests = text.lines().filter(|line| line.starts_with("test \""));
    tests.filter_map(|line| Some(line.rsplit_once("\" for ")?.1.rsplit_once(" under ")?.0)).collect()
}

fn assert_clean(name: &str, emit: &[&str]) {
    let folder = Folder::new();
    let path = emit_crate(&folder, name, emit);
    for args in [&["clippy", "--all-targets", "--", "-D", "warnings"][..], &["test", "--tests"]] {
        let ended = cargo(&path, args);
        assert_eq!(ended.code, 0, "{emit:?}\n{}{}", ended.out, ended.err);
    }
}

/// Each system takes a build, so only a soak run emits more than one of an example.
#[test]
#[ignore = "long"]
fn emitted_examples_have_no_warnings_and_pass_their_tests() {
    for path in shard(examples_without_bugs()) {
        let file = path.to_string_lossy();
        let name = format!("example_{}", path.file_stem().expect("a file has a name").display());
        let text = fs::read_to_string(&path).expect("an example is text");

        // Without `--system`, the subject of the first check is emitted.
        let tested = tested_systems(&text).into_iter().map(|system| vec![&*file, "--system", system]);
        let systems_max = if is_soak() { usize::MAX } else { 1 };
        for emit in tested.chain([vec![&*file]]).take(systems_max) {
            assert_clean(&name, &emit);
        }
    }
}
