//! Which bounds would make a search smaller.

use crate::check::unbounded::{causes_handled_event, rules_to_bound};
use crate::options::{CheckOptions, SearchOrder};
use std::time::Duration;
use verdi_core::Program;
use verdi_explore::{Phase, Stats};

/// A search that has taken so long may have no end.
const HINT_FROM: Duration = Duration::from_secs(1);

/// A note that suggests bounds.
pub(super) fn bounds_note(program: &Program) -> Option<String> {
    let rules = rules_to_bound(program).into_iter();
    let rules: Vec<String> = rules.map(|rule| format!("`{}`", program.network.rules[rule].name)).collect();
    let first = rules.first()?.trim_matches('`');
    Some(format!(
        "there is no bound on {}: `bound {first} <= 2 per node` or `bound depth <= 20` would make the search smaller",
        rules.join(", ")
    ))
}

/// Gives that note once while a search for all worlds runs, if inputs or timeouts have no bound.
pub(super) struct EarlyHint<'a> {
    program: &'a Program,
    is_open: bool,
}

impl<'a> EarlyHint<'a> {
    pub(super) fn new(program: &'a Program, options: &CheckOptions) -> Self {
        Self { program, is_open: matches!(options.search, SearchOrder::Bfs | SearchOrder::Dfs) }
    }

    /// What the user of a search that has come so far should know.
    pub(super) fn advice(&mut self, stats: &Stats) -> Option<String> {
        if !self.is_open
            || stats.elapsed < HINT_FROM
            || !matches!(stats.phase, Phase::Search | Phase::Liveness)
        {
            return None;
        }
        self.is_open = false;
        let is_likely =
            rules_to_bound(self.program).iter().any(|rule| causes_handled_event(self.program, *rule));
        bounds_note(self.program).filter(|_| is_likely)
    }
}
