//! Emitted crates and their programs: how they are built, run and judged.
//!
//! `verdic simulate` and `verdic torture` run clusters of an emitted program. Two things are judged: the
//! histories of the clients, against the machine that the system implements, and the events at the nodes,
//! against the model of the system.

pub(crate) mod source;

use crate::files::is_program;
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
use verdi_driver::options::quote;
use verdi_driver::report::Exit;
use verdi_driver::session::Overrides;
use verdi_driver::{Session, SilentReporter};
use verdi_logs::conformance::{ConformanceOptions, check_logs, deployed_text, scope_lines};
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
    pub(crate) folder: PathBuf,
    /// State machine to check client histories against, such as `kv_raft.verdi:KV`
    ///
    /// MACHINE has the same syntax as in `verdic history --as`. Without this option, `--traces` is implied.
    #[arg(long = "as", id = "machine", value_name = "MACHINE")]
    machine: Option<String>,
    /// Also check the nodes' event logs against the model
    ///
    /// Runs the same check as `verdic trace check`. FILE declares the crate's system, and defaults to the
    /// file that `--as` names, or else to the file that the crate was emitted from.
    #[arg(long, value_name = "FILE", num_args = 0..=1, require_equals = true)]
    traces: Option<Option<PathBuf>>,
    /// Evaluate invariants only after every Nth event, as in `verdic trace check`
    #[arg(long, value_name = "N", hide_short_help = true, value_parser = clap::value_parser!(u64).range(1..))]
    every: Option<u64>,
    /// More arguments for the program (see its own `--help`)
    ///
    /// Examples are `--faults partition` for `simulate` and `'put $key $value:8'` for `torture`.
    #[arg(last = true, value_name = "ARGUMENT")]
    pub(crate) program_args: Vec<String>,
}

impl EmittedArgs {
    /// Whether events at the nodes are judged.
    pub(crate) fn has_traces(&self) -> bool {
        self.traces.is_some() || self.every.is_some() || !self.has_machine()
    }

    /// Whether the histories of clients are judged.
    pub(crate) fn has_machine(&self) -> bool {
        self.machine.is_some()
    }

    /// The file that declares the crate's system.
    fn model_file(&self) -> anyhow::Result<PathBuf> {
        let of_machine = self.machine.as_deref().and_then(file_of).map(PathBuf::from);
        self.traces.clone().flatten().or(of_machine).map_or_else(|| source::find(&self.folder), Ok)
    }
}

/// The arguments as on the command line, without those for the program.
impl fmt::Display for EmittedArgs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.folder.display())?;
        if let Some(machine) = &self.machine {
            write!(f, " --as {machine}")?;
        }
        if let Some(every) = self.every {
            write!(f, " --every {every}")?;
        }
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
    machine: Option<&'a str>,
    /// The model, if events at the nodes are judged.
    model: Option<Model>,
    style: &'a Style,
}

/// Where the model of a program is declared.
struct Model {
    file: PathBuf,
    system: String,
    options: ConformanceOptions,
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
    /// Lines that say which properties of the model were checked, and which were not.
    pub(crate) scope: Vec<String>,
}

impl Verdict {
    fn new(exit: Exit, text: String) -> Self {
        Self { exit, text, scope: Vec::new() }
    }
}

impl<'a> Judge<'a> {
    /// Builds the crate.
    pub(crate) fn new(args: &'a EmittedArgs, style: &'a Style) -> anyhow::Result<Self> {
        let program = build(&args.folder)?;
        let mut model = None;
        if args.has_traces() {
            let system = ask(&program, None)?["system"].as_str().unwrap_or_default().to_owned();
            let options = ConformanceOptions { every: args.every, ..ConformanceOptions::default() };
            model = Some(Model { file: args.model_file()?, system, options });
        }
        Ok(Self { program, machine: args.machine.as_deref(), model, style })
    }

    /// Whether it needs the event logs of the nodes.
    pub(crate) fn needs_events(&self) -> bool {
        self.model.is_some()
    }

    pub(crate) fn judge(&self, runs: &[Run]) -> anyhow::Result<Vec<Verdict>> {
        let mut verdicts = match self.machine {
            Some(machine) => self.judge_histories(machine, runs)?,
            None => runs.iter().map(|_| Verdict::new(Exit::AsExpected, String::new())).collect(),
        };
        if let Some(model) = &self.model {
            self.judge_events(model, runs, &mut verdicts)?;
        }
        Ok(verdicts)
    }

    /// Decides whether each history is linearizable as the machine.
    fn judge_histories(&self, machine: &str, runs: &[Run]) -> anyhow::Result<Vec<Verdict>> {
        let (mut session, program) = load_machine(&Disk, &[], machine);
        let program = program.map_err(|diagnostics| {
            self.error(&format!("`{machine}` is not a machine"), &session, &diagnostics)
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
                    Verdict::new(histories_exit(&results, false), history_text(result, self.style))
                }
                None => {
                    let error =
                        self.error("a client got an answer that the machine never gives", &session, &errors);
                    Verdict::new(Exit::Failed, error.to_string())
                }
            });
        }
        Ok(verdicts)
    }

    /// Decides whether the events at the nodes are a behaviour of the model. Runs whose history is wrong are
    /// skipped.
    fn judge_events(
        &self,
        Model { file, system, options }: &Model,
        runs: &[Run],
        verdicts: &mut [Verdict],
    ) -> anyhow::Result<()> {
        let session =
            Session::load_for(&Disk, std::slice::from_ref(file), &Overrides::deployed(Some(system)));
        let error = |diagnostics: &[Diagnostic]| {
            let what = format!("`{}` has no system `{system}`, which the program runs", file.display());
            self.error(&what, &session, diagnostics)
        };
        let check = session.main_check().ok().filter(|_| !session.has_errors());
        let check = check.ok_or_else(|| error(&session.diagnostics))?;
        let open = runs.iter().zip(verdicts).filter(|(_, verdict)| verdict.exit != Exit::Failed);
        for (run, verdict) in open {
            let result = check_logs(&session, check, &run.events, options, &mut SilentReporter);
            let mut result = result.or_else(|wrong| Err(error(&wrong.into_diagnostics()?)))?;
            if result.unlogged > 0 {
                result
                    .undecided
                    .push(format!("{} wrote no event log", amount(result.unlogged as u64, "node")));
            }
            if result.exit() != Exit::AsExpected {
                verdict.exit = result.exit();
            }
            verdict.scope = scope_lines(&session, check, &result);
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
        if is_program(folder) {
            let file = quote(&folder.to_string_lossy());
            bail!("{file} is not a crate: for random runs of a model, use `verdic check --simulate {file}`");
        }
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
        Judge { program: PathBuf::new(), machine: Some(machine), model: None, style: &Style::PLAIN }
            .judge(&runs)
    }

    const PINGS: &str = "system Pings {
      node Worker {
        input Ask
        state answers: int = 0
        on call Ping {}
        on input Ask {
          await Worker.Ping
          answers += 1
        }
      }
      invariant unanswered: Worker.answers == 0
      invariant idle: settled ==> Worker.answers >= 0
      liveness answered: eventually Worker.answers > 0
    }";

    /// A crash takes the first call from the journal, and the reboot skips its ticket.
    const EVENTS: [&str; 7] = [
        r#""n":1,"event":"Start","tickets":0,"sent":0"#,
        r#""n":2,"event":{"Input":{"caller":1,"input":"Ask"}},"sent":1"#,
        r#""n":2,"event":"Reboot","tickets":50,"sent":0"#,
        r#""n":3,"event":{"Input":{"caller":2,"input":"Ask"}},"sent":1"#,
        r##""n":4,"event":{"Message":{"source":"Worker","message":{"Ping":{"#ticket":{"#number":1}}}}},"sent":1"##,
        r##""n":5,"event":{"Message":{"source":"Worker","message":{"Ping":{"#ticket":{"#number":51}}}}},"sent":1"##,
        r##""n":6,"event":{"Message":{"source":"Worker","message":{"answer Ping":{"#ticket":{"#number":51}}}}},"sent":0"##,
    ];

    #[test]
    fn invariants_are_judged_without_a_machine() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("pings.verdi");
        std::fs::write(&file, PINGS).unwrap();
        let runs = [6, 7].map(|count| {
            let log = folder.path().join(format!("{count}.jsonl"));
            let lines = EVENTS.map(|event| format!(r#"{{"node":"Worker",{event},"outputs":[]}}"#));
            std::fs::write(&log, lines[..count].join("\n")).unwrap();
            Run { history: PathBuf::new(), events: vec![log] }
        });

        let model = Some(Model { file, system: "Pings".to_owned(), options: ConformanceOptions::default() });
        let judge = Judge { program: PathBuf::new(), machine: None, model, style: &Style::PLAIN };
        let verdicts = judge.judge(&runs).unwrap();
        assert_eq!(verdicts[0].exit, Exit::AsExpected, "{}", verdicts[0].text);
        assert!(verdicts[1].text.contains("unanswered fails"), "{}", verdicts[1].text);

        let scope = verdicts[0].scope.join("\n");
        assert!(scope.starts_with("checked: unanswered\n"), "{scope}");
        assert!(scope.contains("not checked: idle") && scope.contains("not checked: answered"), "{scope}");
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
