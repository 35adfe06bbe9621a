//! The search of a [slice](verdi_core::reduce::slice), and the way back to runs of the program.
//!
//! Only a pass is taken from the slice. A run to a world is taken again in the program, with the packets that
//! it has there. After any other finding, the search begins again with all data.

use crate::internal::assert_verified;
use crate::notes::{Note, ReductionNote};
use std::sync::Arc;
use verdi_core::reduce::{Slice, slice};
use verdi_core::{Expect, Program, Property, PropertyId, PropertyKind, Span};
use verdi_explore::{Answer, Outcome, Run, step};
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine, Model, World};

/// A slice, and the program that it is of.
pub(super) struct SliceReduction {
    slice: Slice,
    whole: Arc<Program>,
    /// Whether the check names `no_fault`, which covers the overflow of a counter.
    names_no_fault: bool,
}

impl SliceReduction {
    /// `None` if all data is read, or if the check, which is declared at `span`, expects a finding for which
    /// the search would begin again.
    pub(super) fn of(program: &Arc<Program>, span: Span) -> Option<Self> {
        if program.properties.values().any(expects_other_finding) {
            return None;
        }

        let slice = slice(program)?;
        assert_verified(&slice.program);
        let mut properties = program.properties.values();
        let names_no_fault = properties.any(|it| it.kind == PropertyKind::NoFault && it.span != span);
        Some(Self { slice, whole: Arc::clone(program), names_no_fault })
    }

    pub(super) fn searched(&self) -> &Arc<Program> {
        &self.slice.program
    }

    /// Turns the runs of an outcome into runs of the program, and forgets its other findings. Returns whether
    /// it has kept all.
    pub(super) fn restore(&self, outcome: &mut Outcome) -> bool {
        let mut has_kept_all = !outcome.has_fault(&self.whole);
        outcome.fault = None;
        for (id, answer) in self.whole.properties.keys().zip(&mut outcome.answers) {
            let restored = match answer {
                Answer::Found(run) => self.restored(id, run).map(Answer::Found),
                Answer::Lasso(_) => None,
                Answer::Untraced if self.whole.properties[id].kind.needs_graph() => None,
                Answer::NotFound | Answer::Untraced | Answer::Unknown(_) => continue,
            };
            has_kept_all &= restored.is_some();
            *answer = restored.unwrap_or(Answer::NotFound);
        }
        has_kept_all
    }

    /// The run of the program that takes the steps of a run of the slice, if it answers the property too.
    fn restored(&self, property: PropertyId, run: &Run) -> Option<Run> {
        let kind = self.whole.properties[property].kind;
        if run.fault.is_some() || !matches!(kind, PropertyKind::Invariant | PropertyKind::Reach) {
            return None;
        }

        let machine = Machine::new(Interp::new(Arc::clone(&self.whole)));
        let mut world = machine.initial().ok()?;
        let mut choices = Vec::with_capacity(run.choices.len());
        for choice in &run.choices {
            let own = self.with_packets_of(&world, choice)?;
            world = step(&machine, &world, &own).ok()?;
            choices.push(own);
        }
        (machine.holds(property, &world) == Ok(kind.is_reach())).then_some(Run { choices, fault: None })
    }

    /// The choice that draws packets of a world in place of those of the slice.
    fn with_packets_of(&self, world: &World, choice: &Choice) -> Option<Choice> {
        let mut own = choice.clone();
        for (binder, arg) in self.whole.network.rules[choice.rule].binders.iter().zip(&mut own.args) {
            if self.whole.functions[binder.domain].lists_packets() && !world.packets().contains(arg) {
                *arg = world.packets().iter().find(|packet| self.slice.packets_agree(packet, arg))?.clone();
            }
        }
        Some(own)
    }

    pub(super) fn notes(&self) -> Vec<Note> {
        let mut notes = vec![Note::Reduction(ReductionNote::Sliced { holders: self.slice.holders.clone() })];
        if self.names_no_fault && self.slice.has_lost_counter {
            notes.push(Note::Reduction(ReductionNote::CountersLeftOut));
        }
        notes
    }
}

/// Whether a check expects a loop, a settled world or a runtime error.
fn expects_other_finding(property: &Property) -> bool {
    let expects_finding = property.kind.is_reach() == (property.expect == Expect::Holds);
    expects_finding && !matches!(property.kind, PropertyKind::Invariant | PropertyKind::Reach)
}
