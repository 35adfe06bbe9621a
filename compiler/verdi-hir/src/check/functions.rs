//! Functions as arguments: their types, and when [`crate::functions`] translates them away.
//!
//! The checker lifts each function literal into a `fn`. The translation in the crate's `functions.rs` then
//! passes the argument to calls and procs as data, and copies each `fn` that receives it.
//! `check/functions/translation.rs` decides when the translation runs.

mod arguments;
mod captures;
pub(super) mod literals;
mod translation;
mod types;

use super::resolve::owner::Owner;
use crate::functions::Specializations;
use crate::hir::FnId;
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use verdi_diagnostics::Span;

/// What the checker knows about the functions that a program passes.
#[derive(Default)]
pub(crate) struct PassedFunctions {
    /// Whether a parameter has a function type. If none has, there is nothing to translate.
    is_used: bool,
    /// The names that literals declare.
    names: FxHashMap<(Owner, SmolStr), Span>,
    /// The text of each literal in a node, on one line.
    sources: FxHashMap<Span, SmolStr>,
    /// The literals of checks and tests that are not translated yet.
    late_literals: Vec<FnId>,
    specializations: Specializations,
}
