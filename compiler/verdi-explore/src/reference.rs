//! The reference search: one loop over whole worlds, clear rather than fast. Every other search is tested against it.
//!
//! One loop (`search`) serves breadth-first and depth-first order. They differ in the frontier and in what the visited set
//! stores of each world.

mod frontier;
mod properties;
mod search;
pub(crate) mod visited;

use crate::progress::{Go, Progress};
use crate::{Options, Order, Outcome, Stats};
use frontier::{Queue, Stack};
use search::{ReferenceSearch, Strategy};
use verdi_machine::Model;
use visited::{Exact, Nearest};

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
    let kinds = model.properties();
    let depth_max = model.depth_max().map(|max| u32::try_from(max).unwrap_or(u32::MAX));
    match options.search {
        Order::BreadthFirst => {
            let strategy = Strategy { frontier: Queue::new(), visited: Exact::new(), depth_max };
            ReferenceSearch::new(model, options, strategy, progress, kinds).run()
        }
        Order::DepthFirst if depth_max.is_some() => {
            let strategy = Strategy { frontier: Stack::new(), visited: Nearest::new(), depth_max };
            ReferenceSearch::new(model, options, strategy, progress, kinds).run()
        }
        Order::DepthFirst => {
            let strategy = Strategy { frontier: Stack::new(), visited: Exact::new(), depth_max };
            ReferenceSearch::new(model, options, strategy, progress, kinds).run()
        }
    }
}
