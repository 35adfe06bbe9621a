//! Keeps the process that begins a search to its time, and lets the user interrupt it, whatever the workers do.

use std::cell::RefCell;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};
use verdi_explore::{GRACE, Go, Phase, Stats, StopReason};

/// The time between two reports while the process waits.
const REPORT_INTERVAL: Duration = Duration::from_millis(250);

/// How often it asks whether to go on waiting.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Passes on the reports of a search, and repeats the last one while the process waits.
pub(crate) struct Watch<'a> {
    until: Option<Instant>,
    state: RefCell<State<'a>>,
}

struct State<'a> {
    progress: &'a mut dyn FnMut(&Stats) -> Go,
    reported: Stats,
    reported_at: Instant,
    interrupted_at: Option<Instant>,
}

impl<'a> Watch<'a> {
    pub(crate) fn new(until: Option<Instant>, progress: &'a mut dyn FnMut(&Stats) -> Go) -> Self {
        let state =
            State { progress, reported: Stats::default(), reported_at: Instant::now(), interrupted_at: None };
        Self { until, state: RefCell::new(state) }
    }

    /// The progress callback of the search.
    pub(crate) fn report(&self, stats: &Stats) -> Go {
        let state = &mut *self.state.borrow_mut();
        (state.reported, state.reported_at) = (*stats, Instant::now());
        if (state.progress)(stats) == Go::Stop {
            state.interrupted_at.get_or_insert(state.reported_at);
        }
        if state.interrupted_at.is_some() { Go::Stop } else { Go::On }
    }

    /// The last report, with the time that has passed since.
    pub(crate) fn stats(&self) -> Stats {
        let state = self.state.borrow();
        Stats { elapsed: state.reported.elapsed + state.reported_at.elapsed(), ..state.reported }
    }

    /// Why the search has to stop, and since when.
    fn stopped(&self, phase: Phase) -> Option<(StopReason, Instant)> {
        if self.state.borrow().reported_at.elapsed() >= REPORT_INTERVAL {
            self.report(&Stats { phase, ..self.stats() });
        }
        let interrupted = self.state.borrow().interrupted_at.map(|at| (StopReason::Interrupted, at));
        interrupted
            .or(self.until.filter(|until| Instant::now() > *until).map(|until| (StopReason::Time, until)))
    }

    /// Whether the search has to stop, and the workers have had their time to stop with it.
    pub(crate) fn gives_up(&self) -> bool {
        self.stopped(Phase::Search).is_some_and(|(_, since)| since.elapsed() > GRACE)
    }

    /// Waits for work that may block.
    ///
    /// # Errors
    /// The search has to stop first. The work is left to end on its own.
    pub(crate) fn wait_for<T: Send + 'static>(
        &self,
        phase: Phase,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, StopReason> {
        let (done, result) = channel();
        thread::spawn(move || drop(done.send(work())));
        loop {
            match result.recv_timeout(POLL_INTERVAL) {
                Ok(result) => return Ok(result),
                Err(RecvTimeoutError::Disconnected) => {
                    panic!("the thread that connects to the workers has failed")
                }
                Err(RecvTimeoutError::Timeout) => {
                    self.stopped(phase).map_or(Ok(()), |(reason, _)| Err(reason))?
                }
            }
        }
    }
}
