//! Files with the conditions of a proof, and the SMT solver that checks them.

use super::ProveOptions;
use super::watch::Watch;
use anyhow::{Context, bail};
use std::collections::BTreeSet;
use std::io::{Read, Seek};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;
use verdi_logic::Condition;
use verdi_machine::platform::Instant;
use verdi_prove::Certify;

/// How long a solver may take for one file. With quantifiers, it may never end.
const PATIENCE: Duration = Duration::from_secs(120);

/// What became of the certificates of a proof.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certified {
    /// The number of files.
    pub files: usize,
    /// The solver that agreed with all of them.
    pub solver: Option<String>,
}

/// Proves something, and keeps its certificates if they are wanted. They are left incomplete if the proof is stopped.
///
/// # Errors
/// They cannot be written, or the solver does not agree.
pub(super) fn with_certificates<T>(
    options: &ProveOptions,
    name: &str,
    watch: &Watch<'_>,
    prove: impl FnOnce(Option<Certify<'_>>) -> T,
) -> anyhow::Result<(T, Option<Certified>)> {
    let mut certificates = Certificates::new(options, name)?;
    let proof = match &mut certificates {
        None => prove(None),
        Some(certificates) => {
            prove(Some(&mut |invariant: &str, conditions| certificates.add(invariant, conditions)))
        }
    };
    if watch.stopped().is_some() {
        return Ok((proof, None));
    }
    Ok((
        proof,
        certificates
            .map(|it| watch.during(format!("checking the certificates of {name}"), || it.finish(watch)))
            .transpose()?
            .flatten(),
    ))
}

/// The files of a proof.
struct Certificates {
    folder: PathBuf,
    /// Removes the folder, if nobody asked for it.
    temporary: Option<tempfile::TempDir>,
    solver: Option<String>,
    /// The first parts of the files' names, in lower case.
    stems: BTreeSet<String>,
    files: BTreeSet<String>,
    error: Option<anyhow::Error>,
}

impl Certificates {
    /// `None` if none were asked for.
    fn new(options: &ProveOptions, name: &str) -> anyhow::Result<Option<Self>> {
        let temporary = match (&options.certificates, &options.check_with) {
            (None, None) => return Ok(None),
            (None, Some(_)) => Some(tempfile::tempdir()?),
            (Some(_), _) => None,
        };
        let folder = options.certificates.clone().or(temporary.as_ref().map(|it| it.path().to_owned()));
        let folder = folder.unwrap_or_default().join(name);
        std::fs::create_dir_all(&folder).with_context(|| format!("cannot create `{}`", folder.display()))?;
        let solver = options.check_with.clone();
        Ok(Some(Self {
            folder,
            temporary,
            solver,
            stems: BTreeSet::new(),
            files: BTreeSet::new(),
            error: None,
        }))
    }

    fn add(&mut self, invariant: &str, conditions: &[Condition]) {
        let stem = self.reserve_stem(invariant);
        for (number, Condition { title, script }) in conditions.iter().enumerate() {
            let name = format!("{stem}.{number:02}.smt2");
            let text = format!("; `{invariant}` holds {title}\n; The expected answer is `unsat`.\n{script}");
            match crate::saving::save(&self.folder.join(&name), &text) {
                Ok(()) => drop(self.files.insert(name)),
                Err(error) => self.error = Some(error),
            }
        }
    }

    /// A name for an invariant's files that overwrites no others. An invariant that was found may have the
    /// name of a declared one, and the file systems of macOS and Windows ignore case.
    fn reserve_stem(&mut self, invariant: &str) -> String {
        let mut stem = invariant.to_owned();
        while is_device(&stem) || !self.stems.insert(stem.to_lowercase()) {
            stem.push('_');
        }
        stem
    }

    /// Lets the solver check all files. `None` if nothing was proved, or if it is stopped.
    fn finish(self, watch: &Watch<'_>) -> anyhow::Result<Option<Certified>> {
        if let Some(error) = self.error {
            return Err(error);
        }
        if let Some(solver) = &self.solver {
            for file in &self.files {
                let answer = ask(solver, &self.folder.join(file), watch);
                let Some(answer) = answer.with_context(|| format!("cannot run `{solver}`"))? else {
                    return Ok(None);
                };
                if answer.trim() != "unsat" {
                    let answer = answer.lines().next().unwrap_or("nothing").to_owned();
                    let keep = if self.temporary.is_some() {
                        "; `--certificates FOLDER` keeps the file"
                    } else {
                        ""
                    };
                    bail!("`{solver}` does not confirm `{file}`: it answers `{answer}`, not `unsat`{keep}");
                }
            }
        }
        let files = self.files.len();
        Ok((files > 0).then_some(Certified { files, solver: self.solver }))
    }
}

/// Whether Windows opens a device for a file whose name has this part before its first dot.
fn is_device(stem: &str) -> bool {
    let stem = stem.to_lowercase();
    let is_port = matches!(stem.strip_suffix(|c: char| c.is_ascii_digit()), Some("com" | "lpt"));
    cfg!(windows) && (is_port || matches!(stem.as_str(), "aux" | "con" | "nul" | "prn"))
}

/// What a solver prints for a file, or `timeout`. `None` if the proof is stopped first.
fn ask(solver: &str, file: &Path, watch: &Watch<'_>) -> std::io::Result<Option<String>> {
    let mut out = tempfile::tempfile()?;
    let mut command = Command::new(solver);
    let mut child =
        command.arg(file).stdin(Stdio::null()).stdout(out.try_clone()?).stderr(Stdio::null()).spawn()?;
    let began = Instant::now();
    while child.try_wait()?.is_none() && !watch.poll() {
        if began.elapsed() > PATIENCE {
            child.kill()?;
            return child.wait().map(|_| Some("timeout".to_owned()));
        }
        std::thread::sleep(Duration::from_millis(1));
    }
    // Ctrl-C also reaches the solver, which then has no answer.
    if watch.poll() {
        child.kill()?;
        return child.wait().map(|_| None);
    }
    let mut answer = Vec::new();
    out.rewind().and_then(|()| out.read_to_end(&mut answer))?;
    Ok(Some(String::from_utf8_lossy(&answer).into_owned()))
}
