//! The edges to what a world itself shows: its claims and its constraint.

use super::Builder;
use crate::code::term::has_terms;
use crate::finding::Finding;
use crate::work::Halt;
use crate::{Obstacle, Reason};
use verdi_core::PropertyKind;
use verdi_machine::Model;

impl Builder<'_, '_, '_> {
    pub(super) fn add_claims(&mut self) -> Result<(), Halt> {
        // As with ticks, an instant changes by growing older.
        let fields = self.graph.machine.declared_fields(&self.world);
        let has_changed =
            fields.is_empty() || fields.iter().any(has_terms) || !self.graph.first_fields.contains(&fields);

        for (id, property) in &self.graph.program.properties {
            if !matches!(property.kind, PropertyKind::Invariant | PropertyKind::Reach) {
                continue;
            }
            for (path, value) in self.paths(property.span, |it| it.graph.machine.holds(id, &it.world))? {
                match value {
                    Ok(value) if value != property.kind.is_reach() => {}
                    Ok(_) => self.add_finding(&path.guard, None, Finding::Claim(id)),
                    Err(_) => self.add_finding(&path.guard, None, Finding::ClaimError(id)),
                }
                for flag in path.flags.iter().filter(|_| has_changed && property.kind.is_invariant()) {
                    self.add_finding(&path.guard, None, Finding::AfterChange(*flag));
                }
            }
        }
        Ok(())
    }

    /// Returns whether the constraint lets the shape have steps.
    pub(super) fn add_constraint(&mut self) -> Result<bool, Halt> {
        let Some(constraint) = self.graph.program.constraint else { return Ok(true) };
        let span = self.graph.program.functions[constraint].span;

        let paths = self.paths(span, |it| it.graph.machine.expandable(&it.world))?;
        match paths.as_slice() {
            _ if paths.iter().all(|(_, value)| *value == Ok(true)) => return Ok(true),
            [(path, Ok(_))] => self.add_finding(&path.guard, None, Finding::Constraint),
            [(path, Err(fault))] => self.add_error(&path.guard, None, fault),
            _ => self.add_obstacle(&[], Obstacle { span, reason: Reason::Constraint }),
        }
        Ok(false)
    }
}
