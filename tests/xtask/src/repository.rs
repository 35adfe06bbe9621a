//! The files of the repository, as Git sees them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::SystemTime;
use std::{env, fs};

use anyhow::{Context, Result, ensure};

pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap_or(Path::new("."))
}

/// A command that runs at the root, without the variables that Cargo has set for this package. Build scripts
/// watch some of them, and would run again.
pub(crate) fn command(program: impl AsRef<Path>) -> Command {
    let mut command = Command::new(program.as_ref());
    command.current_dir(root()).stdin(Stdio::null());
    for (name, _) in env::vars_os() {
        if ["CARGO_PKG_", "CARGO_MANIFEST_"].iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }
    command
}

/// The standard output of a command that has to succeed.
pub(crate) fn output_of(command: &mut Command) -> Result<String> {
    let program = command.get_program().display().to_string();
    let output =
        command.stderr(Stdio::inherit()).output().with_context(|| format!("cannot run {program}"))?;
    ensure!(output.status.success(), "{program} failed: {}", output.status);
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

pub(crate) fn git(args: &[&str]) -> Result<String> {
    output_of(command("git").args(args))
}

/// The files that Git does not ignore, committed or not, relative to the root.
pub(crate) fn files() -> Result<Vec<PathBuf>> {
    let listed = git(&["ls-files", "-z", "--cached", "--others", "--exclude-standard", "--deduplicate"])?;
    let paths = listed.split_terminator('\0').map(PathBuf::from);
    Ok(paths.filter(|path| root().join(path).exists()).collect())
}

/// The text of a file below the root.
pub(crate) fn read(path: impl AsRef<Path>) -> Result<String> {
    let path = path.as_ref();
    fs::read_to_string(root().join(path)).with_context(|| format!("cannot read {}", path.display()))
}

/// The hash that the tree would have if everything were committed.
pub(crate) fn tree_hash() -> Result<String> {
    let scratch = tempfile::tempdir()?;
    let index = scratch.path().join("index");
    let git = |args: &[&str]| output_of(command("git").args(args).env("GIT_INDEX_FILE", &index));

    git(&["read-tree", "HEAD"])?;
    git(&["add", "--all"])?;
    Ok(git(&["write-tree"])?.trim().to_owned())
}

/// Files, with the hashes of their contents.
pub(crate) type Tree = BTreeMap<PathBuf, String>;

/// The files of the tree with this hash.
pub(crate) fn tree(hash: &str) -> Result<Tree> {
    let listed = git(&["ls-tree", "-r", "-z", hash])?;
    let entries = listed.split_terminator('\0').filter_map(|entry| entry.split_once('\t'));
    Ok(entries.map(|(content, path)| (path.into(), content.to_owned())).collect())
}

/// Files, with the times at which they were last changed.
#[derive(Default)]
pub(crate) struct Snapshot(Vec<(PathBuf, Option<SystemTime>)>);

impl Snapshot {
    pub(crate) fn of(files: impl IntoIterator<Item = PathBuf>) -> Self {
        Self(files.into_iter().map(|file| (file.clone(), modified(&file))).collect())
    }

    /// A file that has been changed or removed since.
    pub(crate) fn changed_file(&self) -> Option<&Path> {
        self.0.iter().find(|(file, time)| modified(file) != *time).map(|(file, _)| file.as_path())
    }
}

fn modified(file: &Path) -> Option<SystemTime> {
    root().join(file).symlink_metadata().ok()?.modified().ok()
}
