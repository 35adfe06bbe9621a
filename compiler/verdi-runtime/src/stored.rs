//! What an emitted program says about its stored values, so that it can read those of other programs.

use serde::Serialize;
use std::cell::Cell;

thread_local! {
    static IS_NEWLY_LOGGED: Cell<bool> = const { Cell::new(false) };
}

/// Whether the current event is the first reboot of a node since its system got `logged`. To the earlier
/// program, its stop was a crash, so `logged` starts and its subject reboots.
pub fn is_newly_logged() -> bool {
    IS_NEWLY_LOGGED.get()
}

/// Runs an event for which [`is_newly_logged`] has this answer.
pub(crate) fn newly_logged<T>(answer: bool, event: impl FnOnce() -> T) -> T {
    IS_NEWLY_LOGGED.set(answer);
    let result = event();
    IS_NEWLY_LOGGED.set(false);
    result
}

/// The default of a field. Values that were stored before the field existed get it.
#[derive(Clone, Copy, Debug)]
pub struct FieldDefault {
    pub(crate) rust_type: &'static str,
    pub(crate) constructor: &'static str,
    pub(crate) field: &'static str,
    pub(crate) bytes: fn() -> Vec<u8>,
}

impl FieldDefault {
    /// The constructor and the field are named as in the source. `bytes` returns the [`encoded`] default.
    pub const fn new(
        rust_type: &'static str,
        constructor: &'static str,
        field: &'static str,
        bytes: fn() -> Vec<u8>,
    ) -> Self {
        Self { rust_type, constructor, field, bytes }
    }
}

/// A function that requests carry, as a constructor of an enum.
#[derive(Clone, Copy, Debug)]
pub struct Function {
    pub(crate) rust_type: &'static str,
    pub(crate) constructor: &'static str,
    pub(crate) stored_name: &'static str,
    pub(crate) meaning: u64,
}

impl Function {
    /// `meaning` is a fingerprint of the function's code. It identifies the function in other programs.
    pub const fn new(rust_type: &'static str, constructor: &'static str, meaning: u64) -> Self {
        Self { rust_type, constructor, stored_name: constructor, meaning }
    }

    /// Gives the function another name in snapshots. Programs of version 0.3.0 know functions only by name.
    #[must_use]
    pub const fn stored_as(self, stored_name: &'static str) -> Self {
        Self { stored_name, ..self }
    }
}

/// A value in the format in which it is stored.
pub fn encoded(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).unwrap_or_default()
}
