//! What a job may do next.

use crate::check::agenda::board::Entry;
use verdi_explore::Coverage;

/// What a job may do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::check::agenda) enum Share {
    /// Nothing for now.
    Wait,
    /// It goes on until it has done so much work in all.
    Until(u64),
    /// It ends with what it has, after no more than so much work in all.
    End(Coverage, u64),
    /// It is of no use any more.
    Drop,
}

pub(super) const UNLIMITED: Share = Share::Until(u64::MAX);

/// The next turn of a job that may do so much work in all, in slices.
pub(super) fn up_to(entry: &Entry, allowance: u64, slice: u64) -> Share {
    match entry.work() {
        work if work < allowance => Share::Until(allowance.min(work.saturating_add(slice))),
        _ => Share::Wait,
    }
}
