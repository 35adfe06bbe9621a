//! What the user sees while the jobs of a check take turns.

use crate::check::advice::size::HINT_FROM;
use crate::check::job::{Job, Method, Scope};
use crate::check::search::setup::Setup;
use crate::check::search::target::phase_title;
use crate::notes::Note;
use crate::reporter::Reporter;
use std::cell::{Cell, RefCell};
use std::time::Duration;
use verdi_core::Program;
use verdi_explore::{Phase, Stats};
use verdi_machine::platform::Instant;

/// A job that does not lead is shown once no other one has reported for so long.
const SILENCE: Duration = Duration::from_millis(400);

pub(super) struct Monitor<'r> {
    reporter: RefCell<&'r mut dyn Reporter>,
    pub(super) began: Instant,
    /// Whether the search of the check's worlds is on the agenda.
    pub(super) is_exploring: Cell<bool>,
    /// The job of the last report, and its time.
    last: Cell<(Option<Method>, Instant)>,
    /// The last figures that were about the check's own worlds.
    pub(super) figures: Cell<Stats>,
    /// What is known so far, as clauses.
    pub(super) status: RefCell<Vec<String>>,
    /// What the user is told if the check takes a while.
    pub(super) news: RefCell<Vec<Note>>,
}

impl<'r> Monitor<'r> {
    pub(super) fn new(reporter: &'r mut dyn Reporter) -> Self {
        let began = Instant::now();
        Self {
            reporter: RefCell::new(reporter),
            began,
            is_exploring: Cell::new(false),
            last: Cell::new((None, began)),
            figures: Cell::default(),
            status: RefCell::default(),
            news: RefCell::default(),
        }
    }

    pub(super) fn advise(&self, text: &str) {
        self.reporter.borrow_mut().advise(text);
    }

    pub(super) fn done(&self) {
        self.reporter.borrow_mut().done();
    }

    /// Shows the progress of a job that searches a program. `advice` is what to say about such figures.
    pub(super) fn show(
        &self,
        job: Job,
        (title, program): (&str, &Program),
        stats: &Stats,
        advice: Advice<'_>,
    ) {
        let method = if job.scope == Scope::Round { Method::Round } else { job.method };
        let leads = method == Method::Worlds || method.refines() || !self.is_exploring.get();
        let (last_method, last_time) = self.last.get();
        if !leads && last_method != Some(method) && last_time.elapsed() < SILENCE {
            return;
        }
        self.last.set((Some(method), Instant::now()));

        // The figures of a round, of bursts or of an early graph would distract from those of the check.
        let is_aside =
            matches!(method, Method::Round | Method::Bursts) || !leads && stats.phase == Phase::Liveness;
        let phase = if method == Method::Bursts { Phase::Bursts } else { Phase::Round };
        let mut stats = if is_aside { Stats { phase, ..self.figures.get() } } else { *stats };
        stats.elapsed = stats.elapsed.max(self.began.elapsed());
        if method.explores() {
            self.figures.set(stats);
        }

        let mut title = phase_title(title, program, stats.phase);
        if let clauses @ [_, ..] = self.status.borrow().as_slice() {
            title = format!("{title} (so far, {})", clauses.join("; "));
        }
        let mut reporter = self.reporter.borrow_mut();
        reporter.progress(&title, &stats);

        if reporter.takes_advice() {
            let mut notes = if stats.elapsed >= HINT_FROM { self.news.take() } else { Vec::new() };
            if let Some((setup, files)) = advice.filter(|_| !is_aside && !stats.counts_zones) {
                notes.extend(setup.adviser.borrow_mut().while_running(setup.subject(files), &stats));
            }
            notes.retain(|note| !note.is_about_method());
            notes.iter().for_each(|note| reporter.advise(&note.to_string()));
        }
    }
}

/// The attempt that advice is about, and the sources at which it points.
pub(super) type Advice<'a> = Option<(&'a Setup, &'a verdi_diagnostics::Files)>;
