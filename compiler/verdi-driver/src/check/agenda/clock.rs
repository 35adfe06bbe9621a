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

/// Where each level adds a third, worlds are wide and most steps lead to new ones. A plain step then takes so
/// long, and so much more for each step that symmetry lets it stand for. New states are renamed too.
const WIDE_STEP_NS: u64 = 50;
const RENAMING_NS: u64 = 2;
const RENAMINGS_MAX: u64 = 100;

/// With waits or clocks, a new state runs the handlers of all enabled steps, and takes so many times as long.
const WAITING_STATE_FACTOR: u64 = 8;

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
    likely_ns: u64,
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
        Self {
            cached_step_ns: step_ns,
            step_ns,
            total,
            attempt: Stride::default(),
            next_steps: 0,
            likely_ns: 0,
        }
    }

    /// Adds what a leading search has done since its last pause.
    pub(super) fn advance(&mut self, Headway { stride, next_level, transitions, .. }: &Headway) {
        self.total += *stride;
        self.attempt += *stride;
        let Some(level) = next_level.filter(|_| stride.steps > 0) else { return };

        self.next_steps = level.steps;
        let is_sequential = self.total.worlds.saturating_sub(level.worlds) <= SEQUENTIAL_WORLDS;
        if let Some(states) = level.states.filter(|_| is_sequential) {
            self.step_ns = self.cached_step_ns + NEW_STATE_NS * states / self.total.steps;
        }

        let renamings = (transitions / self.attempt.steps).clamp(1, RENAMINGS_MAX);
        self.likely_ns = self.likely_ns.max(self.estimate(renamings));
    }

    pub(super) fn elapsed_ns(&self) -> u64 {
        self.total.steps.saturating_add(self.next_steps).saturating_mul(self.step_ns)
    }

    /// An estimate that errs less, for the jobs that must neither slow a quick check down nor begin late. It
    /// goes by the shape of the search too, and never falls.
    pub(super) fn likely_ns(&self) -> u64 {
        self.likely_ns
    }

    /// Each step stands for `renamings` others.
    fn estimate(&self, renamings: u64) -> u64 {
        let new_states_ns = self.step_ns - self.cached_step_ns;
        let is_exploding = self.next_steps >= self.total.steps / 3;
        let step_ns = match self.cached_step_ns {
            PLAIN_STEP_NS if is_exploding => WIDE_STEP_NS + (RENAMING_NS + new_states_ns / 2) * renamings,
            PLAIN_STEP_NS => self.step_ns,
            usual_ns => usual_ns / 3 + WAITING_STATE_FACTOR * new_states_ns,
        };
        self.total.steps.saturating_add(self.next_steps).saturating_mul(step_ns)
    }

    /// Whether the program has neither waits nor clocks.
    pub(super) fn is_plain(&self) -> bool {
        self.cached_step_ns == PLAIN_STEP_NS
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
