//! Keeps the process that begins a search to its budget, and reports its progress, whatever the workers do.

use anyhow::Context;
use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::{Duration, Instant};
use verdi_explore::{GRACE, Go, Phase, Stats, StopReason};
use verdi_machine::{Budget, Meter};

/// The time between two reports while the process waits.
const REPORT_INTERVAL: Duration = Duration::from_millis(250);

/// Passes on the reports of a search, and repeats the last one while the process waits.
pub(crate) struct Reports<'a> {
    meter: Arc<Meter>,
    progress: RefCell<&'a mut dyn FnMut(&Stats) -> Go>,
    last: Cell<(Stats, Instant)>,
}

impl<'a> Reports<'a> {
    pub(crate) fn new(budget: &Budget, progress: &'a mut dyn FnMut(&Stats) -> Go) -> Self {
        // The search keeps to the memory by itself.
        let meter = Arc::new(Meter::new(Budget { memory: None, ..budget.clone() }));
        Self { meter, progress: RefCell::new(progress), last: Cell::new((Stats::default(), Instant::now())) }
    }

    /// The progress callback of the search.
    pub(crate) fn report(&self, stats: &Stats) -> Go {
        self.last.set((*stats, Instant::now()));
        self.progress.borrow_mut()(stats)
    }

    /// The last report, with the time that has passed since.
    pub(crate) fn stats(&self) -> Stats {
        let (stats, at) = self.last.get();
        Stats { elapsed: stats.elapsed + at.elapsed(), ..stats }
    }

    fn repeat(&self, phase: Phase) {
        if self.last.get().1.elapsed() >= REPORT_INTERVAL {
            self.report(&Stats { phase, ..self.stats() });
        }
    }

    /// Whether the search has to stop, and the workers have had their time to stop with it.
    pub(crate) fn gives_up(&self) -> bool {
        self.repeat(Phase::Search);
        self.meter.is_overdue(GRACE)
    }

    /// Waits for work that may block. `None` if the search is [stopped](Self::stop_reason) first.
    ///
    /// # Errors
    /// That of the work.
    pub(crate) fn wait_for<T: Send + 'static>(
        &self,
        phase: Phase,
        work: impl FnOnce() -> anyhow::Result<T> + Send + 'static,
    ) -> anyhow::Result<Option<T>> {
        let result =
            self.meter.supervise(Duration::ZERO, |_, publish| publish(work()), &|| self.repeat(phase));
        result.context("cannot start a thread")?.transpose()
    }

    /// Why the search does not go on with its workers.
    pub(crate) fn stop_reason(&self) -> StopReason {
        self.meter.check().err().map_or(StopReason::PeerLost, StopReason::from)
    }
}
