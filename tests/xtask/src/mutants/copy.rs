//! The copy of the project that has the mistakes.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use walkdir::WalkDir;

use super::{MUTANT_VARIABLE, Mutant};
use crate::repository::{self, read, root};

/// Brings the copy up to date, and returns its folder. Unchanged files are not compiled again.
pub(crate) fn plant(mutants: &[Mutant]) -> Result<PathBuf> {
    let mut mutated = mutated_sources(mutants)?;
    let copy = root().join("target/mutants");
    fs::create_dir_all(&copy)?;

    // Cargo finds the configuration of the original above the copy. Links to folders are only for packaging.
    let mut files = BTreeSet::from_iter(repository::files()?);
    files.retain(|file| !file.starts_with(".cargo") && root().join(file).is_file());
    remove_others(&copy, &files)?;

    for file in &files {
        let original = root().join(file);
        let content = match mutated.remove(file) {
            Some(source) => source.into_bytes(),
            None => fs::read(&original)?,
        };

        let path = copy.join(file);
        if fs::read(&path).ok().as_ref() != Some(&content) {
            fs::create_dir_all(path.parent().context("a file has no folder")?)?;
            fs::write(&path, content)?;
            fs::set_permissions(&path, original.metadata()?.permissions())?;
        }
    }
    Ok(copy)
}

fn remove_others(copy: &Path, files: &BTreeSet<PathBuf>) -> Result<()> {
    let build = copy.join("target");
    for entry in WalkDir::new(copy).into_iter().filter_entry(|entry| entry.path() != build) {
        let entry = entry?;
        if !entry.file_type().is_dir() && !files.contains(entry.path().strip_prefix(copy)?) {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

/// The files that differ in the copy: those with mistakes, and the roots of their crates.
pub(super) fn mutated_sources(mutants: &[Mutant]) -> Result<BTreeMap<PathBuf, String>> {
    let mut sources = BTreeMap::new();
    let mut crate_roots = BTreeSet::new();
    for mutant in mutants {
        let source = sources.remove(&mutant.file).map_or_else(|| read(&mutant.file), Ok)?;
        sources.insert(mutant.file.clone(), mutant.apply(&source)?);
        crate_roots.insert(mutant.crate_folder().join("src/lib.rs"));
    }

    for file in crate_roots {
        let source = sources.remove(&file).map_or_else(|| read(&file), Ok)?;
        let with_switch = format!(
            "#![allow(warnings)]\n{source}
             static MUTANT: std::sync::LazyLock<Option<usize>> =
                 std::sync::LazyLock::new(|| std::env::var({MUTANT_VARIABLE:?}).ok()?.parse().ok());"
        );
        sources.insert(file, with_switch);
    }
    Ok(sources)
}
