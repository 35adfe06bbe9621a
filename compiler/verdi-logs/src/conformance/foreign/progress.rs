//! Reads the limits of a check, and shows how far it has come.

use std::time::{Duration, Instant};
use verdi_driver::Reporter;
use verdi_driver::numbers::amount;
use verdi_machine::{Exhausted, Meter};

/// A terminal is updated so often.
const INTERVAL: Duration = Duration::from_millis(250);

/// Nothing is shown before this time.
const QUIET: Duration = Duration::from_secs(1);

pub(super) struct Progress<'p> {
    meter: &'p Meter,
    reporter: &'p mut dyn Reporter,
    started: Instant,
    polls: u64,
    /// When a terminal gets its next line, and when a file does. That keeps every line.
    next_shown: Duration,
    next_kept: Duration,
}

impl<'p> Progress<'p> {
    pub(super) fn new(meter: &'p Meter, reporter: &'p mut dyn Reporter) -> Self {
        Self { meter, reporter, started: Instant::now(), polls: 0, next_shown: QUIET, next_kept: QUIET }
    }

    /// `what` has been done to so many lines.
    pub(super) fn poll(&mut self, what: &str, lines: usize) -> Result<(), Exhausted> {
        self.polls += 1;
        if self.polls.is_multiple_of(64) {
            self.show(what, lines);
        }
        self.meter.poll()
    }

    fn show(&mut self, what: &str, lines: usize) {
        let elapsed = self.started.elapsed();
        if elapsed < self.next_shown {
            return;
        }

        self.next_shown = elapsed + INTERVAL;
        let text = format!("{} {what} after {} s", amount(lines as u64, "line"), elapsed.as_secs());
        if elapsed < self.next_kept {
            return self.reporter.working(&text);
        }
        self.next_kept = 2 * elapsed;
        self.reporter.still_working(&text);
    }

    pub(super) fn done(self) {
        self.reporter.done();
    }
}
