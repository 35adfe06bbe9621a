//! When the search of worlds gives way to the abstract one.
//!
//! It does when that has ended, and it cannot end itself or has had its time. So a search keeps its counts
//! and its runs if it is finite, or soon finds all that it looks for.

use super::board::Board;
use super::tuning::{PATIENCE_FOR_END, PATIENCE_FOR_RUNS, REDUCE_FROM};
use crate::check::job::{Method, Scope};
use crate::check::search::setup::Setup;
use verdi_core::PropertyId;
use verdi_explore::{DeadPacketUse, Prospect, Prospects};

/// Whether the search of worlds has to stop, for the abstract one or to begin again with `reduce`.
pub(super) fn is_overtaken(board: &Board, scope: Scope) -> bool {
    let book = board.book(scope);
    let Some((setup, growth)) = book.setup.as_ref().zip(book.growth.as_ref()) else { return false };
    let effort = book.clock.effort();

    match board.headway(scope, Method::Abstract).and_then(|headway| headway.prospects.as_ref()) {
        Some(prospects) => patience(setup, prospects, &|property| board.is_found(scope, property))
            .is_some_and(|it| effort >= it),
        None => growth.has_piles && effort >= REDUCE_FROM && !expects_end(setup) && setup.may_add_reduce(),
    }
}

/// Whether the check claims runs that would end the search of worlds.
pub(super) fn expects_end(setup: &Setup) -> bool {
    setup.options.is_decided(setup.program.properties.len(), |property| is_expected(setup, property))
}

fn is_expected(setup: &Setup, property: usize) -> bool {
    setup.options.expected.contains(&PropertyId::from_u32(property as u32))
}

/// What the search of worlds may cost once the abstract one has ended. `None` if it has to go on.
fn patience(setup: &Setup, prospects: &Prospects, is_found: &dyn Fn(usize) -> bool) -> Option<u64> {
    let options = &setup.options;
    let claims = &prospects.claims;
    // A search that has begun again must first find its runs again.
    if (0..claims.len()).any(|property| claims[property] == Prospect::Answered && !is_found(property)) {
        return None;
    }

    let needs_graph =
        |property: usize| setup.program.properties[PropertyId::from_u32(property as u32)].kind.needs_graph();
    let is_hopeless = |property: usize| claims[property] == Prospect::Pass || needs_graph(property);
    let may_be_found = |property: usize| !is_found(property) && !is_hopeless(property);
    let undecided = || (0..claims.len()).filter(|it| may_be_found(*it) && claims[*it] == Prospect::Open);

    if prospects.is_decided {
        Some(PATIENCE_FOR_END)
    } else if options.is_decided(claims.len(), |property| !is_hopeless(property)) {
        // Only the search of worlds can answer what is left.
        None
    } else if options.dead_packets != DeadPacketUse::Keep {
        // Without dead packets, there may be finitely many worlds after all.
        Some(PATIENCE_FOR_END)
    } else if undecided().any(|property| is_expected(setup, property)) {
        None
    } else if undecided().next().is_some() {
        Some(PATIENCE_FOR_END)
    } else if options.awaited(claims.len()).any(may_be_found) {
        Some(PATIENCE_FOR_RUNS)
    } else {
        Some(0)
    }
}
