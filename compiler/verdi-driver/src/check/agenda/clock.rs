//! How far the leading searches of a scope have come. All other jobs get their work as a share of this.
//!
//! Times are estimated from counts, so that they are the same on every machine and for any number of threads.

use verdi_core::Program;
use verdi_explore::{Headway, Stride};

/// The time of a step whose result is cached: in a plain system, with waits or `ordered`, and with clocks.
const PLAIN_STEP_NS: u64 = 15;
const WAITING_STEP_NS: u64 = 1_200;
const TIMED_STEP_NS: u64 = 2_000;

/// The time that a new state of a node adds.
const NEW_STATE_NS: u64 = 3_000;

/// The states are counted only in so many worlds, for which no attempt has used a second thread.
const SEQUENTIAL_WORLDS: u64 = 1 << 16;

pub(super) struct Clock {
    cached_step_ns: u64,
    step_ns: u64,
    /// In all attempts, and in the current one.
    pub(super) total: Stride,
    pub(super) attempt: Stride,
    /// An estimate of the steps of the next level. Other jobs get their share of it in advance.
    next_steps: u64,
}

impl Clock {
    /// `foreseen` is what has to be done before the first level, in steps.
    pub(super) fn new(program: &Program, foreseen: u64) -> Self {
        let step_ns = match (&program.clocks, program.waits() || program.ordered.is_some()) {
            (Some(_), _) => TIMED_STEP_NS,
            (None, true) => WAITING_STEP_NS,
            (None, false) => PLAIN_STEP_NS,
        };
        let total = Stride { foreseen, ..Stride::default() };
        Self { cached_step_ns: step_ns, step_ns, total, attempt: Stride::default(), next_steps: 0 }
    }

    /// Adds what a leading search has done since its last pause.
    pub(super) fn advance(&mut self, Headway { stride, next_level, .. }: &Headway) {
        self.total += *stride;
        self.attempt += *stride;
        let Some(level) = next_level.filter(|_| stride.steps > 0) else { return };

        self.next_steps = level.steps;
        let is_sequential = self.total.worlds.saturating_sub(level.worlds) <= SEQUENTIAL_WORLDS;
        if let Some(states) = level.states.filter(|_| is_sequential) {
            self.step_ns = self.cached_step_ns + NEW_STATE_NS * states / self.total.steps;
        }
    }

    pub(super) fn elapsed_ns(&self) -> u64 {
        self.total.steps.saturating_add(self.next_steps).saturating_mul(self.step_ns)
    }

    /// The worlds that these searches visit in some time, if a step takes at least `step_ns_min`.
    pub(super) fn worlds_in(&self, time_ns: u64, step_ns_min: u64) -> u64 {
        let step_ns = self.step_ns.max(step_ns_min);
        let world_ns = self.total.steps.saturating_mul(step_ns) / self.total.worlds.max(1);
        time_ns / world_ns.max(step_ns)
    }

    /// What the attempt has cost, in steps. The worlds of a deep search may grow with each level.
    pub(super) fn effort(&self) -> u64 {
        self.attempt.steps.saturating_add(self.attempt.levels.saturating_pow(2))
    }
}
