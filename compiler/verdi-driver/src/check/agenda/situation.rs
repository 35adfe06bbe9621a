//! Reads from the board what the choice of successors depends on.

use super::board::{Board, Book, Stage};
use super::successors::Situation;
use crate::check::job::Scope;
use crate::check::rounds::Growth;
use crate::options::{SymbolicChoice, ZoneUse};
use verdi_core::Expect;
use verdi_explore::{Coverage, Feature};

pub(super) fn situation(board: &Board, scope: Scope) -> Situation {
    let book = board.book(scope);
    let target = &book.target;
    let request = &target.request;
    let is_check = scope == Scope::Check;
    let has_rounds = is_check && target.plan.uses(Feature::Rounds) && book.refusal.is_none();
    let has_own_claim = target.program.properties.keys().any(|id| Some(id) != target.implicit);
    let needs_search = board.refinements.is_empty() || has_own_claim || !target.program.observers.is_empty();

    let before = Situation {
        refinements: if is_check { board.refinements.len() } else { 0 },
        is_refining: board.is_refining(),
        awaits_search: book.stage == Stage::Unbegun && needs_search && !board.is_all_carried(),
        pauses: request.is_fast() && request.storage.hosts.is_none() && request.zones != ZoneUse::Only,
        has_zones: target.has_zones(),
        has_ticks: !(target.has_zones() && request.zones == ZoneUse::Only),
        has_symbolic: is_check
            && request.is_fast()
            && request.storage.is_in_memory()
            && request.reductions.symbolic != SymbolicChoice::Off,
        has_abstract: target.plan.uses(Feature::Abstract),
        needs_graph: book.setup.is_some()
            && target.graph_claims().next().is_some()
            && !book.ledger.has_whole_graph(),
        has_early_graph: has_rounds || !is_check,
        has_next_round: has_rounds && board.has_next_round(),
        has_bursts: has_rounds && board.has_claim_for_bursts(),
        awaits_growth: has_rounds
            && board.rounds.growth == Growth::Unknown
            && (board.rounds.has_next() || target.graph_claims().next().is_some()),
        is_vast: board.rounds.growth == Growth::Seen
            || book.has_taken_long()
            || book.stage == Stage::Endless
            || book.overdue.is_some(),
        ..Situation::default()
    };
    with_cover(before, book)
}

/// Adds what the search that has covered the worlds implies.
fn with_cover(before: Situation, book: &Book) -> Situation {
    let Some((setup, cover)) = book.setup.as_ref().zip(book.ledger.ticks()) else { return before };
    let program = &book.target.program;
    let options = &setup.options;
    let stats = &cover.outcome.stats;

    let may_be_large =
        stats.reduced_waits.is_some() || options.worlds_max.is_none_or(|max| max > options.large_from);
    let may_hold = |id| program.properties[id].expect == Expect::Holds;
    let is_open = |id| program.properties[id].kind.is_live() && !book.ledger.has_real_run(id);
    Situation {
        may_reduce_graph: book.stage == Stage::Finite
            && book.target.request.is_compiled()
            && !options.visits_all
            && may_be_large
            && book.target.graph_claims().any(may_hold),
        has_only_piles: book.stage == Stage::Endless
            && cover.has_only_piles
            && book.target.graph_claims().any(is_open),
        is_reduced: matches!(cover.outcome.coverage, Coverage::Complete(_))
            && setup.reductions.were_used(stats),
        time_may_stop: match &cover.outcome.coverage {
            Coverage::Complete(limits) => limits.time_may_stop,
            coverage => *coverage == Coverage::Sampled,
        },
        ..before
    }
}
