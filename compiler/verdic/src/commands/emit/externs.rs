//! Passes the extern kinds of a crate, and the user's code for them, on to the next crate.

use super::manifest::{FILE, Manifest};
use super::{EmitArgs, Files, earlier, write};
use anyhow::{Context, bail};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_driver::emission::{Earlier, Package};
use walkdir::WalkDir;

/// The folder with the user's code, unless a kind has taken its name.
const FOLDER: &str = "src/externs";

/// The kinds whose calls the user's code answers.
pub(super) struct Externs {
    pub(super) kinds: Vec<String>,
    /// Those of them that only an earlier crate names.
    inherited: Vec<String>,
}

impl Externs {
    /// The kinds of `--extern`, of the `upgraded` crate and of the overwritten one, without those of
    /// `--model`. `declared` are all kinds of the system, or none if it has errors.
    pub(super) fn choose(
        args: &EmitArgs,
        upgraded: Option<&Earlier>,
        declared: &[String],
    ) -> anyhow::Result<Self> {
        let overwritten = earlier(&args.out).ok();
        let crates = || upgraded.into_iter().chain(&overwritten);
        let before: BTreeSet<&String> = crates().flat_map(Earlier::extern_kinds).collect();

        let is_undecided = crates().next().is_none() && args.extern_kinds.is_empty();
        if is_undecided && args.model_kinds.is_empty() && args.out.join(FOLDER).is_dir() {
            bail!(
                "`{}` has code in `{FOLDER}`, but no crate that says which kinds are extern: name each with \
                 `--extern KIND`, or with `--model KIND` to run its model",
                args.out.display()
            );
        }
        for kind in &args.model_kinds {
            if args.extern_kinds.contains(kind) {
                bail!("`--extern {kind}` and `--model {kind}` exclude each other: remove one");
            }
            if !declared.is_empty() && !declared.contains(kind) && !before.contains(kind) {
                bail!("`--model {kind}` names no kind of node: the system has `{}`", declared.join("`, `"));
            }
        }

        let is_named = |kind: &String| args.extern_kinds.contains(kind) || args.model_kinds.contains(kind);
        let inherited: Vec<String> = before.into_iter().filter(|kind| !is_named(kind)).cloned().collect();
        Ok(Self { kinds: args.extern_kinds.iter().chain(&inherited).cloned().collect(), inherited })
    }

    /// Adds to the errors about extern kinds why a kind is extern without `--extern`.
    pub(super) fn explain(&self, mut errors: Vec<Diagnostic>) -> Vec<Diagnostic> {
        for error in errors.iter_mut().filter(|error| error.code == codes::V0766) {
            error.notes.extend(self.inherited.iter().map(|kind| {
                format!(
                    "`{kind}` is extern in the earlier crate; if it is gone, or is to run its model, add \
                     `--model {kind}`"
                )
            }));
        }
        errors
    }
}

/// Leaves the manifest in `out` to the user while their code is there, even if no kind is extern now.
pub(super) fn keep_manifest(out: &Path, package: &mut Package) {
    if out.join(FOLDER).is_dir() {
        package.own.push(FILE.to_owned());
    }
}

/// Copies the user's code and its dependencies from the crate `from` to the crate `out`. `stubs` are the
/// first contents of the user's files, and nothing else is replaced. Returns what was copied.
pub(super) fn carry_over(from: &Path, out: &Path, stubs: &Files) -> anyhow::Result<Vec<String>> {
    let mut folders = stubs.iter().filter_map(|(path, _)| Some(path.rsplit_once('/')?.0));
    let Some(folder) = folders.find(|folder| *folder != "src") else { return Ok(Vec::new()) };
    let stub_of = |name: &str| stubs.iter().find(|(path, _)| path == name).map(|(_, text)| text.as_bytes());

    let mut copied = Vec::new();
    for name in files_in(from, folder)? {
        let source = from.join(&name);
        let code = fs::read(&source).with_context(|| format!("cannot read `{}`", source.display()))?;
        let target = out.join(&name);
        let is_stub = |there: Vec<u8>| there != code && stub_of(&name) == Some(there.as_slice());
        if !target.exists() || fs::read(&target).is_ok_and(is_stub) {
            write(&target, &code)?;
            copied.push(name);
        }
    }

    let manifest = fs::read_to_string(out.join(FILE)).unwrap_or_default();
    if stub_of(FILE) == Some(manifest.as_bytes())
        && let Some(text) = Manifest::of(from).and_then(|it| it.add_dependencies_to(&manifest, from, out))
    {
        write(&out.join(FILE), &text)?;
        copied.push("dependencies".to_owned());
    }
    Ok(copied)
}

/// The paths within a crate of the files below one of its folders, which need not exist.
fn files_in(root: &Path, folder: &str) -> anyhow::Result<Vec<String>> {
    let folder = root.join(folder);
    let mut names = Vec::new();
    if folder.is_dir() {
        for entry in WalkDir::new(&folder).follow_links(true).sort_by_file_name() {
            let entry = entry.with_context(|| format!("cannot read `{}`", folder.display()))?;
            if entry.file_type().is_file() {
                let name = entry.path().strip_prefix(root)?.to_string_lossy();
                names.push(name.replace(std::path::MAIN_SEPARATOR, "/"));
            }
        }
    }
    Ok(names)
}
