//! Emitted crates and their programs: how they are built, run and judged.
//!
//! `verdic simulate` and `verdic torture` run clusters of an emitted program. Two things are judged: the
//! histories of the clients, against the machine that the system implements, and the events at the nodes,
//! against the model of the system.

use anyhow::{Context, anyhow, bail};
use serde_json::Value as Json;
use std::fmt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;
use verdi_diagnostics::Diagnostic;
use verdi_diagnostics::render::{Style, human_styled};
use verdi_driver::fs::Disk;
use verdi_driver::numbers::amount;
use verdi_driver::report::Exit;
use verdi_driver::session::Overrides;
use verdi_driver::{Session, SilentReporter};
use verdi_logs::conformance::{ConformanceOptions, check_logs, deployed_text};
use verdi_logs::histories::{
    HistoryOptions, check_histories, file_of, histories_exit, history_text, is_foreign_output, load_machine,
};

/// The most seconds that the search for one history takes.
const TIME_MAX: Duration = Duration::from_secs(60);
/// The most memory that it takes, in bytes.
const BYTES_MAX: u64 = 2 << 30;

/// An emitted crate, what its runs are judged by, and arguments for its program.
#[derive(Debug, clap::Args)]
pub(crate) struct EmittedArgs {
    /// Folder of the crate that `verdic emit` wrote
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// State machine to check client histories against, such as `kv_raft.verdi:KV`
    ///
    /// MACHINE has the same syntax as in `verdic history --as`.
    #[arg(long = "as", id = "machine", value_name = "MACHINE")]
    machine: String,
    /// Also check the nodes' event logs against the model
    ///
    /// Runs the same check as `verdic trace check`. FILE declares the crate's system, and defaults to the
    /// file that `--as` names.
    #[arg(long, value_name = "FILE", num_args = 0..=1, require_equals = true)]
    traces: Option<Option<PathBuf>>,
    /// More arguments for the program (see its own `--help`)
    ///
    /// Examples are `--faults partition` for `simulate` and `'put $key $value:8'` for `torture`.
    #[arg(last = true, value_name = "ARGUMENT")]
    pub(crate) program_args: Vec<String>,
}

impl EmittedArgs {
    /// Whether events at the nodes are judged.
    pub(crate) fn has_traces(&self) -> bool {
        self.traces.is_some()
    }
}

/// The arguments as on the command line, without those for the program.
impl fmt::Display for EmittedArgs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} --as {}", self.folder.display(), self.machine)?;
        match &self.traces {
            None => Ok(()),
            Some(None) => write!(f, " --traces"),
            Some(Some(file)) => write!(f, " --traces={}", file.display()),
        }
    }
}

/// The program of an emitted crate, and what its runs are judged by.
pub(crate) struct Judge<'a> {
    pub(crate) program: PathBuf,
    machine: &'a str,
    /// The model, if events at the nodes are judged.
    model: Option<Model<'a>>,
    style: &'a Style,
}

/// Where the model of a program is declared.
struct Model<'a> {
    file: &'a Path,
    system: String,
}

/// The files that a program wrote about a run.
pub(crate) struct Run {
    /// The history of the clients.
    history: PathBuf,
    /// The event log of each node, if there are any.
    events: Vec<PathBuf>,
}

impl Run {
    /// `events` gives the path of a node's event log by the number of the node.
    pub(crate) fn new(history: PathBuf, events: impl Fn(usize) -> PathBuf) -> Self {
        Self { history, events: (0..).map(events).take_while(|log| log.exists()).collect() }
    }

    /// Removes the files. A file that cannot be removed does no harm.
    pub(crate) fn remove(&self) {
        for file in self.events.iter().chain([&self.history]) {
            let _ = std::fs::remove_file(file);
        }
    }
}

/// The result for a run.
pub(crate) struct Verdict {
    pub(crate) exit: Exit,
    pub(crate) text: String,
}

impl<'a> Judge<'a> {
    /// Builds the crate.
    pub(crate) fn new(args: &'a EmittedArgs, style: &'a Style) -> anyhow::Result<Self> {
        let (program, machine) = (build(&args.folder)?, &args.machine);
        let model = match &args.traces {
            None => None,
            Some(file) => {
                let file = file.as_deref().or_else(|| file_of(machine).map(Path::new));
                let file =
                    file.context("`--as` names no file: pass the system's source file with `--traces=FILE`")?;
                let system = ask(&program, None)?["system"].as_str().unwrap_or_default().to_owned();
                Some(Model { file, system })
            }
        };
        Ok(Self { program, machine, model, style })
    }

    /// Whether it needs the event logs of the nodes.
    pub(crate) fn needs_events(&self) -> bool {
        self.model.is_some()
    }

    pub(crate) fn judge(&self, runs: &[Run]) -> anyhow::Result<Vec<Verdict>> {
        let mut verdicts = self.judge_histories(runs)?;
        if let Some(model) = &self.model {
            self.judge_events(model, runs, &mut verdicts)?;
        }
        Ok(verdicts)
    }

    /// Decides whether each history is linearizable as the machine.
    fn judge_histories(&self, runs: &[Run]) -> anyhow::Result<Vec<Verdict>> {
        let (mut session, program) = load_machine(&Disk, &[], self.machine);
        let program = program.map_err(|diagnostics| {
            self.error(&format!("`{}` is not a machine", self.machine), &session, &diagnostics)
        })?;
        let mut verdicts = Vec::new();
        for run in runs {
            let (files, memory, time) = (vec![run.history.clone()], Some(BYTES_MAX), Some(TIME_MAX));
            let options = HistoryOptions { files, format: None, fail: None, memory, time };
            let (results, errors) =
                check_histories(&mut session, program.clone(), &options, &SilentReporter)?;
            // Other inputs mean that `--as` names another machine. Other answers are the fault of the
            // cluster.
            if !errors.iter().all(is_foreign_output) {
                return Err(self.error("the history does not fit the machine", &session, &errors));
            }
            verdicts.push(match results.first() {
                Some(result) => {
                    Verdict { exit: histories_exit(&results, false), text: history_text(result, self.style) }
                }
                None => {
                    let error =
                        self.error("a client got an answer that the machine never gives", &session, &errors);
                    Verdict { exit: Exit::Failed, text: error.to_string() }
                }
            });
        }
        Ok(verdicts)
    }

    /// Decides whether the events at the nodes are a behaviour of the model. Runs whose history is wrong are
    /// skipped.
    fn judge_events(
        &self,
        Model { file, system }: &Model<'_>,
        runs: &[Run],
        verdicts: &mut [Verdict],
    ) -> anyhow::Result<()> {
        let session = Session::load_for(&Disk, &[file.to_path_buf()], &Overrides::deployed(Some(system)));
        let error = |diagnostics: &[Diagnostic]| {
            let what = format!("`{}` has no system `{system}`, which the program runs", file.display());
            self.error(&what, &session, diagnostics)
        };
        let check = session.main_check().ok().filter(|_| !session.has_errors());
        let check = check.ok_or_else(|| error(&session.diagnostics))?;
        let open = runs.iter().zip(verdicts).filter(|(_, verdict)| verdict.exit != Exit::Failed);
        for (run, verdict) in open {
            let result =
                check_logs(&session, check, &run.events, &ConformanceOptions::default(), &mut SilentReporter);
            let mut result = result.or_else(|wrong| Err(error(&wrong.into_diagnostics()?)))?;
            if result.unlogged > 0 {
                result
                    .undecided
                    .push(format!("{} wrote no event log", amount(result.unlogged as u64, "node")));
            }
            if result.exit() != Exit::AsExpected {
                verdict.exit = result.exit();
            }
            verdict.text += &deployed_text(&result, self.style);
        }
        Ok(())
    }

    fn error(&self, what: &str, session: &Session, diagnostics: &[Diagnostic]) -> anyhow::Error {
        anyhow!("{what}:\n{}", human_styled(&session.files, diagnostics, self.style))
    }
}

/// Builds an emitted crate with optimizations, and returns the path of its program.
pub(crate) fn build(folder: &Path) -> anyhow::Result<PathBuf> {
    let manifest = folder.join("Cargo.toml");
    if !manifest.is_file() {
        bail!("there is no crate in `{}`: `verdic emit` writes one", folder.display());
    }
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let built = Command::new(cargo)
        .args(["build", "--release", "--message-format", "json-render-diagnostics", "--manifest-path"])
        .arg(&manifest)
        .stderr(Stdio::inherit())
        .output()
        .context("cannot run cargo to build the crate")?;
    if !built.status.success() {
        bail!("the crate in `{}` does not build", folder.display());
    }
    let messages = String::from_utf8_lossy(&built.stdout);
    let mut programs = messages.lines().filter_map(|line| {
        Some(PathBuf::from(serde_json::from_str::<Json>(line).ok()?.get("executable")?.as_str()?))
    });
    programs.next_back().with_context(|| format!("the crate in `{}` has no program", folder.display()))
}

/// Asks an emitted program for its system, and with a script for the result of repeating that run.
pub(crate) fn ask(program: &Path, script: Option<&Path>) -> anyhow::Result<Json> {
    let name = program.display();
    // The system would look for a name without a folder in PATH.
    let path = std::fs::canonicalize(program).with_context(|| format!("cannot find the program `{name}`"))?;
    let output = Command::new(path).arg("replay").args(script).output();
    let output = output.with_context(|| format!("cannot run `{name}`"))?;
    let answer = serde_json::from_slice::<Json>(&output.stdout).ok();
    answer.filter(|answer| answer["system"].is_string()).with_context(|| {
        format!("`{name}` is not a program that `verdic emit` wrote, or is from another version")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The verdicts of runs in which a client of `KV` gives one input and gets one output.
    fn judged(calls: &[(&str, &str)]) -> anyhow::Result<Vec<Verdict>> {
        let folder = tempfile::tempdir()?;
        let mut runs = Vec::new();
        for (seed, (input, output)) in calls.iter().enumerate() {
            let history = folder.path().join(format!("{seed}.jsonl"));
            let invoke = format!(r#"{{"process":0,"type":"invoke","input":{input}}}"#);
            let answer = format!(r#"{{"process":0,"type":"ok","output":{output}}}"#);
            std::fs::write(&history, format!("{invoke}\n{answer}\n"))?;
            runs.push(Run { history, events: Vec::new() });
        }
        let machine = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/kv_raft.verdi:KV");
        Judge { program: PathBuf::new(), machine, model: None, style: &Style::PLAIN }.judge(&runs)
    }

    const GET: &str = r#"{"Get":{"key":"a"}}"#;

    #[test]
    fn an_answer_that_the_machine_lacks_fails_its_run() {
        let foreign = (GET, r#"{"Registered":{"client":3}}"#);
        let verdicts = judged(&[(GET, r#""Missing""#), foreign, (GET, r#""Missing""#)]).unwrap();
        let exits = Vec::from_iter(verdicts.iter().map(|verdict| verdict.exit));
        assert_eq!(exits, [Exit::AsExpected, Exit::Failed, Exit::AsExpected]);
        assert!(verdicts[1].text.contains("Registered"), "{}", verdicts[1].text);
    }

    #[test]
    fn an_answer_is_blamed_although_the_input_fits_only_as_a_cluster_writes_it() {
        let input = r#"{"CompareAndSet":{"key":"a","expected":null,"value":"b"}}"#;
        let verdicts = judged(&[(input, r#"{"Registered":{"client":3}}"#)]).unwrap();
        assert_eq!(verdicts[0].exit, Exit::Failed);
    }

    #[test]
    fn an_input_that_the_machine_lacks_is_an_error_of_the_command() {
        let error = judged(&[(r#""Acquire""#, r#""Granted""#)]).err().expect("the machine is another one");
        assert!(error.to_string().starts_with("the history does not fit the machine"), "{error}");
    }
}
