//! Combines the results of ticks and zones, so that no finding of either is lost.

use crate::check::search::SearchResult;
use crate::notes::Note;
use verdi_core::PropertyId;
use verdi_explore::{Answer, Coverage, StopReason, Unknown};

/// Passes and counts are those of ticks, unless only zones have come to their end.
pub(super) fn merge(ticks: SearchResult, zones: SearchResult) -> SearchResult {
    match ticks.outcome.coverage {
        Coverage::Stopped(reason) if !zones.outcome.is_stopped() => onto_zones(ticks, reason, zones),
        _ => onto_ticks(ticks, zones),
    }
}

fn onto_ticks(mut ticks: SearchResult, zones: SearchResult) -> SearchResult {
    let outcome = &mut ticks.outcome;
    let mut has_added = false;
    for (id, answer) in (0..).map(PropertyId::from_u32).zip(zones.outcome.answers) {
        let own = &mut outcome.answers[id.as_u32() as usize];
        if matches!(answer, Answer::Found(_)) && !matches!(own, Answer::Found(_)) {
            *own = answer;
            outcome.untraced.retain(|it| *it != id);
            outcome.undecided.retain(|it| *it != id);
            has_added = true;
        }
    }

    ticks.notes.extend(has_added.then_some(Note::RunsOfZones));
    ticks
}

/// `reason` has stopped the ticks.
fn onto_zones(ticks: SearchResult, reason: StopReason, mut zones: SearchResult) -> SearchResult {
    let properties = &ticks.machine.program().properties;
    for (id, answer) in properties.keys().zip(ticks.outcome.answers) {
        let own = &mut zones.outcome.answers[id.as_u32() as usize];
        match answer {
            Answer::Found(_) | Answer::Lasso(_) => *own = answer,
            _ if matches!(own, Answer::Found(_)) => {}
            _ if ticks.outcome.untraced.contains(&id) => {
                *own = Answer::NotFound;
                zones.outcome.untraced.push(id);
            }
            _ if matches!(own, Answer::Unknown(_)) => {
                *own = Answer::Unknown(Unknown::Stopped(reason));
            }
            Answer::NotFound | Answer::Unknown(_) => {}
        }
    }

    let is_open = |answer: &Answer| matches!(answer, Answer::Unknown(_));
    zones.notes.extend(zones.outcome.answers.iter().any(is_open).then_some(Note::OnlyTicksDecide));
    SearchResult { forgetful: ticks.forgetful, graph: ticks.graph, ..zones }
}
