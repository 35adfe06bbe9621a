//! Tries clauses on the first levels of a search, to find the one that would help most.

use super::WORLDS_MAX;
use crate::check::reductions::Reductions;
use crate::check::second_opinion::has_fault;
use crate::check::verdict::bound_text;
use crate::numbers::grouped;
use crate::options::CheckOptions;
use std::sync::Arc;
use verdi_core::{Program, Span};
use verdi_explore::{Coverage, DeadPacketUse, Go, Options, Outcome, Stats};

/// A clause is advised if it leaves at most this part of the worlds: `reduce`, which loses nothing, and a lower bound.
const REDUCE_PART: f64 = 0.5;
const BOUND_PART: f64 = 0.75;

/// Small searches of a program.
pub(super) struct Trials<'a> {
    pub(super) program: &'a Arc<Program>,
    pub(super) limits: Options,
    pub(super) progress: &'a mut dyn FnMut(&Stats) -> Go,
}

impl Trials<'_> {
    /// The advice for a search with these reductions and options, which has come so far.
    pub(super) fn best_remedy(
        &mut self,
        reductions: &Reductions,
        options: &CheckOptions,
        span: Span,
        so_far: &Stats,
    ) -> Option<String> {
        let searched = reductions.searched(self.program);
        // The last level is incomplete.
        let depth = self.search(searched, reductions, None).stats.levels.checked_sub(2)?;
        let all = self.worlds(searched, reductions, depth)?;
        let smaller = |clause: &str, worlds: f64| {
            format!(
                "`{clause}` would make this search smaller: {:.1} times for runs of up to {depth} steps",
                all / worlds
            )
        };
        if let Some(mut more) = reductions.with_reduce(self.program, options, span) {
            let mut whole = self.whole_search(&more, so_far);
            // The real search would give up this symmetry, too.
            if has_fault(self.program, &whole)
                && let Some(plain) = more.without_strict_properties()
            {
                (whole, more) = (self.whole_search(&plain, so_far), plain);
            }
            let searched = more.searched(self.program);
            if matches!(whole.coverage, Coverage::Complete(_)) {
                return Some(format!(
                    "with `reduce`, this search would visit only {} worlds",
                    grouped(whole.stats.visited())
                ));
            }
            if let Some(worlds) =
                self.worlds(searched, &more, depth).filter(|worlds| *worlds <= REDUCE_PART * all)
            {
                return Some(smaller("reduce", worlds));
            }
        }
        // A bound of 0 would take a fault out of the check.
        let lowered =
            (0..searched.bounds.len()).filter(|at| searched.bounds[*at].limit > 1).filter_map(|at| {
                let mut program = Program::clone(searched);
                program.bounds[at].limit -= 1;
                let clause = format!("bound {}", bound_text(&program, &program.bounds[at]));
                Some((clause, self.worlds(&Arc::new(program), reductions, depth)?))
            });
        let (clause, worlds) = lowered.min_by(|one, other| one.1.total_cmp(&other.1))?;
        (worlds <= BOUND_PART * all).then(|| smaller(&clause, worlds) + ". It would cover fewer runs")
    }

    /// A search without a bound on depth. It may have half as many worlds as the large one has so far.
    fn whole_search(&mut self, reductions: &Reductions, so_far: &Stats) -> Outcome {
        let limits =
            Options { worlds_max: Some(WORLDS_MAX.min(so_far.visited() / 2)), ..self.limits.clone() };
        let mut trials = Trials { program: self.program, limits, progress: self.progress };
        trials.search(reductions.searched(self.program), reductions, None)
    }

    /// How many worlds are visited for runs of up to some length.
    fn worlds(&mut self, program: &Arc<Program>, reductions: &Reductions, depth: u64) -> Option<f64> {
        let outcome = self.search(program, reductions, Some(depth));
        matches!(outcome.coverage, Coverage::Complete(_)).then(|| outcome.stats.visited() as f64)
    }

    /// A search that uses at once what a large one would.
    fn search(&mut self, program: &Arc<Program>, reductions: &Reductions, depth: Option<u64>) -> Outcome {
        let mut options = reductions.applied_to(self.limits.clone());
        options.symmetric.append(&mut options.interchangeable);
        if options.dead_packets == DeadPacketUse::TakeOutIfWorthwhile {
            options.dead_packets = DeadPacketUse::TakeOut;
        }
        let depth_max = depth.into_iter().chain(program.depth_max).min();
        verdi_search::fast(
            &Arc::new(Program { depth_max, ..Program::clone(program) }),
            &options,
            self.progress,
        )
    }
}
