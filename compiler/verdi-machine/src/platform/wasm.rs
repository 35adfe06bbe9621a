//! A WebAssembly module.

#![expect(unsafe_code, reason = "imports and allocators have no safe form")]

use crate::Exhausted;
use std::alloc::{GlobalAlloc, Layout, System};
use std::ops::{Add, Sub};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

mod host {
    #[link(wasm_import_module = "host")]
    unsafe extern "C" {
        pub(super) safe fn now() -> f64;
        pub(super) safe fn give_up(text: *const u8, length: usize);
    }
}

/// Ends the module, with a message for the user.
pub fn give_up(message: &str) -> ! {
    host::give_up(message.as_ptr(), message.len());
    std::process::abort()
}

/// Ends the module because a limit is reached. A process would unwind its stack.
pub fn unwind(limit: Exhausted) -> ! {
    give_up(match limit {
        Exhausted::Time => "Verdi ran out of time.",
        Exhausted::Memory => "Verdi ran out of memory. Make the model smaller, or install `verdic`.",
        Exhausted::Interrupted => "Verdi was interrupted.",
    })
}

/// A reading of the host's clock. That of the standard library panics here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Instant(Duration);

impl Instant {
    /// Reads the clock.
    pub fn now() -> Self {
        Self(Duration::from_micros((host::now() * 1000.0) as u64))
    }

    /// The time since this instant.
    pub fn elapsed(&self) -> Duration {
        Self::now() - *self
    }

    /// The time from another instant to this one, or zero if this one is earlier.
    pub fn saturating_duration_since(&self, earlier: Self) -> Duration {
        self.0.saturating_sub(earlier.0)
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0.saturating_add(duration))
    }
}

impl Sub for Instant {
    type Output = Duration;

    fn sub(self, earlier: Self) -> Duration {
        self.saturating_duration_since(earlier)
    }
}

/// The bytes that are allocated. The size of the module's memory would not do: it never shrinks, so one
/// large search would leave no room for later ones.
pub fn resident_bytes() -> u64 {
    ALLOCATOR.bytes.load(Relaxed) as u64
}

#[global_allocator]
static ALLOCATOR: CountingAllocator = CountingAllocator { bytes: AtomicUsize::new(0) };

/// What the system's allocator needs for each block besides its contents, on average.
const BLOCK_OVERHEAD: usize = 8;

struct CountingAllocator {
    bytes: AtomicUsize,
}

impl CountingAllocator {
    /// Counts a new block, unless there was no room for it.
    fn add(&self, block: *mut u8, size: usize) -> *mut u8 {
        if !block.is_null() {
            self.bytes.fetch_add(size + BLOCK_OVERHEAD, Relaxed);
        }
        block
    }

    fn remove(&self, size: usize) {
        self.bytes.fetch_sub(size + BLOCK_OVERHEAD, Relaxed);
    }
}

// SAFETY: each method passes its arguments to that of `System`, and returns the result unchanged.
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        self.add(unsafe { System.alloc(layout) }, layout.size())
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        let moved = unsafe { System.realloc(block, layout, size) };
        if !moved.is_null() {
            self.remove(layout.size());
        }
        self.add(moved, size)
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        self.remove(layout.size());
        unsafe { System.dealloc(block, layout) };
    }
}
