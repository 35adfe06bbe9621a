use super::overflow::Overflow;
use super::space::{LevelChunk, LevelWorker, StateSpace};
use super::worker::{SharedState, WorkerExit};
use crate::vec_map::entry;
use std::collections::VecDeque;
use std::sync::atomic::Ordering;
use std::sync::{Mutex, PoisonError};

/// The chunks of a level that no worker has taken yet.
pub(super) struct WorkQueue<C> {
    /// By lane, in order.
    lanes: Mutex<Vec<VecDeque<C>>>,
    pub(super) overflow: Mutex<Option<Overflow>>,
}

impl<C: LevelChunk> WorkQueue<C> {
    pub(super) fn new(chunks: impl Iterator<Item = C>) -> Self {
        let mut lanes: Vec<VecDeque<C>> = Vec::new();
        for chunk in chunks {
            entry(&mut lanes, chunk.lane()).push_back(chunk);
        }
        Self { lanes: Mutex::new(lanes), overflow: Mutex::default() }
    }

    fn lanes(&self) -> std::sync::MutexGuard<'_, Vec<VecDeque<C>>> {
        self.lanes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The next chunk for a worker: one of its own lane, or of the longest if there is none.
    fn take(&self, lane: usize) -> Option<C> {
        let mut lanes = self.lanes();
        match lanes.get_mut(lane).and_then(VecDeque::pop_front) {
            None => lanes.iter_mut().max_by_key(|chunks| chunks.len())?.pop_front(),
            own => own,
        }
    }

    /// The chunks that are left.
    pub(super) fn into_chunks(self) -> impl Iterator<Item = C> {
        self.lanes.into_inner().unwrap_or_else(PoisonError::into_inner).into_iter().flatten()
    }

    pub(super) fn work<S: StateSpace<Chunk = C>>(
        &self,
        space: &S,
        shared: &SharedState,
        (lane, worker): (usize, &mut S::Worker),
        poll: &mut dyn FnMut() -> bool,
    ) {
        let local = worker.local();
        local.pace.start(local.tally.transitions);
        while !shared.halt.load(Ordering::Relaxed) {
            let Some(mut chunk) = self.take(lane) else { return };
            worker.local().pace.begin_chunk();
            let before = chunk.unexpanded();
            let result = space.expand(shared, worker, &mut chunk, poll);
            worker.local().pace.end_chunk(before - chunk.unexpanded(), &shared.level);
            if let Err(exit) = result {
                shared.halt.store(true, Ordering::Relaxed);
                entry(&mut self.lanes(), chunk.lane()).push_front(chunk);
                if let WorkerExit::Overflow(overflow) = exit {
                    *self.overflow.lock().unwrap_or_else(PoisonError::into_inner) = Some(overflow);
                }
            }
        }
    }
}
