//! The parts of a `Cargo.toml` that matter to an emitted crate.

use serde::Deserialize;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use toml::Value;

/// The name of the manifest within a crate.
pub(super) const FILE: &str = "Cargo.toml";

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
        toml::from_str(&fs::read_to_string(folder.join(FILE)).unwrap_or_default()).ok()
    }

    /// A string of the table `[package]`.
    pub(super) fn package(&self, key: &str) -> Option<&str> {
        self.package.get(key)?.as_str()
    }

    /// The folder of the runtime that the crate depends on.
    pub(super) fn runtime_path(&self) -> Option<&str> {
        path_of(self.dependencies.get(RUNTIME)?)
    }

    /// The `text` of a new manifest in the folder `to`, with the `[dependencies]` that only this one has.
    /// This one is in the folder `from`. `None` if there are none.
    pub(super) fn add_dependencies_to(&self, text: &str, from: &Path, to: &Path) -> Option<String> {
        let new: Self = toml::from_str(text).ok()?;
        let lacking = self.dependencies.iter().filter(|(name, _)| !new.dependencies.contains_key(*name));
        let lines: Vec<String> = lacking.map(|(name, it)| entry(name, &moved(it, from, to))).collect();

        let heading = "[dependencies]\n";
        (!lines.is_empty()).then(|| text.replacen(heading, &format!("{heading}{}\n", lines.join("\n")), 1))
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

/// A dependency of the crate in `from`, with a `path` that also leads to it from the crate in `to`.
fn moved(dependency: &Value, from: &Path, to: &Path) -> Value {
    let mut dependency = dependency.clone();
    if let Some(Value::String(path)) = dependency.get_mut("path")
        && fs::canonicalize(from.join(&*path)).ok() != fs::canonicalize(to.join(&*path)).ok()
        && let Ok(full) = std::path::absolute(from.join(&*path))
    {
        *path = full.display().to_string();
    }
    dependency
}

/// `key = value` in TOML, on one line.
fn entry(key: &str, value: &Value) -> String {
    let is_bare = key.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    format!("{} = {}", if is_bare { key.to_owned() } else { quoted(key) }, inline(value))
}

fn inline(value: &Value) -> String {
    match value {
        Value::String(text) => quoted(text),
        Value::Integer(number) => number.to_string(),
        Value::Float(number) => number.to_string(),
        Value::Boolean(truth) => truth.to_string(),
        Value::Datetime(time) => time.to_string(),
        Value::Array(values) => format!("[{}]", Vec::from_iter(values.iter().map(inline)).join(", ")),
        Value::Table(table) => {
            let entries: Vec<String> = table.iter().map(|(key, value)| entry(key, value)).collect();
            format!("{{ {} }}", entries.join(", "))
        }
    }
}

/// A string of TOML, which has the escapes of JSON.
fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}
