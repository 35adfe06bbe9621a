//! `verdic simulate`.

use crate::console::Console;
use crate::emitted::{EmittedArgs, Judge, Run, Verdict};
use crate::options::EXIT_CODES;
use anyhow::Context;
use clap::value_parser;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};
use verdi_driver::internal::on_large_stack;
use verdi_driver::numbers::amount;
use verdi_driver::report::Exit;

#[derive(Debug, clap::Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct SimulateArgs {
    #[command(flatten)]
    emitted: EmittedArgs,
    /// Number of clusters to run, each for 70 seconds of virtual time
    #[arg(long, value_name = "N", default_value_t = 100)]
    seeds: u64,
    /// Seed of the first run
    #[arg(long, value_name = "SEED", default_value_t = 0)]
    from: u64,
    /// Number of clusters that run at the same time [default: one per core]
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=1024))]
    workers: Option<u16>,
    /// Folder for the histories and event logs of the runs that fail
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

/// The most runs that one process of the program makes.
const BATCH_MAX: u64 = 10;

/// The most runs with which a failing one is shrunk.
const SHRINK_ATTEMPTS: usize = 300;

/// A failure or a command in a run: its number, and what it was.
type Step = (usize, String);

/// The first run in which something is wrong.
struct Failure {
    seed: u64,
    what: String,
    /// The steps that matter, if others could be left out.
    steps: Option<Vec<Step>>,
}

/// What the program reports about its runs.
#[derive(Default, Deserialize)]
struct ProgramReport {
    hours: f64,
    answered: u64,
    unanswered: u64,
    failures: BTreeMap<String, u64>,
    /// The seeds of runs in which a node stopped without a reason or the cluster did not recover, and what
    /// happened.
    wrong: Vec<(u64, String)>,
    /// The failures and commands of the last run, with their numbers. Programs of earlier versions do not
    /// say.
    #[serde(default)]
    steps: Vec<Step>,
}

/// The results of the runs of one process.
struct Batch {
    report: ProgramReport,
    /// The seeds of runs in which something is wrong, and what it is.
    wrong: Vec<(u64, String)>,
    /// The seeds of runs that could not be decided, and why.
    undecided: Vec<(u64, String)>,
    /// The lines of the runs' [`Verdict::scope`].
    scope: BTreeSet<String>,
}

/// What all workers share.
struct Work<'a> {
    args: &'a SimulateArgs,
    judge: Judge<'a>,
    /// Where the program writes histories and event logs.
    folder: PathBuf,
    /// The next seed. It is set to `end` when something is wrong, so that no batch begins after that. Batches
    /// that have begun are finished, so the first seed with an error does not depend on the speed of the
    /// workers.
    next: AtomicU64,
    end: u64,
    /// The number of runs that one process of the program makes.
    batch: u64,
}

pub(crate) fn run(args: &SimulateArgs, console: &Console) -> anyhow::Result<Exit> {
    let judge = Judge::new(&args.emitted, &console.style)?;
    let scratch = tempfile::tempdir().context("cannot create a temporary folder")?;
    let folder = args.out.clone().unwrap_or_else(|| scratch.path().to_owned());
    let (next, end) = (AtomicU64::new(args.from), args.from.saturating_add(args.seeds));
    let workers =
        args.workers.map_or_else(|| thread::available_parallelism().map_or(1, usize::from), usize::from);
    // With few runs, there are still several batches for each worker, so that progress can be seen.
    let batch = (args.seeds / (4 * workers as u64)).clamp(1, BATCH_MAX);
    let work = &Work { args, judge, folder, next, end, batch };
    let batches = thread::scope(|scope| {
        let (sender, receiver) = mpsc::channel();
        for _ in 0..workers {
            let sender = sender.clone();
            scope.spawn(move || work.run_batches(&sender));
        }
        drop(sender);
        let (mut batches, start) = (Vec::new(), Instant::now());
        loop {
            if console.err_is_terminal {
                let runs = args.seeds.min(batches.len() as u64 * batch);
                let seconds = start.elapsed().as_secs();
                console.err(&format!("\r\x1b[2K{runs} of {} runs, {seconds} s", args.seeds));
            }
            match receiver.recv_timeout(Duration::from_secs(1)) {
                Ok(batch) => batches.push(batch?),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return anyhow::Ok(batches),
            }
        }
    });
    if console.err_is_terminal {
        console.err("\r\x1b[2K");
    }
    let batches = batches?;
    let first = batches.iter().flat_map(|batch| &batch.wrong).min();
    let failure = first.map(|(seed, what)| work.shrink(*seed, what, scratch.path(), console)).transpose()?;
    Ok(report(args, console, &batches, failure))
}

impl Work<'_> {
    /// Runs batches until there are no more seeds, or something is wrong.
    fn run_batches(&self, sender: &mpsc::Sender<anyhow::Result<Batch>>) {
        loop {
            let from = self.next.fetch_add(self.batch, Ordering::Relaxed);
            if from >= self.end {
                return;
            }
            let batch = self.run_batch(from, self.batch.min(self.end - from), None, &self.folder);
            if batch.as_ref().is_ok_and(|batch| batch.wrong.is_empty()) {
                // The receiver is gone if another worker had an error.
                if sender.send(batch).is_err() {
                    return;
                }
                continue;
            }
            self.next.store(self.end, Ordering::Relaxed);
            let _ = sender.send(batch);
            return;
        }
    }

    /// Leaves out as many steps of a run as possible while it still fails: first halves, in the end single
    /// steps.
    fn shrink(&self, seed: u64, what: &str, scratch: &Path, console: &Console) -> anyhow::Result<Failure> {
        let mut failure = Failure { seed, what: what.to_owned(), steps: None };
        if self.args.emitted.program_args.iter().any(|word| word.starts_with("--only")) {
            return Ok(failure);
        }
        let folder = scratch.join("shrinking");
        let mut steps = self.run_batch(seed, 1, None, &folder)?.report.steps;
        let (mut size, mut attempts) = (steps.len(), 0);
        while size > 0 {
            let mut at = 0;
            while at < steps.len() && attempts < SHRINK_ATTEMPTS {
                attempts += 1;
                if console.err_is_terminal {
                    console
                        .err(&format!("\r\x1b[2Kseed {seed} fails with {} steps; trying fewer", steps.len()));
                }
                let fewer = [&steps[..at], &steps[steps.len().min(at + size)..]].concat();
                let batch = self.run_batch(seed, 1, Some(&fewer), &folder)?;
                if let Some((_, what)) = batch.wrong.into_iter().next() {
                    // A step that was not possible any more has done nothing.
                    steps = batch.report.steps;
                    (failure.what, failure.steps) = (what, Some(steps.clone()));
                } else {
                    at += size;
                }
            }
            size /= 2;
        }
        if console.err_is_terminal {
            console.err("\r\x1b[2K");
        }
        Ok(failure)
    }

    /// Runs some seeds, with all their steps or `only` these, and leaves the files of those that fail in a
    /// folder.
    fn run_batch(
        &self,
        from: u64,
        seeds: u64,
        only: Option<&[Step]>,
        folder: &Path,
    ) -> anyhow::Result<Batch> {
        let output = Command::new(&self.judge.program)
            .args(["simulate", "--json", "--from", &from.to_string(), "--seeds", &seeds.to_string(), "--out"])
            .arg(folder)
            .args(only.map(only_flag))
            .args(self.judge.needs_events().then_some("--events"))
            .args(&self.args.emitted.program_args)
            .stdin(Stdio::null())
            .output()
            .with_context(|| format!("cannot run `{}`", self.judge.program.display()))?;
        let report: ProgramReport = serde_json::from_slice(&output.stdout).with_context(|| {
            format!(
                "the emitted program could not run the simulation: {}",
                String::from_utf8_lossy(&output.stderr).trim_end()
            )
        })?;
        let file = |name: String| folder.join(name);
        let runs = (from..from + seeds).map(|seed| {
            Run::new(file(format!("{seed}.jsonl")), |node| file(format!("{seed}.{node}.events.jsonl")))
        });
        let runs: Vec<Run> = runs.collect();
        let verdicts =
            on_large_stack(|| self.judge.judge(&runs)).context("cannot check the simulated runs")??;
        let (mut wrong, mut undecided) = (report.wrong.clone(), Vec::new());
        let scope = verdicts.iter().flat_map(|verdict| verdict.scope.iter().cloned()).collect();

        for ((seed, run), Verdict { exit, text, .. }) in (from..).zip(&runs).zip(verdicts) {
            match exit {
                Exit::AsExpected => run.remove(),
                Exit::Inconclusive => undecided.push((seed, text)),
                Exit::Failed | Exit::BadInput | Exit::Internal => wrong.push((seed, text)),
            }
        }
        Ok(Batch { report, wrong, undecided, scope })
    }
}

/// Prints what all runs together show.
fn report(args: &SimulateArgs, console: &Console, batches: &[Batch], failure: Option<Failure>) -> Exit {
    let sum = |of: fn(&ProgramReport) -> u64| batches.iter().map(|batch| of(&batch.report)).sum::<u64>();
    let hours: f64 = batches.iter().map(|batch| batch.report.hours).sum();
    let mut failures: BTreeMap<&str, u64> = BTreeMap::new();
    for (name, count) in batches.iter().flat_map(|batch| &batch.report.failures) {
        *failures.entry(name).or_default() += count;
    }
    let (answered, unanswered) = (sum(|report| report.answered), sum(|report| report.unanswered));
    let mut text =
        format!("{hours:.1} hours of virtual time: {answered} inputs answered, {unanswered} unanswered\n");
    let failures: Vec<String> = failures.iter().map(|(name, count)| format!("{count} {name}")).collect();
    if !failures.is_empty() {
        text += &format!("  {}\n", failures.join(", "));
    }

    let scope: BTreeSet<&String> = batches.iter().flat_map(|batch| &batch.scope).collect();
    for line in scope {
        text += &format!("  {line}\n");
    }
    if !args.emitted.has_traces() {
        text += "  not checked: invariants (add `--traces`)\n";
    }
    if !args.emitted.has_machine() {
        text += "  not checked: linearizability (add `--as MACHINE`)\n";
    }
    console.out(&text);

    let undecided: Vec<&(u64, String)> = batches.iter().flat_map(|batch| &batch.undecided).collect();
    if let Some(Failure { seed, what, steps }) = failure {
        console.out(&format!("\nseed {seed}: {}\n", what.trim_end()));
        if let Some(steps) = steps.as_ref().filter(|steps| !steps.is_empty()) {
            console.out(&format!(
                "these steps are enough to reproduce the failure:\n{}",
                steps.iter().map(|(_, step)| format!("  {step}\n")).collect::<String>()
            ));
        }
        console.out(&format!("to repeat: {}\n", command(args, seed, steps.as_deref())));
        Exit::Failed
    } else if let Some((seed, why)) = undecided.iter().min() {
        console.out(&format!("\nseed {seed}: {}\n", why.trim_end()));
        let runs = amount(undecided.len() as u64, "run");
        console.out(&format!("{runs} could not be decided\nto repeat: {}\n", command(args, *seed, None)));
        Exit::Inconclusive
    } else {
        let linearizable = if args.emitted.has_machine() { "every history is linearizable, " } else { "" };
        let explained = if args.emitted.has_traces() {
            "the model explains every event, no checked invariant is violated, "
        } else {
            ""
        };
        console.out(&format!("{linearizable}{explained}and no node stopped unexpectedly\n"));
        Exit::AsExpected
    }
}

/// The command that repeats the run of a seed.
fn command(args: &SimulateArgs, seed: u64, only: Option<&[Step]>) -> String {
    let words = args.emitted.program_args.iter().cloned().chain(only.map(only_flag));
    let words: String = words.map(|word| format!(" '{word}'")).collect();
    let program_args = if words.is_empty() { words } else { format!(" --{words}") };
    format!("verdic simulate {} --from {seed} --seeds 1 --out DIR{program_args}", args.emitted)
}

/// The argument with which the program takes only some steps of a run.
fn only_flag(steps: &[Step]) -> String {
    let numbers: Vec<String> = steps.iter().map(|(number, _)| number.to_string()).collect();
    format!("--only={}", if numbers.is_empty() { "none".to_owned() } else { numbers.join(",") })
}
