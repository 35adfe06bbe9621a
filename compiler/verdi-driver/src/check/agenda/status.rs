//! What a long check says of its results so far.

use super::board::Board;
use crate::check::entries::ZoneOutcome;
use crate::check::search::target::{Search, Target};
use crate::check::verdict::verdict_of;
use crate::notes::{AddedBound, Note, TimeNote};
use crate::results::Verdict;
use verdi_core::PropertyKind;
use verdi_zones::decides;

/// The clauses that progress reports add to their titles.
pub(super) fn status(board: &Board) -> Vec<String> {
    let ledger = &board.check.ledger;
    let is_running = board.is_refining();
    let mut clauses = Vec::new();
    for (id, property) in &board.check.target.program.properties {
        let is_known = if is_running { ledger.witness(id).is_some() } else { ledger.early_run(id).is_some() };
        if is_known && !property.kind.is_reach() {
            clauses.push(format!("`{}` is violated", property.name));
        }
    }

    let cleared: Option<Vec<&[AddedBound]>> =
        board.open_claims().map(|id| ledger.cleared_within(id)).collect();
    let least = cleared.into_iter().flatten().min_by_key(|bounds| bounds.first().map(|bound| bound.limit));
    if let Some(bounds) = least {
        let other = if clauses.is_empty() { "" } else { "other " };
        clauses.push(format!("no {other}violation with {}", AddedBound::amounts(bounds)));
    }
    clauses
}

/// How zones have ended, for the user of a search with ticks that goes on.
pub(super) fn news_of_zones(search: Search<'_>, target: &Target, zones: &ZoneOutcome) -> Vec<Note> {
    let program = &target.program;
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

    let mut notes = Vec::from_iter(zones.obstacle.map(|obstacle| search.obstacle_note(obstacle)));
    // With a limit on worlds, as in each search of a ladder, the report comes by itself.
    if !verdicts.is_empty() && target.request.base.worlds_max.is_none() {
        notes.push(Note::Time(TimeNote::DecidedByZones { verdicts }));
    }
    notes
}
