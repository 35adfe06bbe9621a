//! Work that takes long: a check, its fault ladder, or proofs. One at a time runs in the background, and the page asks
//! how it is.

use crate::BUG;
use crate::program::{Version, run_json};
use crate::proofs::proofs_with_texts;
use anyhow::{Context, bail};
use serde_json::{Value as Json, json};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use verdi_diagnostics::render::human;
use verdi_diagnostics::{Diagnostic, Files};
use verdi_driver::commands::{check_all, ladder_all};
use verdi_driver::internal::on_large_stack;
use verdi_driver::options::CheckOptions;
use verdi_driver::prove::{ProofReport, ProveOptions, proofs_exit, prove_all};
use verdi_driver::render::{count_json, ladder_json, report_json};
use verdi_driver::report::Exit;
use verdi_driver::report::Ladder;
use verdi_driver::walk::run_of_row;
use verdi_driver::{CommandResult, Reporter, Session};
use verdi_explore::Stats;

/// What is done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Check,
    Ladder,
    Prove,
}

impl Kind {
    pub(crate) fn named(name: &str) -> anyhow::Result<Self> {
        Ok(match name {
            "check" => Self::Check,
            "ladder" => Self::Ladder,
            "prove" => Self::Prove,
            other => bail!("there is no job `{other}`"),
        })
    }
}

/// The last job.
#[derive(Default)]
pub(crate) struct Jobs(Mutex<Job>);

#[derive(Default)]
struct Job {
    /// The number of the version of the program that it is about.
    version: u64,
    /// What the page is told.
    state: Arc<Mutex<Json>>,
    stop: Arc<AtomicBool>,
}

impl Jobs {
    /// Starts a job, and ends the one before.
    pub(crate) fn start(&self, version: &Arc<Version>, kind: Kind, check: usize) -> anyhow::Result<()> {
        let title = version.title(check)?;
        let mut job = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        job.stop.store(true, Ordering::Relaxed);
        *job = Job { version: version.number, ..Job::default() };
        let about =
            json!({ "kind": format!("{kind:?}").to_lowercase(), "check": check, "version": version.number });
        set(&job.state, &about, "progress", Json::Null);
        let (session, state, stop) =
            (Arc::clone(&version.session), Arc::clone(&job.state), Arc::clone(&job.stop));
        let work = move || {
            let on_progress = |progress| set(&state, &about, "progress", progress);
            match on_large_stack(|| run(&session, kind, &title, stop, &on_progress)) {
                Some(Ok(result)) => set(&state, &about, "result", result),
                Some(Err(error)) => set(&state, &about, "error", format!("{error:#}").into()),
                None => set(&state, &about, "error", BUG.into()),
            }
        };
        let spawned = std::thread::Builder::new().spawn(work);
        spawned.map(drop).context("cannot start a thread")
    }

    /// Ends and forgets a job for an earlier version, whose results would say nothing about this one.
    pub(crate) fn forget_unless_of(&self, version: &Version) {
        let mut job = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if job.version < version.number {
            std::mem::take(&mut *job).stop.store(true, Ordering::Relaxed);
        }
    }

    /// The state of the last job: `progress`, `result` or `error`; `null` if there was none.
    pub(crate) fn state(&self) -> Json {
        let job = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        job.state.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Ends the last job. What it knows by then becomes its result.
    pub(crate) fn stop(&self) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).stop.store(true, Ordering::Relaxed);
    }
}

fn set(state: &Mutex<Json>, about: &Json, field: &str, value: Json) {
    let mut new = about.clone();
    new["running"] = (field == "progress").into();
    new[field] = value;
    *state.lock().unwrap_or_else(PoisonError::into_inner) = new;
}

/// Runs a job for the check with this title. The result has what was `found`, and `notes`.
pub(crate) fn run(
    session: &Arc<Session>,
    kind: Kind,
    title: &str,
    stop: Arc<AtomicBool>,
    on_progress: &dyn Fn(Json),
) -> anyhow::Result<Json> {
    if session.has_errors() {
        bail!("the program has errors");
    }
    let mut follower = Follower { on_progress, stop, notes: Vec::new() };
    let found = find(session, kind, title, &mut follower)?;
    Ok(json!({ "found": found, "notes": follower.notes }))
}

fn find(
    session: &Arc<Session>,
    kind: Kind,
    title: &str,
    reporter: &mut Follower<'_>,
) -> anyhow::Result<Json> {
    let options = CheckOptions {
        check: Some(title.to_owned()),
        tests: false,
        coverage: kind == Kind::Check,
        ..CheckOptions::default()
    };
    let complete = |result: CommandResult| {
        let errors = result.diagnostics;
        if errors.is_empty() { Ok(result.report) } else { bail!("{}", human(&session.files, &errors, false)) }
    };
    match kind {
        Kind::Check => {
            let report = complete(check_all(session, &options, reporter)?)?;
            let exit = report.exit();
            let mut json = report_json(&session.files, &[], &report, exit);

            // A run with a shorter tick is in another variant of the check.
            let rows = report.checks.iter().flat_map(|check| check.rows.iter().map(move |row| (check, row)));
            for (at, (check, row)) in rows.enumerate().filter(|(_, (_, row))| row.shorter_tick().is_some()) {
                let run = run_of_row(session, check, row).map(|(variant, path)| run_json(&variant, &path));
                json["checks"][at]["run"] = run.into();
            }
            Ok(json)
        }
        Kind::Ladder => {
            let report = complete(ladder_all(session, &options, 1, reporter)?)?;
            Ok(report.ladders.first().map(|ladder| ladder_with_runs(session, ladder)).unwrap_or_default())
        }
        Kind::Prove => {
            let check =
                session.checks().find(|check| check.title == title).context("there is no such check")?;
            let system = session.program.system_of(&check.subject);
            let system = system.map(|system| session.program.systems[system].name.to_string());
            let reports = prove_all(session, &ProveOptions { system, ..ProveOptions::default() }, reporter)?;
            Ok(proofs_with_texts(&session.files, &reports, proofs_exit(&reports)))
        }
    }
}

/// A ladder as `--json` has it, and in each cell the `run` that shows its verdict.
fn ladder_with_runs(session: &Arc<Session>, ladder: &Ladder) -> Json {
    let mut json = ladder_json(ladder);
    for (property, row) in ladder.rows().iter().enumerate() {
        for (rung, cell) in row.cells.iter().enumerate() {
            let run =
                run_of_row(session, cell.run, cell.row).map(|(variant, path)| run_json(&variant, &path));
            json["properties"][property]["cells"][rung]["run"] = run.into();
        }
    }
    json
}

/// How far a search has come, as the page shows it.
pub fn progress_json(stats: &Stats) -> Json {
    let elapsed = stats.elapsed.as_secs_f64();
    json!({
        "worlds": count_json(stats.distinct),
        "steps": count_json(stats.transitions),
        "queue": stats.queue,
        "depth": stats.levels.saturating_sub(1),
        "bytes": stats.bytes,
        "seconds": elapsed,
        "rate": if elapsed > 0.0 { (stats.distinct as f64 / elapsed) as u64 } else { 0 },
    })
}

/// Publishes the progress of a job.
struct Follower<'a> {
    on_progress: &'a dyn Fn(Json),
    stop: Arc<AtomicBool>,
    notes: Vec<String>,
}

impl Reporter for Follower<'_> {
    fn progress(&mut self, title: &str, stats: &Stats) {
        let mut progress = progress_json(stats);
        progress["title"] = title.into();
        (self.on_progress)(progress);
    }

    fn blamed(&mut self, files: &Files, report: &ProofReport) {
        (self.on_progress)(proofs_with_texts(files, std::slice::from_ref(report), Exit::Inconclusive));
    }

    fn advise(&mut self, text: &str) {
        self.notes.push(text.to_owned());
    }

    fn warn(&mut self, _: &Files, diagnostic: Diagnostic) {
        self.notes.push(diagnostic.message);
    }

    fn interrupt(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.stop)
    }
}
