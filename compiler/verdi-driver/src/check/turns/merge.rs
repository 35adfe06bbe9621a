//! Combines the results of ticks and zones, with the notes that this needs.

use crate::check::search::SearchResult;
use crate::notes::{Note, TimeNote};
use verdi_explore::{Answer, Coverage, StopReason, Unknown};

/// The result is that of ticks, unless only zones have come to their end.
pub(super) fn merge(mut ticks: SearchResult, zones: SearchResult) -> SearchResult {
    let coverage = ticks.outcome.coverage.clone();
    let has_new_run = ticks.outcome.absorb(&zones.outcome);
    let (Coverage::Stopped(reason), false) = (coverage, ticks.outcome.is_stopped()) else {
        ticks.notes.extend(has_new_run.then_some(Note::Time(TimeNote::RunsOfZones)));
        return ticks;
    };

    let SearchResult { mut outcome, forgetful, graph, .. } = ticks;
    let mut is_open = false;
    for answer in &mut outcome.answers {
        if *answer == Answer::Unknown(Unknown::Stopped(StopReason::NeedsTicks)) {
            *answer = Answer::Unknown(Unknown::Stopped(reason));
            is_open = true;
        }
    }

    let mut merged = SearchResult { outcome, forgetful, graph, ..zones };
    merged.notes.extend(is_open.then_some(Note::Time(TimeNote::OnlyTicksDecide)));
    merged
}
