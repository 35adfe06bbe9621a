//! The shares of the graphs.

use super::share::{Share, UNLIMITED, up_to};
use crate::check::agenda::board::{Board, Book, Entry, Stage};
use crate::check::agenda::tuning::{GRAPH_GROWTH, GRAPH_WORLDS_MIN, early_graph_worlds};
use crate::check::job::{Method, Scope};
use crate::check::ledger::exact_worlds_max;
use crate::check::rounds::Growth;
use verdi_core::{Expect, PropertyId};
use verdi_explore::Feature;

/// The share of a job whose work is the number of its worlds.
pub(super) fn of_graph(board: &Board, book: &Book, entry: &Entry) -> Share {
    match entry.job.method {
        Method::Graph => graph(board, book, entry),
        Method::ReducedGraph => reduced_graph(board, book, entry.job.scope),
        _ => UNLIMITED,
    }
}

/// A graph that may be small is tried without reductions first.
fn reduced_graph(board: &Board, book: &Book, scope: Scope) -> Share {
    let large_from = book.target.request.base.large_from;
    let stats = book.ledger.ticks().map(|ticks| ticks.outcome.stats).unwrap_or_default();
    let is_large = stats.reduced_waits.is_some() || stats.distinct > large_from.into();
    match board.entry(scope, Method::Graph) {
        Some(graph) if is_large || graph.work() >= large_from => UNLIMITED,
        Some(_) => Share::Wait,
        None => Share::Drop,
    }
}

/// The work of the graph is the number of its worlds. It looks for counterexamples at the end of each turn.
fn graph(board: &Board, book: &Book, entry: &Entry) -> Share {
    let scope = entry.job.scope;
    let target = &book.target;
    let large_from = target.request.base.large_from.max(1);
    let larger = entry.work().saturating_mul(GRAPH_GROWTH);
    let stats = book.ledger.ticks().map(|ticks| ticks.outcome.stats).unwrap_or_default();

    // A loop that needs a bound is the answer unless a graph of some size has a better one.
    let is_settled =
        |id: &PropertyId| book.ledger.is_closed(*id, book.is_explored() && entry.work() >= large_from);
    let open = || target.graph_claims().filter(|id| !is_settled(id));
    let has_open = open().next().is_some();

    // If it is the only search that is left, it notices by itself that the time is over.
    let leads = book.stage == Stage::Finite || book.stage == Stage::Endless && entry.headway.is_some();
    if book.overdue.is_some() && !leads {
        let may_have_grace =
            scope == Scope::Check && target.plan.uses(Feature::Rounds) && book.ledger.ticks().is_some();
        let is_first = entry.headway.is_none() && has_open;
        return if may_have_grace && is_first { Share::Until(GRAPH_WORLDS_MIN) } else { Share::Wait };
    }

    match book.stage {
        Stage::Unbegun | Stage::Exploring => {
            let allowance = early_graph_worlds(&book.clock, board.rounds.growth == Growth::Seen);
            if has_open && allowance >= larger { Share::Until(allowance) } else { Share::Wait }
        }
        Stage::Finite if board.entry(scope, Method::ReducedGraph).is_some() => Share::Until(large_from),
        // Only the whole graph has all runtime errors, and the shortest counterexamples.
        Stage::Finite if !book.ledger.has_whole_graph() => UNLIMITED,
        Stage::Endless if !book.ledger.has_graph() => Share::Until(exact_worlds_max(&stats)),
        _ if !has_open => Share::Drop,
        Stage::Endless if entry.work() < exact_worlds_max(&stats) => Share::Until(exact_worlds_max(&stats)),
        Stage::Endless if scope == Scope::Round => Share::Drop,
        Stage::Endless => {
            // Larger parts are searched only for a run that the check claims, or up to a limit of the user.
            let properties = &target.program.properties;
            let claims_run =
                |id: PropertyId| properties[id].expect != Expect::Holds || properties[id].kind.is_reach();
            let is_sought = target.request.base.worlds_max.is_some() || open().any(claims_run);
            if is_sought { Share::Until(larger) } else { Share::Drop }
        }
        Stage::Partial if scope == Scope::Round => up_to(entry, stats.visited(), u64::MAX),
        Stage::Finite | Stage::Partial => Share::Until(larger.max(large_from)),
    }
}
