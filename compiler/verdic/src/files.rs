//! The files and folders that the command line names.

use anyhow::{Context, bail};
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};
use verdi_logs::decoded::decoded;
use walkdir::{DirEntry, WalkDir};

/// The most bytes of a trace from a pipe or a device, which may have no end.
const STREAM_BYTES_MAX: u64 = 64 << 20;

/// The paths, with each folder replaced by the programs below it.
///
/// # Errors
/// A folder cannot be read, or has no programs: a command that did nothing must not look like a success.
pub(crate) fn programs(paths: &[PathBuf]) -> anyhow::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for path in paths {
        if !path.is_dir() {
            found.push(path.clone());
            continue;
        }
        let before = found.len();
        for entry in below(path) {
            let entry = entry.with_context(|| format!("cannot read all of `{}`", path.display()))?;
            if is_program(entry.path()) && !entry.path().is_dir() {
                found.push(entry.into_path());
            }
        }
        if found.len() == before {
            bail!("there is no `.verdi` file below `{}`", path.display());
        }
    }
    Ok(found)
}

/// The folders that [`programs`] searches.
pub(crate) fn folders(paths: &[PathBuf]) -> impl Iterator<Item = PathBuf> {
    let entries = paths.iter().flat_map(|path| below(path)).flatten();
    entries.map(DirEntry::into_path).filter(|path| path.is_dir())
}

/// A path and everything below it, in the order of names. Hidden entries are left out, and so are the folders
/// that tools mark as caches, such as Cargo's `target`. Links to folders are not followed.
fn below(path: &Path) -> impl Iterator<Item = Result<DirEntry, walkdir::Error>> + use<> {
    let is_left_out = |entry: &DirEntry| {
        entry.file_name().as_encoded_bytes().starts_with(b".")
            || (entry.file_type().is_dir() && entry.path().join("CACHEDIR.TAG").exists())
    };
    WalkDir::new(path)
        .sort_by_file_name()
        .into_iter()
        .filter_entry(move |entry| entry.depth() == 0 || !is_left_out(entry))
}

pub(crate) fn is_program(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "verdi")
}

/// Makes sure that reports can be written without destroying a program or another input. A flag whose file
/// name was forgotten takes that of the first program.
///
/// # Errors
/// They cannot.
pub(crate) fn protect<'p>(
    inputs: &[PathBuf],
    reports: impl IntoIterator<Item = &'p PathBuf>,
) -> anyhow::Result<()> {
    for report in reports {
        // A pipe or a terminal, such as `/dev/stdout`, loses nothing.
        let Some(real) = fs::canonicalize(report).ok().filter(|real| real.is_file()) else { continue };
        let is_input = inputs.iter().any(|input| fs::canonicalize(input).is_ok_and(|input| input == real));
        if is_input || is_program(report) || is_program(&real) {
            let what = if is_input { "this command reads" } else { "is a program" };
            bail!(
                "a report would replace `{}`, which {what}: give the report another name",
                report.display()
            );
        }
    }
    Ok(())
}

/// The text of a trace. Editors and PowerShell save it with a byte order mark, in UTF-8 or UTF-16.
///
/// # Errors
/// The file cannot be read, or is not text.
pub(crate) fn read_trace(path: &Path) -> anyhow::Result<String> {
    let name = path.display();
    let limit = if path.is_file() { u64::MAX } else { STREAM_BYTES_MAX };
    let mut file = File::open(path).with_context(|| format!("cannot read `{name}`"))?.take(limit);
    let mut bytes = Vec::new();
    let read = decoded(&mut file).read_to_end(&mut bytes);
    if file.limit() == 0 {
        bail!("`{name}` has not ended after {} MiB: write the trace to a file first", limit >> 20);
    }

    let text = String::from_utf8(bytes).ok();
    let text = text.with_context(|| format!("`{name}` is not text in UTF-8 or UTF-16: save it as UTF-8"))?;
    read.map(|_| text).with_context(|| format!("cannot read `{name}`"))
}
