//! Tells the user of a long search with ticks how zones have ended.

use crate::check::advice::size::HINT_FROM;
use crate::check::search::{Search, ZoneOutcome};
use crate::check::verdict::verdict_of;
use crate::notes::{Note, TimeNote};
use crate::reporter::Reporter;
use crate::results::Verdict;
use std::cell::OnceCell;
use verdi_core::{Program, PropertyKind};
use verdi_explore::Stats;
use verdi_zones::{Obstacle, decides};

/// How zones have ended.
pub(super) struct News {
    obstacle: Option<Obstacle>,
    /// A clause for each property that they have decided.
    verdicts: Vec<String>,
}

impl News {
    pub(super) fn of(program: &Program, zones: &ZoneOutcome) -> Self {
        let mut verdicts = Vec::new();
        for (id, property) in program.properties.iter().filter(|(_, it)| decides(it.kind)) {
            let words = match verdict_of(program, &zones.outcome, id).verdict {
                Verdict::Violated => "is violated",
                // The claims that are left to ticks may have runtime errors.
                _ if property.kind == PropertyKind::NoFault => continue,
                Verdict::Exhaustive => "holds",
                Verdict::Bounded => "holds within limits",
                Verdict::Reached => "is reached",
                Verdict::Unreached => "is not reached",
                _ => continue,
            };
            verdicts.push(format!("`{}` {words}", property.name));
        }
        Self { obstacle: zones.obstacle, verdicts }
    }

    fn notes(&self, search: Search<'_>) -> Vec<Note> {
        let mut notes = Vec::from_iter(self.obstacle.map(|obstacle| search.obstacle_note(obstacle)));

        // With a limit on worlds, as in each search of a ladder, the report comes by itself.
        if !self.verdicts.is_empty() && search.request.base.worlds_max.is_none() {
            notes.push(Note::Time(TimeNote::DecidedByZones { verdicts: self.verdicts.clone() }));
        }
        notes
    }
}

/// Adds the news to the progress of a search with ticks.
pub(super) struct NewsReporter<'a> {
    pub(super) inner: &'a mut dyn Reporter,
    pub(super) search: Search<'a>,
    /// `None` once the user was told.
    pub(super) untold: Option<&'a OnceCell<News>>,
}

impl Reporter for NewsReporter<'_> {
    fn progress(&mut self, check: &str, stats: &Stats) {
        self.inner.progress(check, stats);
        if stats.elapsed >= HINT_FROM
            && self.inner.takes_advice()
            && let Some(news) = self.untold.and_then(OnceCell::get)
        {
            self.untold = None;
            for note in news.notes(self.search) {
                self.inner.advise(&note.to_string());
            }
        }
    }

    fn takes_advice(&self) -> bool {
        self.inner.takes_advice()
    }

    fn advise(&mut self, text: &str) {
        self.inner.advise(text);
    }

    fn done(&mut self) {
        self.inner.done();
    }
}
