//! What the caller provides for the search for invariants.

use verdi_hir::hir;

/// How invariants are looked for.
#[derive(Clone, Copy)]
pub struct SearchOptions<'s> {
    /// A check of the system. It says how to make small instances.
    pub check: &'s hir::Check,
    /// The network.
    pub network: hir::NetworkId,
    /// Reads the program with additional invariants at the end of the system.
    pub extend: Extend<'s>,
    /// Invariants that an earlier proof needed, and that may help again.
    pub remembered: &'s [String],
    /// Is called as soon as the system is found to be too large for a search.
    pub on_too_large: &'s dyn Fn(),
}

/// Returns the program with additional invariants, or nothing if they cannot be read.
pub type Extend<'e> = &'e dyn Fn(&[String]) -> Option<hir::Program>;
