//! Tries clauses on the first levels of a search, to find the one that would help most.

use super::WORLDS_MAX;
use crate::check::reductions::Reductions;
use crate::check::request::Request;
use crate::check::verdict::bound_text;
use crate::notes::Note;
use std::sync::Arc;
use verdi_core::{Program, Span};
use verdi_explore::{Coverage, DeadPacketUse, Go, Options, Outcome, Stats, SymbolicUse};
use verdi_search::Searcher;

/// A clause is advised if it leaves at most this part of the worlds: `reduce`, which loses nothing, and a lower bound.
const REDUCE_PART: f64 = 0.5;
const BOUND_PART: f64 = 0.75;

/// Small searches of a program.
pub(super) struct Trials<'a> {
    pub(super) program: &'a Arc<Program>,
    pub(super) limits: Options,
}

impl Trials<'_> {
    /// The advice for a search with these reductions, which has come so far.
    pub(super) fn best_remedy(
        &self,
        reductions: &Reductions,
        request: &Request,
        span: Span,
        so_far: &Stats,
    ) -> Option<Note> {
        let searched = reductions.searched(self.program);
        // The last level is incomplete.
        let depth = self.search(searched, reductions, None).stats.levels.checked_sub(2)?;
        let all = self.worlds(searched, reductions, depth)?;
        if let Some(mut more) = reductions.with_reduce(self.program, request, span) {
            let mut whole = self.whole_search(&more, so_far);
            // The real search would give up this symmetry, too.
            if whole.has_fault(self.program)
                && let Some(plain) = more.without_strict_properties()
            {
                (whole, more) = (self.whole_search(&plain, so_far), plain);
            }
            let searched = more.searched(self.program);
            if matches!(whole.coverage, Coverage::Complete(_)) {
                return Some(Note::ReduceWouldEnd { worlds: whole.stats.visited() });
            }
            if let Some(worlds) =
                self.worlds(searched, &more, depth).filter(|worlds| *worlds <= REDUCE_PART * all)
            {
                return Some(Note::ReduceWouldShrink { factor: all / worlds, depth });
            }
        }
        // A bound of 0 would take a fault out of the check.
        let lowered =
            (0..searched.bounds.len()).filter(|at| searched.bounds[*at].limit > 1).filter_map(|at| {
                let mut program = Program::clone(searched);
                program.bounds[at].limit -= 1;
                let bound = bound_text(&program, &program.bounds[at]);
                Some((bound, self.worlds(&Arc::new(program), reductions, depth)?))
            });
        let (bound, worlds) = lowered.min_by(|one, other| one.1.total_cmp(&other.1))?;
        (worlds <= BOUND_PART * all).then_some(Note::BoundWouldShrink { bound, factor: all / worlds, depth })
    }

    /// A search without a bound on depth. It may have half as many worlds as the large one has so far.
    fn whole_search(&self, reductions: &Reductions, so_far: &Stats) -> Outcome {
        let limits =
            Options { worlds_max: Some(WORLDS_MAX.min(so_far.visited() / 2)), ..self.limits.clone() };
        let trials = Trials { program: self.program, limits };
        trials.search(reductions.searched(self.program), reductions, None)
    }

    /// How many worlds are visited for runs of up to some length.
    fn worlds(&self, program: &Arc<Program>, reductions: &Reductions, depth: u64) -> Option<f64> {
        let outcome = self.search(program, reductions, Some(depth));
        matches!(outcome.coverage, Coverage::Complete(_)).then(|| outcome.stats.visited() as f64)
    }

    /// A search that uses at once what a large one would.
    fn search(&self, program: &Arc<Program>, reductions: &Reductions, depth: Option<u64>) -> Outcome {
        let mut options =
            Options { symbolic: SymbolicUse::Never, ..reductions.applied_to(self.limits.clone()) };
        options.symmetric.append(&mut options.interchangeable);
        if options.dead_packets == DeadPacketUse::TakeOutIfWorthwhile {
            options.dead_packets = DeadPacketUse::TakeOut;
        }
        let depth_max = depth.into_iter().chain(program.depth_max).min();
        let program = Arc::new(Program { depth_max, ..Program::clone(program) });
        Searcher::new(&program).fast(&options, &mut |_| Go::On)
    }
}
