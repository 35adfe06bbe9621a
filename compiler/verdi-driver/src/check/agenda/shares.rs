//! What each job may do next. This depends only on the board, and so only on counted work.

mod graphs;
mod rounds;
mod share;

pub(super) use rounds::{is_last_chance, new_runs_of_round, round_room, worlds_of_round};
pub(super) use share::Share;

use super::board::{Board, Book, Entry};
use super::takeover::{expects_end, is_overtaken};
use super::tuning::{
    ABSTRACT_SHARE_OF_MEMORY, ABSTRACT_SLICE, LAST_ABSTRACT_FACTOR, SHARE_IF_CARRIED, SHARE_OF_MEMORY, SLICE,
    STEPS_PER_WORLD, ZONE_SLICE, abstract_work, scouting_steps, symbolic_work,
};
use crate::check::job::{Job, Method, Scope};
use crate::check::rounds::Growth;
use crate::options::{SymbolicChoice, ZoneUse};
use graphs::of_graph;
use rounds::{bursts, growth, has_round_work, is_round_cut, round, within_round};
use share::{UNLIMITED, up_to};
use verdi_core::PropertyId;
use verdi_explore::{Coverage, StopReason, symbolic_gain};

pub(super) fn share_of(board: &Board, entry: &Entry) -> Share {
    let Job { scope, method, .. } = entry.job;
    let book = board.book(scope);
    if !method.refines() && board.is_all_carried() || method.is_of_attempt() && book.ledger.have_zones_won() {
        return Share::Drop;
    }
    if !method.refines() && board.is_postponed && board.is_refining() {
        let may_have_runs = matches!(method, Method::Worlds | Method::Symbolic) && entry.headway.is_some();
        return if may_have_runs {
            Share::End(Coverage::Stopped(StopReason::Memory), 0)
        } else {
            Share::Wait
        };
    }
    let is_interrupted = entry.headway.is_none() && book.overdue == Some(StopReason::Interrupted);

    let share = match method {
        Method::Worlds | Method::Zones if is_interrupted => Share::Drop,
        Method::Graph | Method::ReducedGraph | Method::Standstill if scope == Scope::Round => {
            within_round(board, entry, of_graph(board, book, entry))
        }
        Method::Worlds => worlds(board, book, entry),
        Method::Symbolic | Method::Scout | Method::Abstract => beside_worlds(board, book, entry),
        Method::Zones => zones(book, entry),
        Method::Graph | Method::ReducedGraph | Method::Standstill => of_graph(board, book, entry),
        Method::Growth => growth(board, entry),
        Method::Round => round(board),
        Method::Bursts => bursts(board, entry),
        Method::Refinement(_) => Share::Until(entry.work() + SLICE),
        Method::RandomRuns | Method::RealLoops | Method::PiledGraph | Method::Subject(_) => UNLIMITED,
    };
    if matches!(share, Share::Until(_)) && has_to_wait(board, entry) { Share::Wait } else { share }
}

/// Whether a job has used up its share of the memory, or its round that of the work.
fn has_to_wait(board: &Board, entry: &Entry) -> bool {
    let Job { scope, method, .. } = entry.job;
    let leads = match (scope, method) {
        (Scope::Check, Method::Worlds | Method::Refinement(_)) => true,
        _ => board.entry(Scope::Check, Method::Worlds).is_none(),
    };
    let share = if method == Method::Abstract { ABSTRACT_SHARE_OF_MEMORY } else { SHARE_OF_MEMORY };
    let bytes_max = board.check.target.request.base.memory_max.map_or(u64::MAX, |max| max / share);
    let is_full = !leads && entry.headway.as_ref().is_some_and(|headway| headway.bytes > bytes_max);

    let is_round_paused = scope == Scope::Round && !board.book(scope).is_explored() && !has_round_work(board);
    is_full || is_round_paused
}

/// Whether the searches for the other claims have had their share of the steps of the refinements.
pub(super) fn is_ahead_of(board: &Board, refinement: &Entry) -> bool {
    let share = if board.may_carry_all { SHARE_IF_CARRIED } else { 1 };
    let graph = board.check.ledger.graph_worlds().saturating_mul(STEPS_PER_WORLD);
    board.check.clock.total.foreseen.saturating_add(graph).saturating_mul(share) > refinement.work()
}

fn worlds(board: &Board, book: &Book, entry: &Entry) -> Share {
    let scope = entry.job.scope;
    let is_late =
        entry.headway.is_none() && book.overdue.is_some() && board.headway(scope, Method::Zones).is_some();
    if book.ledger.ticks().is_some() || is_late || book.is_protracted() && book.ledger.has_whole_round() {
        return Share::Drop;
    }

    let is_step_slow = board.entry(scope, Method::Zones).is_some() && book.zone_pace.begins_at_once();
    let until = entry.work().saturating_add(if is_step_slow { 1 } else { SLICE });
    let end = if scope == Scope::Round && is_round_cut(board, book) {
        Coverage::Stopped(StopReason::Interrupted)
    } else if is_overtaken(board, scope) {
        Coverage::Stopped(StopReason::Endless)
    } else if scope == Scope::Check && is_answered(board) {
        Coverage::Decided
    } else {
        return Share::Until(until);
    };
    Share::End(end, until)
}

/// Whether bursts, rounds or the graph have all the runs that the search of worlds lacks. A search that may end soon
/// goes on nevertheless: it keeps its counts, and finds all runtime errors.
fn is_answered(board: &Board) -> bool {
    let book = &board.check;
    let is_protracted = book.is_protracted();
    let Some(setup) =
        book.setup.as_ref().filter(|_| book.is_lengthy() || board.rounds.growth == Growth::Seen)
    else {
        return false;
    };

    let has_run = |property: usize| {
        let early = book.ledger.early_run(PropertyId::from_u32(property as u32));
        board.is_found(Scope::Check, property) || early.is_some_and(|run| is_protracted || !run.needs_bound)
    };
    book.ledger.has_early_run() && setup.options.is_decided(book.target.program.properties.len(), has_run)
}

/// The share of a job that runs only as long as the search of worlds does, or finishes what that has left.
fn beside_worlds(board: &Board, book: &Book, entry: &Entry) -> Share {
    let Job { scope, method, .. } = entry.job;
    let Some(setup) = &book.setup else { return Share::Drop };
    if board.entry(scope, Method::Worlds).is_none() {
        return after_worlds(book, entry);
    }
    if book.overdue.is_some() {
        return Share::Wait;
    }

    let transitions = board.headway(scope, Method::Worlds).map_or(0, |headway| headway.transitions);
    match method {
        Method::Symbolic if setup.reductions.symbolic() == SymbolicChoice::Off => Share::Drop,
        Method::Symbolic if setup.reductions.symbolic() == SymbolicChoice::On => UNLIMITED,
        Method::Symbolic => {
            up_to(entry, symbolic_work(transitions / symbolic_gain(&setup.options)), u64::MAX)
        }
        Method::Scout => up_to(entry, scouting_steps(&book.clock, setup.is_likely_endless()), u64::MAX),
        _ if entry.headway.as_ref().is_some_and(|headway| headway.prospects.is_some()) => Share::Wait,
        _ => up_to(entry, abstract_work(&book.clock, expects_end(setup)), ABSTRACT_SLICE),
    }
}

fn after_worlds(book: &Book, entry: &Entry) -> Share {
    let has_results = entry.headway.is_some() && entry.job.method != Method::Scout;
    let Some(coverage @ Coverage::Stopped(reason)) = book.coverage().filter(|_| has_results) else {
        return Share::Drop;
    };
    match reason {
        StopReason::Memory | StopReason::Worlds => Share::End(
            coverage.clone(),
            abstract_work(&book.clock, false).saturating_mul(LAST_ABSTRACT_FACTOR),
        ),
        StopReason::Time | StopReason::Interrupted | StopReason::Endless => Share::End(coverage.clone(), 0),
        _ => Share::Drop,
    }
}

fn zones(book: &Book, entry: &Entry) -> Share {
    let pace = book.zone_pace;
    let has_begun = entry.headway.is_some() || entry.job.variant > 0;
    if book.target.request.zones == ZoneUse::Only {
        return UNLIMITED;
    }
    if !book.is_explored() {
        let allowance = if book.overdue.is_some() { 0 } else { pace.work_after(book.clock.total.foreseen) };
        return up_to(entry, allowance, ZONE_SLICE);
    }

    let lacks_room =
        matches!(book.coverage(), Some(Coverage::Stopped(StopReason::Worlds | StopReason::Memory)));
    if book.refusal.is_some() && entry.work() < pace.work_after_refusal {
        Share::Until(pace.work_after_refusal)
    } else if book.refusal.is_some() {
        Share::End(Coverage::Stopped(StopReason::Worlds), 0)
    } else if lacks_room && (has_begun || pace.favors_zones) {
        UNLIMITED
    } else if entry.headway.is_some() {
        Share::End(Coverage::Stopped(book.overdue.unwrap_or(StopReason::Interrupted)), 0)
    } else {
        Share::Drop
    }
}
