//! The warning about a forgotten `--extern`, without which a node runs its model instead of the user's code.

use crate::console::Console;
use std::path::Path;
use walkdir::WalkDir;

const FOLDER: &str = "src/externs";

/// Warns of each file for an extern kind in the crate `out` that is not among the crate's `own` files.
pub(super) fn warn(out: &Path, own: &[String], console: &Console) {
    let entries = WalkDir::new(out.join(FOLDER)).min_depth(1).max_depth(1).sort_by_file_name();
    for entry in entries.into_iter().flatten() {
        let path = format!("{FOLDER}/{}", entry.file_name().to_string_lossy());
        let has_model = out.join("src").join(entry.file_name()).is_file();
        if has_model && !own.contains(&path) {
            console
                .err(&format!("warning: {path} is not used: without `--extern`, its node runs the model\n"));
        }
    }
}
