//! The record of the file that a crate was emitted from.

use anyhow::{Context, ensure};
use std::fs;
use std::path::{Component, MAIN_SEPARATOR, Path, PathBuf};

/// The name of the record within the crate. Its path is relative to the crate, so both can move together.
const NAME: &str = ".verdic-source";

const ADVICE: &str = "pass the system's source file with `--traces=FILE`";

/// Records the source of the crate in a folder. A source without a path, such as a pipe, is not recorded.
pub(crate) fn record(folder: &Path, source: &Path) -> anyhow::Result<()> {
    let (Ok(from), Ok(to)) = (fs::canonicalize(folder), fs::canonicalize(source)) else { return Ok(()) };
    let common = from.components().zip(to.components()).take_while(|(one, other)| one == other).count();
    let upwards = from.components().skip(common).map(|_| Component::ParentDir);
    let relative: PathBuf = upwards.chain(to.components().skip(common)).collect();
    // A crate that was emitted on Windows may be tested on Linux.
    let relative = relative.to_string_lossy().replace(MAIN_SEPARATOR, "/");

    verdi_driver::saving::save(&folder.join(NAME), &format!("{relative}\n"))
}

/// The source of the crate in a folder.
pub(super) fn find(folder: &Path) -> anyhow::Result<PathBuf> {
    let name = folder.display();
    let record = fs::read_to_string(folder.join(NAME)).ok();
    let record =
        record.with_context(|| format!("the crate in `{name}` does not name its source: {ADVICE}"))?;

    let source = folder.join(record.trim_end());
    ensure!(source.is_file(), "the crate's source `{}` is gone: {ADVICE}", source.display());
    Ok(source)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_source_is_found_after_its_project_has_moved() {
        let root = tempfile::tempdir().unwrap();
        let path = |name: &str| root.path().join(name);
        fs::create_dir_all(path("old/crates/shop")).unwrap();
        fs::write(path("old/shop.verdi"), "the model").unwrap();
        assert!(find(&path("old/crates/shop")).is_err());

        record(&path("old/crates/shop"), &path("old/shop.verdi")).unwrap();
        fs::rename(path("old"), path("new")).unwrap();
        assert_eq!(fs::read_to_string(find(&path("new/crates/shop")).unwrap()).unwrap(), "the model");
    }
}
