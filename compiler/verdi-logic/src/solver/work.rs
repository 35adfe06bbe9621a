//! How much a proof may do.

use std::cell::Cell;
use std::fmt;

/// What a proof may do: propagations of the solver, and expressions that are evaluated. That is two to three minutes.
const WORK_MAX: u64 = 180_000_000;

/// Of the smallest steps of a proof, one in so many asks whether to stop.
pub const POLL_EVERY: u64 = 64;

/// What a proof has done so far: a measure of time that does not depend on the machine. The caller can also stop the proof, which then
/// ends as if it had reached its limit.
pub struct Work<'a> {
    done: Cell<u64>,
    /// The most work of a part that has a limit of its own.
    part_max: u64,
    stop: &'a dyn Fn() -> bool,
}

impl<'a> Work<'a> {
    /// Nothing is done yet. `stop` is called very often, and must stay true once it is.
    pub fn new(stop: &'a dyn Fn() -> bool) -> Self {
        Self { done: Cell::new(0), part_max: WORK_MAX, stop }
    }

    /// Lowers the limit of each part of the proof, such as an induction or a stage of the search for
    /// invariants. Unlike a limit on the sum, it lets every part begin.
    pub fn with_parts_of_at_most(self, amount: Option<u64>) -> Self {
        Self { part_max: amount.unwrap_or(self.part_max), ..self }
    }

    /// For a part of the proof that has a limit of its own.
    pub fn afresh(&self) -> Self {
        Self { done: Cell::new(0), ..*self }
    }

    /// Counts some work.
    pub fn add(&self, amount: u64) {
        self.done.set(self.done.get() + amount);
    }

    /// Counts one of the smallest steps. Returns whether the proof may go on.
    pub fn step(&self) -> bool {
        self.add(1);
        let done = self.done.get();
        done <= WORK_MAX && !(done.is_multiple_of(POLL_EVERY) && self.is_stopped())
    }

    /// Whether the caller has stopped the proof.
    pub fn is_stopped(&self) -> bool {
        (self.stop)()
    }

    /// Whether the proof has done as much as it may.
    pub fn is_exhausted(&self) -> bool {
        self.done.get() > WORK_MAX || self.is_stopped()
    }

    /// How much more the proof may do.
    pub fn left(&self) -> u64 {
        WORK_MAX.saturating_sub(self.done.get())
    }

    /// Does something that may take a part of the work that is left.
    pub fn with_share<T>(&self, part: f64, f: impl FnOnce(&Self) -> T) -> T {
        self.with_at_most((self.left() as f64 * part) as u64, f)
    }

    /// Does something that may take so much of it.
    pub fn with_at_most<T>(&self, amount: u64, f: impl FnOnce(&Self) -> T) -> T {
        let share = amount.min(self.part_max).min(self.left());
        let own = Self { done: Cell::new(WORK_MAX - share), ..*self };
        let result = f(&own);
        self.add(own.done.get() - (WORK_MAX - share));
        result
    }
}

/// Work that nobody stops.
impl Default for Work<'_> {
    fn default() -> Self {
        Self::new(&|| false)
    }
}

impl fmt::Debug for Work<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Work").field("done", &self.done).finish_non_exhaustive()
    }
}
