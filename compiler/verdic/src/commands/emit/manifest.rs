//! The parts of a `Cargo.toml` that matter to an emitted crate.

use serde::Deserialize;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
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
        self.dependencies.get(RUNTIME)?.get("path")?.as_str()
    }

    /// The folders of all dependencies that have a `path`. Those that the crate inherits are in the list of
    /// its workspace.
    pub(super) fn dependency_paths(&self) -> Vec<&str> {
        let mut tables = vec![&self.dependencies, &self.dev_dependencies, &self.build_dependencies];
        tables.extend(self.workspace.as_ref().map(|workspace| &workspace.dependencies));

        let mut paths = Vec::new();
        for dependency in tables.into_iter().flat_map(Dependencies::values) {
            paths.extend(dependency.get("path").and_then(Value::as_str));
        }
        for target in self.target.values() {
            paths.extend(target.dependency_paths());
        }
        paths
    }
}
