//! Finds the Cargo workspace around an emitted crate.
//!
//! Cargo cannot be asked: it may be missing, and it fails while a member has not been emitted yet.

use super::manifest::{Manifest, RUNTIME, WorkspaceTable};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use verdi_driver::emission::Workspace;

/// The workspace above a folder, which must exist. A broken manifest may be that of a workspace.
pub(super) fn around(folder: &Path) -> Workspace {
    let Ok(folder) = folder.canonicalize() else { return Workspace::Foreign };
    let mut otherwise = Workspace::Absent;
    for root in folder.ancestors().skip(1) {
        let Some(manifest) = Manifest::of(root) else {
            otherwise = Workspace::Foreign;
            continue;
        };
        let Some(table) = &manifest.workspace else { continue };

        let members = members(root, table);
        if !members.contains(&folder) {
            return Workspace::Foreign;
        }
        let has_runtime = members.iter().any(|member| !member.starts_with(&folder) && is_runtime(member));
        return Workspace::Member { has_runtime };
    }
    otherwise
}

fn is_runtime(folder: &Path) -> bool {
    Manifest::of(folder).is_some_and(|manifest| manifest.package("name") == Some(RUNTIME))
}

/// The folders of the listed members, and of their dependencies below the root, unless they are excluded.
fn members(root: &Path, table: &WorkspaceTable) -> BTreeSet<PathBuf> {
    // As in Cargo, a member that is listed without a wildcard overrides `exclude`.
    let is_below = |folder: &Path, paths: &[String]| paths.iter().any(|it| folder.starts_with(root.join(it)));
    let is_excluded = |folder: &Path| is_below(folder, &table.exclude) && !is_below(folder, &table.members);

    let mut pending: Vec<PathBuf> = table.members.iter().flat_map(|pattern| expand(root, pattern)).collect();
    pending.push(root.to_owned());

    let mut found = BTreeSet::new();
    while let Some(folder) = pending.pop() {
        let Ok(folder) = folder.canonicalize() else { continue };
        if folder.starts_with(root) && !is_excluded(&folder) && found.insert(folder.clone()) {
            let manifest = Manifest::of(&folder).unwrap_or_default();
            pending.extend(manifest.dependency_folders(&folder, root, table));
        }
    }
    found
}

/// The paths that match a pattern of `members`.
fn expand(root: &Path, pattern: &str) -> Vec<PathBuf> {
    let literal_root = glob::Pattern::escape(&root.to_string_lossy());
    let matches = glob::glob(&Path::new(&literal_root).join(pattern).to_string_lossy());
    let mut paths = Vec::from_iter(matches.into_iter().flatten().flatten());

    // As in Cargo, a pattern without matches is a plain path.
    if paths.is_empty() {
        paths.push(root.join(pattern));
    }
    paths
}
