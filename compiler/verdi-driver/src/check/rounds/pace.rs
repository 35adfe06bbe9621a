//! When rounds begin, and how many worlds they may visit.
//!
//! Times are estimated from counts, so that they are the same on every machine and for any number of threads.

use verdi_core::Program;
use verdi_explore::{Level, Stats};

/// The time of a step whose result is cached: in a plain system, with waits or `ordered`, and with clocks.
const PLAIN_STEP_NS: u64 = 15;
const WAITING_STEP_NS: u64 = 1_200;
const TIMED_STEP_NS: u64 = 2_000;

/// The time that a new state of a node adds.
const NEW_STATE_NS: u64 = 3_000;

/// The states are counted only in so many worlds, for which no attempt has used a second thread.
const SEQUENTIAL_WORLDS: u64 = 1 << 16;

/// A search that takes so long is large.
const LARGE_FROM_NS: u64 = 500_000_000;

/// From then on, a random run looks for growth each time that so much has passed.
const GROWTH_RUN_INTERVAL_NS: u64 = 100_000_000;

/// After so long, the main search is not expected to end soon.
const OVERDUE_FROM_NS: u64 = 10_000_000_000;

/// Rounds get as much time as the main search, but no more than this and a share of its time.
const GENEROUS_NS: u64 = 4_000_000_000;
const SHARE: u64 = 5;

/// A round may visit so many times the worlds that are due. Later rounds then wait longer.
const OVERDRAFT: u64 = 3;

/// A first round that spares some rules may be endless, so it gets only one in so many of the worlds.
pub(super) const TRIAL_SHARE: u64 = 4;

/// What preparing a round costs, in worlds.
const ROUND_WORLDS: u64 = 1_000;

/// Each probe has at least so many times the worlds of the one before.
const PROBE_GROWTH: u64 = 4;
pub(super) const PROBE_WORLDS_MIN: u64 = 5_000;

/// A probe has one in so many of the worlds of the main search, or of the allowance if something grows.
const PROBE_SHARE: u64 = 8;
const PROBE_SHARE_IF_GROWING: u64 = 3;

/// The fewest worlds that rounds get after the main search has stopped.
pub(super) const LAST_WORLDS_MIN: u64 = 50_000;

/// Under a lower limit on worlds, no rounds follow the main search.
const WORLD_LIMIT_MIN: u64 = 10_000;

/// The memory of a round, and what each of its worlds adds.
const ROUND_BYTES: u64 = 32 << 20;
const WORLD_BYTES: u64 = 2 << 10;

/// The memory of a round with a limit on worlds. It ends a round whose worlds are huge, and so are slow.
pub(super) fn bytes_for(worlds: u64) -> u64 {
    worlds.saturating_mul(WORLD_BYTES).saturating_add(ROUND_BYTES)
}

/// How far the main search has come, in all its attempts.
pub(super) struct Pace {
    cached_step_ns: u64,
    step_ns: u64,
    steps: u64,
    worlds: u64,
    /// An estimate of the steps of the next level. Rounds get their share of it in advance.
    next_steps: u64,
}

impl Pace {
    pub(super) fn of(program: &Program) -> Self {
        let step_ns = match (&program.clocks, program.waits() || program.ordered.is_some()) {
            (Some(_), _) => TIMED_STEP_NS,
            (None, true) => WAITING_STEP_NS,
            (None, false) => PLAIN_STEP_NS,
        };
        Self { cached_step_ns: step_ns, step_ns, steps: 0, worlds: 0, next_steps: 0 }
    }

    /// Notes that some steps, at least one, have led to a level.
    pub(super) fn add_level(&mut self, steps: u64, level: Level) {
        self.steps = self.steps.saturating_add(steps);
        self.next_steps = level.steps;
        if let Some(states) = level.states.filter(|_| self.worlds <= SEQUENTIAL_WORLDS) {
            self.step_ns = self.cached_step_ns + NEW_STATE_NS * states / self.steps;
        }
        self.worlds = self.worlds.saturating_add(level.worlds);
    }

    fn elapsed_ns(&self) -> u64 {
        self.steps.saturating_add(self.next_steps).saturating_mul(self.step_ns)
    }

    /// The worlds that the main search visits in some time.
    fn worlds_in(&self, time_ns: u64) -> u64 {
        let world_ns = self.steps.saturating_mul(self.step_ns) / self.worlds.max(1);
        time_ns / world_ns.max(self.step_ns)
    }

    pub(super) fn is_large(&self) -> bool {
        self.elapsed_ns() >= LARGE_FROM_NS
    }

    pub(super) fn is_overdue(&self) -> bool {
        self.elapsed_ns() >= OVERDUE_FROM_NS
    }

    /// The number of random runs that may have looked for growth.
    pub(super) fn growth_runs(&self) -> u64 {
        1 + self.elapsed_ns().saturating_sub(LARGE_FROM_NS) / GROWTH_RUN_INTERVAL_NS
    }

    /// The worlds that all rounds together may have visited.
    pub(super) fn allowance(&self) -> u64 {
        let elapsed_ns = self.elapsed_ns();
        self.worlds_in(elapsed_ns.min(GENEROUS_NS + elapsed_ns / SHARE))
    }

    /// The worlds of the next probe, if it is due.
    pub(super) fn next_probe(&self, last_worlds: u64, grows: bool) -> Option<u64> {
        let share = if grows { self.allowance() / PROBE_SHARE_IF_GROWING } else { self.worlds / PROBE_SHARE };
        let worlds = share.max(PROBE_WORLDS_MIN);
        (worlds >= last_worlds.saturating_mul(PROBE_GROWTH)).then_some(worlds)
    }

    /// The worlds that rounds may visit after the main search has stopped.
    pub(super) fn last_grant(&self, worlds_max: Option<u64>) -> Option<u64> {
        match worlds_max {
            Some(max) => (max >= WORLD_LIMIT_MIN).then_some(max),
            None => Some(self.worlds.max(LAST_WORLDS_MIN)),
        }
    }

    /// What a round that has ended has cost, in worlds.
    pub(super) fn worlds_of(&self, stats: &Stats) -> u64 {
        stats.visited().max(self.worlds_in(stats.zone_work))
    }
}

/// What rounds have cost, in worlds.
#[derive(Default)]
pub(super) struct Account {
    spent: u64,
    /// The next round has more worlds than this.
    needed: u64,
}

impl Account {
    /// The limit of the next round, if it is due.
    pub(super) fn grant(&self, allowance: u64) -> Option<u64> {
        let due = allowance.saturating_sub(self.spent);
        self.is_worth_trying(due).then(|| due.saturating_mul(OVERDRAFT))
    }

    pub(super) fn is_worth_trying(&self, worlds: u64) -> bool {
        worlds > self.needed
    }

    /// Records a round that has ended after some worlds. Returns its cost.
    pub(super) fn charge_finished(&mut self, worlds: u64) -> u64 {
        self.charge_unfinished(worlds + ROUND_WORLDS)
    }

    /// Records a round that was stopped by its limit. Returns its cost.
    pub(super) fn charge_unfinished(&mut self, worlds: u64) -> u64 {
        self.needed = worlds;
        self.charge_abandoned(worlds)
    }

    /// Records a round that says nothing about the size of the next one. Returns its cost.
    pub(super) fn charge_abandoned(&mut self, worlds: u64) -> u64 {
        self.spent = self.spent.saturating_add(worlds);
        worlds
    }
}
