//! Messages that keep their order; see [`verdi_core::Ordered`].

use super::Machine;
use super::chooser::Chooser;
use crate::{Choice, World};
use verdi_core::{Fire, Ordered, PacketStore, Program, Rule, Value};

impl Machine {
    /// Whether a firing delivers a packet that is behind another one.
    pub fn overtakes(&self, world: &World, firing: &Choice) -> bool {
        let Some(ordered) = &self.program().ordered else { return false };
        self.delivered_in_order(firing).any(|packet| {
            let queue = world.packets.queue(packet);
            queue.contains(packet) && queue.iter().find(|it| ordered.has(it)) != Some(packet)
        })
    }

    /// The packets that a firing draws and that keep their order, if it delivers.
    fn delivered_in_order<'a>(&'a self, firing: &'a Choice) -> impl Iterator<Item = &'a Value> {
        let (program, rule) = (self.program(), &self.program().network.rules[firing.rule]);
        let ordered = program.ordered.as_ref().filter(|_| self.delivers(firing));
        let drawn = rule.binders.iter().zip(&firing.args).filter(|(it, _)| it.ty == program.special.packet);
        drawn.map(|(_, packet)| packet).filter(move |packet| ordered.is_some_and(|it| it.has(packet)))
    }

    pub(super) fn delivers(&self, firing: &Choice) -> bool {
        delivers(self.program(), &self.program().network.rules[firing.rule])
    }

    /// The position of the copy that a rule means, if a packet keeps its order and is in flight. Where other packets stand between its
    /// copies, the step chooses one by its place in the queue, from 1.
    pub(crate) fn copy_in_order(
        &self,
        world: &World,
        packet: &Value,
        chooser: &mut Chooser<'_>,
    ) -> Option<usize> {
        self.program().ordered.as_ref().filter(|ordered| ordered.has(packet))?;
        let queue = world.packets.queue(packet);
        let begins_run = |at: &usize| queue[*at] == *packet && (*at == 0 || queue[at - 1] != *packet);
        let places: Vec<Value> =
            (0..queue.len()).filter(begins_run).map(|at| Value::Int(at as i64 + 1)).collect();
        let place = match &places[..] {
            [] => return None,
            [only] => only.clone(),
            [first, ..] => chooser.choose(self.program().special.int, &places, 0).unwrap_or(first.clone()),
        };
        Some(place.as_int() as usize - 1)
    }
}

/// Whether the body of a rule delivers a packet.
pub(crate) fn delivers(program: &Program, rule: &Rule) -> bool {
    program.functions[rule.body].body.fires().any(|fire| matches!(fire, Fire::Deliver(_)))
}

/// Whether a packet is ahead of a new one that joins its queue. Those that keep no order come last and are sorted, as if they were not in a
/// queue.
pub(crate) fn stays_ahead(packet: &Value, new: &Value, ordered: &Ordered) -> bool {
    ordered.declared == PacketStore::Fifo || ordered.has(packet) || !ordered.has(new) && packet < new
}
