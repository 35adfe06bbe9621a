//! A process of an operating system.

use crate::Exhausted;

pub use std::time::Instant;

/// The resident size of the process in bytes, or 0 if the system does not tell. One call takes some
/// microseconds.
pub fn resident_bytes() -> u64 {
    memory_stats::memory_stats().map_or(0, |stats| stats.physical_mem as u64)
}

/// Unwinds the stack because a limit is reached.
pub fn unwind(limit: Exhausted) -> ! {
    std::panic::resume_unwind(Box::new(limit))
}
