//! Questions that are answered on values. They are slow, so a search asks them rarely or caches the answers.

use super::{IndexedMachine, IndexedWorld, WorldPart};
use crate::{Model, StepClass, WorldParts};
use verdi_core::FieldRole;
use verdi_core::reduce::{SerialPlace, Serials};

/// A thread in the state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WaitingThread {
    /// The constructor of the place at which it waits; see [`verdi_core::Program::wait_spans`].
    pub place: u32,
    /// The id of the ticket of its wait.
    pub ticket: u32,
}

/// What ids stand for.
pub trait Inspection {
    /// See [`Model::has_steps`].
    fn has_steps(&self, world: &IndexedWorld) -> bool;

    /// Returns whether the declared fields of a world differ from those of every initial world. If so,
    /// records which [premises](super::Shape::premises) of a predicate are true in the world.
    fn confirm_premises(&self, predicate: u32, world: &IndexedWorld) -> bool;

    /// The number of packets and countdowns that are at their limit; see [`Model::may_stand_still`].
    fn pressure(&self, world: &IndexedWorld) -> usize;

    /// The id of a part in which each serial is replaced by `change` of its place, family and number.
    fn map_serials(
        &self,
        serials: &Serials,
        part: WorldPart,
        change: &mut dyn FnMut(SerialPlace, usize, i64) -> i64,
    ) -> u32;

    /// The ids of a world of any machine for the same program.
    fn ids_of(&self, world: WorldParts) -> IndexedWorld;

    /// Who causes the step of a choice.
    fn class(&self, choice: u32) -> StepClass;

    /// The threads that wait in a state of a node.
    fn waiting(&self, node: u32, state: u32) -> Vec<WaitingThread>;
}

impl Inspection for IndexedMachine<'_> {
    fn has_steps(&self, world: &IndexedWorld) -> bool {
        self.machine.has_steps(&self.ids_to_world(world))
    }

    fn confirm_premises(&self, predicate: u32, world: &IndexedWorld) -> bool {
        let part = self.predicate_function(predicate);
        part.is_some_and(|part| self.machine.confirm_premises(part, &self.ids_to_world(world)))
    }

    fn ids_of(&self, world: WorldParts) -> IndexedWorld {
        self.world_to_ids(&self.machine.assemble(world))
    }

    fn pressure(&self, world: &IndexedWorld) -> usize {
        self.machine.pressure(&self.ids_to_world(world))
    }

    fn map_serials(
        &self,
        serials: &Serials,
        part: WorldPart,
        change: &mut dyn FnMut(SerialPlace, usize, i64) -> i64,
    ) -> u32 {
        self.with_serials(serials, part, change)
    }

    fn class(&self, choice: u32) -> StepClass {
        self.choices.get(choice).class(self.machine.program())
    }

    fn waiting(&self, node: u32, state: u32) -> Vec<WaitingThread> {
        let state = self.state(node, state);
        let fields = self.machine.program().kind_of(node).fields.iter();
        let maps = fields.filter(|(_, field)| field.role == FieldRole::Waits).map(|(id, _)| state.field(id));
        let waits = maps.flat_map(|map| map.as_map().iter());
        waits
            .map(|(ticket, wait)| WaitingThread { place: wait.tag(), ticket: self.ticket_to_id(ticket) })
            .collect()
    }
}
