//! `verdic watch`.

use crate::console::Console;
use crate::files::{folders, programs};
use crate::options::EXIT_CODES;
use crate::reporter::{ConsoleReporter, is_interrupted};
use crate::watchdog::Watchdog;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use verdi_diagnostics::render::{Paint, Style, printable};
use verdi_diagnostics::{Diagnostic, Files};
use verdi_driver::commands::check_all;
use verdi_driver::fs::Disk;
use verdi_driver::options::CheckOptions;
use verdi_driver::render::{check_text, summary_line, test_text};
use verdi_driver::report::{Exit, Report, TestOutcome};
use verdi_driver::session::Overrides;
use verdi_driver::session::stamps::Stamps;
use verdi_driver::{Reporter, Session};
use verdi_explore::Stats;

/// How often the files are looked at.
const INTERVAL: Duration = Duration::from_millis(100);

#[derive(Debug, clap::Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct WatchArgs {
    /// Files or folders to check
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    options: CheckOptions,
}

/// Checks the files now and after every change, until it is interrupted. A change ends a search that still
/// runs.
pub(crate) fn run(args: &WatchArgs, console: &Console) -> anyhow::Result<Exit> {
    let mut known = Known::default();
    let mut exit = Exit::AsExpected;
    loop {
        let mut files = programs(&args.files)?;
        let watchdog =
            Watchdog { time: args.options.time, memory: args.options.memory, is_json: false, console };
        let session = watchdog.guard(|| Session::load_for(&Disk, &files, &Overrides::of(&args.options)));
        // A folder changes when a file is added to it.
        files.extend(folders(&args.files));
        let watcher = Watcher::new(&session, &files);
        let result = check(&session, &args.options, console, &watcher);
        if !watcher.has_changed() {
            match result {
                Ok(report) => {
                    exit = if session.has_errors() { Exit::BadInput } else { report.exit() };
                    known.show(&session.files, &report, console);
                }
                Err(error) => {
                    exit = Exit::BadInput;
                    console.error(&error);
                }
            }
            console.check_out()?;
            console
                .err(&console.err_style.paint(Paint::Faint, "waiting for changes; press Ctrl-C to stop\n"));
        }
        while !watcher.has_changed() {
            if is_interrupted() {
                return Ok(exit);
            }
            std::thread::sleep(INTERVAL / 2);
        }
    }
}

fn check(
    session: &Session,
    options: &CheckOptions,
    console: &Console,
    watcher: &Watcher,
) -> anyhow::Result<Report> {
    console.diagnostics(&session.files, &session.diagnostics);
    if session.has_errors() {
        return Ok(Report::default());
    }
    let mut reporter = Following { console: ConsoleReporter::new(console, false), watcher };
    let result = check_all(session, options, &mut reporter)?;
    console.diagnostics(&session.files, &result.diagnostics);
    Ok(result.report)
}

/// The reports that were shown last, by the titles of checks and tests.
#[derive(Default)]
struct Known(BTreeMap<String, Shown>);

#[derive(Clone, PartialEq, Eq)]
struct Shown {
    /// The whole report.
    text: String,
    /// The verdict on each property.
    verdicts: Vec<(String, String)>,
}

impl Known {
    /// Shows the reports that differ from those before, with the verdicts that have changed.
    fn show(&mut self, files: &Files, report: &Report, console: &Console) {
        let mut now: Vec<(String, Shown, String)> = Vec::new();
        for check in &report.checks {
            let verdicts = check.rows.iter().map(|row| (row.property.clone(), row.verdict.name().to_owned()));
            let shown = Shown { text: check_text(check, false, &Style::PLAIN), verdicts: verdicts.collect() };
            let text = check_text(check, console.out_is_terminal, &console.style);
            now.push((format!("check {}", check.name), shown, text));
        }
        for test in &report.tests {
            let verdict = if matches!(test.outcome, TestOutcome::Passed) { "passed" } else { "failed" };
            let verdicts = vec![("test".to_owned(), verdict.to_owned())];
            let shown = Shown { text: test_text(files, test, &Style::PLAIN), verdicts };
            now.push((format!("test {}", test.name), shown, test_text(files, test, &console.style)));
        }
        let mut same = 0;
        for (title, shown, text) in &now {
            let before = self.0.get(title);
            if before == Some(shown) {
                same += 1;
                continue;
            }
            console.out(text);
            for (property, was, is) in before.into_iter().flat_map(|before| changes(before, shown)) {
                let line = format!("  changed: {property} was {was}, and is now {is}\n");
                console.out(&console.style.paint(Paint::Strong, &line));
            }
            console.out("\n");
        }
        let gone = self.0.keys().filter(|title| !now.iter().any(|(known, ..)| known == *title));
        gone.for_each(|title| console.out(&format!("  removed: {}\n", printable(title))));
        if same > 0 {
            console.out(&format!("{same} unchanged\n"));
        }
        if !now.is_empty() {
            console.out(&format!("{}\n", summary_line(report, &console.style)));
        }
        self.0 = now.into_iter().map(|(title, shown, _)| (title, shown)).collect();
    }
}

/// The properties whose verdicts differ, with the verdicts before and now.
fn changes<'s>(before: &'s Shown, now: &'s Shown) -> Vec<(&'s str, &'s str, &'s str)> {
    let was = |property: &str| before.verdicts.iter().find(|(known, _)| known == property);
    let changed = now.verdicts.iter().filter_map(|(property, is)| {
        let (_, was) = was(property)?;
        (was != is).then_some((property.as_str(), was.as_str(), is.as_str()))
    });
    changed.collect()
}

/// Notices changes of the files of a session.
struct Watcher {
    changed: Arc<AtomicBool>,
    /// Stops the checks: a file has changed, or the user has pressed Ctrl-C.
    interrupt: Arc<AtomicBool>,
    /// Ends the thread that looks at the files.
    ended: Arc<AtomicBool>,
}

impl Watcher {
    fn new(session: &Session, files: &[PathBuf]) -> Self {
        let first = Stamps::new(session, files);
        let watcher = Self { changed: Arc::default(), interrupt: Arc::default(), ended: Arc::default() };
        let [changed, interrupt, ended] =
            [&watcher.changed, &watcher.interrupt, &watcher.ended].map(Arc::clone);
        std::thread::spawn(move || {
            while !ended.load(Ordering::Relaxed) {
                std::thread::sleep(INTERVAL);
                let now = first.now();
                if now != first {
                    now.settle();
                    changed.store(true, Ordering::Relaxed);
                }
                if changed.load(Ordering::Relaxed) || is_interrupted() {
                    return interrupt.store(true, Ordering::Relaxed);
                }
            }
        });
        watcher
    }

    fn has_changed(&self) -> bool {
        self.changed.load(Ordering::Relaxed)
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        self.ended.store(true, Ordering::Relaxed);
    }
}

/// Shows progress, and ends a search when a file changes.
struct Following<'a> {
    console: ConsoleReporter<'a>,
    watcher: &'a Watcher,
}

impl Reporter for Following<'_> {
    fn progress(&mut self, check: &str, stats: &Stats) {
        self.console.progress(check, stats);
    }

    fn advise(&mut self, text: &str) {
        self.console.advise(text);
    }

    fn working(&mut self, on: &str) {
        self.console.working(on);
    }

    fn done(&mut self) {
        self.console.done();
    }

    fn warn(&mut self, files: &Files, diagnostic: Diagnostic) {
        self.console.warn(files, diagnostic);
    }

    fn interrupt(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.watcher.interrupt)
    }
}
