//! Prefetches what the next worlds of a chunk will need, if the tables of a worker are too large for the processor's caches.
//!
//! One table says where to look in the next. So each world is prepared in stages while it comes nearer.

use super::expand::{ExpansionContext, Worker};
use super::symmetry::Depth;

/// From so many cached steps on, the cache itself is prefetched.
pub(super) const LARGE: usize = 1 << 10;

/// From so many on, all tables are.
const HUGE: usize = 1 << 15;

impl ExpansionContext<'_> {
    /// `words` begin with the record of the world that is expanded next.
    #[inline]
    pub(super) fn prefetch_ahead(&self, worker: &mut Worker, words: &[u32]) {
        let Worker { steps, symmetry, coming, .. } = worker;
        let mut later = self.layout.records(words).skip(1);
        if steps.cache.len() >= HUGE {
            coming.drain(..).for_each(|at| symmetry.prefetch_delta(at, Depth::Sums));
            let Some(second) = later.nth(1) else { return };
            steps.for_each_delta(self.layout, second, |at| {
                steps.prefetch_delta(at);
                symmetry.prefetch_delta(at, Depth::Entry);
                coming.push(at);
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
}
