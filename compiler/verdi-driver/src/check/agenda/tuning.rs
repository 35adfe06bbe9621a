//! The shares of work and of memory. They decide how soon a verdict comes, and never which.
//!
//! A job counts its work in its own unit. Each function here says how much of it the job may have done when
//! the [`Clock`] has come so far. The shares of zones depend on the program, and are in `zone_pace`.

use super::clock::Clock;

/// The steps that a leading search takes between two pauses, at least. A small check never pauses.
pub(super) const SLICE: u64 = 4_096;

/// A job that does not lead may take up one in so many bytes of the memory.
pub(super) const SHARE_OF_MEMORY: u64 = 4;
pub(super) const ABSTRACT_SHARE_OF_MEMORY: u64 = 3;

/// About so many steps lead to each new world.
pub(super) const STEPS_PER_WORLD: u64 = 4;

// ---- refinements ----

/// After so many steps of a refinement, the search for the other claims begins.
pub(super) const LARGE_REFINEMENT: u64 = 100_000;

/// That search gets as many steps, or one in so many if the refinement may carry all its claims.
pub(super) const SHARE_IF_CARRIED: u64 = 8;

// ---- the symbolic search ----

/// It begins after so many steps of the fast search. Its first sets are small, so it gets some work at once.
pub(super) fn symbolic_work(steps: u64) -> u64 {
    if steps < 60_000 { 0 } else { (12_000 + steps / 256).min(4_000_000) }
}

// ---- the abstract search ----

/// Random runs look for growth once the fast search has so many levels, and has cost so many steps.
const ENDLESS_LEVELS: u64 = 5;
const ENDLESS_FROM: u64 = 40_000;

/// If a rule adds packets without a bound, they begin after so many steps, and may take as many at once.
const LIKELY_ENDLESS_FROM: u64 = 4_000;

/// The steps of these runs. They are much slower, and a deep search is likelier to be endless.
pub(super) fn scouting_steps(clock: &Clock, is_likely: bool) -> u64 {
    let levels = clock.attempt.levels;
    let head_start = if is_likely { LIKELY_ENDLESS_FROM } else { 0 };
    if levels < ENDLESS_LEVELS || clock.effort() < if is_likely { LIKELY_ENDLESS_FROM } else { ENDLESS_FROM }
    {
        return 0;
    }
    head_start + ((clock.attempt.steps / 2048).min(1024 * levels) + levels.saturating_pow(2) / 8).min(1 << 18)
}

/// The work of the abstract search. It is less if the fast one is expected to end by itself.
pub(super) fn abstract_work(clock: &Clock, expects_end: bool) -> u64 {
    let effort = clock.effort();
    if expects_end {
        LIKELY_ENDLESS_FROM + effort / 64
    } else {
        effort.max(ENDLESS_FROM).saturating_mul(4).min(2_000_000 + effort / 8)
    }
}

/// Its most work in one turn.
pub(super) const ABSTRACT_SLICE: u64 = 1 << 14;

/// It gets so many times its work if the fast search has run out of room.
pub(super) const LAST_ABSTRACT_FACTOR: u64 = 4;

/// After it has ended, the fast search may cost so many steps if it can find shorter runs, or so many if it
/// can end.
pub(super) const PATIENCE_FOR_RUNS: u64 = 1 << 20;
pub(super) const PATIENCE_FOR_END: u64 = 1 << 24;

/// If neither has ended after so many steps, a search whose packets pile up begins again with `reduce`.
pub(super) const REDUCE_FROM: u64 = 1 << 21;

// ---- zones ----

/// Their most work in one turn.
pub(super) const ZONE_SLICE: u64 = 20_000_000;

// ---- the growing graph, rounds and bursts ----

/// A search that takes so long is large.
pub(super) const LARGE_FROM_NS: u64 = 500_000_000;

/// One that ends sooner than this has no bursts.
pub(super) const QUICK_NS: u64 = 1_100_000_000;

/// After so long, it ends as soon as it has a run for each claim.
pub(super) const LENGTHY_FROM_NS: u64 = 3_000_000_000;

/// After so long, it is not expected to end soon.
pub(super) const PROTRACTED_FROM_NS: u64 = 10_000_000_000;

/// The random runs that look for growth. A large search gets one for each tenth of a second.
pub(super) fn growth_runs(clock: &Clock) -> u64 {
    1 + clock.elapsed_ns().max(clock.likely_ns()).saturating_sub(LARGE_FROM_NS) / 100_000_000
}

/// What another search of the program takes to begin, mostly for compiling.
fn beginning_ns(clock: &Clock) -> u64 {
    if clock.is_plain() { 0 } else { 250_000_000 }
}

/// The time that a check which is likely to end can spare: a sixteenth of its first half minute, and little
/// from then on.
fn spare_ns(clock: &Clock) -> u64 {
    let time_ns = clock.likely_ns().saturating_sub(QUICK_NS);
    (time_ns / 16).min(1_500_000_000 + time_ns / 64).saturating_sub(beginning_ns(clock))
}

/// The worlds of all rounds. If they are likely to be needed, they get as much time as the clock, but no more
/// than four seconds and a fifth.
pub(super) fn round_worlds(clock: &Clock, are_needed: bool) -> u64 {
    let elapsed_ns = clock.elapsed_ns();
    let time_ns = if are_needed {
        elapsed_ns.min(4_000_000_000 + elapsed_ns / 5)
    } else {
        spare_ns(clock).saturating_sub(beginning_ns(clock)) / 2
    };
    clock.worlds_in(time_ns, 0)
}

/// The work of bursts, in nanoseconds. In a check that seems endless, they get their first five seconds
/// soon, and then as much time as the clock.
pub(super) fn burst_work(clock: &Clock, is_endless: bool) -> u64 {
    let time_ns = clock.likely_ns().saturating_sub(QUICK_NS);
    if is_endless {
        time_ns.saturating_mul(10).min(time_ns.saturating_add(5_000_000_000))
    } else {
        spare_ns(clock)
    }
}

/// The worlds of all rounds, while bursts have done only so much of their work.
pub(super) fn round_worlds_beside(clock: &Clock, burst_work: u64) -> u64 {
    clock.worlds_in(200_000_000 + burst_work / 8, ROUND_STEP_NS_MIN)
}

/// The most work of bursts in one turn.
pub(super) const BURST_SLICE: u64 = 50_000_000;

/// What preparing a round costs, in worlds.
pub(super) const ROUND_WORLDS: u64 = 1_000;

/// What the memory of a round counts as. Huge worlds are slow, so they cost more.
pub(super) fn worlds_for_bytes(bytes: u64) -> u64 {
    bytes.saturating_sub(32 << 20) / (2 << 10)
}

/// The graph grows by this factor between two searches for counterexamples, from so many worlds.
pub(super) const GRAPH_GROWTH: u64 = 4;
pub(super) const GRAPH_WORLDS_MIN: u64 = 5_000;

/// Its worlds while the search of worlds goes on.
pub(super) fn early_graph_worlds(clock: &Clock, grows: bool) -> u64 {
    let share = if grows { round_worlds(clock, true) / 3 } else { clock.total.worlds / 8 };
    share.max(GRAPH_WORLDS_MIN)
}

// ---- when no job is left that could give a pass ----

/// Rounds then get so much more time, in which a step takes at least so long.
const LAST_RESORT_NS: u64 = 2_000_000_000;
const ROUND_STEP_NS_MIN: u64 = 600;

/// Their fewest worlds. They get no more than these if the time is over.
pub(super) const LAST_WORLDS_MIN: u64 = 50_000;

/// Under a lower limit on worlds, they get none.
const WORLD_LIMIT_MIN: u64 = 10_000;

/// A round that spares some rules may be endless, so it gets only one in so many of these worlds.
pub(super) const TRIAL_SHARE: u64 = 4;

pub(super) fn last_worlds(clock: &Clock, worlds_max: Option<u64>) -> u64 {
    match worlds_max {
        Some(..WORLD_LIMIT_MIN) => 0,
        Some(max) => max,
        None => {
            clock.worlds_in(LAST_RESORT_NS, ROUND_STEP_NS_MIN).max(clock.total.worlds).max(LAST_WORLDS_MIN)
        }
    }
}

/// The further work of bursts, if all rounds may have so many worlds.
pub(super) fn last_burst_work(worlds: u64) -> u64 {
    worlds.saturating_mul(2_000).min(LAST_RESORT_NS)
}
