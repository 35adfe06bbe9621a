//! Finds the Cargo workspace around an emitted crate.
//!
//! Cargo cannot be asked: it may be missing, and it fails while a member has not been emitted yet. So this
//! reads the usual forms of `members`, of `exclude` and of dependencies with a `path`.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use verdi_driver::emission::Workspace;

/// The workspace above a folder, which must exist.
pub(super) fn around(folder: &Path) -> Workspace {
    let Ok(folder) = folder.canonicalize() else { return Workspace::Foreign };
    let Some(root) = folder.ancestors().skip(1).find(|above| manifest(above).contains("\n[workspace")) else {
        return Workspace::Absent;
    };

    let members = members(root);
    if !members.contains(&folder) {
        return Workspace::Foreign;
    }
    let mut others = members.iter().filter(|member| !member.starts_with(&folder));
    Workspace::Member {
        has_runtime: others.any(|other| manifest(other).contains("\nname=\"verdi-runtime\"")),
    }
}

/// The manifest in a folder, without comments and without spaces around `=`. All strings have double quotes,
/// and a line break comes before each line. Empty if there is no manifest.
pub(super) fn manifest(folder: &Path) -> String {
    let text = fs::read_to_string(folder.join("Cargo.toml")).unwrap_or_default();
    let mut plain = String::new();
    for line in text.lines() {
        let code = line.split('#').next().unwrap_or_default();
        plain.push('\n');
        plain.push_str(&Vec::from_iter(code.split('=').map(str::trim)).join("="));
    }
    plain.replace('\'', "\"")
}

/// The folders of the listed members, and of their dependencies below the root, unless they are excluded.
fn members(root: &Path) -> BTreeSet<PathBuf> {
    let text = manifest(root);
    let listed = workspace_list(&text, "members");
    let excluded = workspace_list(&text, "exclude");

    // As in Cargo, a member that is listed without a wildcard overrides `exclude`.
    let is_below = |folder: &Path, paths: &[&str]| paths.iter().any(|it| folder.starts_with(root.join(it)));
    let is_excluded = |folder: &Path| is_below(folder, &excluded) && !is_below(folder, &listed);

    let mut pending: Vec<PathBuf> = listed.iter().flat_map(|pattern| expand(root, pattern)).collect();
    pending.push(root.to_owned());

    let mut found = BTreeSet::new();
    while let Some(folder) = pending.pop() {
        let Ok(folder) = folder.canonicalize() else { continue };
        if folder.starts_with(root) && !is_excluded(&folder) && found.insert(folder.clone()) {
            let text = manifest(&folder);
            let paths = text.split("path=\"").skip(1).filter_map(|rest| rest.split('"').next());
            pending.extend(paths.map(|path| folder.join(path)));
        }
    }
    found
}

/// The strings of a list in the table `[workspace]` of a [`manifest`].
fn workspace_list<'a>(text: &'a str, key: &str) -> Vec<&'a str> {
    let table = text.split("\n[").find(|table| table.starts_with("workspace]")).unwrap_or_default();
    let list = table.split_once(&format!("\n{key}=[")).and_then(|(_, rest)| rest.split(']').next());
    list.unwrap_or_default().split('"').skip(1).step_by(2).collect()
}

/// The paths that match a pattern, each of whose components may have one `*`.
fn expand(root: &Path, pattern: &str) -> Vec<PathBuf> {
    let mut paths = vec![root.to_owned()];
    for component in pattern.split('/') {
        paths = match component.split_once('*') {
            None => paths.iter().map(|path| path.join(component)).collect(),
            Some((start, end)) => {
                let fits = |name: &str| name.strip_prefix(start).is_some_and(|rest| rest.ends_with(end));
                let entries = paths.iter().filter_map(|path| path.read_dir().ok()).flatten().flatten();
                entries.filter(|it| fits(&it.file_name().to_string_lossy())).map(|it| it.path()).collect()
            }
        };
    }
    paths
}
