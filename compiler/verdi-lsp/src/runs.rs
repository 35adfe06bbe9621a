//! Checks, tests and proofs that run in the background, and their results.

use crate::documents::Documents;
use lsp_types::Uri;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use verdi_diagnostics::Diagnostic;
use verdi_diagnostics::render::{Style, human};
use verdi_driver::commands::{check_all, test_all};
use verdi_driver::numbers::amount;
use verdi_driver::options::{CheckOptions, Layer};
use verdi_driver::prove::{ProofReport, ProofVerdict, ProveOptions, prove_all, skipped_claims};
use verdi_driver::render::{check_text, progress_text, proofs_text, skipped_text, svg, test_text, within};
use verdi_driver::report::{CheckReport, Row, TestOutcome, Verdict};
use verdi_driver::walk::path_of_row;
use verdi_driver::{Reporter, Session};
use verdi_explore::Stats;

/// What is run, by its title or name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Subject {
    Check(String),
    Test(String),
    /// The invariants of a system.
    Proof(String),
}

impl Subject {
    pub(crate) fn title(&self) -> &str {
        let (Self::Check(title) | Self::Test(title) | Self::Proof(title)) = self;
        title
    }
}

/// The result of a run.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct RunResult {
    /// Whether everything is as the program says.
    pub(crate) expected: bool,
    /// The verdict in a few words.
    pub(crate) summary: String,
    /// The report, as on the command line.
    pub(crate) text: String,
    /// The run that decides the verdict, as a sequence chart in SVG.
    pub(crate) chart: Option<String>,
    /// The same run as a path through the worlds of the check.
    pub(crate) path: Vec<usize>,
    /// The version of the document that was run.
    pub(crate) version: i32,
}

/// The last result of everything that was run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Results(Arc<Mutex<BTreeMap<(String, Subject), RunResult>>>);

impl Results {
    pub(crate) fn get(&self, uri: &Uri, subject: &Subject) -> Option<RunResult> {
        let results = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        results.get(&(uri.as_str().to_owned(), subject.clone())).cloned()
    }

    pub(crate) fn set(&self, uri: &Uri, subject: Subject, result: RunResult) {
        let mut results = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        results.insert((uri.as_str().to_owned(), subject), result);
    }
}

/// How often progress is reported.
const PROGRESS: Duration = Duration::from_millis(250);

/// Reports the progress of a search, which ends early if `stop` is set.
struct Follower<'a> {
    stop: &'a Arc<AtomicBool>,
    progress: &'a dyn Fn(String),
    reported: Option<Instant>,
}

impl Reporter for Follower<'_> {
    fn progress(&mut self, check: &str, stats: &Stats) {
        if self.reported.is_none_or(|at| at.elapsed() >= PROGRESS) {
            self.reported = Some(Instant::now());
            (self.progress)(progress_text(check, stats));
        }
    }

    fn interrupt(&self) -> Arc<AtomicBool> {
        Arc::clone(self.stop)
    }
}

/// Runs something of a file, as it is in the editor.
pub(crate) fn run(
    documents: &Documents,
    path: &Path,
    subject: &Subject,
    stop: &Arc<AtomicBool>,
    progress: &dyn Fn(String),
) -> RunResult {
    let version = documents.get(path).map_or(0, |document| document.version);
    let session = Arc::new(Session::load(documents, &[PathBuf::from(path)]));
    let failed = |summary: &str, text: String| RunResult {
        expected: false,
        summary: summary.to_owned(),
        text,
        chart: None,
        path: Vec::new(),
        version,
    };
    if session.has_errors() {
        return failed("✗ the file has errors", human(&session.files, &session.diagnostics, false));
    }
    let mut follower = Follower { stop, progress, reported: None };
    let result = match subject {
        Subject::Check(title) => check(&session, title, &mut follower),
        Subject::Test(title) => Ok(test(&session, title, &mut follower)),
        Subject::Proof(system) => prove(&session, system, &mut follower),
    };
    match result {
        Ok(Ok(result)) => RunResult { version, ..result },
        Ok(Err(diagnostics)) => failed("✗ it cannot run", human(&session.files, &diagnostics, false)),
        Err(error) => failed("✗ it cannot run", format!("{error:#}\n")),
    }
}

/// The inner error is what is wrong with the program.
type Ran = Result<RunResult, Vec<Diagnostic>>;

fn check(session: &Arc<Session>, title: &str, reporter: &mut dyn Reporter) -> anyhow::Result<Ran> {
    let options = CheckOptions { check: Some(title.to_owned()), tests: false, ..CheckOptions::default() };
    let result = check_all(session, &options, reporter)?;
    // With `for`, there are several.
    let reports = &result.report.checks;
    let unexpected = reports.iter().find(|report| report.rows.iter().any(|row| !row.expected));
    let Some(report) = unexpected.or(reports.first()).filter(|_| result.diagnostics.is_empty()) else {
        return Ok(Err(result.diagnostics));
    };
    let texts: Vec<String> = reports.iter().map(|report| check_text(report, true, &Style::PLAIN)).collect();
    let traced = |row: &&Row| row.trace.is_some();
    let rows = || report.rows.iter().filter(traced);
    let row = rows().find(|row| !row.expected).or_else(|| rows().next());
    let title = |row: &Row| format!("{}: {} {}", report.name, row.property, row.verdict.name());
    Ok(Ok(RunResult {
        expected: report.rows.iter().all(|row| row.expected),
        summary: if unexpected.is_none() && reports.len() > 1 {
            format!("✓ as claimed, {} checks", reports.len())
        } else {
            verdict(report)
        },
        text: texts.join("\n"),
        chart: row.and_then(|row| row.trace.as_ref().map(|trace| svg(trace, &title(row), &Style::PLAIN))),
        path: row.and_then(|row| path_of_row(session, report, row)).unwrap_or_default(),
        version: 0,
    }))
}

/// The verdict on a check in a few words.
fn verdict(report: &CheckReport) -> String {
    let worlds = amount(report.work.distinct, report.work.unit());
    if let Some(row) = report.rows.iter().find(|row| !row.expected && row.verdict != Verdict::Inconclusive) {
        let steps = row
            .trace
            .as_ref()
            .map(|trace| format!(" in {}", amount(trace.len() as u64, "step")))
            .unwrap_or_default();
        return format!("✗ {} is {}{steps}", row.property, row.verdict.name());
    }
    match report.rows.iter().find(|row| row.verdict == Verdict::Inconclusive) {
        Some(row) => format!("? {} is undecided after {worlds}", row.property),
        None => format!("✓ as claimed{}, {worlds}", within(report)),
    }
}

fn test(session: &Session, title: &str, reporter: &mut dyn Reporter) -> Ran {
    let result = test_all(session, Layer::default(), reporter);
    let Some(report) = result.report.tests.iter().find(|report| report.name == title) else {
        return Err(result.diagnostics);
    };
    let (expected, summary) = match &report.outcome {
        TestOutcome::Passed => (true, "✓ passed".to_owned()),
        TestOutcome::Failed { message, .. } => (false, format!("✗ {message}")),
    };
    let text = test_text(&session.files, report, &Style::PLAIN);
    let chart = Some(svg(&report.trace, &report.name, &Style::PLAIN));
    Ok(RunResult { expected, summary, text, chart, path: Vec::new(), version: 0 })
}

fn prove(session: &Session, system: &str, reporter: &mut dyn Reporter) -> anyhow::Result<Ran> {
    let options = ProveOptions { system: Some(system.to_owned()), ..ProveOptions::default() };
    let reports = prove_all(session, &options, reporter)?;
    let rows = || reports.iter().flat_map(ProofReport::rows);
    let proved = rows().filter(|row| matches!(row.verdict, ProofVerdict::Proved)).count();
    let all = rows().count();
    let summary = match rows().find(|row| matches!(row.verdict, ProofVerdict::Violated)) {
        Some(row) => format!("✗ {} is violated", row.name),
        None if proved == all => format!("✓ {all} proved for any number of nodes"),
        None => format!("? {proved} of {all} proved"),
    };
    Ok(Ok(RunResult {
        expected: proved == all,
        summary,
        text: proofs_text(&session.files, &reports, &Style::PLAIN)
            + skipped_text(&skipped_claims(session, &options, &reports), &Style::PLAIN).as_str(),
        chart: None,
        path: Vec::new(),
        version: 0,
    }))
}
