//! Keeps the compilation of a program within `--time` and `--memory`.
//!
//! The compiler reads no limits, and cannot be stopped halfway. It has also reported nothing by then, so a watchdog ends the process.

use crate::commands::check::print_json_error;
use crate::console::Console;
use crate::reporter::ConsoleReporter;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use verdi_driver::limits::{compilation_meter, stopped_by};
use verdi_driver::report::Exit;

/// How often the watchdog reads the limits.
const INTERVAL: Duration = Duration::from_millis(5);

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
        let (running, ended) = mpsc::channel::<()>();
        std::thread::scope(|scope| {
            // If no thread can be started, the program is compiled without limits.
            let _ = std::thread::Builder::new().spawn_scoped(scope, move || self.watch(&ended));
            let result = compile();
            drop(running);
            result
        })
    }

    fn watch(self, ended: &mpsc::Receiver<()>) {
        let meter = compilation_meter(self.time, self.memory, &ConsoleReporter::new(self.console, false));
        while ended.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
            let Err(limit) = meter.poll() else { continue };

            let error =
                anyhow::anyhow!("compiling the program {}, so nothing was checked", stopped_by(limit));
            if self.is_json {
                print_json_error(self.console, &error, Exit::Inconclusive);
            }
            self.console.error(&error);
            std::process::exit(Exit::Inconclusive.code().into());
        }
    }
}
