//! What a report adds to its verdicts: warnings, notes and hints. No verdict depends on anything here.
//!
//! - `unbounded` warns of rules that may keep a search from ending.
//! - `size` says why a search is large, and what would help.
//! - `never` and `unclaimed` say what a pass does not cover.

pub(crate) mod never;
pub(crate) mod size;
pub(super) mod unbounded;
pub(crate) mod unclaimed;
