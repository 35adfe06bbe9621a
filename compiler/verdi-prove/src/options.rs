//! What the caller provides for the search for invariants.

use crate::{Arguments, Obstacle};
use smol_str::SmolStr;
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
    /// Whether an earlier search has tried all else.
    pub only_remembers: bool,
    /// The arguments of the check, if the proof is for all. The search tries these first, and ends if it fails.
    pub claimed: Option<&'s Arguments>,
    /// Is called before the search, with the invariants that a step violates even if all others hold.
    pub on_blame: OnBlame<'s>,
    /// Is called as soon as the system is found to be too large for a search.
    pub on_too_large: &'s dyn Fn(),
}

/// Gets names of invariants, each with its step.
pub type OnBlame<'b> = &'b dyn Fn(&[(SmolStr, Obstacle)]);

/// Returns the program with additional invariants, or nothing if they cannot be read.
pub type Extend<'e> = &'e dyn Fn(&[String]) -> Option<hir::Program>;
