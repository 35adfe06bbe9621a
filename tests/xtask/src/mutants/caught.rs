//! The mutants that have been caught, and need not run again until their crates or guards change.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use super::Mutant;
use crate::repository::Tree;

/// The generators and oracles that the tests of `tests/all` share.
const GENERATORS: &str = "tests/src";

pub(crate) struct Caught {
    /// A file with one fingerprint on each line.
    path: PathBuf,
    fingerprints: BTreeSet<u64>,
}

impl Caught {
    pub(crate) fn open(path: PathBuf) -> Result<Self> {
        let text = match fs::read_to_string(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            text => text.with_context(|| format!("cannot read {}", path.display()))?,
        };
        Ok(Self { path, fingerprints: text.lines().filter_map(|line| line.parse().ok()).collect() })
    }

    /// Whether the mutant was caught with the crate and the guard of this tree.
    pub(crate) fn has(&self, mutant: &Mutant, tree: &Tree) -> bool {
        self.fingerprints.contains(&fingerprint(mutant, tree))
    }

    pub(crate) fn add(&mut self, mutant: &Mutant, tree: &Tree) -> Result<()> {
        let fingerprint = fingerprint(mutant, tree);
        self.fingerprints.insert(fingerprint);

        let mut file = File::options().create(true).append(true).open(&self.path)?;
        Ok(writeln!(file, "{fingerprint}")?)
    }
}

/// A hash of a mistake, its crate and its guard. It leaves out the number, which other mistakes shift.
/// Another release of Rust may hash differently, and then all mutants run.
fn fingerprint(mutant: &Mutant, tree: &Tree) -> u64 {
    let Mutant { file, before, right, wrong, after, guard, shard, .. } = mutant;
    let mut hasher = DefaultHasher::new();
    (file, before, right, wrong, after, guard, shard).hash(&mut hasher);

    let mut sources = guard_sources(guard, tree);
    sources.push(mutant.crate_folder());
    for (path, content) in tree.iter().filter(|(path, _)| sources.iter().any(|it| path.starts_with(it))) {
        (path, content).hash(&mut hasher);
    }
    hasher.finish()
}

/// The files and folders with the code of a test.
fn guard_sources(guard: &str, tree: &Tree) -> Vec<PathBuf> {
    let (executable, name) = guard.split_once("::").unwrap_or((guard, ""));
    let tests_of_verdic = Path::new("compiler/verdic/tests").join(executable);
    match executable {
        "all" => [module_sources(Path::new("tests/all"), name, tree), vec![GENERATORS.into()]].concat(),
        "cli" | "system" => module_sources(&tests_of_verdic, name, tree),
        "programs" => vec![tests_of_verdic, name.into()],
        unit_tests => vec![Path::new("compiler").join(unit_tests.replace('_', "-"))],
    }
}

/// The innermost module of a test that has a file, with its submodules, or else the whole executable.
fn module_sources(executable: &Path, test: &str, tree: &Tree) -> Vec<PathBuf> {
    let path = executable.join(test.replace("::", "/"));
    let mut modules = path.ancestors().skip(1).take_while(|module| *module != executable);
    let module = modules.find(|module| tree.contains_key(&module.with_extension("rs")));
    module.map_or_else(|| vec![executable.to_owned()], |it| vec![it.with_extension("rs"), it.to_owned()])
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILES: [&str; 14] = [
        "README.md",
        "compiler/a/Cargo.toml",
        "compiler/a/src/c.rs",
        "compiler/a-b/src/lib.rs",
        "compiler/verdic/tests/cli/main.rs",
        "compiler/verdic/tests/cli/m.rs",
        "compiler/verdic/tests/programs/main.rs",
        "tests/all/m.rs",
        "tests/all/m/n.rs",
        "tests/all/m/n/helper.rs",
        "tests/all/m/next.rs",
        "tests/src/lib.rs",
        "tests/suite/p.verdi",
        "tests/suite/q.verdi",
    ];

    fn tree(edited: &str) -> Tree {
        FILES.iter().map(|file| (file.into(), (*file == edited).to_string())).collect()
    }

    fn mutant(number: usize, wrong: &str, guard: &str) -> Result<Mutant> {
        let mistake = format!("off by one ¦ f(⟦n⟧); ¦ {wrong}");
        Mutant::parse(number, Path::new("compiler/a/src/b.rs"), &mistake, &format!("caught by {guard}"))
    }

    #[test]
    fn a_mutant_runs_again_only_if_its_crate_or_its_guard_changes() -> Result<()> {
        let cases: [(&str, &[&str]); 5] = [
            ("all::m::n::inline::test", &["tests/all/m/n.rs", "tests/all/m/n/helper.rs", "tests/src/lib.rs"]),
            ("cli::m::test", &["compiler/verdic/tests/cli/m.rs"]),
            ("cli::test", &["compiler/verdic/tests/cli/main.rs", "compiler/verdic/tests/cli/m.rs"]),
            (
                "programs::tests/suite/p.verdi",
                &["compiler/verdic/tests/programs/main.rs", "tests/suite/p.verdi"],
            ),
            ("a_b::tests::test", &["compiler/a-b/src/lib.rs"]),
        ];
        for (guard, files_of_guard) in cases {
            let folder = tempfile::tempdir()?;
            let mutant = mutant(0, "n + 1", guard)?;
            let mut caught = Caught::open(folder.path().join("caught"))?;
            caught.add(&mutant, &tree(""))?;

            let repeating =
                Vec::from_iter(FILES.into_iter().filter(|file| !caught.has(&mutant, &tree(file))));
            assert_eq!(
                repeating,
                [&["compiler/a/Cargo.toml", "compiler/a/src/c.rs"], files_of_guard].concat()
            );
        }
        Ok(())
    }

    #[test]
    fn a_later_run_knows_a_mutant_by_its_mistake_and_its_guard() -> Result<()> {
        let folder = tempfile::tempdir()?;
        let open = || Caught::open(folder.path().join("caught"));
        let tree = tree("");
        open()?.add(&mutant(0, "n + 1", "cli::m::test")?, &tree)?;

        let caught = open()?;
        assert!(caught.has(&mutant(7, "n + 1", "cli::m::test")?, &tree));
        assert!(!caught.has(&mutant(0, "n + 2", "cli::m::test")?, &tree));
        assert!(!caught.has(&mutant(0, "n + 1", "cli::m::other")?, &tree));
        assert!(!caught.has(&mutant(0, "n + 1", "cli::m::test in shard 2")?, &tree));
        Ok(())
    }

    #[test]
    fn the_crates_and_guards_of_the_listed_mistakes_have_files() -> Result<()> {
        let tree = Tree::from_iter(crate::repository::files()?.into_iter().map(|file| (file, String::new())));
        for mutant in crate::mutants::load()? {
            for source in [&mutant.crate_folder(), &guard_sources(&mutant.guard, &tree)[0]] {
                assert!(crate::repository::root().join(source).exists(), "{}", source.display());
            }
        }
        Ok(())
    }
}
