//! The parts of a `Cargo.toml` that matter to an emitted crate.

use serde::Deserialize;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use toml::Value;

/// The name of the runtime's crate, unless a workspace already has one.
pub(super) const RUNTIME: &str = "verdi-runtime";

/// A table of dependencies. Each is a version, or a table with details.
type Dependencies = BTreeMap<String, Value>;

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub(super) struct Manifest {
    pub(super) workspace: Option<WorkspaceTable>,
    package: BTreeMap<String, Value>,
    dependencies: Dependencies,
    dev_dependencies: Dependencies,
    build_dependencies: Dependencies,
    /// Editions before 2024 also allow these two spellings.
    #[serde(rename = "dev_dependencies")]
    old_dev_dependencies: Dependencies,
    #[serde(rename = "build_dependencies")]
    old_build_dependencies: Dependencies,
    /// The dependencies of single platforms.
    target: BTreeMap<String, Manifest>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct WorkspaceTable {
    pub(super) members: Vec<String>,
    pub(super) exclude: Vec<String>,
    dependencies: Dependencies,
}

impl Manifest {
    /// The manifest in a folder, which is empty if the folder has none. `None` if Cargo would refuse it.
    pub(super) fn of(folder: &Path) -> Option<Self> {
        toml::from_str(&fs::read_to_string(folder.join("Cargo.toml")).unwrap_or_default()).ok()
    }

    /// A string of the table `[package]`.
    pub(super) fn package(&self, key: &str) -> Option<&str> {
        self.package.get(key)?.as_str()
    }

    /// The folder of the runtime that the crate depends on.
    pub(super) fn runtime_path(&self) -> Option<&str> {
        path_of(self.dependencies.get(RUNTIME)?)
    }

    /// The folders of the dependencies that have a `path`. The crate is in `folder`, and may inherit
    /// dependencies from the workspace in `root`.
    pub(super) fn dependency_folders(
        &self,
        folder: &Path,
        root: &Path,
        table: &WorkspaceTable,
    ) -> Vec<PathBuf> {
        let mut folders = Vec::new();
        let tables = [
            &self.dependencies,
            &self.dev_dependencies,
            &self.build_dependencies,
            &self.old_dev_dependencies,
            &self.old_build_dependencies,
        ];
        for (name, dependency) in tables.into_iter().flatten() {
            let (base, details) = match dependency.get("workspace") {
                Some(_) => (root, table.dependencies.get(name)),
                None => (folder, Some(dependency)),
            };
            folders.extend(details.and_then(path_of).map(|path| base.join(path)));
        }
        for target in self.target.values() {
            folders.extend(target.dependency_folders(folder, root, table));
        }
        folders
    }
}

fn path_of(dependency: &Value) -> Option<&str> {
    dependency.get("path")?.as_str()
}
