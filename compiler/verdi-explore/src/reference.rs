//! The reference search: one loop over whole worlds, clear rather than fast. Every other search is tested against it.
//!
//! One loop (`search`) serves breadth-first and depth-first order. They differ in the end of the frontier that is taken
//! from, and in whether the visited set stores depths.

mod properties;
mod search;
pub(crate) mod visited;

use crate::progress::{Go, Progress};
use crate::{Options, Outcome, Stats};
use search::ReferenceSearch;
use verdi_machine::Model;

/// Visits every world of `model`. `progress` is called a few times a second at most.
///
/// Each new world is checked against all unanswered properties. An answer is the first run that was found; in
/// breadth-first order it is a shortest one. (A guard, a domain or a constraint is evaluated when the next
/// step is looked for, so its fault counts as long as a run with that step.) The same model and options find
/// the same, unless time or `progress` stops the search early.
///
/// A step that faults has no next world, and a world whose constraint faults has no steps; the search
/// continues elsewhere. If a property faults, its value in that world is unknown.
pub fn explore<M: Model>(model: &M, options: &Options, progress: &mut dyn FnMut(&Stats) -> Go) -> Outcome {
    let mut progress = Progress::new(options, progress);
    progress.interval = options.report_interval;
    ReferenceSearch::new(model, options, progress).run()
}
