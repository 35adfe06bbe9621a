//! The goals of a liveness property that a finite run still owes.

use super::Case;
use verdi_core::PropertyKind;
use verdi_machine::World;

/// The goals of a liveness property, one for each of its cases. Other properties have none.
pub(super) struct Goals {
    /// For each case, whether the run has yet to make its goal true.
    are_open: Vec<bool>,
    /// Whether a goal was true when it was owed, in a world after the first ones.
    was_reached: bool,
}

impl Goals {
    /// The goals after the first worlds of a run.
    pub(super) fn after(case: &Case<'_>, worlds: &[World]) -> Self {
        let property = &case.program().properties[case.property];
        let count = property.kind.case_parts().map_or(0, |parts| property.parts.len() / parts);

        let mut goals =
            Self { are_open: vec![property.kind != PropertyKind::LeadsTo; count], was_reached: false };
        for world in worlds.iter().filter(|_| count > 0) {
            goals.pass(case, world);
        }
        Self { was_reached: false, ..goals }
    }

    /// Follows the run into a world.
    pub(super) fn pass(&mut self, case: &Case<'_>, world: &World) {
        let has_trigger = case.program().properties[case.property].kind == PropertyKind::LeadsTo;
        let holds = |part: usize| case.machine.part_holds(case.property, part, world) == Ok(true);

        for (at, is_open) in self.are_open.iter_mut().enumerate() {
            let is_owed = *is_open || has_trigger && holds(2 * at);
            let is_reached = is_owed && holds(if has_trigger { 2 * at + 1 } else { at });
            *is_open = is_owed && !is_reached;
            self.was_reached |= is_reached;
        }
    }

    /// Whether the run has reached a goal, and owes none.
    pub(super) fn are_met(&self) -> bool {
        self.was_reached && !self.are_open.contains(&true)
    }
}
