//! Runs `verdic check` in this process.

use std::path::{Path, PathBuf};

use verdi_diagnostics::render::{Style, human, width};
use verdi_diagnostics::{Diagnostic, Files, Severity};
use verdi_driver::commands::check_all;
use verdi_driver::coverage::CoverageReport;
use verdi_driver::fs::{Disk, FileSystem, Memory};
use verdi_driver::internal::on_large_stack;
use verdi_driver::notes::{Note, RestartNote};
use verdi_driver::options::CheckOptions;
use verdi_driver::render::{coverage_json, coverage_text, lcov};
use verdi_driver::report::{Exit, Report, TestOutcome};
use verdi_driver::{Reporter, Session};
use verdi_explore::Asymmetry;

use crate::expect::Reported;

/// The results of checking a file.
#[derive(Debug)]
pub struct Checked {
    /// The exit code.
    pub exit: Exit,
    /// The errors and warnings.
    pub diagnostics: Vec<Reported>,
    /// The diagnostics as a terminal shows them, followed by the changes to the text that they suggest.
    pub rendered: String,
    /// The results of checks and tests.
    pub report: Report,
}

impl Checked {
    /// Describes errors, unexpected verdicts, failed tests and reductions that turned out to be wrong, each on its own line.
    pub fn surprises(&self) -> Vec<String> {
        let errors =
            self.diagnostics.iter().filter(|reported| reported.severity == "error").map(ToString::to_string);
        let rows = self.report.checks.iter().flat_map(|check| check.rows.iter().map(move |row| (check, row)));
        let rows = rows.filter(|(_, row)| !row.expected).map(|(check, row)| {
            let reason = row.reason.as_deref().unwrap_or("");
            format!("{:?}: {} is {} {reason}", check.name, row.property, row.verdict.name())
        });
        let tests = self.report.tests.iter().filter(|test| !matches!(test.outcome, TestOutcome::Passed));
        let tests = tests.map(|test| format!("{:?}: {:?}", test.name, test.outcome));
        let is_bug = |note: &&Note| {
            matches!(
                note,
                Note::Restart(
                    RestartNote::RestartedWithoutReductions
                        | RestartNote::ZonesMissedWorld
                        | RestartNote::RestartedWithoutSymmetry(Asymmetry::Distinguished)
                )
            )
        };
        let bugs =
            self.report.checks.iter().flat_map(|check| &check.notes).filter(is_bug).map(Note::to_string);
        errors.chain(rows).chain(tests).chain(bugs).collect()
    }
}

/// Checks a file on the disk with the default options.
///
/// # Panics
/// If the tool panics.
pub fn check(path: &Path) -> Checked {
    check_in(&Disk, path, &CheckOptions::default())
}

/// Checks a file on the disk.
///
/// # Panics
/// If the tool panics.
pub fn check_with(path: &Path, options: &CheckOptions) -> Checked {
    check_in(&Disk, path, options)
}

/// Checks a text.
///
/// # Panics
/// If the tool panics.
pub fn check_text(text: &str, options: &CheckOptions) -> Checked {
    check_in(&Memory::new().with("program.verdi", text), Path::new("program.verdi"), options)
}

/// Whether a text has no errors.
///
/// # Panics
/// If the tool panics.
pub fn is_valid(text: &str) -> bool {
    let fs = Memory::new().with("program.verdi", text);
    let loaded = on_large_stack(|| !Session::load(&fs, &["program.verdi".into()]).has_errors());
    loaded.expect("the tool does not panic")
}

/// The errors of a text, without those that only running its checks shows.
///
/// # Panics
/// If the tool panics.
pub fn errors(text: &str) -> Vec<Diagnostic> {
    let fs = Memory::new().with("program.verdi", text);
    let load = || Session::load(&fs, &["program.verdi".into()]).diagnostics;
    on_large_stack(load).expect("the tool does not panic").into_iter().filter(Diagnostic::is_error).collect()
}

/// Checks a file in a file system.
///
/// # Panics
/// If the tool panics.
pub fn check_in(fs: &(dyn FileSystem + Sync), path: &Path, options: &CheckOptions) -> Checked {
    on_large_stack(|| run(fs, path.to_owned(), options)).expect("the tool does not panic")
}

fn run(fs: &dyn FileSystem, path: PathBuf, options: &CheckOptions) -> Checked {
    let session = Session::load(fs, &[path]);
    let mut diagnostics = session.diagnostics.clone();
    let mut report = Report::default();
    if !session.has_errors() {
        let mut warnings = Warnings::default();
        let found = check_all(&session, options, &mut warnings).expect("no check and no network is named");
        report = found.report;
        if let Some(coverage) = &report.coverage {
            render_coverage(&session, coverage);
        }
        diagnostics.extend(found.diagnostics);
        diagnostics.extend(warnings.0);
    }
    let bad = diagnostics.iter().any(Diagnostic::is_error);
    let exit = if bad { Exit::BadInput } else { report.exit() };
    let rendered = rendered(&session.files, &diagnostics);
    let diagnostics = diagnostics.iter().filter_map(|diagnostic| reported(&session, diagnostic)).collect();
    Checked { exit, diagnostics, rendered, report }
}

fn rendered(files: &Files, diagnostics: &[Diagnostic]) -> String {
    let mut text = human(files, diagnostics, false);
    for fix in diagnostics.iter().filter_map(|diagnostic| diagnostic.fix.as_ref()) {
        let (line, column) = files.position(fix.span.file, fix.span.start);
        text += &format!("{line}:{column}: replace {:?} by {:?}\n", files.slice(fix.span), fix.text);
    }
    text
}

/// Renders a coverage report in all formats. No line may be longer than the terminal is wide.
fn render_coverage(session: &Session, coverage: &CoverageReport) {
    let style = Style { width: 24, ascii: true, ..Style::PLAIN };
    for line in coverage_text(&session.files, coverage, &style).lines() {
        assert!(width(line) <= style.width, "too long: {line}");
    }
    let tracefile = lcov(&session.files, coverage);
    assert_eq!(tracefile.matches("SF:").count(), coverage.files.len());
    assert!(coverage_json(&session.files, coverage)["files"].is_array());
}

/// The warnings that running the checks leads to.
#[derive(Default)]
struct Warnings(Vec<Diagnostic>);

impl Reporter for Warnings {
    fn takes_reasons(&self) -> bool {
        false
    }

    fn warn(&mut self, _files: &Files, diagnostic: Diagnostic) {
        self.0.push(diagnostic);
    }
}

fn reported(session: &Session, diagnostic: &Diagnostic) -> Option<Reported> {
    let severity = match diagnostic.severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Note => return None,
    };
    let mut message = vec![diagnostic.message.as_str(), &diagnostic.primary.text];
    message.extend(diagnostic.secondary.iter().map(|label| label.text.as_str()));
    message.extend(diagnostic.notes.iter().map(String::as_str));
    message.extend(diagnostic.fix.iter().map(|fix| fix.help.as_str()));
    Some(Reported {
        line: session.files.position(diagnostic.primary.span.file, diagnostic.primary.span.start).0,
        severity: severity.to_owned(),
        code: diagnostic.code.name().to_owned(),
        message: message.join("\n"),
    })
}
