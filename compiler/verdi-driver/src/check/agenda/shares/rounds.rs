//! The shares of rounds and bursts, and of the random runs that call for more of them.

use super::share::{Share, UNLIMITED, up_to};
use crate::check::agenda::board::{Board, Book, Entry, Stage};
use crate::check::agenda::tuning::{
    BURST_SLICE, GRAPH_WORLDS_MIN, STEPS_PER_WORLD, TRIAL_SHARE, burst_work, growth_runs, last_burst_work,
    round_worlds, round_worlds_beside, worlds_for_bytes,
};
use crate::check::job::{Method, Scope};
use crate::check::rounds::Growth;
use verdi_core::PropertyId;

pub(super) fn growth(board: &Board, entry: &Entry) -> Share {
    let check = &board.check;
    if board.rounds.last_resort.is_some() {
        return UNLIMITED;
    }
    match check.stage {
        _ if check.ledger.have_zones_won() => Share::Drop,
        _ if check.overdue.is_some() => Share::Wait,
        // A run may end the check as soon as growth is known.
        Stage::Exploring if check.ledger.has_early_run() => UNLIMITED,
        Stage::Exploring => up_to(entry, growth_runs(&check.clock), u64::MAX),
        _ => Share::Wait,
    }
}

pub(super) fn bursts(board: &Board, entry: &Entry) -> Share {
    let Board { check, rounds, .. } = board;
    if !board.has_claim_for_bursts() || check.stage == Stage::Finite || check.ledger.have_zones_won() {
        return Share::Drop;
    }
    if check.overdue.is_some() || check.stage != Stage::Exploring && rounds.last_resort.is_none() {
        return Share::Wait;
    }

    let is_endless = rounds.growth == Growth::Seen && rounds.has_unbounded_rules();
    let last = rounds.last_resort.map_or(0, last_burst_work);
    up_to(entry, burst_work(&check.clock, is_endless) + last, BURST_SLICE)
}

pub(super) fn round(board: &Board) -> Share {
    let is_finite = board.check.stage == Stage::Finite || board.check.ledger.have_zones_won();
    match &board.round {
        _ if !board.has_next_round() || is_finite && board.rounds.last_resort.is_none() => Share::Drop,
        // Its jobs come first, so none of them is due. Its graph may still wait for more work.
        Some(round) if round.is_explored() && board.entry(Scope::Round, Method::Graph).is_none() => UNLIMITED,
        None if has_round_work(board) => UNLIMITED,
        _ => Share::Wait,
    }
}

/// Whether the current round is of use, and has visited fewer worlds than it may have.
pub(super) fn has_round_work(board: &Board) -> bool {
    // It pauses only between levels, so it waits until the next one fits.
    let next_level = board.headway(Scope::Round, Method::Worlds).and_then(|headway| headway.next_level);
    let coming =
        next_level.filter(|_| !is_last_chance(board)).map_or(0, |level| level.steps / STEPS_PER_WORLD);
    board.has_next_round() && worlds_of_round(board).saturating_add(coming) < round_room(board)
}

/// Whether the current round gets no more work than it has now.
pub(in crate::check::agenda) fn is_last_chance(board: &Board) -> bool {
    let Board { check, rounds, .. } = board;
    let has_to_give_way = if rounds.is_punctual() { check.is_protracted() } else { rounds.is_trial() };
    has_to_give_way || rounds.last_resort.is_some() || check.overdue.is_some()
}

/// The worlds that earlier rounds have left for the current one.
pub(in crate::check::agenda) fn round_room(board: &Board) -> u64 {
    let Board { check, rounds, .. } = board;
    let allowance = match rounds.last_resort {
        Some(all) if rounds.is_trial() => rounds.spent + all.saturating_sub(rounds.spent) / TRIAL_SHARE,
        Some(all) => all,
        None if check.overdue.is_some() => 0,
        None => {
            let are_needed = rounds.growth == Growth::Seen || rounds.is_punctual();
            round_worlds(&check.clock, are_needed).min(worlds_before_bursts(board))
        }
    };
    allowance.saturating_sub(rounds.spent)
}

/// While bursts are due too, rounds keep pace with them. A round that cannot pause has its whole share.
fn worlds_before_bursts(board: &Board) -> u64 {
    match board.entry(Scope::Check, Method::Bursts) {
        Some(entry) if !board.rounds.is_trial() && matches!(bursts(board, entry), Share::Until(_)) => {
            round_worlds_beside(&board.check.clock, entry.work())
        }
        _ => u64::MAX,
    }
}

/// What the current round has cost, in worlds.
pub(in crate::check::agenda) fn worlds_of_round(board: &Board) -> u64 {
    let Some(round) = &board.round else { return 0 };
    let ended = round.ledger.zones().map(|zones| zones.outcome.stats.zone_work);
    let zone_work = ended.or(board.entry(Scope::Round, Method::Zones).map(Entry::work)).unwrap_or(0);
    let bytes = board.headway(Scope::Round, Method::Worlds).map_or(0, |headway| headway.bytes);
    let own = round.clock.total.worlds.max(round.ledger.graph_worlds());
    own.max(board.check.clock.worlds_in(zone_work, 0)).max(worlds_for_bytes(bytes))
}

/// Whether a round has to end before its time. It hands over a new run at once, and is then repeated.
pub(super) fn is_round_cut(board: &Board, round: &Book) -> bool {
    round.overdue.is_some()
        || is_last_chance(board) && !has_round_work(board)
        || new_runs_of_round(board).next().is_some()
}

/// The properties for which the current round is the first search to have a run.
pub(in crate::check::agenda) fn new_runs_of_round(board: &Board) -> impl Iterator<Item = PropertyId> {
    board.check.target.program.properties.keys().filter(|id| {
        board.has_real_run(Scope::Round, *id)
            && !board.has_real_run(Scope::Check, *id)
            && !board.rounds.handed_over.contains(id)
    })
}

/// Keeps a graph of a round within the worlds that the round may have.
pub(super) fn within_round(board: &Board, entry: &Entry, share: Share) -> Share {
    let round = board.book(Scope::Round);
    let room = round_room(board).max(round.clock.total.worlds).max(GRAPH_WORLDS_MIN);
    match share {
        // Each turn of a graph ends with a search of all its worlds, so it has to be worth that.
        Share::Until(until) if until.min(room / 2) > entry.work() || entry.work() == 0 => {
            Share::Until(until.min(room))
        }
        Share::Until(_) if !is_last_chance(board) => Share::Wait,
        Share::Until(_) | Share::Wait if round.is_explored() && entry.job.method == Method::Graph => {
            Share::Drop
        }
        Share::Until(_) => Share::Wait,
        other => other,
    }
}
