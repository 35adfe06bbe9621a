//! Whether the concrete system begins as its subject can, with the same outputs.

use super::{RefinementMachine, UNSTARTED};
use crate::{Choices, Model, Step};
use std::collections::BTreeSet;

impl RefinementMachine<'_> {
    /// Whether the initial world of the concrete system may map to this one.
    pub(super) fn is_initial(&self, lifted: u32) -> bool {
        let events = self.shared_events(&self.machine.initial_step().0);
        let events = self.cache().events_id(events);
        lifted == UNSTARTED || self.is_first(lifted, events)
    }

    /// Whether the concrete system may begin in a world, with some outputs. A transformer's subject may have
    /// taken steps already, such as the loss of packets that `on start` has sent.
    pub(super) fn is_first(&self, lifted: u32, events: u32) -> bool {
        let first_worlds = self.first_worlds.get_or_init(|| self.first_worlds_of_subject());
        // A check that begins after a test does not have the outputs of the start.
        let fits = |own: u32| own == events || self.machine.program().prefix.is_some();
        let mut same = first_worlds.range((lifted, 0)..=(lifted, u32::MAX));
        if same.any(|(_, own)| fits(*own)) {
            return true;
        }
        if self.mapping.lift().is_none() {
            return false;
        }

        let world = |id: u32| self.cache().worlds[id as usize].clone();
        let goal = world(lifted);
        first_worlds.iter().filter(|(_, own)| fits(*own)).any(|(first, _)| {
            let moved = || self.with_packets_of(world(*first), &goal);
            self.matches(*first, lifted, 0) || moved().is_ok_and(|last| self.id(last) == lifted)
        })
    }

    fn first_worlds_of_subject(&self) -> BTreeSet<(u32, u32)> {
        let (ran, Ok(initial)) = self.subject.initial_step() else { return BTreeSet::new() };
        let mut starts = Vec::new();
        if self.subject.has_started(&initial) {
            starts.push((ran, initial));
        } else {
            let Choices { enabled, .. } = self.subject.choices(&initial);
            for choice in enabled {
                let Step { ran, after, .. } = self.subject.step(&initial, &choice);
                starts.extend(after.ok().map(|world| (ran, world)));
            }
        }

        let mut ids = BTreeSet::new();
        for (ran, world) in starts {
            let events = self.cache().events_id(self.subject_events(&ran));
            ids.insert((self.id(world), events));
        }
        ids
    }
}
