//! Ends the process if work that reads no limits goes beyond them.
//!
//! The compiler reads no limits, and cannot be stopped halfway. It has also reported nothing by then, so a watchdog ends the process.
//! Searches stop by themselves, unless they are in a single operation on a huge value. For them, the watchdog
//! is the last resort.

use crate::commands::check::print_json_error;
use crate::console::Console;
use crate::reporter::{ConsoleReporter, is_interrupted};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};
use verdi_driver::limits::{Stall, compilation_meter, stopped_by};
use verdi_driver::report::Exit;

/// How often the watchdog reads the limits of a compilation, and those of searches.
const INTERVAL: Duration = Duration::from_millis(5);
const SEARCH_INTERVAL: Duration = Duration::from_millis(100);

/// The limits of a command, and how it reports that it has reached one.
#[derive(Clone, Copy)]
pub(crate) struct Watchdog<'a> {
    pub(crate) time: Option<Duration>,
    pub(crate) memory: Option<u64>,
    pub(crate) is_json: bool,
    pub(crate) console: &'a Console,
}

impl Watchdog<'_> {
    /// Compiles, or ends the process as inconclusive.
    pub(crate) fn guard<T>(self, compile: impl FnOnce() -> T) -> T {
        watched(compile, move |ended| self.watch(ended))
    }

    /// Runs searches, or ends the process if one of them does not stop at its limit. The result is then
    /// inconclusive, unless an earlier check `has_failed`.
    pub(crate) fn guard_searches<T>(self, has_failed: &AtomicBool, search: impl FnOnce() -> T) -> T {
        watched(search, move |ended| self.watch_searches(ended, has_failed))
    }

    fn watch(self, ended: &mpsc::Receiver<()>) {
        let meter = compilation_meter(self.time, self.memory, &ConsoleReporter::new(self.console, false));
        while ended.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
            if let Err(limit) = meter.poll() {
                self.end(
                    Exit::Inconclusive,
                    &anyhow::anyhow!("compiling the program {}, so nothing was checked", stopped_by(limit)),
                );
            }
        }
    }

    fn watch_searches(self, ended: &mpsc::Receiver<()>, has_failed: &AtomicBool) {
        let begun = Instant::now();
        let mut stall = Stall::default();
        while ended.recv_timeout(SEARCH_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            // Some parts of a check set limits for themselves, which are no reason to end it.
            let is_asked = is_interrupted() || self.time.is_some_and(|time| begun.elapsed() > time);
            if is_asked && let Some(limit) = stall.read(SEARCH_INTERVAL) {
                let (exit, earlier) = match has_failed.load(Ordering::Relaxed) {
                    true => (Exit::Failed, "a check has failed, and after it "),
                    false => (Exit::Inconclusive, ""),
                };
                self.end(
                    exit,
                    &anyhow::anyhow!(
                        "{earlier}the search {} in an operation that cannot be stopped, so it has no report; \
                     the model may have a huge value, such as long lists of long lists",
                        stopped_by(limit)
                    ),
                );
            }
        }
    }

    fn end(self, exit: Exit, error: &anyhow::Error) -> ! {
        if self.is_json {
            print_json_error(self.console, error, exit);
        }
        self.console.error(error);
        std::process::exit(exit.code().into())
    }
}

/// Runs some work while another thread watches. The channel of that thread closes when the work has ended.
fn watched<T>(work: impl FnOnce() -> T, watch: impl FnOnce(&mpsc::Receiver<()>) + Send) -> T {
    let (running, ended) = mpsc::channel::<()>();
    std::thread::scope(|scope| {
        // If no thread can be started, the work runs without a watchdog.
        let _ = std::thread::Builder::new().spawn_scoped(scope, move || watch(&ended));
        let result = work();
        drop(running);
        result
    })
}
