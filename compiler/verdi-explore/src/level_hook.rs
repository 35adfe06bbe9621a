//! Lets the caller of the fast search do other work between its levels.

use crate::Stats;
use std::fmt::Debug;

/// A level that is about to be expanded. It is the same for any number of workers.
#[derive(Clone, Copy, Debug)]
pub struct Level {
    /// The number of levels before it. It is 0 whenever the search begins again.
    pub depth: u64,
    /// An estimate of its steps.
    pub steps: u64,
}

/// Work that takes turns with the fast search, and with the one that rebuilds its runs.
pub trait LevelHook: Debug + Send + Sync {
    /// Runs on the thread that began the search. All workers are idle, so it may abandon the search by
    /// unwinding. `report` shows the hook's own progress.
    fn before_level(&self, level: Level, report: &mut dyn FnMut(Stats));
}
