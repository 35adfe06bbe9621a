//! The first worlds of a check with `skew`.

use verdi_core::{FieldRole, Program};

/// From so many offsets of the clocks on, zones have their first turn before the first worlds are listed.
const MANY_OFFSETS: u64 = 4_000;

pub(in crate::check) fn has_many_offsets(program: &Program) -> bool {
    offset_count(program) >= MANY_OFFSETS
}

/// In how many ways `skew` sets the clocks. If the last node has one, some clock is the slowest.
pub(in crate::check) fn offset_count(program: &Program) -> u64 {
    let Some(clocks) = &program.clocks else { return 1 };
    let has_clock = |node: &u32| program.kind_of(*node).own_field(FieldRole::Clock).is_some();
    let mut nodes = 0..program.nodes.len() as u32;
    let count = nodes.clone().filter(has_clock).count() as u32;
    let ahead = (clocks.skew / clocks.step).unsigned_abs();

    let has_slowest = nodes.next_back().is_some_and(|last| has_clock(&last));
    let excluded = if has_slowest { ahead.saturating_pow(count) } else { 0 };
    (ahead + 1).checked_pow(count).map_or(u64::MAX, |all| all - excluded)
}
