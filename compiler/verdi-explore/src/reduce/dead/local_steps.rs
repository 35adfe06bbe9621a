//! Which packets are dead in which states of their destinations, as far as the known local steps show.

use rustc_hash::{FxHashMap, FxHashSet};

/// A node and its state.
type Place = (u32, u32);

/// The steps between the states of each node, and what follows from them.
///
/// A packet is dead in a state if it is ignored there and in all states that known steps lead to. Marks for this are
/// complete: a packet that is marked in a state is marked in the states after it.
#[derive(Debug, Default)]
pub(super) struct LocalSteps {
    next: FxHashMap<Place, Vec<u32>>,
    previous: FxHashMap<Place, Vec<u32>>,
    /// The packets that are dead in a state, and whether the search was told so.
    dead: FxHashMap<Place, FxHashMap<u32, bool>>,
    /// States and packets that have an effect there or later. More steps do not change this.
    live: FxHashSet<(u32, u32)>,
    /// How many marks there were, for the estimate of memory.
    marks: usize,
    /// Whether a packet had an effect after the search was told that it is dead.
    revived: bool,
}

impl LocalSteps {
    /// Whether a packet is dead, for the search. `is_ignored` says whether it has no effect in a state of the same node.
    pub(super) fn ask(
        &mut self,
        place: Place,
        packet: u32,
        is_ignored: &mut dyn FnMut(u32, u32) -> bool,
    ) -> bool {
        let is_dead = self.is_dead(place, packet, is_ignored);
        if is_dead && let Some(told) = self.dead.get_mut(&place).and_then(|dead| dead.get_mut(&packet)) {
            *told = true;
        }
        is_dead
    }

    fn is_marked(&self, place: Place, packet: u32) -> bool {
        self.dead.get(&place).is_some_and(|dead| dead.contains_key(&packet))
    }

    /// Walks depth-first through the states that follow, until the packet has an effect.
    fn is_dead(
        &mut self,
        (node, state): Place,
        packet: u32,
        is_ignored: &mut dyn FnMut(u32, u32) -> bool,
    ) -> bool {
        if self.is_marked((node, state), packet) {
            return true;
        }
        let mut is_live =
            |live: &FxHashSet<_>, state| live.contains(&(state, packet)) || !is_ignored(state, packet);
        if is_live(&self.live, state) {
            self.live.insert((state, packet));
            return false;
        }
        let (mut seen, mut ignoring) = (FxHashSet::from_iter([state]), vec![state]);
        // Each state on the way, and how many of the steps from there were followed.
        let mut way = vec![(state, 0)];
        while let Some((at, followed)) = way.last_mut() {
            let next = self.next.get(&(node, *at)).and_then(|next| next.get(*followed)).copied();
            *followed += 1;
            match next {
                None => drop(way.pop()),
                Some(next) if self.is_marked((node, next), packet) || !seen.insert(next) => {}
                Some(next) if is_live(&self.live, next) => {
                    self.live.extend(way.iter().map(|(state, _)| (*state, packet)));
                    self.live.insert((next, packet));
                    return false;
                }
                Some(next) => {
                    ignoring.push(next);
                    way.push((next, 0));
                }
            }
        }
        self.marks += ignoring.len();
        for state in ignoring {
            self.dead.entry((node, state)).or_default().insert(packet, false);
        }
        true
    }

    /// Adds a step of a node from one state to another. Returns whether it is new.
    pub(super) fn add(
        &mut self,
        node: u32,
        (from, to): (u32, u32),
        is_ignored: &mut dyn FnMut(u32, u32) -> bool,
    ) -> bool {
        let next = self.next.entry((node, from)).or_default();
        if next.contains(&to) {
            return false;
        }
        next.push(to);
        self.previous.entry((node, to)).or_default().push(from);
        let dead: Vec<u32> =
            self.dead.get(&(node, from)).into_iter().flatten().map(|(packet, _)| *packet).collect();
        for packet in dead {
            if !self.is_dead((node, to), packet, is_ignored) {
                self.revive((node, from), packet);
            }
        }
        true
    }

    /// Removes everything that is known of a node. No packet to it is dead from now on.
    pub(super) fn forget(&mut self, node: u32) {
        let Self { next, previous, dead, revived, .. } = self;
        next.retain(|(of, _), _| *of != node);
        previous.retain(|(of, _), _| *of != node);
        dead.retain(|(of, _), dead| {
            *revived |= *of == node && dead.values().any(|told| *told);
            *of != node
        });
    }

    /// Asks of every dead packet again whether it is ignored.
    pub(super) fn recheck(&mut self, is_ignored: &mut dyn FnMut(Place, u32) -> bool) {
        let marks: Vec<(Place, u32)> =
            self.dead.iter().flat_map(|(place, dead)| dead.keys().map(|packet| (*place, *packet))).collect();
        for (place, packet) in marks {
            if !is_ignored(place, packet) {
                self.revive(place, packet);
            }
        }
    }

    /// A packet has an effect after all, in a state and in those before it.
    fn revive(&mut self, (node, state): Place, packet: u32) {
        let mut states = vec![state];
        while let Some(state) = states.pop() {
            let told = self.dead.get_mut(&(node, state)).and_then(|dead| dead.remove(&packet));
            if let Some(told) = told {
                self.revived |= told;
                self.live.insert((state, packet));
                states.extend(self.previous.get(&(node, state)).into_iter().flatten());
            }
        }
    }

    /// Whether the search was told something wrong since the last call.
    pub(super) fn take_revived(&mut self) -> bool {
        std::mem::take(&mut self.revived)
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        (self.marks * 16
            + self.live.capacity() * 9
            + (self.next.len() + self.previous.len() + self.dead.len()) * 64) as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_packet_is_dead_until_a_later_state_reacts_to_it() {
        // Packet 7 has an effect in state 3, packet 8 in none.
        let mut is_ignored = |state, packet| (state, packet) != (3, 7);
        let mut steps = LocalSteps::default();
        steps.add(0, (1, 2), &mut is_ignored);
        assert!(steps.ask((0, 1), 7, &mut is_ignored) && steps.ask((0, 1), 8, &mut is_ignored));
        steps.add(0, (2, 1), &mut is_ignored);
        steps.add(1, (2, 3), &mut is_ignored);
        assert!(!steps.take_revived(), "another node took that step");
        steps.add(0, (2, 3), &mut is_ignored);
        assert!(steps.take_revived() && !steps.take_revived());
        assert!(!steps.ask((0, 1), 7, &mut is_ignored) && !steps.ask((0, 2), 7, &mut is_ignored));
        steps.add(0, (3, 4), &mut is_ignored);
        assert!(steps.ask((0, 4), 7, &mut is_ignored) && steps.ask((0, 1), 8, &mut is_ignored));
        steps.recheck(&mut |_, packet| packet != 8);
        assert!(steps.take_revived() && !steps.ask((0, 4), 8, &mut is_ignored));
    }
}
