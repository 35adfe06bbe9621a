//! Files that are written only to be shown: those of the library, and the reports of runs.

use std::io;
use std::path::{Path, PathBuf};
use verdi_driver::stdlib::LibraryModule;

/// A folder of this user, so that nobody else can change what is shown.
fn folder() -> PathBuf {
    dirs::cache_dir().unwrap_or_else(std::env::temp_dir).join("verdi")
}

fn library_folder() -> PathBuf {
    folder().join(format!("library-{}", env!("CARGO_PKG_VERSION")))
}

/// Whether a path is a copy of a file of the library.
pub(crate) fn is_library(path: &Path) -> bool {
    let folder = library_folder();
    // On Windows, a canonical path has a prefix that an editor's paths lack.
    path.starts_with(&folder) || folder.canonicalize().is_ok_and(|real| path.starts_with(real))
}

/// A copy of a file of the library.
pub(crate) fn library(module: &LibraryModule) -> Option<PathBuf> {
    written(&library_folder().join(module.path), module.text).ok()
}

/// The report of a run.
pub(crate) fn report(title: &str, text: &str) -> io::Result<PathBuf> {
    let name: String = title.chars().map(|c| if c.is_alphanumeric() { c } else { '-' }).take(60).collect();
    written(&folder().join("reports").join(format!("{name}.txt")), text)
}

fn written(path: &Path, text: &str) -> io::Result<PathBuf> {
    if std::fs::read_to_string(path).ok().as_deref() != Some(text) {
        std::fs::create_dir_all(path.parent().unwrap_or(path))?;
        std::fs::write(path, text)?;
    }
    Ok(path.to_owned())
}
