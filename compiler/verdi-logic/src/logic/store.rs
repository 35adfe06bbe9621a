//! The tables behind terms and symbols. They belong to the thread, so that a term is a number and formulas read as they are written.

use super::symbol::{FamilyData, SortData, SymbolData};
use super::term::Node;
use indexmap::{IndexMap, IndexSet};
use rustc_hash::FxBuildHasher;
use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::rc::Rc;

#[derive(Default)]
pub(super) struct Store {
    pub(super) terms: IndexSet<Rc<Node>, FxBuildHasher>,
    pub(super) symbols: IndexSet<Rc<SymbolData>, FxBuildHasher>,
    pub(super) families: IndexMap<String, FamilyData, FxBuildHasher>,
    pub(super) sorts: IndexMap<String, SortData, FxBuildHasher>,
    pub(super) variables: u32,
    /// How often a term was made or found since [`take_work`].
    pub(super) work: u64,
}

thread_local! {
    pub(super) static STORE: RefCell<Store> = RefCell::default();
}

/// The work that terms have taken since the last call.
pub(crate) fn take_work() -> u64 {
    STORE.with_borrow_mut(|store| 2 * std::mem::take(&mut store.work))
}

/// Why a proof was given up.
struct GivenUp(&'static str);

/// Runs a function with empty tables. Its result must have no terms.
///
/// # Errors
/// The reason for which it has [given up](give_up).
pub(crate) fn with_store<T>(run: impl FnOnce() -> T) -> Result<T, &'static str> {
    let outer = STORE.take();
    super::term::add_constants();
    let result = catch_unwind(AssertUnwindSafe(run));
    STORE.set(outer);
    result.map_err(|payload| payload.downcast::<GivenUp>().unwrap_or_else(|panic| resume_unwind(panic)).0)
}

/// Ends the function of [`with_store`], because of something that has no formula.
pub(crate) fn give_up(reason: &'static str) -> ! {
    resume_unwind(Box::new(GivenUp(reason)))
}
