//! Prefetches what the next worlds of a chunk will need, if the tables of a worker are too large for the processor's caches.
//!
//! One table says where to look in the next. So each world is prepared in stages while it comes nearer.

use super::expand::{ExpansionContext, Worker};
use super::symmetry::Depth;
use crate::fast::prefetch::prefetch;

/// From so many cached steps on, the cache itself is prefetched.
const LARGE: usize = 1 << 10;

/// From so many on, all tables are.
const HUGE: usize = 1 << 15;

impl ExpansionContext<'_> {
    /// `words` begin with the record of the world that is expanded next.
    #[inline]
    pub(super) fn prefetch_ahead(&self, worker: &Worker, mut words: &[u32]) {
        let (steps, symmetry) = (&worker.steps, &worker.symmetry);
        let mut later = std::iter::from_fn(|| {
            words = words.get(self.layout.len(words)..).filter(|rest| !rest.is_empty())?;
            Some(&words[..self.layout.len(words)])
        });
        if steps.cache.len() >= HUGE {
            let Some(first) = later.next() else { return };
            self.for_each_delta(worker, first, |at| symmetry.prefetch_delta(at, Depth::Sums));
            let Some(second) = later.next() else { return };
            self.for_each_delta(worker, second, |at| {
                let delta = &steps.deltas[at as usize];
                prefetch(&raw const delta.fingerprint);
                prefetch(&raw const delta.kind);
                symmetry.prefetch_delta(at, Depth::Entry);
            });
            for node in 0..self.layout.nodes {
                symmetry.prefetch_state(node, second[self.layout.node(node)], Depth::Sums);
            }
            let Some(third) = later.next() else { return };
            for node in 0..self.layout.nodes {
                symmetry.prefetch_state(node, third[self.layout.node(node)], Depth::Entry);
            }
            steps.prefetch_rows(self.layout, third);
            steps.prefetch_driven(self.layout, third);
        } else if steps.cache.len() >= LARGE
            && let Some(first) = later.next()
        {
            steps.prefetch_driven(self.layout, first);
        }
    }

    /// Calls a function with the position of each known delta that a packet drives.
    #[inline(always)]
    fn for_each_delta(&self, worker: &Worker, record: &[u32], mut take: impl FnMut(u32)) {
        worker.steps.for_each_driven(self.layout, record, |firing, state| {
            worker.steps.cache.get(firing, state).into_iter().for_each(|step| take(step.delta));
        });
    }
}
