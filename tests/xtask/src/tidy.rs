//! Checks the style of new code. Each crate has a recorded count for each rule, which may only fall.

mod rules;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use crate::repository::{self, git, read, root};
use rules::Rule;

const RECORD: &str = ".ci/tidy.json";

/// Something for each rule, by the folder of a crate.
type ByCrate<T> = BTreeMap<PathBuf, BTreeMap<Rule, T>>;

/// A line that breaks a rule.
struct Problem {
    file: PathBuf,
    line: usize,
    text: String,
}

pub(crate) fn run(record: bool) -> Result<()> {
    let recorded: ByCrate<usize> = serde_json::from_str(&read(RECORD)?).context(RECORD)?;
    let mut counts = ByCrate::new();
    let mut has_risen = false;
    for (package, by_rule) in find_problems()? {
        for (rule, problems) in by_rule {
            let allowed = recorded.get(&package).and_then(|counts| counts.get(&rule)).copied().unwrap_or(0);
            if problems.len() > allowed {
                println!("{}: {} instead of {allowed} {}", package.display(), problems.len(), rule.advice());
                print_newest(&problems);
                has_risen = true;
            }
            counts.entry(package.clone()).or_default().insert(rule, problems.len());
        }
    }
    ensure!(!has_risen, "there are more style problems than {RECORD} allows");

    if record {
        fs::write(root().join(RECORD), serde_json::to_string_pretty(&counts)? + "\n")?;
    } else if counts != recorded {
        println!("Some counts have fallen. `cargo xtask tidy --record` keeps them down.");
    }
    Ok(())
}

fn find_problems() -> Result<ByCrate<Vec<Problem>>> {
    let mut found: ByCrate<Vec<Problem>> = ByCrate::new();
    for file in repository::files()?.iter().filter(|file| file.extension() == Some("rs".as_ref())) {
        let source = read(file)?;
        let is_package = |folder: &&Path| root().join(folder).join("Cargo.toml").exists();
        let package = file.ancestors().find(is_package).context("the root has no manifest")?;

        for (rule, line) in rules::check(&source).with_context(|| file.display().to_string())? {
            let text = source.lines().nth(line - 1).unwrap_or_default().trim().to_owned();
            let problems = found.entry(package.to_owned()).or_default().entry(rule).or_default();
            problems.push(Problem { file: file.clone(), line, text });
        }
    }
    Ok(found)
}

/// Prints the problems in lines that are newer than the record, or all if Git knows of none.
fn print_newest(problems: &[Problem]) {
    let recorded_at = git(&["log", "-1", "--format=%H", "--", RECORD]);
    let diff = recorded_at.and_then(|commit| git(&["diff", "--no-color", commit.trim()])).unwrap_or_default();
    let added: BTreeSet<&str> =
        diff.lines().filter_map(|line| line.strip_prefix('+')).map(str::trim).collect();

    let (new, old): (Vec<_>, Vec<_>) = problems.iter().partition(|it| added.contains(it.text.as_str()));
    for Problem { file, line, text } in if new.is_empty() { old } else { new } {
        println!("  {}:{line}: {text}", file.display());
    }
}
