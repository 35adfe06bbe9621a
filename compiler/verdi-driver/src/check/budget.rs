//! Keeps the limits of a check while the steps of one world are listed; see [`Budget`].

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use verdi_explore::{Options, StopReason};
use verdi_machine::Budget;

/// Runs a search within the time and the memory of its options, and until it is `interrupted`.
///
/// # Errors
/// It was abandoned, and has not kept what it had found.
pub(crate) fn within_limits<T>(
    limits: &Options,
    interrupted: Option<Arc<AtomicBool>>,
    search: impl FnOnce() -> T,
) -> Result<T, StopReason> {
    let resident_max = limits.resident.map(|limit| limit.bytes);
    Ok(Budget::new(limits.until, resident_max, interrupted).spend(search)?)
}
