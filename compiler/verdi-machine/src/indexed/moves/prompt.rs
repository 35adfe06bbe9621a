//! The deliveries that come before all other steps; see [`verdi_core::reduce::with_prompt_answers`].

use super::outcomes::Release;
use super::{Expansion, NeedsValues};
use verdi_core::Value;

impl Expansion<'_> {
    pub(super) fn add_prompt_answers(&mut self) -> Result<(), NeedsValues> {
        let (model, world) = (self.model, self.world);
        let Some(prompt) = model.machine.program().calls.as_ref().and_then(|calls| calls.prompt) else {
            return Ok(());
        };
        let answers: Vec<u32> = world.packets.iter().copied().filter(|it| self.is_prompt(*it)).collect();
        if answers.is_empty() {
            return Ok(());
        }
        let mut firings = self.list(&model.rules[prompt.deliver.as_u32() as usize])?.firings;
        let values = self.packet_values(&answers);
        firings.retain(|firing| answers.iter().any(|it| *values[*it as usize] == firing.choice.args[0]));
        for firing in firings {
            let Ok(outcomes) = self.outcomes(&firing) else { continue };
            let moves: Vec<_> = outcomes.iter().map(|it| (it.choice, self.after(&firing, it))).collect();
            // A step that faults leads to no world in which the others could be taken.
            if moves.iter().all(|(_, after)| after.is_ok()) {
                self.found.outputs |= outcomes.iter().any(|it| it.outputs);
                self.found.moves.extend(moves);
            }
        }
        self.found.moves.sort_by_cached_key(|(choice, _)| model.choices.get(*choice));
        Ok(())
    }

    /// Whether a packet may arrive at once, and is the only answer that its wait can still get.
    fn is_prompt(&mut self, packet: u32) -> bool {
        let (model, world, releases) = (self.model, self.world, &mut self.cache.releases);
        let release = *self.cache.prompt.entry(packet).or_insert_with(|| {
            let answer = model.packets.get(packet);
            let ticket: Value = model.machine.prompt_ticket(&answer)?.clone();
            let ends = (answer.fields()[1].as_node(), answer.fields()[0].as_node());
            Some(releases.insert_full(Release { ends, ticket: Some(ticket) }).0 as u32)
        });
        release.is_some_and(|release| {
            world
                .packets
                .iter()
                .all(|other| *other == packet || self.released(release, *other) == Some(*other))
        })
    }
}
