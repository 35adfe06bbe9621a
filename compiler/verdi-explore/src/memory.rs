//! Keeps the resident size of the process within a limit.
//!
//! A search plans its tables by estimates, which are the same on every machine. They miss what it does not know of: values, learned steps,
//! other searches, and what the allocator keeps. The resident size includes all of that.

use std::time::Duration;
use verdi_machine::platform::Instant;
use verdi_machine::{MemoryLimit, resident_bytes};

/// The resident size is read again before a search that grows by so many bytes a microsecond has used up its room.
const BYTES_PER_MICROSECOND: u64 = 4096;

/// The least and the most time between two readings. One takes some microseconds.
const INTERVAL_MIN: Duration = Duration::from_micros(500);
const INTERVAL_MAX: Duration = Duration::from_millis(100);

/// The least room that is kept free: a batch of worlds, and the huge pages that it touches, may take so much between two readings.
const RESERVE_MIN: u64 = 18 << 20;

/// Measures how much more memory a search may take.
#[derive(Debug)]
pub(crate) struct MemoryGauge {
    limit: MemoryLimit,
    /// The resident size before the search, once it was read.
    base: Option<u64>,
    /// The bytes of the search that grow in place or in small pieces. All others may be in tables that double.
    pub(crate) steady: u64,
    /// Whether the search is saved. That takes a copy of all values.
    pub(crate) is_saved: bool,
    /// The resident size at the last reading.
    pub(crate) resident: u64,
    next_read: Instant,
}

impl MemoryGauge {
    pub(crate) fn new(limit: MemoryLimit) -> Self {
        Self { limit, base: None, steady: 0, is_saved: false, resident: 0, next_read: Instant::now() }
    }

    /// Begins to measure another search. What the earlier one has left does not grow any more.
    pub(crate) fn restart(&mut self) {
        *self = Self::new(self.limit);
    }

    /// Whether the search has to stop. It may be asked often.
    pub(crate) fn is_full(&mut self, now: Instant) -> bool {
        if now < self.next_read {
            return false;
        }
        let room = self.room(1);
        if room > 0 {
            let interval = Duration::from_micros(room / BYTES_PER_MICROSECOND);
            self.next_read = now + interval.clamp(INTERVAL_MIN, INTERVAL_MAX);
        }
        room == 0
    }

    /// How many more bytes the search may take. If that is less than it wants, free memory is returned to the system first.
    pub(crate) fn room(&mut self, wanted: u64) -> u64 {
        // Free memory must not count as a part of the base: tables that double would reuse it unnoticed.
        let wanted = if self.base.is_none() { wanted.max(self.limit.ceiling / 2) } else { wanted };
        self.next_read = Instant::now();
        let room = self.read();
        if room >= wanted {
            return room;
        }
        (self.limit.release)();
        self.read()
    }

    fn read(&mut self) -> u64 {
        self.resident = resident_bytes();
        let base = *self.base.insert(self.resident.min(self.base.unwrap_or(u64::MAX)));
        // A hash table that doubles needs twice its size in addition, and hardly any has more than a third of the bytes that are not steady.
        let growing = (self.resident - base).saturating_sub(self.steady);
        let reserve = if self.is_saved { growing / 2 * 3 } else { growing / 3 * 2 };
        self.limit
            .ceiling
            .saturating_sub(self.resident + reserve.max(self.limit.ceiling / 10).max(RESERVE_MIN))
    }
}
