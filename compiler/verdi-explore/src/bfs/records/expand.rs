//! Expands the worlds of a chunk, in batches: it lists the steps of several worlds (`listing`), and then takes them (`take`).

use super::chunk::Chunk;
use super::listing::{Listing, Totals};
use super::steps::StepTable;
use super::view::{CurrentWorld, RecordView};
use super::{ExpansionContext, Worker};
use crate::bfs::pace::next_poll;
use crate::bfs::prefetch::prefetch;
use crate::bfs::slow::SlowPath;
use crate::bfs::worker::WorkerExit;
use crate::reduce::symmetry::Depth;

/// From so many deltas on, they are prefetched with what they contribute to the sums of symmetric worlds.
const MANY_DELTAS: usize = 1 << 13;

/// Worlds that are expanded together.
#[derive(Debug, Default)]
pub(super) struct Batch {
    listing: Listing,
    worlds: Vec<(Admission, Totals)>,
}

/// What is known of a world before its steps are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Admission {
    Allowed,
    /// By the check's constraint.
    Excluded,
    /// The search only goes on to learn about dead packets, and would learn nothing here.
    Skipped,
}

impl ExpansionContext<'_> {
    /// Expands the worlds of a chunk. If it returns early, the chunk says how many worlds are done.
    pub(super) fn expand(
        &self,
        worker: &mut Worker,
        chunk: &mut Chunk,
        poll: &mut dyn FnMut() -> bool,
    ) -> Result<(), WorkerExit> {
        // Lists of steps serve many worlds each, unless nodes have about as many states as there are worlds.
        worker.usage.learned = worker.steps.lists.len() as u64;
        if !self.keeps_steps
            && !self.is_symmetric
            && worker.usage.are_unused()
            && worker.usage.is_too_large(worker.steps.bytes(), 0, 0)
        {
            worker.steps = StepTable::default();
        }
        worker.usage.worlds += u64::from(chunk.worlds - chunk.done);
        let mut batch = std::mem::take(&mut worker.batch);
        while chunk.done < chunk.worlds
            && self.symmetry.restart_reason(&worker.symmetry).is_none()
            && self.shared.may_continue(&mut worker.local, chunk.done as usize, poll)
        {
            self.list_batch(worker, chunk, &mut batch, poll);
            // Meanwhile, the slots of the last batch's successors have come from memory.
            self.insert_pending(worker, &chunk.words);
            self.prefetch_steps(worker, chunk, &batch);
            self.expand_batch(worker, chunk, &batch);
        }
        worker.batch = batch;
        self.insert_pending(worker, &chunk.words);
        if chunk.done < chunk.worlds || !worker.unplaced.is_empty() { Err(WorkerExit::Halt) } else { Ok(()) }
    }

    /// Lists the steps of the next worlds of a chunk.
    #[inline(never)]
    fn list_batch(
        &self,
        worker: &mut Worker,
        chunk: &Chunk,
        Batch { listing, worlds }: &mut Batch,
        poll: &mut dyn FnMut() -> bool,
    ) {
        let (builder, done) = (self.step_builder(), chunk.done as usize);
        let mut ahead = listing.begin(self.layout, &worker.steps, &chunk.words[chunk.next..]);
        worlds.clear();
        for record in chunk.records(self.layout).take(next_poll(done) - done) {
            ahead.prefetch(&builder, &worker.steps);
            // Which worlds are skipped depends on their order, so only a sequential search skips any.
            let admission =
                if worker.local.parents.is_some() && worker.dead.has_nothing_to_teach(self.layout, record) {
                    Admission::Skipped
                } else if worker.local.allows(self.memo.model, &RecordView { context: self, record }) {
                    Admission::Allowed
                } else {
                    Admission::Excluded
                };
            if admission != Admission::Allowed {
                worlds.push((admission, Totals::default()));
                continue;
            }
            worlds.push((admission, listing.add(&builder, &mut worker.steps, record)));
            if listing.is_full() || self.shared.cuts_batch(&mut worker.local, done + worlds.len(), poll) {
                break;
            }
        }
    }

    /// Prefetches the steps of a batch, and what reductions read of them and of its worlds.
    fn prefetch_steps(&self, worker: &Worker, chunk: &Chunk, batch: &Batch) {
        let Worker { steps, symmetry, .. } = worker;
        if steps.deltas.len() < MANY_DELTAS {
            return;
        }
        let listed = || batch.listing.steps().iter().map(|at| *at as usize);
        if steps.lists.is_large() {
            listed().for_each(|at| prefetch(steps.listed.as_ptr().wrapping_add(at)));
        }
        let deltas = || listed().map(|at| steps.listed[at].delta);
        if self.dead.is_some() {
            deltas().for_each(|at| worker.dead.prefetch(at));
        }
        if self.memo.lazy().is_some() {
            for at in deltas() {
                steps.roles.prefetch(at);
                steps.prefetch_delta(at);
            }
        }
        if self.is_symmetric {
            for depth in [Depth::Entry, Depth::Sums] {
                for record in chunk.records(self.layout).take(batch.worlds.len()) {
                    symmetry.prefetch_states(&record[self.layout.node(0)..self.layout.vars()], depth);
                }
                deltas().for_each(|at| symmetry.prefetch_delta(at, depth));
            }
        }
    }

    /// Takes the steps of the next worlds of a chunk, which are listed.
    #[inline(never)]
    fn expand_batch(&self, worker: &mut Worker, chunk: &mut Chunk, batch: &Batch) {
        let (mut next, mut done) = (chunk.next, chunk.done);
        let known = chunk.known_fingerprints();
        let mut rest = batch.listing.steps();
        for &(admission, totals) in &batch.worlds {
            let steps;
            (steps, rest) = rest.split_at(totals.len as usize);
            let record = &chunk.words[next..next + self.layout.len(&chunk.words[next..])];
            if admission != Admission::Skipped {
                worker.local.current = chunk.first.wrapping_add(done);
                self.expand_world(
                    worker,
                    (record, next as u32),
                    known.get(done as usize),
                    admission,
                    (totals, steps),
                );
            }
            (next, done) = (next + record.len(), done + 1);
        }
        (chunk.next, chunk.done) = (next, done);
    }

    /// Takes the steps of a world: its record, and where that begins in the chunk.
    #[inline(always)]
    fn expand_world(
        &self,
        worker: &mut Worker,
        (record, offset): (&[u32], u32),
        known_fingerprint: Option<&u64>,
        admission: Admission,
        (totals, steps): (Totals, &[u32]),
    ) {
        let view = RecordView { context: self, record };
        let constrained =
            worker.local.begin_allowed(admission == Admission::Allowed, self.shared, self.memo.model, &view);
        let skips_successors = self.shared.skips_successors || constrained;
        let counts_all = self.symmetry.counts_all;
        if self.is_symmetric && (counts_all || !skips_successors) {
            self.class_fingerprinter().set_current(&mut worker.symmetry, record);
        }
        let fingerprint = match known_fingerprint {
            Some(fingerprint) => *fingerprint,
            None if skips_successors => 0,
            None => self.key(worker, record),
        };
        if counts_all {
            worker.local.set_weight(self.class_fingerprinter().class_size(&worker.symmetry));
        }
        if constrained {
            return;
        }

        if let Some(dead) = self.dead {
            worker.dead.begin_world(dead, self.layout, record);
        }
        if !skips_successors {
            self.begin_eager_steps(worker, record);
        }
        let builds_successors = self.memo.eager().is_some()
            || worker.renumberer.as_mut().is_some_and(|renumberer| {
                renumberer.has_numbers(self.memo.model, &record[self.layout.node(0)..self.layout.vars()])
            });
        let current = CurrentWorld {
            record,
            offset,
            fingerprint,
            skips_successors,
            builds_successors,
            is_stable: false,
        };
        worker.local.note_all_held_back(totals.held_back);
        if self.memo.lazy().is_some() && !skips_successors {
            self.take_lazily(worker, current, steps);
        } else {
            worker.local.transitions = totals.transitions.into();
            self.take_all(worker, current, steps);
        }
        if self.memo.has_world_moves(self.shape, record[self.layout.vars()]) {
            let Ok(()) = self.take_world_rules(worker, current);
        }
        worker.local.end_world(self.shared, self.memo.model, &view);
    }
}
