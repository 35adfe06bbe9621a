//! The fastest engine of the platform, and its indexed model.

#[cfg(not(target_family = "wasm"))]
mod compiled;
#[cfg(target_family = "wasm")]
mod interpreted;

#[cfg(not(target_family = "wasm"))]
pub use compiled::*;
#[cfg(target_family = "wasm")]
pub use interpreted::*;
