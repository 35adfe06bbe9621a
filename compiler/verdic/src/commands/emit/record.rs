//! The list of the files that `emit` has written to a folder. It replaces no others.

use super::Files;
use anyhow::bail;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use walkdir::WalkDir;

/// The name of the list within the crate.
pub(super) const NAME: &str = ".verdic-emit";

const HEAD: &str = "# The files that `verdic emit` wrote, and may replace.";

/// The most files that an error names.
const NAMED_MAX: usize = 5;

/// The text of the list once `files` are written to `folder`. Those in `own` belong to the user from then on.
///
/// # Errors
/// One of the files would replace one that `emit` did not write.
pub(super) fn updated(folder: &Path, files: &Files, own: &[String]) -> anyhow::Result<String> {
    let list = fs::read_to_string(folder.join(NAME)).ok();
    let mut ours: BTreeSet<&str> =
        list.iter().flat_map(|list| list.lines()).filter(|line| !line.is_empty() && *line != HEAD).collect();
    let is_in_the_way = |(name, text): &&(String, String)| {
        let path = folder.join(name);
        let differs = || fs::read(&path).ok().is_none_or(|there| there != text.as_bytes());
        !ours.contains(name.as_str()) && path.symlink_metadata().is_ok() && differs()
    };
    let foreign: Vec<String> =
        files.iter().filter(is_in_the_way).map(|(name, _)| format!("`{name}`")).collect();
    if !foreign.is_empty() && (list.is_some() || !is_emitted(folder)) {
        let more = if foreign.len() > NAMED_MAX { ", …" } else { "" };
        bail!(
            "nothing was written, to avoid replacing files in `{}` that `verdic emit` did not write: \
             {}{more}; move them away, or name another folder with `--out`",
            folder.display(),
            foreign[..foreign.len().min(NAMED_MAX)].join(", ")
        );
    }
    let adopted = if list.is_none() && is_emitted(folder) { recorded_runs(folder) } else { Vec::new() };
    ours.extend(adopted.iter().map(String::as_str));
    ours.extend(files.iter().map(|(name, _)| name.as_str()));
    ours.retain(|name| !own.iter().any(|own| own == name));
    Ok(std::iter::once(HEAD).chain(ours).map(|line| format!("{line}\n")).collect())
}

/// The files that `--test` has written to a crate without a list: `tests/RUN/NODE.jsonl`, and `tests/RUN.rs`
/// for these.
fn recorded_runs(folder: &Path) -> Vec<String> {
    let files = |script: walkdir::DirEntry| {
        let node = script.file_name().to_str().filter(|name| name.ends_with(".jsonl"))?;
        let run = script.path().parent()?.file_name()?.to_str()?;
        Some([format!("tests/{run}/{node}"), format!("tests/{run}.rs")])
    };
    WalkDir::new(folder.join("tests"))
        .min_depth(2)
        .max_depth(2)
        .into_iter()
        .flatten()
        .filter_map(files)
        .flatten()
        .collect()
}

/// Whether a folder without a list has an emitted crate. Earlier versions of verdic wrote no list.
fn is_emitted(folder: &Path) -> bool {
    let library = fs::read_to_string(folder.join("src/lib.rs")).unwrap_or_default();
    library
        .lines()
        .next()
        .is_some_and(|line| line.starts_with("//! ") && line.ends_with("emitted by `verdic emit`."))
}
