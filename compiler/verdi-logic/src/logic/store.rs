//! The tables behind terms and symbols. They belong to the thread, so that a term is a number and formulas read as they are written.

use super::symbol::{FamilyData, SortData, SymbolData};
use super::term::Node;
use indexmap::{IndexMap, IndexSet};
use rustc_hash::FxBuildHasher;
use std::any::Any;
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
    /// So many families are older than the [`scratch`] that runs.
    pub(super) settled: usize,
    /// How often a term was made or found since [`take_work`].
    pub(super) work: u64,
    /// See [`keep_whole`](super::total::keep_whole).
    pub(super) keeps_totals_whole: bool,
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
    let result = catching(run);
    STORE.set(outer);
    result
}

/// Runs a function, and then forgets what it has added to the tables, so that nothing later depends on it. Its result must have no terms.
/// That is `None` if it has [given up](give_up).
pub(crate) fn scratch<T>(run: impl FnOnce() -> T) -> Option<T> {
    let (terms, symbols, families, sorts, variables, settled) = STORE.with_borrow_mut(|store| {
        let settled = std::mem::replace(&mut store.settled, store.families.len());
        store.work = 0;
        (
            store.terms.len(),
            store.symbols.len(),
            store.families.len(),
            store.sorts.len(),
            store.variables,
            settled,
        )
    });
    let result = catching(run);
    STORE.with_borrow_mut(|store| {
        store.terms.truncate(terms);
        store.symbols.truncate(symbols);
        store.families.truncate(families);
        store.sorts.truncate(sorts);
        (store.variables, store.settled) = (variables, settled);
    });
    result.ok()
}

/// Runs a function, and keeps what it adds to the tables.
///
/// # Errors
/// The reason for which it has [given up](give_up).
pub(crate) fn catching<T>(run: impl FnOnce() -> T) -> Result<T, &'static str> {
    let reason = |payload: Box<dyn Any + Send>| payload.downcast::<GivenUp>();
    catch_unwind(AssertUnwindSafe(run))
        .map_err(|it| reason(it).unwrap_or_else(|panic| resume_unwind(panic)).0)
}

/// Ends the function of [`with_store`], [`scratch`] or [`catching`], because something has no formula.
#[cfg(not(target_family = "wasm"))]
pub(crate) fn give_up(reason: &'static str) -> ! {
    resume_unwind(Box::new(GivenUp(reason)))
}

/// Ends the module, which cannot unwind its stack, because something has no formula.
#[cfg(target_family = "wasm")]
pub(crate) fn give_up(reason: &'static str) -> ! {
    verdi_machine::platform::give_up(&format!(
        "The prover cannot handle {reason}, and cannot continue after that in a browser. \
         Install `verdic` to get the full report."
    ))
}
