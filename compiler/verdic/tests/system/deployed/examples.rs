//! The emitted crates of the examples have no warnings, and pass their tests.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use verdi_sample::{is_soak, shard};

use super::{cargo, emit_crate};
use crate::common::root;
use crate::{Folder, verdic};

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

/// The system of a file's first check, if `emit` deploys it only by name.
fn unchecked_system(file: &str) -> Option<String> {
    let folder = Folder::new();
    let error = verdic(&["emit", file, "--out", &folder.path("out"), "--runtime", "."]).err;
    let command = error.lines().rfind(|line| line.starts_with("to deploy"))?;
    Some(command.rsplit_once(" --system ")?.1.trim_matches('"').to_owned())
}

/// The options that run the models of a program's library nodes.
fn models(text: &str) -> Vec<&str> {
    let nodes = text.lines().filter_map(|line| line.trim_start().strip_prefix("node ")?.split_once(" = "));
    let instances = nodes.filter(|(name, _)| name.chars().all(char::is_alphanumeric));
    instances.flat_map(|(name, _)| ["--model", name]).collect()
}

/// The system with `logged` around a transformer that would forget its numbers.
fn deployable(system: &str) -> String {
    let forgets = system.starts_with("reliable(") || system.contains("seq_num(");
    if forgets { format!("logged({system})") } else { system.to_owned() }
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
        let tested = tested_systems(&text).into_iter().map(|system| Some(deployable(system)));
        let systems_max = if is_soak() { usize::MAX } else { 1 };
        for system in tested.chain(std::iter::once_with(|| unchecked_system(&file))).take(systems_max) {
            let mut emit = vec![&*file];
            emit.extend(system.iter().flat_map(|system| ["--system", system.as_str()]));
            emit.extend(models(&text));
            assert_clean(&name, &emit);
        }
    }
}
