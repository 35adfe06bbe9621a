//! What a search has found, and how far it came.

use super::counterexamples::rebuild;
use crate::cache::Tally;
use crate::findings::Findings;
use crate::progress::Progress;
use crate::storage::disk::ParentLog;
use crate::{Coverage, Stats, StopReason};
use verdi_core::PropertyId;
use verdi_machine::{IndexedModel, Shape};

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
    /// The runs to what was found while parents were still recorded, if these were kept.
    pub(crate) traced: Option<Findings>,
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

    /// Replaces the parents of a search with eager steps by runs: the `shortest` ones that an earlier search
    /// has found, and its own for the other `expected` properties.
    pub(crate) fn keep_expected_runs(
        &mut self,
        model: &dyn IndexedModel,
        mut shortest: Findings,
        expected: &[PropertyId],
    ) {
        let rebuilt = self.parents.take().map(|parents| rebuild(model, &self.tally, Some(&parents)).0);
        if let Some(mut own) = rebuilt.or(self.traced.take()) {
            for at in expected.iter().map(|property| property.as_u32() as usize) {
                shortest.answers[at] = own.answers[at].take();
                self.stats.has_detours |= shortest.answers[at].is_some();
            }
        }
        self.traced = Some(shortest);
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
