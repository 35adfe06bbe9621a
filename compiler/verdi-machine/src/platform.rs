//! What differs between a process and a WebAssembly module: the clock, the memory in use, and unwinding.
//!
//! A module has one thread and cannot unwind its stack. It imports two functions from `host`:
//!
//! | function | what the host does |
//! | --- | --- |
//! | `now() -> f64` | returns the milliseconds of a monotonic clock |
//! | `give_up(text, length)` | shows the UTF-8 text, throws an exception, and discards the instance |

#[cfg(not(target_family = "wasm"))]
mod native;
#[cfg(target_family = "wasm")]
mod wasm;

#[cfg(not(target_family = "wasm"))]
pub use native::{Instant, resident_bytes, unwind};
#[cfg(target_family = "wasm")]
pub use wasm::{Instant, give_up, resident_bytes, unwind};

/// Whether work can be abandoned without ending the program.
pub const CAN_UNWIND: bool = cfg!(not(target_family = "wasm"));
