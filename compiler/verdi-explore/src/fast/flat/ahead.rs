//! Prefetches what the next worlds of a chunk will need, if the tables of a worker are too large for the processor's caches.
//!
//! One table says where to look in the next. So each world is prepared in stages while it comes nearer.

use super::expand::{ExpansionContext, Worker};
use super::symmetry::Depth;
use crate::fast::prefetch::prefetch;
use verdi_core::PacketStore;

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
            self.for_each_delta(worker, first, |at| {
                prefetch(steps.added.as_ptr().wrapping_add(steps.deltas[at as usize].added.0 as usize));
                symmetry.prefetch_delta(at, Depth::Sums);
            });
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
                steps.prefetch_row(third[self.layout.vars()], node, third[self.layout.node(node)]);
                symmetry.prefetch_state(node, third[self.layout.node(node)], Depth::Entry);
            }
            self.for_each_driven(worker, third, |firing, state| steps.cache.prefetch(firing, state));
        } else if steps.cache.len() >= LARGE
            && let Some(first) = later.next()
        {
            self.for_each_driven(worker, first, |firing, state| steps.cache.prefetch(firing, state));
        }
    }

    /// Calls a function with each known firing that a packet of a bag or set drives, and the state of its target.
    #[inline(always)]
    fn for_each_driven(&self, worker: &Worker, record: &[u32], mut take: impl FnMut(u32, u32)) {
        if self.layout.store == PacketStore::Fifo {
            return;
        }
        for &packet in &record[self.layout.header_len()..] {
            let Some(driven) = worker.steps.driven(record[self.layout.vars()], packet) else { continue };
            for driven in &worker.steps.driven_firings[driven.range.0 as usize..driven.range.1 as usize] {
                take(driven.firing, self.target_state(record, driven.target));
            }
        }
    }

    /// The same with the positions of the deltas that are known.
    #[inline(always)]
    fn for_each_delta(&self, worker: &Worker, record: &[u32], mut take: impl FnMut(u32)) {
        self.for_each_driven(worker, record, |firing, state| {
            worker.steps.cache.get(firing, state).into_iter().for_each(|step| take(step.delta));
        });
    }
}
