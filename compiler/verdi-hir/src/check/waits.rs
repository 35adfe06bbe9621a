//! Calls, waits and threads as they are written. [`crate::waits`] rewrites them afterwards.

mod down;
pub(super) mod paths;
mod spawn;
pub(super) mod threads;
pub(super) mod waiting;
mod wrong_calls;
