//! The search for a few steps of the subject between two of its worlds.

use super::RefinementMachine;
use crate::{Model, NodeEvent, Step, World};
use rustc_hash::FxHashSet;
use verdi_core::Value;

/// How a search ends.
pub(super) enum Search {
    /// With what happens at nodes in each step.
    Found(Vec<Vec<NodeEvent>>),
    /// There are no such steps.
    Exhausted,
    /// There are none within the limit.
    Limit,
}

impl RefinementMachine<'_> {
    /// Looks for one to `steps_max` steps with exactly some events, the fewest first.
    pub(super) fn search(&self, start: World, goal: &World, events: &[Value], steps_max: usize) -> Search {
        let goal = self.subject.key(goal);
        let mut visited = FxHashSet::default();
        let mut level = vec![(start, 0, Vec::new())];
        for _ in 0..steps_max {
            let mut next = Vec::new();
            for (world, matched, path) in &level {
                for choice in self.subject.choices(world).enabled {
                    let Step { ran, after: Ok(after), .. } = self.subject.step(world, &choice) else {
                        continue;
                    };
                    let Some(more) = self.matching_events(&ran, &events[*matched..]) else { continue };

                    let key = self.subject.key(&after);
                    let longer = || [&path[..], std::slice::from_ref(&ran)].concat();
                    if key == goal && matched + more == events.len() {
                        return Search::Found(longer());
                    }
                    if visited.insert((key, matched + more)) {
                        next.push((after, matched + more, longer()));
                    }
                }
            }
            level = next;
        }
        if level.is_empty() { Search::Exhausted } else { Search::Limit }
    }

    /// The number of the remaining events that a step of the subject consumes; `None` if its events are
    /// different ones.
    pub(super) fn matching_events(&self, ran: &[NodeEvent], remaining: &[Value]) -> Option<usize> {
        let own = self.subject_events(ran);
        remaining.starts_with(&own).then_some(own.len())
    }
}
