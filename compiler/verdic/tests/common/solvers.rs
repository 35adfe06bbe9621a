//! Hides installed SMT solvers from `verdic`, so that a proof has the same result on every machine.

use std::env;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

const SOLVERS: [&str; 2] = ["z3", "cvc5"];

/// A value for `PATH` with all installed programs except the solvers.
pub(crate) fn path_without_solvers() -> &'static OsStr {
    static PATH: OnceLock<OsString> = OnceLock::new();
    PATH.get_or_init(|| {
        let path = env::var_os("PATH").unwrap_or_default();
        env::join_paths(env::split_paths(&path).map(hide_solvers)).expect("the folders have no separator")
    })
    .as_os_str()
}

/// Replaces a folder that has a solver, such as `/usr/bin`, with one that links to its other programs.
fn hide_solvers(folder: PathBuf) -> PathBuf {
    if !SOLVERS.iter().any(|name| folder.join(name).with_extension(env::consts::EXE_EXTENSION).exists()) {
        return folder;
    }

    let folder = folder.canonicalize().expect("the folder exists");
    let name = folder.to_string_lossy().replace(['/', '\\', ':', '?'], "_");
    let links = Path::new(env!("CARGO_TARGET_TMPDIR")).join("without-solvers").join(name);
    std::fs::create_dir_all(&links).expect("the folder can be made");

    #[cfg(unix)]
    for entry in std::fs::read_dir(&folder).expect("the folder can be read").flatten() {
        if !SOLVERS.iter().any(|name| entry.file_name() == *name) {
            // Another test process may have made the link.
            let _ = std::os::unix::fs::symlink(entry.path(), links.join(entry.file_name()));
        }
    }
    links
}
