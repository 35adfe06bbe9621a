//! The limits on time and memory, and Ctrl-C, for all work that can take long.
//!
//! A [`Budget`] only states them. Work keeps to it in one of three ways:
//!
//! | work | how |
//! | --- | --- |
//! | a search, between two worlds | it reads the budget itself, and leaves room for its tables to grow |
//! | lowering, and the steps of one world | [`Budget::spend`] abandons them |
//! | proofs, histories, logs, random runs, and waiting for other hosts | they poll a [`Meter`] |
//!
//! A value that shares its parts can be far larger than its memory, so a single operation on it can outlast
//! any limit. The interning of worlds is abandoned with the rest of the work. Other operations read no limit,
//! and [`Stall`] notices them from outside.

mod hasher;
mod meter;
mod spending;
mod stall;

pub(crate) use hasher::BudgetedMap;
pub use meter::Meter;
pub use spending::Spending;
pub use stall::Stall;

use crate::platform::Instant;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// When work has to stop. The default has no limits.
#[derive(Clone, Debug, Default)]
pub struct Budget {
    /// The end of the time.
    pub until: Option<Instant>,
    /// The limit on the resident size of the process.
    pub memory: Option<MemoryLimit>,
    /// Is set when the user asks to stop.
    pub interrupt: Arc<AtomicBool>,
}

/// A limit on the resident size of a process that does one thing at a time.
#[derive(Clone, Copy, Debug)]
pub struct MemoryLimit {
    /// The size at which work stops, in bytes.
    pub bytes: u64,
    /// The size that the process must not exceed until the work has stopped.
    pub ceiling: u64,
    /// Makes the allocator return its free memory to the system.
    pub release: fn(),
}

/// The limit that has stopped some work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exhausted {
    /// The time is over.
    Time,
    /// The memory is full.
    Memory,
    /// The user has asked to stop.
    Interrupted,
}

impl Budget {
    /// Whether the user has asked to stop.
    pub fn is_interrupted(&self) -> bool {
        self.interrupt.load(Ordering::Relaxed)
    }

    /// Whether the time is over at some instant.
    pub fn is_late(&self, at: Instant) -> bool {
        self.until.is_some_and(|until| at > until)
    }

    /// Why work has to stop at some instant, whatever its memory.
    fn overdue(&self, at: Instant) -> Option<Exhausted> {
        if self.is_interrupted() {
            return Some(Exhausted::Interrupted);
        }
        self.is_late(at).then_some(Exhausted::Time)
    }
}
