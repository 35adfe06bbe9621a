//! Permutations of nodes.

use crate::machine::indexed::naive::{Successors, successors};
use crate::machine::indexed::walk::Walk;
use std::collections::{HashSet, VecDeque};
use verdi_core::PacketStore;
use verdi_machine::{Choice, IndexedModel, IndexedWorld};

impl Walk<'_> {
    /// Applies a renaming, and then its inverse, to at most `max` worlds. `is_symmetry`: also checks that
    /// renaming commutes with steps. Returns the number of worlds that the renaming changes.
    pub(crate) fn renamed(&mut self, renaming: &[u32], max: usize, is_symmetry: bool) -> usize {
        let Ok(first) = self.indexed.initial() else { return 0 };
        let mut changed = 0;
        let mut visited = HashSet::from([first.clone()]);
        let mut frontier = VecDeque::from([first]);
        while let Some(world) = frontier.pop_front() {
            let other = rename(&self.indexed, renaming, &world);
            changed += usize::from(other != world);
            assert_eq!(rename(&self.indexed, renaming, &other), world, "{}: twice", self.place);
            let found = successors(&self.indexed, &world);
            if is_symmetry {
                let expected = self.rename_all(renaming, &found).sorted();
                assert_eq!(successors(&self.indexed, &other).sorted(), expected, "{}", self.place);
            }
            for next in found.moves.into_iter().filter_map(|(_, after)| after?.ok()) {
                if visited.len() < max && visited.insert(next.clone()) {
                    frontier.push_back(next);
                }
            }
        }
        changed
    }

    fn rename_all(&self, renaming: &[u32], found: &Successors) -> Successors {
        let moves = found.moves.iter().map(|(choice, after)| {
            let after = after
                .as_ref()
                .map(|after| after.clone().map(|after| rename(&self.indexed, renaming, &after)));
            (self.rename_choice(renaming, choice), after)
        });
        Successors {
            moves: moves.collect(),
            held_back: found.held_back.clone(),
            faults: found.faults.clone(),
        }
    }

    fn rename_choice(&self, renaming: &[u32], choice: &Choice) -> Choice {
        let id = self.indexed.choice_to_id(choice);
        self.indexed.choice(self.indexed.renaming().renamed_choice(renaming, id))
    }
}

fn rename(indexed: &impl IndexedModel, renaming: &[u32], world: &IndexedWorld) -> IndexedWorld {
    let shape = indexed.shape();
    let mut renamed = world.clone();
    for (node, state) in world.nodes.iter().enumerate() {
        let state = indexed.renaming().renamed_state(renaming, shape.kinds[node], *state);
        renamed.nodes[renaming[node] as usize] = state;
    }
    renamed.vars = indexed.renaming().renamed_vars(renaming, world.vars);
    renamed.trace = indexed.renaming().renamed_history(renaming, world.trace);
    for (at, node) in indexed.counter_nodes().iter().enumerate() {
        if let Some(node) = *node {
            renamed.remaining[at - node as usize + renaming[node as usize] as usize] = world.remaining[at];
        }
    }
    for packet in &mut renamed.packets {
        *packet = indexed.renaming().renamed_packet(renaming, *packet);
    }
    match shape.packets {
        PacketStore::Fifo => renamed.packets.sort_by_key(|packet| indexed.ends(*packet)),
        PacketStore::Bag | PacketStore::Set => renamed.packets.sort_unstable(),
    }
    renamed
}
