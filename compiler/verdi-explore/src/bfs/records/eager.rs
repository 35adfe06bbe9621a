//! Takes the [eager steps](crate::reduce::eager) of a successor before it is stored.

use super::lazy::Path;
use super::{ExpansionContext, Worker, fingerprints};
use crate::bfs::recent_keys::RecentKeys;
use crate::cache::IndexedView;
use crate::reduce::eager::{Branch, EagerSteps};
use std::mem::take;

/// What a worker knows of eager steps, and memory to be used again.
#[derive(Debug, Default)]
pub(super) struct Scratch {
    steps: EagerSteps,
    /// The fingerprints of successors whose eager steps were taken lately.
    followed: RecentKeys,
    branches: Vec<Branch>,
    record: Vec<u32>,
}

impl Scratch {
    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        self.steps.bytes()
    }
}

impl ExpansionContext<'_> {
    /// Prepares for the successors of a stored world.
    #[inline]
    pub(super) fn begin_eager_steps(&self, worker: &mut Worker, record: &[u32]) {
        if let Some(rules) = self.memo.eager() {
            worker.eager.steps.begin(rules, |world| self.layout.decode_into(record, world));
        }
    }

    /// Stores a successor, or the worlds in which its eager steps end.
    #[inline]
    pub(super) fn store(&self, worker: &mut Worker, record: &mut [u32], path: Path) {
        let Some(rules) = self.memo.eager() else { return self.store_as_it_is(worker, record, path) };
        // Steps that commute lead to one successor from several worlds, and its eager steps end as they did.
        if !worker.eager.followed.slots(1).insert(fingerprints::of_record(self.layout, record)) {
            return;
        }

        let mut branches = take(&mut worker.eager.branches);
        branches.resize_with(1, Branch::default);
        branches[0].steps = 0;
        branches[0].label = path.choices;
        self.layout.decode_into(record, &mut branches[0].world);

        let local = &mut worker.local;
        let has_ended = worker.eager.steps.follow(rules, &mut branches, &[], |branch, taken| {
            // No property sees a quiet step, but it may be the first one that changes a field.
            local.predicates.confirm_premises(self.memo.model, &IndexedView(&branch.world));
            if local.parents.is_some() {
                branch.label = local.trail.fuse(branch.label, taken.choice);
            }
            for counters in taken.competitors {
                let spent = counters.iter().filter(|(_, it)| branch.world.remaining[*it as usize] == 0);
                spent.for_each(|(bound, _)| local.note_held_back(*bound));
            }
        });

        // Where too many steps are cut short depends on their order, which follows their ids.
        let Branch { world, steps, .. } = &branches[0];
        if has_ended && (*steps > 0 || self.layout.header_len() + world.packets.len() < record.len()) {
            let mut end = take(&mut worker.eager.record);
            for branch in &branches {
                self.layout.encode_into(&branch.world, self.queues, self.memo.model, &mut end);
                self.store_as_it_is(worker, &mut end, Path { choices: branch.label, ..path });
            }
            worker.eager.record = end;
        } else {
            self.store_as_it_is(worker, record, path);
        }
        worker.eager.branches = branches;
    }
}
