//! When workers poll, and what they tell of a level before it has ended.

use crate::progress::next_stride;
use std::sync::atomic::{AtomicU64, Ordering};
use verdi_machine::platform::Instant;

/// After how many worlds of a chunk a worker polls, at the latest.
const POLL_BATCH: usize = 256;

/// The position in a chunk at which `SharedState::may_continue` has to be called again at the latest, after `done`.
#[inline]
pub(super) fn next_poll(done: usize) -> usize {
    done + POLL_BATCH - (done + 1) % POLL_BATCH
}

/// What all workers have done since they were last started.
#[derive(Debug, Default)]
pub(super) struct LevelProgress {
    /// The worlds that they have expanded.
    pub(super) expanded: AtomicU64,
    /// Their steps, or `u64::MAX` if there are more.
    pub(super) transitions: AtomicU64,
}

/// Lets a worker poll about once a millisecond, however long its worlds take.
#[derive(Debug)]
pub(super) struct Pace {
    /// The position in the chunk from which on it polls again.
    pub(super) poll_at: usize,
    /// The number of worlds between two polls.
    stride: u32,
    last_poll: Instant,
    /// The position of the last poll, if that was in this chunk.
    polled_at: Option<usize>,
    /// The worlds of this chunk, and the steps of its tally, that the [`LevelProgress`] has.
    expanded: u64,
    transitions: u128,
}

impl Pace {
    pub(super) fn new() -> Self {
        Self {
            poll_at: 0,
            stride: 1,
            last_poll: Instant::now(),
            polled_at: None,
            expanded: 0,
            transitions: 0,
        }
    }

    /// Starts a worker whose tally has some steps. Its next worlds may take much longer than the last ones.
    pub(super) fn start(&mut self, transitions: u128) {
        (self.stride, self.transitions) = (1, transitions);
    }

    /// Makes the worker poll before the first world of a chunk.
    pub(super) fn begin_chunk(&mut self) {
        (self.poll_at, self.polled_at) = (0, None);
    }

    /// Notes how many worlds of the chunk it has expanded in all.
    pub(super) fn end_chunk(&mut self, expanded: u64, level: &LevelProgress) {
        level.expanded.fetch_add(expanded - std::mem::take(&mut self.expanded), Ordering::Relaxed);
    }

    /// Notes a poll after `done` worlds of the chunk, when the worker's tally has some steps.
    pub(super) fn advance(&mut self, done: usize, transitions: u128, level: &LevelProgress) {
        let now = Instant::now();
        if let Some(before) = self.polled_at.replace(done) {
            self.stride = next_stride((done - before) as u32, now - self.last_poll, POLL_BATCH as u32);
            self.expanded += (done - before) as u64;
            level.expanded.fetch_add((done - before) as u64, Ordering::Relaxed);
        }
        (self.poll_at, self.last_poll) = ((done + self.stride as usize).min(next_poll(done)), now);
        let more = transitions - std::mem::replace(&mut self.transitions, transitions);
        let more = u64::try_from(more).unwrap_or(u64::MAX);
        if level.transitions.fetch_add(more, Ordering::Relaxed).checked_add(more).is_none() {
            level.transitions.store(u64::MAX, Ordering::Relaxed);
        }
    }
}
