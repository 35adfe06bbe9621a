//! Shows the progress of searches, and each result as soon as it is known.

use crate::console::Console;
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};
use verdi_diagnostics::render::{Paint, human_styled, wrap};
use verdi_diagnostics::{Diagnostic, Files};
use verdi_driver::Reporter;
use verdi_driver::prove::ProofReport;
use verdi_driver::render::{blame_text, check_text, progress_lines, progress_text, table_text, test_text};
use verdi_driver::report::{CheckReport, TestReport};
use verdi_explore::Stats;

static INTERRUPTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Makes the first Ctrl-C stop a search, which then ends as inconclusive. A second one ends the command.
pub(crate) fn catch_interrupts() {
    let code = i32::from(verdi_driver::report::Exit::Inconclusive.code());
    // If the handlers cannot be installed, Ctrl-C ends the command at once, which does no harm.
    let _ = flag::register_conditional_shutdown(SIGINT, code, Arc::clone(&INTERRUPTED))
        .and_then(|_| flag::register(SIGINT, Arc::clone(&INTERRUPTED)));
}

/// Makes every Ctrl-C, request to terminate and hangup only stop the work, for a command that must clean up.
pub(crate) fn catch_termination() {
    // Without the handlers, the command ends at once, and its processes notice that.
    for signal in [SIGINT, SIGTERM] {
        let _ = flag::register(signal, Arc::clone(&INTERRUPTED));
    }
    #[cfg(unix)]
    if !ignores_hangups() {
        let _ = flag::register(signal_hook::consts::SIGHUP, Arc::clone(&INTERRUPTED));
    }
}

/// Whether the command runs under `nohup`. Only Linux tells: SIGHUP is the lowest bit of a mask.
#[cfg(unix)]
fn ignores_hangups() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask =
        status.lines().find_map(|line| u64::from_str_radix(line.strip_prefix("SigIgn:")?.trim(), 16).ok());
    mask.is_some_and(|mask| mask & 1 == 1)
}

/// Whether the first Ctrl-C came.
pub(crate) fn is_interrupted() -> bool {
    INTERRUPTED.load(Ordering::Relaxed)
}

/// Searches that take less time than this show no progress.
const QUIET: Duration = Duration::from_secs(1);

/// Follows checks and tests, and prints what a user wants to see meanwhile.
pub(crate) struct ConsoleReporter<'a> {
    console: &'a Console,
    /// Whether results are printed.
    prints_results: bool,
    /// Whether progress and advice are left out.
    is_quiet: bool,
    /// When progress was last shown.
    shown_at: Option<Instant>,
    /// Whether a time limit guarantees a report, which has the notes.
    has_time_limit: bool,
    /// The notes that were shown since the last result.
    advice: Vec<String>,
    began: Instant,
    /// What is in the way of the current proof. It is shown only if that proof takes long.
    blame: Option<String>,
    /// How many of the last lines of the terminal show progress.
    lines: usize,
    /// Warnings from before the searches, for the machine-readable reports.
    pub(crate) warnings: Vec<Diagnostic>,
    /// Whether a check has failed so far. A watchdog reads it.
    pub(crate) has_failed: Arc<AtomicBool>,
}

impl<'a> ConsoleReporter<'a> {
    pub(crate) fn new(console: &'a Console, prints_results: bool) -> Self {
        Self {
            console,
            prints_results,
            is_quiet: false,
            shown_at: None,
            has_time_limit: false,
            advice: Vec::new(),
            began: Instant::now(),
            blame: None,
            lines: 0,
            warnings: Vec::new(),
            has_failed: Arc::default(),
        }
    }

    pub(crate) fn quiet(self, is_quiet: bool) -> Self {
        Self { is_quiet, ..self }
    }

    pub(crate) fn with_time_limit(self, has_time_limit: bool) -> Self {
        Self { has_time_limit, ..self }
    }

    fn clear_line(&mut self) {
        self.show(&[]);
    }

    fn show_blame(&mut self) {
        if let Some(text) = self.blame.take() {
            self.clear_line();
            self.console.err(&text);
        }
    }

    /// Replaces the lines that show progress.
    fn show(&mut self, lines: &[String]) {
        let cleared = vec!["\r\x1b[2K"; std::mem::replace(&mut self.lines, lines.len())].join("\x1b[A");
        self.console.err(&(cleared + &lines.join("\n")));
    }
}

impl verdi_wire::DriveReporter for ConsoleReporter<'_> {
    fn warn_of_data(&mut self, text: &str) {
        self.clear_line();
        self.console.err(&format!("warning: {text}\n"));
    }
}

impl Reporter for ConsoleReporter<'_> {
    fn blamed(&mut self, files: &Files, report: &ProofReport) {
        self.blame = (!self.is_quiet).then(|| blame_text(files, report, &self.console.err_style));
        if self.began.elapsed() >= QUIET {
            self.show_blame();
        }
    }

    fn still_working(&mut self, progress: &str) {
        self.show_blame();
        match self.console.err_is_terminal {
            _ if self.is_quiet => {}
            true => self.working(progress),
            false => self.console.err(&format!("{progress}\n")),
        }
    }

    fn working(&mut self, on: &str) {
        if self.console.err_is_terminal && !self.is_quiet {
            self.show(&[format!("{on}…")]);
        }
    }

    fn progress(&mut self, check: &str, stats: &Stats) {
        // A log keeps every line, so it gets one each time that the search has taken twice as long.
        let interval = match self.console.err_is_terminal {
            true => Duration::from_millis(150),
            false => QUIET.max(stats.elapsed / 2),
        };
        let is_due = self.shown_at.map_or(stats.elapsed >= QUIET, |at| at.elapsed() >= interval);
        if self.is_quiet || !is_due {
            return;
        }
        self.shown_at = Some(Instant::now());
        if self.console.err_is_terminal {
            let style = &self.console.err_style;
            let lines = progress_lines(check, stats, style);
            self.show(&lines.iter().map(|line| style.paint(Paint::Faint, line)).collect::<Vec<_>>());
        } else {
            self.console.err(&format!("{}\n", progress_text(check, stats)));
        }
    }

    fn takes_advice(&self) -> bool {
        !self.is_quiet
    }

    fn advise(&mut self, text: &str) {
        let is_in_log_later = self.has_time_limit && !self.console.err_is_terminal;
        if is_in_log_later || self.advice.iter().any(|known| known == text) {
            return;
        }

        self.advice.push(text.to_owned());
        self.clear_line();
        for line in wrap(&format!("note: {text}"), self.console.err_style.width) {
            self.console.err(&format!("{line}\n"));
        }
    }

    fn done(&mut self) {
        self.clear_line();
        self.shown_at = None;
        self.blame = None;
    }

    fn checked(&mut self, report: &CheckReport) {
        self.advice.clear();
        self.has_failed.fetch_or(report.has_failed(), Ordering::Relaxed);
        if self.prints_results {
            let text = check_text(report, self.console.out_is_terminal, &self.console.style);
            self.console.out(&format!("{text}\n"));
        }
    }

    fn checked_table(&mut self, rows: &[(&verdi_driver::Check, CheckReport)]) {
        self.advice.clear();
        self.has_failed.fetch_or(rows.iter().any(|(_, report)| report.has_failed()), Ordering::Relaxed);
        if self.prints_results {
            self.console.out(&table_text(rows, self.console.out_is_terminal, &self.console.style));
        }
    }

    fn tested(&mut self, files: &Files, report: &TestReport) {
        if self.prints_results {
            self.console.out(&test_text(files, report, &self.console.style));
        }
    }

    fn warn(&mut self, files: &Files, diagnostic: Diagnostic) {
        self.clear_line();
        self.console.err(&human_styled(files, std::slice::from_ref(&diagnostic), &self.console.err_style));
        self.warnings.push(diagnostic);
    }

    fn interrupt(&self) -> Arc<AtomicBool> {
        Arc::clone(&INTERRUPTED)
    }
}
