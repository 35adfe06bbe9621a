//! Updates the runtime's entry in the lock file of an emitted crate, so that `cargo build --locked` works.

use super::manifest::Manifest;
use std::fs;
use std::path::Path;
use verdi_driver::emission::LOCK;

/// The lock file in a folder, with the name and version of the runtime that the manifest there uses.
///
/// `None` if nothing changes. A file that is a link, or has several runtimes, is left to Cargo.
pub(super) fn updated(folder: &Path) -> Option<String> {
    let runtime = Manifest::of(&folder.join(Manifest::of(folder)?.runtime_path()?))?;
    let name = runtime.package("name")?;
    let version = runtime.package("version")?;

    let path = folder.join(LOCK);
    let old = fs::read_to_string(&path).ok()?;
    let mut entries = old.split("[[package]]").filter(|entry| entry.contains("\nname = \"verdi-runtime"));
    let entry = entries.next()?;
    if entries.next().is_some() || path.is_symlink() {
        return None;
    }

    let old_name = string_after(entry, "\nname = ")?;
    let old_version = string_after(entry, "\nversion = ")?;
    let new = old
        .replace(entry, &entry.replacen(old_version, version, 1))
        .replace(&format!("\"{old_name}\""), &format!("\"{name}\""));
    (new != old).then_some(new)
}

/// The contents of the quoted string that follows the first `key` in a text.
fn string_after<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    let (_, rest) = text.split_once(key)?;
    rest.strip_prefix('"')?.split('"').next()
}
