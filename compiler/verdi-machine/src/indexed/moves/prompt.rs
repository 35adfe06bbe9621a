//! The deliveries that come before all other steps; see [`verdi_core::reduce::with_prompt_answers`].

use super::Expansion;
use crate::indexed::{Firing, IndexedMachine, IndexedModel, IndexedWorld, WorldMoves};
use std::sync::Arc;

impl IndexedMachine<'_> {
    /// [`IndexedModel::prompt_moves`] for a model that has the same ids, and runs the handlers and guards.
    pub fn prompt_moves_with(&self, model: &dyn IndexedModel, world: &IndexedWorld) -> WorldMoves {
        self.expand(model, world, |expansion| expansion.add_prompt_answers())
    }
}

impl Expansion<'_> {
    fn add_prompt_answers(&mut self) {
        for copies in self.world.packets.chunk_by(u32::eq) {
            let Some(firings) = self.deliveries(copies[0]) else { continue };
            if !self.is_only_answer(copies[0]) {
                continue;
            }
            for firing in firings.iter() {
                let Ok(outcomes) = self.outcomes(firing) else { continue };
                // A step that faults leads to no world in which the others could be taken.
                if self.guard_holds(firing) != Ok(true) || outcomes.iter().any(|it| it.update.is_err()) {
                    continue;
                }
                for (choice, update) in
                    outcomes.iter().filter_map(|it| Some((it.choice, it.update.as_ref().ok()?)))
                {
                    let after = self.after(firing, update);
                    self.found.moves.push((choice, Ok(after)));
                }
            }
        }
    }

    /// The firings that deliver a packet, if it may arrive at once.
    fn deliveries(&mut self, packet: u32) -> Option<Arc<[Firing]>> {
        let (indexed, vars) = (self.indexed, self.world.vars);
        let find = || {
            indexed.machine.prompt_ticket(&indexed.packets.get(packet))?;
            let deliver = indexed.machine.program().calls.as_ref()?.prompt?.deliver;
            let firings = indexed.driven(vars, packet, true).firings.into_iter();
            Some(firings.filter(|firing| indexed.choices.get(firing.choice).rule == deliver).collect())
        };
        self.cache.prompt.entry((vars, packet)).or_insert_with(find).clone()
    }

    /// Whether no other packet has the ticket of an answer.
    fn is_only_answer(&mut self, packet: u32) -> bool {
        let (model, mover) = (self.model, &mut self.cache.mover);
        let ticket = mover.ticket(model, packet);
        self.world.packets.iter().all(|other| *other == packet || mover.ticket(model, *other) != ticket)
    }
}
