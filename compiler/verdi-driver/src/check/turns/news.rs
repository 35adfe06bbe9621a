//! Tells the user of a long search with ticks how zones have ended.

use crate::check::advice::size::HINT_FROM;
use crate::check::search::{Search, ZoneOutcome};
use crate::check::verdict::verdict_of;
use crate::notes::{Note, TimeNote};
use crate::reporter::{ProgressHook, Reporter};
use crate::results::Verdict;
use std::cell::OnceCell;
use verdi_core::{Program, PropertyKind};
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

/// A reporter that passes on the news once, when the search has taken a while.
pub(super) fn with_news<'a>(
    inner: &'a mut dyn Reporter,
    search: Search<'a>,
    news: &'a OnceCell<News>,
) -> impl Reporter + 'a {
    let mut untold = Some(news);
    ProgressHook::new(inner, move |inner, check, stats| {
        inner.progress(check, stats);
        if stats.elapsed >= HINT_FROM
            && inner.takes_advice()
            && let Some(news) = untold.and_then(OnceCell::get)
        {
            untold = None;
            for note in news.notes(search) {
                inner.advise(&note.to_string());
            }
        }
    })
}
