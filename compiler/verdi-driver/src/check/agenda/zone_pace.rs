//! How much work zones get for the steps of ticks.
//!
//! A unit of work takes about a nanosecond. With short durations, most steps of ticks are cached and take
//! a few hundred at most. With long ones, most states are new, and a step takes one or two thousand.

use crate::check::time::{has_many_offsets, offset_count, ticks_max};
use crate::options::ZoneUse;
use verdi_core::{FieldRole, Program, PropertyKind};
use verdi_machine::TooManyFirstWorlds;

/// From so many ticks on, the longest duration of a check is medium, or long.
const MEDIUM_TICKS: u64 = 20;
pub(in crate::check) const LONG_TICKS: u64 = 100;

/// The cost in steps of a first world.
const STEPS_PER_FIRST_WORLD: u64 = 10;

/// The steps of a system that waits take so many times as long.
const WAITS_FACTOR: u64 = 3;

/// The work of zones for a step of a search whose ticks are interpreted.
const WORK_PER_INTERPRETED_STEP: u64 = 2_500;

/// Under any limit on worlds, zones may do so much work.
const WORK_MIN: u64 = 10_000_000;

/// The shares of both searches in one check.
#[derive(Clone, Copy)]
pub(super) struct ZonePace {
    /// Whether the durations are long enough for zones to be of likely help.
    pub(super) favors_zones: bool,
    /// The steps that ticks take before zones begin.
    head_start: u64,
    work_per_step: u64,
    /// The work for each world of a limit on worlds.
    work_per_world: u64,
    /// The most work of zones in a check that ticks refuse. It may have no end.
    pub(super) work_after_refusal: u64,
}

impl ZonePace {
    const SHORT: Self = Self {
        favors_zones: false,
        head_start: 300_000,
        work_per_step: 40,
        work_per_world: 1_000,
        work_after_refusal: 1_000_000_000,
    };
    const MEDIUM: Self = Self {
        favors_zones: true,
        head_start: 150_000,
        work_per_step: 200,
        work_per_world: 5_000,
        work_after_refusal: 3_000_000_000,
    };
    const LONG: Self = Self {
        favors_zones: true,
        head_start: 30_000,
        work_per_step: 700,
        work_per_world: 20_000,
        work_after_refusal: 10_000_000_000,
    };

    pub(super) fn of(program: &Program, zones: ZoneUse) -> Self {
        let mut pace = match longest_ticks(program) {
            _ if zones == ZoneUse::Only || has_many_offsets(program) => Self::LONG,
            LONG_TICKS.. => Self::LONG,
            MEDIUM_TICKS..LONG_TICKS => Self::MEDIUM,
            _ => Self::SHORT,
        };

        if program.waits() {
            pace.work_per_step *= WAITS_FACTOR;
        }
        if counts_pauses(program) {
            pace.head_start = Self::LONG.head_start;
            pace.work_per_step = WORK_PER_INTERPRETED_STEP;
        }
        // The test for a deadlock looks ahead to the end of a countdown, in every world.
        if longest_ticks(program) >= LONG_TICKS
            && program.properties.values().any(|it| it.kind == PropertyKind::NoDeadlock)
        {
            pace.head_start = 0;
            pace.work_per_step = pace.work_per_step.max(longest_ticks(program).min(WORK_MIN));
        }
        pace
    }

    /// Whether a single step of ticks may take so long that zones get a turn after each level.
    pub(super) fn begins_at_once(self) -> bool {
        self.head_start == 0
    }

    /// The work that zones may have done when ticks have taken so many steps.
    pub(super) fn work_after(self, steps: u64) -> u64 {
        let steps = steps.saturating_sub(self.head_start);
        steps.saturating_mul(self.work_per_step)
    }

    /// The most work of zones under a limit on worlds.
    pub(super) fn work_for_worlds(self, worlds_max: u64) -> u64 {
        worlds_max.saturating_mul(self.work_per_world).max(WORK_MIN)
    }
}

/// Whether ticks count how late a `yield` or an `await until` is, for which they run the interpreter.
fn counts_pauses(program: &Program) -> bool {
    program.clocks.as_ref().is_some_and(|clocks| clocks.late > Some(0))
        && program.kinds.values().any(|kind| kind.own_field(FieldRole::Pauses).is_some())
}

/// What ticks pay for listing the first worlds. They refuse too many at no cost.
pub(super) fn steps_of_start(program: &Program) -> u64 {
    let offsets = offset_count(program);
    if offsets < TooManyFirstWorlds::LIMIT as u64 { offsets * STEPS_PER_FIRST_WORLD } else { 0 }
}

/// Whether a timer can fire at so many ticks that a search of all of them is slow.
pub(super) fn has_long_durations(program: &Program) -> bool {
    longest_ticks(program) >= MEDIUM_TICKS
}

/// The longest duration that can pass, in ticks.
fn longest_ticks(program: &Program) -> u64 {
    let Some(clocks) = &program.clocks else { return 0 };
    let assumed = [Some(clocks.longest), Some(clocks.skew), clocks.delay, clocks.late];
    let timers = program.timers.iter().map(|timer| timer.from_us);
    let longest_us = assumed.into_iter().flatten().map(i64::unsigned_abs).chain(timers).max().unwrap_or(0);
    (longest_us / clocks.step.unsigned_abs()).min(ticks_max(program).unwrap_or(u64::MAX))
}
