//! Builds the test executables, and lists their tests.

mod label;
mod tools;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use serde::Deserialize;

use crate::repository::{command, output_of};
pub(crate) use label::{Label, Tier};
pub(crate) use tools::{Tool, search_path};

/// With another selection of crates, the dependencies would have other features, and be compiled again.
const CRATES: [&str; 5] = ["--workspace", "--exclude", "verdi-bench", "--exclude", "xtask"];

/// The executables that Cargo builds if nothing is named.
const QUICK: [&str; 3] = ["verdic", "cli", "programs"];

/// The executable that Cargo builds only if it is named.
const SYSTEM: &str = "system";

#[derive(Clone, Debug)]
pub(crate) struct Executable {
    pub(crate) name: String,
    pub(crate) profile: String,
    pub(crate) path: PathBuf,
    /// The folder of the package, in which the tests expect to run.
    pub(crate) folder: PathBuf,
}

#[derive(Clone, Debug)]
pub(crate) struct Test {
    pub(crate) executable: Executable,
    /// The name within the executable.
    pub(crate) name: String,
    pub(crate) label: Label,
}

impl Test {
    /// The name within the workspace: `all::sweep::generated::searches_agree`.
    pub(crate) fn id(&self) -> String {
        format!("{}::{}", self.executable.name, self.name)
    }

    /// Whether plain `cargo test` runs the test.
    pub(crate) fn is_quick(&self) -> bool {
        QUICK.contains(&self.executable.name.as_str()) && self.label == Label::default()
    }

    /// The module of the test, or the folder of its program.
    pub(crate) fn module(&self) -> String {
        let id = self.id();
        let end = id.rfind('/').or_else(|| id.rfind("::")).unwrap_or(id.len());
        id[..end].to_owned()
    }
}

/// A line of Cargo's JSON output that reports an executable.
#[derive(Deserialize)]
struct Artifact {
    executable: PathBuf,
    manifest_path: PathBuf,
    target: Target,
    profile: Profile,
}

#[derive(Deserialize)]
struct Target {
    name: String,
}

#[derive(Deserialize)]
struct Profile {
    test: bool,
}

/// Builds and lists the tests of a workspace. `targets` are flags of Cargo; none means all executables.
pub(crate) fn build(workspace: &Path, profile: &str, targets: &[String]) -> Result<Vec<Test>> {
    let cargo = |args: &[&str]| {
        let mut cargo = command("cargo");
        cargo.current_dir(workspace).args(args).args(CRATES).args(["--locked", "--profile", profile]);
        cargo.arg("--message-format=json-render-diagnostics");
        // Two workspaces would overwrite each other's executables in a common folder.
        cargo.arg("--target-dir").arg(workspace.join("target"));
        cargo
    };

    let mut messages = output_of(cargo(&["test", "--no-run"]).args(targets))?;
    if targets.is_empty() {
        messages += &output_of(&mut cargo(&["test", "--no-run", "--test", SYSTEM]))?;
    } else {
        // The tests of the runtime start its example, which Cargo builds only if no target is named.
        output_of(&mut cargo(&["build", "--quiet", "--examples"]))?;
    }

    let artifacts = messages.lines().filter_map(|line| serde_json::from_str::<Artifact>(line).ok());
    let mut tests = Vec::new();
    for artifact in artifacts.filter(|artifact| artifact.profile.test) {
        let executable = Executable {
            name: artifact.target.name,
            profile: profile.to_owned(),
            path: artifact.executable,
            folder: artifact.manifest_path.parent().context("a manifest has no folder")?.to_owned(),
        };
        tests.extend(executable.tests()?);
    }
    tests.sort_by_cached_key(Test::id);
    Ok(tests)
}

impl Executable {
    pub(crate) fn command(&self) -> Command {
        let mut command = command(&self.path);
        command.current_dir(&self.folder).env("CARGO_MANIFEST_DIR", &self.folder);
        command
    }

    fn tests(&self) -> Result<Vec<Test>> {
        let mut labels = self.labels()?;
        let test = |name: String| {
            let label = labels.remove(&name).unwrap_or_default();
            Test { executable: self.clone(), name, label }
        };
        Ok(self.list(&[])?.into_iter().map(test).collect())
    }

    fn list(&self, flags: &[&str]) -> Result<Vec<String>> {
        let listed = output_of(self.command().arg("--list").args(flags))?;
        Ok(listed.lines().filter_map(|line| line.strip_suffix(": test")).map(str::to_owned).collect())
    }

    /// The labels of the ignored tests. The harness prints a reason only when it passes over its test.
    fn labels(&self) -> Result<BTreeMap<String, Label>> {
        let ignored = self.list(&["--ignored"])?;
        if ignored.is_empty() {
            return Ok(BTreeMap::new());
        }

        let report = output_of(self.command().arg("--exact").args(&ignored))?;
        let label = |name: String| {
            let start = format!("test {name} ... ignored, ");
            let reason = report.lines().find_map(|line| line.strip_prefix(&start)).unwrap_or_default();
            let label =
                reason.parse().with_context(|| format!("the `#[ignore]` of {}::{name}", self.name))?;
            Ok((name, label))
        };
        ignored.into_iter().map(label).collect()
    }
}
