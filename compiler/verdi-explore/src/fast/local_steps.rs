//! The steps of single nodes, which a search notes so that `guide` can lead a second one.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use verdi_machine::Shape;

/// The steps of single nodes that a search has learned.
#[derive(Debug)]
pub(super) struct LocalSteps {
    /// By kind: the pairs of states between which a step leads, in any order and more than once.
    pub(super) kinds: Vec<Mutex<Vec<(u32, u32)>>>,
    /// Whether the search has noted its steps from the beginning. One that was resumed has not.
    pub(super) is_whole: AtomicBool,
}

impl LocalSteps {
    pub(super) fn new(shape: &Shape) -> Self {
        let kinds = shape.kinds.iter().max().map_or(0, |last| last + 1);
        Self { kinds: (0..kinds).map(|_| Mutex::default()).collect(), is_whole: AtomicBool::new(true) }
    }

    pub(super) fn add(&self, kind: u32, before: u32, after: u32) {
        if before != after {
            self.kinds[kind as usize].lock().unwrap_or_else(PoisonError::into_inner).push((before, after));
        }
    }

    /// Forgets all steps, because a search begins; `is_whole` if that is not in the middle.
    pub(super) fn begin(&self, is_whole: bool) {
        self.kinds.iter().for_each(|steps| steps.lock().unwrap_or_else(PoisonError::into_inner).clear());
        self.is_whole.store(is_whole, Ordering::Relaxed);
    }

    /// The number of steps of each kind.
    pub(super) fn counts(&self) -> Vec<usize> {
        self.kinds.iter().map(|steps| steps.lock().unwrap_or_else(PoisonError::into_inner).len()).collect()
    }

    pub(super) fn bytes(&self) -> u64 {
        self.counts().iter().sum::<usize>() as u64 * 8
    }
}
