//! What a search has found, and how far it came.

use crate::cache::Tally;
use crate::findings::Findings;
use crate::progress::Progress;
use crate::storage::disk::ParentLog;
use crate::{Coverage, Stats, StopReason};
use verdi_machine::Shape;

/// The result of a search.
#[derive(Debug)]
pub(crate) struct SearchResult {
    pub(crate) tally: Tally,
    pub(crate) coverage: Coverage,
    pub(crate) stats: Stats,
    /// The number of worlds after each level that was completed.
    pub(crate) worlds: Vec<u64>,
    /// The parents of all worlds; `None` if there were too many worlds to record them.
    pub(crate) parents: Option<ParentLog>,
    /// What was found while parents were still recorded, and its runs, if these were kept.
    pub(crate) traced: Option<(Tally, Findings)>,
}

impl SearchResult {
    /// Adds what a search had found that this one began again, if it was stopped before it found the same. The runs are left to another
    /// search, because worlds had other numbers.
    pub(crate) fn recall(&mut self, mut begun: Tally) {
        if matches!(self.coverage, Coverage::Stopped(_)) && !self.tally.covers(&begun) {
            self.tally.absorb(&mut begun);
            self.parents = None;
        }
    }

    /// The result of a search that ends before it begins.
    pub(crate) fn stopped(reason: StopReason, shape: &Shape, progress: &Progress<'_>) -> Self {
        let stats = Stats { elapsed: progress.elapsed(), ..Stats::default() };
        Self {
            tally: Tally::new(shape),
            coverage: Coverage::Stopped(reason),
            stats,
            worlds: Vec::new(),
            parents: None,
            traced: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cache::Finding;

    #[test]
    fn a_search_that_begins_again_forgets_nothing() {
        let tally = |found: [bool; 2]| Tally {
            transitions: 0,
            dead_packets: 0,
            omitted: 0,
            answers: found
                .map(|found| found.then_some(Finding { world: 7, choice: None, fault: None }))
                .into(),
            undecided: vec![false; 2],
            fault: None,
            held_back: Vec::new(),
            time_may_stop: false,
            error: None,
            packets: false,
            depth: false,
            constraint: false,
        };
        let stopped = Coverage::Stopped(StopReason::Time);
        let mut result = SearchResult {
            tally: tally([false, true]),
            coverage: stopped,
            stats: Stats::default(),
            worlds: Vec::new(),
            parents: None,
            traced: None,
        };
        result.recall(tally([true, false]));
        assert!(result.tally.answers.iter().all(Option::is_some));
    }
}
