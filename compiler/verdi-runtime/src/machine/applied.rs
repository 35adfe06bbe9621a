//! Emitted handlers apply inputs to their machine through these functions, so that the runtime learns what came of each.

use crate::{Caller, Fault, FaultKind, List, Time, data::Data};
use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// A timer whose handler has faulted fires again after this time.
const RETRY_US: i64 = 1_000_000;

/// An input that was applied to the machine, or a timeout that failed. That has no caller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Applied {
    pub(crate) caller: Caller,
    /// The fault of the machine. Then the input had no effect.
    pub(crate) fault: Option<Fault>,
    /// Whether no handler of the machine took the input.
    pub(crate) is_unhandled: bool,
}

thread_local! {
    /// The inputs that the current event has applied. `None` outside of [`record`].
    static APPLIED: RefCell<Option<Vec<Applied>>> = const { RefCell::new(None) };
    /// Whether [`unhandled`] was called since [`take_unhandled`].
    static IS_UNHANDLED: Cell<bool> = const { Cell::new(false) };
}

/// Reports that the system inside a transformer has no handler for the input that it was given.
pub fn unhandled() {
    IS_UNHANDLED.set(true);
}

/// Whether an input was [`unhandled`] since the last call.
pub(crate) fn take_unhandled() -> bool {
    IS_UNHANDLED.take()
}

/// Runs a handler, and replaces the contents of `applied` with the inputs that it applies.
pub(crate) fn record<T>(applied: &mut Vec<Applied>, handler: impl FnOnce() -> T) -> T {
    applied.clear();
    APPLIED.set(Some(std::mem::take(applied)));
    let result = handler();
    *applied = APPLIED.take().unwrap_or_default();
    result
}

fn note(caller: Caller, fault: Option<Fault>) {
    let applied = Applied { caller, fault, is_unhandled: take_unhandled() };
    APPLIED.with_borrow_mut(|all| all.as_mut().map(|all| all.push(applied)));
}

/// Applies an input to a machine that cannot fault. Returns the result of `apply`.
pub fn applying<T>(caller: Caller, apply: impl FnOnce() -> T) -> T {
    take_unhandled();
    let result = apply();
    note(caller, None);
    result
}

/// Applies an input to a machine that may fault or panic. Then the state stays as it was, there are no outputs, and the caller is told.
/// Handlers are deterministic, so all replicas do the same.
#[track_caller]
pub fn attempting<S: Clone, O: Data>(
    state: S,
    caller: Caller,
    apply: impl FnOnce(S) -> Result<(S, List<O>), Fault>,
) -> (S, List<O>) {
    let panicked = FaultKind::Assert("the code of the machine does not panic").here();
    take_unhandled();
    let result = catch_unwind(AssertUnwindSafe(|| apply(state.clone()))).unwrap_or(Err(panicked));
    note(caller, result.as_ref().err().cloned());
    result.unwrap_or((state, List::new()))
}

/// Fires the earliest timer of a machine. If its handler faults, there are no outputs and the state stays as it was, but `postpone` lets
/// the timer fire again later. So time goes on, and a program that corrects the handler finds the timer armed.
pub fn firing<S: Clone, O: Data>(
    mut state: S,
    fire: impl FnOnce(S) -> Result<(S, List<O>), Fault>,
    postpone: impl FnOnce(&mut S),
) -> (S, List<O>) {
    fire(state.clone()).unwrap_or_else(|fault| {
        note(Caller::ANYBODY, Some(fault));
        postpone(&mut state);
        (state, List::new())
    })
}

/// Makes the earliest of some timers due a second after `now`. Of several that are due at once, this is the first.
pub fn postpone<const N: usize>(timers: [&mut Option<Time>; N], now: Time) {
    if let Some(due) = timers.into_iter().flatten().min_by_key(|due| **due) {
        *due = Time::from_micros(now.as_micros().saturating_add(RETRY_US));
    }
}
